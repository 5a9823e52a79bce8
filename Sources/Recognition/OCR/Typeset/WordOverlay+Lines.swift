// Finds the line of each typeset word.
//
// Invariant: words with only a space between them are in one line, wherever layout analysis has cut it.

import PageLayout
import SystemSupport

extension WordOverlay {
    /// Shares of a word's height, unless they say otherwise.
    private enum LineRules {
        static let baselineDistance: Double = 0.5
        /// Layout analysis finds steeper lines in a grid of symbols. They cross the lines of the text.
        static let steepestSlope: Double = 0.2
        static let reach: Double = 0.6
        /// A wider gap may be a gutter, unless it is at most so many times the usual gap of its phrase.
        static let space: (width: Double, ratio: Double) = (0.5, 1.3)
        /// A narrower one has so many words aligned on one side of it, within reach above and below.
        static let gutter: (lineCount: Int, alignment: Double, reach: Double) = (3, 0.1, 8)
        /// Characters of a cell that layout analysis drops as a speck.
        static let speckLength: Int = 3
        /// More lines above and below a scan may be a table.
        static let stampLineCount: Int = 3
    }

    /// Whether the level typeset words are only a few lines above or below the recognised ones, as a page number is.
    var hasOnlyStamps: Bool {
        let read: [Double] = lines.flatMap(\.words).filter { !$0.isTypeset }.map(\.box.middle.y)
        let level: [Word] = words.filter { $0.placed.isTypeset && $0.quarterTurns == 0 && !$0.isSteep }
        guard let top = read.min(), let bottom = read.max() else { return level.isEmpty }
        return Set(level.map(\.phrase)).count <= LineRules.stampLineCount
            && level.allSatisfy { $0.box.bottom < top || $0.box.top > bottom }
    }

    /// Whether most typeset words stand sideways or upside down, and most legible words of the whole page too.
    var isMostlyTurned: Bool {
        let typeset: [Word] = words.filter(\.placed.isTypeset)
        let lead: Int = typeset.reduce(0) { $0 + ($1.quarterTurns == 0 ? -1 : 1) }
        let readLead: Int = lines.reduce(0) { sum, line in
            let count: Int = line.words.count { !$0.isTypeset && $0.confidence >= TextAudit.plausibleConfidence }
            return sum + (line.quarterTurns == 0 ? -count : count)
        }
        return lead > 0 && lead + readLead > 0
    }

    /// Moves a drop capital onto the first of the lines beside it.
    mutating func joinInitials() {
        defer { words.removeAll { !$0.counts } }
        for index in words.indices where words[index].quarterTurns == 0 {
            let (box, letter) = (words[index].box, words[index].placed.text)
            guard letter.last?.isUppercase == true, letter.dropLast().allSatisfy(\.isPunctuation) else { continue }
            let beside: [Int] = words.indices.filter {
                let other: PageBox = words[$0].box
                return box.height >= TypesetWord.initialHeight * other.height
                    && abs(other.left - box.right) < other.height && other.top >= box.top - other.height / 2
                    && other.bottom <= box.bottom
            }
            guard beside.count > 1, let first = beside.min(by: { words[$0].box.top < words[$1].box.top }) else {
                continue
            }
            let next: PageBox = words[first].box
            words[index].placed.box = PageBox(left: box.left, top: next.top, right: box.right, bottom: next.bottom)
            words[index].phrase = words[first].phrase
            // The letter of an index stands before a whole entry.
            if case let name = words[first].placed.text,
                beside.allSatisfy({ words[$0].placed.text.folded.hasPrefix(letter.folded) })
                    || name.first?.isUppercase == true && name.contains(where: \.isLowercase)
            {
                continue
            }
            // These are words by themselves, unless they touch the next.
            if ["A", "I", "O"].contains(letter.suffix(1)), next.left - box.right > next.height / 5 { continue }
            words[first].placed.text = letter + words[first].placed.text
            (words[first].placed.box, words[index].trust) = (next.union(words[index].box), .hidden)
        }
    }

