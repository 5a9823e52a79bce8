// Whether a scan shows writing where its OCR layer has a word, rather than a bar, hatching or blank paper.

import PageModel

/// Looks for the strokes of letters in the grey levels of a scan.
package struct StrokeTest {
    private enum Rules {
        /// Of 255: the least difference between ink and paper.
        static let contrast: Int = 24
        /// The same at the edge of a stroke, and the rows of a whole scan in which such edges are counted.
        static let edgeContrast: Int = 64
        static let sampleRowCount: Double = 150
        /// Such edges for each letter of a footer. A letter has about one.
        static let dwarfingEdges: Int = 10
        /// The strokes that the best line through a word crosses for each of its letters.
        static let strokesPerLetter: ClosedRange<Double> = 0.3...4.5
        /// The heights of those lines, as shares of the word's box from its top.
        static let crossings: [Double] = [0.25, 0.35, 0.5, 0.65, 0.78]
        /// A word is cut into parts of about so many letters, most of which must have strokes.
        static let partLength: Int = 2
        static let coveredShare: Double = 0.7
        /// Of the pixels along the top and the bottom of a box, the most that are ink. More is a bar with a label.
        static let edgeShare: Double = 0.8
        /// Of the strokes, the share that crosses both those edges if they are hatching.
        static let hatchedShare: Double = 0.7
        /// A bar is darker than this level over this share of a word.
        static let barLevel: Int = 50
        static let barShare: Double = 0.6
        /// A gap that can have held a character is so many letters wide, and one that can have held a bar with its ends.
        static let gapLength: Int = 2
        static let barredGapLength: Int = 3
        /// The levels at which strokes are sought in it, for dark and for pale ink, from a line's ink (0) to its paper (1).
        static let inkLevels: [Double] = [0.5, 0.75]
        /// Two readings of a line tell where its words are if they share so much of the new one.
        static let agreedShare: Double = 0.7
        /// Of aligning a character with blank paper. It is more than that of a misread one, and less than that of two lost.
        static let blankCost: Float = 1.5
    }

    private struct Measures {
        /// On the line through the word that has most, and on the upper or lower edge that has fewer.
        let strokeCount: Double
        let edgeStrokeCount: Double
        let coveredShare: Double
        let isOnDarkGround: Bool
    }

    private let grey: (_ x: Int, _ y: Int) -> Int
    private let sheet: PageBox
    /// Whether most words stand on a dark ground.
    private var isNegative: Bool = false

    /// - Parameter grey: the level of a pixel within `sheet`, from 0 for black.
    package init(layer: [Line], on sheet: PageBox, grey: @escaping (_ x: Int, _ y: Int) -> Int) {
        (self.grey, self.sheet) = (grey, sheet)
        let dark = layer.count { line in line.words.first.flatMap { measure($0, line) }?.isOnDarkGround == true }
        isNegative = dark.isMost(of: layer.count)
    }

    /// Whether the strokes in the box of a word fit its length.
    package func shows(_ word: Word, in line: Line) -> Bool {
        guard let found = measure(word, line), found.isOnDarkGround == isNegative else { return false }
        let count = word.text.unicodeScalars.count(where: \.isAlphanumeric)
        // A sign may lie above or below those lines.
        guard count > 0 else { return true }
        return Rules.strokesPerLetter.contains(found.strokeCount / Double(count))
            && found.coveredShare >= Rules.coveredShare
            && found.edgeStrokeCount < Rules.hatchedShare * found.strokeCount
    }

    /// Whether a word lies under a bar or on blank paper. Unlike `shows`, it suits handwriting and rough boxes.
    package func conceals(_ word: Word, in line: Line) -> Bool {
        let box: PageBox = word.box.intersection(sheet)
        guard line.isLevel, box.height >= 1, box.width > box.height, word.text.core.count > 1 else { return false }
        let isBarred: Bool = Rules.crossings[1...3].allSatisfy { share in
            let longest = Double(row(of: box, at: share).split { $0 > Rules.barLevel }.map(\.count).max() ?? 0)
            return longest >= max(Rules.barShare * box.width, box.height)
        }
        if isBarred, !isNegative { return true }
        guard measure(word, line) == nil else { return false }
        // A word that is only spread over its line may fall into a gap.
        let pitches: [Double] = line.words.map { $0.box.width / Double($0.text.count) }
        return pitches.contains { abs($0 - pitches[0]) > 1 } || line.words.allSatisfy { measure($0, line) == nil }
    }

    /// The text of each word, without what falls into gaps without strokes when its line is aligned with a new reading of
    /// the scan. Unlike `conceals`, it needs no boxes of words. A word that was misread or not read has strokes, and stays.
    package func unerasedTexts(of line: Line, beside reading: [Line]) -> [String] {
        let box: PageBox = line.box.intersection(sheet)
        // The box of a skewed line has parts of its neighbours in its corners.
        let found: [Word] = reading.map { $0.words.filter { box.contains(middleOf: $0.box) } }
            .filter { abs(PageBox(around: $0.map(\.box)).middle.y - box.middle.y) < box.height / 4 }
            .joined().sorted { $0.box.left < $1.box.left }
        let (boxes, length) = (found.map { $0.box.intersection(sheet) }, found.reduce(0) { $0 + $1.text.count })
        let levels: [Int] = boxes.flatMap { row(of: $0, at: 0.5) }
        guard line.isLevel, let ink = levels.min(), let paper = levels.max() else { return line.words.map(\.text) }
        let pitch: Double = max(Double(levels.count) / Double(max(length, 1)), 1)
        var (start, end): (PageBox, PageBox) = (box, box)
        (start.right, end.left) = (box.left, box.right)
        // The ends of a bar look like the single stroke of an unread "I" or "1".
        var mayHaveStem: Bool = false
        // Nil stands for a character's width of blank paper, or of a bar.
        let gaps: [[Character?]] = zip([start] + boxes, boxes + [end]).map { before, after in
            var gap: PageBox = before.union(after)
            (gap.left, gap.right) = (before.right + pitch / 2, after.left - pitch / 2)
            guard case let count = Int(gap.width / pitch) + 1, count >= Rules.gapLength else { return [" "] }
            let edgeCounts: [Int] = Rules.crossings.map { row(of: gap, at: $0) }.flatMap { row in
                Rules.inkLevels.map { share -> Int in
                    let isInk: [Bool] = row.map { Double($0 - ink) <= share * Double(paper - ink) }
                    return zip(isInk, isInk.dropFirst()).count(where: !=)
                }
            }
            let hasStrokes: Bool = edgeCounts.contains { $0 > (count < Rules.barredGapLength ? 0 : 2) }
            if !hasStrokes, edgeCounts.contains(where: { $0 > 0 }) { mayHaveStem = true }
            return Array(repeating: hasStrokes ? " " : nil, count: count)
        }
        var pieces: [[Character?]] = [gaps[0]] + zip(found, gaps.dropFirst()).flatMap { [$0.text.map { $0 }, $1] }
        if line.words.count(where: \.isRightToLeft).isMost(of: line.words.count) { pieces.reverse() }
        let old: [Character] = line.words.flatMap { word -> [Character] in Array(word.text) + [" "] }
        let new: [Character?] = Array(pieces.joined())
        var aligned: ArraySlice<Character?> = Alignment.partners(old.count, new.count) {
            new[$1] == nil ? Rules.blankCost : old[$0] == new[$1] ? 0 : 1
        }.map { (partner: Int?) -> Character? in if let partner { new[partner] } else { " " } }[...]
        let agreedCount: Int = zip(old, aligned).count { $0.0 != " " && $0.0 == $0.1 }
        guard Double(agreedCount) >= Rules.agreedShare * Double(length) else { return line.words.map(\.text) }
        return line.words.map(\.text).map { text in
            defer { aligned = aligned.dropFirst(text.count + 1) }
            let pairs: [(old: Character, new: Character?)] = zip(text, aligned).map { ($0, $1) }
            let isBlank: Bool = pairs.count { $0.new == nil }.isMost(of: text.count)
            if isBlank, text.core.count > (mayHaveStem ? 1 : 0) { return "" }
            // In a script without spaces, one word may be the whole line.
            let erased: [Range<Int>] = pairs.split { $0.old == $0.new }.filter { run in
                run.count { $0.old.isUnspaced } > 1 && run.count { $0.new == nil }.isMost(of: run.count)
            }.map(\.indices)
            return String(pairs.indices.filter { index in !erased.contains { $0 ~= index } }.map { pairs[$0].old })
        }
    }

    /// Whether most strokes of the scan lie outside some lines, so that they cannot be all of its text.
    package func hasMoreText(than lines: [Line]) -> Bool {
        let (inside, outside) = edgeCounts(around: lines, contrast: Rules.edgeContrast)
        return outside > inside
    }

    /// Whether the scan has the strokes of far more text than some lines that are drawn on top of it, such as a footer.
    package func dwarfs(_ lines: [Line]) -> Bool {
        let letterCount = lines.reduce(0) { $0 + $1.text.utf8.count }
        return edgeCounts(around: lines, contrast: Rules.contrast).outside > Rules.dwarfingEdges * letterCount
    }

    private func edgeCounts(around lines: [Line], contrast: Int) -> (inside: Int, outside: Int) {
        var (inside, outside) = (0, 0)
        for y in stride(from: sheet.top, to: sheet.bottom, by: max(sheet.height / Rules.sampleRowCount, 1)) {
            let boxes = lines.map { $0.box.grown($0.height, $0.height / 2) }.filter { $0.top <= y && y <= $0.bottom }
            var last = grey(Int(sheet.left), Int(y))
            for x in stride(from: sheet.left, to: sheet.right, by: 2) {
                let level = grey(Int(x), Int(y))
                defer { last = level }
                guard last - level >= contrast else { continue }
                if boxes.contains(where: { $0.left <= x && x <= $0.right }) { inside += 1 } else { outside += 1 }
            }
        }
        return (inside, outside)
    }

    /// The levels along a box, at a share of its height from its top.
    private func row(of box: PageBox, at share: Double) -> [Int] {
        stride(from: Int(box.left), to: Int(box.right), by: 1).map { grey($0, Int(box.top + share * box.height)) }
    }

    /// Nil where the box is even.
    private func measure(_ word: Word, _ line: Line) -> Measures? {
        let box = word.box.intersection(sheet)
        guard box.area > 0 else { return nil }
        let isLevel = line.quarterTurns % 2 == 0 && !line.isVerticalScript
        func levels(at share: Double) -> [Int] {
            let depth = line.quarterTurns == 0 || line.quarterTurns == 3 ? share : 1 - share
            return isLevel
                ? (Int(box.left)..<Int(box.right)).map { grey($0, Int(box.top + depth * box.height)) }
                : (Int(box.top)..<Int(box.bottom)).map { grey(Int(box.left + depth * box.width), $0) }
        }
        let (rows, edges) = (Rules.crossings.map(levels), [0, 0.99].map(levels))
        let all = (rows + edges).joined()
        guard let darkest = all.min(), let lightest = all.max(), lightest - darkest >= Rules.contrast else {
            return nil
        }
        let middle = (darkest + lightest) / 2
        func steps(_ row: [Int]) -> [Int] {
            row.indices.dropFirst().filter { (row[$0] > middle) != (row[$0 - 1] > middle) }
        }
        let partCount = max(word.text.count / Rules.partLength, 1)
        let parts = Set(rows.flatMap(steps).map { $0 * partCount / rows[0].count })
        return Measures(
            strokeCount: Double(rows.map { steps($0).count }.max() ?? 0) / 2,
            edgeStrokeCount: Double(edges.map { steps($0).count }.min() ?? 0) / 2,
            coveredShare: Double(parts.count) / Double(partCount),
            isOnDarkGround: Double(edges.joined().count { $0 <= middle }) > Rules.edgeShare
                * Double(edges.joined().count))
    }
}

extension Character {
    /// Roughly: a letter without case from Thai on, which takes in the scripts of East Asia.
    fileprivate var isUnspaced: Bool { isLetter && !isCased && self >= "\u{0E00}" }
}