    /// Adds each typeset word to the recognised line that it lies on, and makes new lines of the remaining words.
    mutating func assignToLines() {
        let combs: [[Int]] = joinCombs()
        // A stamp over a scan's words is no part of their line.
        let recognised: [PageBox] = words.contains(where: \.isErased) ? lines.flatMap(\.words).map(\.box) : []
        let stamps: Set<Int> = Set(
            words.filter { word in
                word.isErased
                    && recognised.contains {
                        $0.intersection(word.box).area >= Self.sharedArea * min($0.area, word.box.area)
                    }
            }.map(\.phrase))
        var lineIndices: [Int?] = words.map {
            stamps.contains($0.phrase) ? nil : line(of: $0, reach: LineRules.reach * $0.box.height)
        }
        for (index, neighbour) in Array(zip(words.indices.dropFirst(), words.indices))
            + zip(words.indices, words.indices.dropFirst()).reversed()
        where lineIndices[index] == nil && words[index].phrase == words[neighbour].phrase {
            lineIndices[index] = lineIndices[neighbour]
        }
        // The cells of a table stay apart.
        let wholeCombs: [[Int]] = combs.filter { $0.allSatisfy { lineIndices[$0].flatMap { lines[$0].table } == nil } }
        for run in spacedRuns(on: lineIndices) + wholeCombs {
            let line: Int? = commonLine(of: run, lineIndices)
            for index in run { lineIndices[index] = line }
        }
        for own in Dictionary(grouping: words.indices, by: { lineIndices[$0] }).filter({ $0.key != nil }).values
        where areStacked(own) {
            for index in own { lineIndices[index] = nil }
        }
        var phrases: [[Int]] = []
        for (index, lineIndex) in lineIndices.enumerated() {
            if let lineIndex {
                add(index, to: lineIndex)
            } else if let last = phrases.last?.last, words[last].phrase == words[index].phrase {
                phrases[phrases.count - 1].append(index)
            } else {
                phrases.append([index])
            }
        }
        var added: [PositionedLine] = []
        let crossing: [PositionedLine] = takeCrossingLines(from: &phrases)
        for phrase in phrases {
            let first: Word = words[phrase[0]]
            let isStamp: Bool = stamps.contains(first.phrase)
            if phrase.count == 1, !isStamp, first.placed.text.count <= LineRules.speckLength,
                let row = line(of: first, reach: .infinity)
            {
                add(phrase[0], to: row)
                continue
            }
            var line: PositionedLine = newLine(of: phrase)
            line.mayJoin = !isStamp && !first.isSteep
            line.beginsBlock = !(added.last.map { Self.continues($0, with: line) } ?? false)
            added.append(line)
        }
        lines += added + crossing
    }

    /// The horizontal distance between two words; negative if they overlap.
    func gap(from one: Int, to other: Int) -> Double { -words[one].box.intersection(words[other].box).width }

    /// The phrases, divided where they change lines at a gap that is more than a space. Spaces within one operator
    /// line up only where the lines repeat their words.
    private func spacedRuns(on lineIndices: [Int?]) -> [[Int]] {
        words.indices.runs { words[$0[0]].phrase == words[$1].phrase }.flatMap { phrase in
            let usual: Double = LineRules.space.ratio * zip(phrase, phrase.dropFirst()).map(gap).quantile(0.25)
            return phrase.runs { _, next in
                lineIndices[next] == lineIndices[next - 1]
                    || words[next].followsCover && lineIndices[next].flatMap { lines[$0].table } == nil
                    || gap(from: next - 1, to: next)
                        <= max(LineRules.space.width * words[next].box.height, phrase.count > 3 ? usual : 0)
                        && (words[next].drawingRank != nil && words[next].drawingRank == words[next - 1].drawingRank
                            || !isGutter(between: words[next - 1].box, and: words[next].box))
            }
        }
    }

    /// Whether a gap continues between the words of several lines, as no row of spaces does by chance.
    private func isGutter(between one: PageBox, and other: PageBox) -> Bool {
        let (x, y, height) = ((one.right + other.left) / 2, other.middle.y, other.height)
        let near: [PageBox] = words.lazy.map(\.box).filter { abs($0.middle.y - y) < LineRules.gutter.reach * height }
        let crossings: [Double] = near.filter { $0.left < x && $0.right > x }.map(\.middle.y)
        let (top, bottom) = (
            crossings.filter { $0 < y }.max() ?? -.infinity, crossings.filter { $0 > y }.min() ?? .infinity
        )
        let along: [PageBox] = near.filter { $0.middle.y > top && $0.middle.y < bottom }
        let edges: [Int] = [\PageBox.left: other, \.right: one].map { edge, own in
            along.count { abs($0[keyPath: edge] - own[keyPath: edge]) < LineRules.gutter.alignment * height }
        }
        return edges.contains { $0 >= LineRules.gutter.lineCount }
    }

    /// The first in reading order of the lines that continue the one on which most of some words lie.
    /// Choosing the first keeps the lines of a paragraph in one block, if layout analysis has cut it into two.
    private func commonLine(of run: [Int], _ lineIndices: [Int?]) -> Int? {
        let found: [Int] = run.compactMap { lineIndices[$0] }
        let distinct: [Int] = Set(found).sorted()
        guard let main = distinct.max(by: { one, other in found.count { $0 == one } < found.count { $0 == other } })
        else { return nil }
        return distinct.first { own in
            let shared: PageBox = lines[own].box.intersection(lines[main].box)
            return own == main || 2 * shared.height > max(lines[own].box.height, lines[main].box.height)
        }
    }

    /// Whether some words cannot be one line: they stand above each other, as where layout analysis has taken two ruled rows
    /// for a line, or the PDF's own words lie on those of a picture.
    private func areStacked(_ indices: [Int]) -> Bool {
        let own: [PositionedWord] = indices.map { words[$0].placed }.filter { $0.text.count >= LineRules.speckLength }
            .sorted { $0.box.left < $1.box.left }
        return zip(own, own.dropFirst()).contains { one, other in
            let shared: PageBox = one.box.intersection(other.box)
            return 2 * shared.width > min(one.box.width, other.box.width)
                && (4 * shared.height < min(one.box.height, other.box.height) || one.isTypeset != other.isTypeset)
        }
    }

    private mutating func add(_ word: Int, to line: Int) {
        lines[line].words.append(words[word].placed)
        lines[line].rank = min(lines[line].rank ?? word, word)
    }

    /// The level line on whose baseline a level word stands, within `reach` of its ends.
    private func line(of word: Word, reach: Double) -> Int? {
        guard word.quarterTurns == 0, !word.isSteep else { return nil }
        let box: PageBox = word.box
        let (middle, baseline) = ((box.left + box.right) / 2, box.typesetBaseline)
        var best: (index: Int, distance: Double)?
        for (index, line) in lines.enumerated() where line.box.top < box.bottom && line.box.bottom > box.top {
            let beside: Double = max(line.box.left - box.right, box.left - line.box.right, 0)
            let below: Double = abs(
                line.baseline + line.slope * min(max(middle, line.box.left), line.box.right) - baseline)
            guard line.quarterTurns == 0, abs(line.slope) <= LineRules.steepestSlope, beside <= reach,
                box.height <= Self.headingHeight * line.height,
                below <= LineRules.baselineDistance * max(box.height, min(line.height, 2 * box.height))
            else { continue }
            if beside + below < best?.distance ?? .infinity { best = (index, beside + below) }
        }
        return best?.index
    }

    private static func continues(_ line: PositionedLine, with next: PositionedLine) -> Bool {
        line.quarterTurns == next.quarterTurns
            && line.box.levelled(quarterTurns: line.quarterTurns)
                .isContinued(by: next.box.levelled(quarterTurns: next.quarterTurns))
    }
}

extension PageBox {
    private static let descenderShare: Double = 0.22

    /// Of a level word of a PDF, whose box has the height of its font.
    var typesetBaseline: Double { bottom - Self.descenderShare * height }
}
