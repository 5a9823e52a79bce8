// Keeps the text within a frame together (docs/internals/workers.md#records). A stamp or a late note on a card stands
// apart from its other lines, so that only the frame shows where it belongs.
//
// Invariants:
// - The parts are only reordered and grouped, and no line or table is divided.
// - Lines that may be parts of several rows keep their places.

/// The reading order of a page after stray lines have joined the other text of their frame.
package struct FramedOrder {
    private enum Rules {
        /// In heights of a word, from a card without a frame to a stamp or a note that may be its own.
        static let reach: (beside: Double, below: Double) = (12, 20)
        /// Of a word's box, the part within its frame. A watermark lies across the rules.
        static let enclosedShare: Double = 0.9
        /// Of a register, and the most parts that one of them has.
        static let leastRows: Int = 2
        static let longestRow: Int = 12
    }

    /// In how many stretches the text of a frame is read, and the words that those span.
    private typealias Reading = (frame: PageBox, count: Int, span: ClosedRange<Int>)

    /// In reading order.
    package private(set) var parts: [LinePart]
    /// Whether the text of a frame or card is still read apart.
    package private(set) var isAmbiguous: Bool = false

    private let lines: [LayoutLine]
    /// The usual one of a word.
    private let height: Double
    private let frames: PageFrames

    /// Whether a line stands lower than the one before it, and in another column.
    private static func areStaggered(_ line: PageBox, _ next: PageBox) -> Bool {
        line.intersection(next).width < 0 && next.top > line.middle.y
    }

    /// - Parameters:
    ///   - parts: of `lines`, in the order so far.
    ///   - paragraphs: the number of each line's.
    ///   - cards: around the lines of each. Without a frame, a card is too uncertain to move a line.
    package init(
        _ parts: [LinePart], of lines: [LayoutLine], paragraphs: [Int], isRightToLeft: Bool, rules: PageRules,
        cards: [PageBox]
    ) {
        (self.parts, self.lines) = (parts, lines)
        height = lines.flatMap(\.words).map(\.box.height).quantile(0.5)
        frames = PageFrames(
            parts.count <= RecordLayout.phraseLimit ? rules : PageRules(), around: lines, height: height)
        for (frame, alternates) in Self.divided(outlineReadings) { gather(in: frame, movesLevelLines: !alternates) }
        let hasDividedCell: Bool = Self.isInterrupted(readings(of: frames.cells))
        for (row, alternates) in Self.divided(readings(of: frames.rows)) where !alternates {
            join(row: row, isRightToLeft: isRightToLeft)
        }
        groupStaggeredRows()
        endParagraphsAtRules(paragraphs)
        let unframed: [PageBox] = cards.filter { card in
            !frames.outlines.contains { $0.contains(middleOf: card) && cards.count(where: $0.contains) == 1 }
        }
        isAmbiguous =
            hasDividedCell || joinsTurnedLabels || hasDriftingCells(isRightToLeft: isRightToLeft)
            || [outlineReadings, readings(of: frames.rows), readings(near: unframed)].contains(
                where: Self.isInterrupted)
    }

    private static func box(of part: LinePart, in lines: [LayoutLine]) -> PageBox {
        Array(lines[part.line].words[part.words]).box
    }

    // MARK: Checking

    /// In the order in which they begin.
    ///
    /// - Parameter enclosing: the frames of a word, by the indices of its line and itself.
    private func readings(_ enclosing: (Int, Int) -> [PageBox]) -> [Reading] {
        var ranks: [PageBox: [Int]] = [:]
        for (rank, own) in parts.flatMap({ part in part.words.map { enclosing(part.line, $0) } }).enumerated() {
            for frame in own { ranks[frame, default: []].append(rank) }
        }
        return ranks.map { frame, own in (frame, 1 + own.neighbours.count { $1 > $0 + 1 }, own[0]...own[own.count - 1])
        }
        .sorted { $0.span.lowerBound < $1.span.lowerBound }
    }

    private func readings(of frames: [[PageBox?]]) -> [Reading] { readings { frames[$0][$1].map { [$0] } ?? [] } }

    private var outlineReadings: [Reading] {
        readings { line, word in frames.outlines.filter { $0.contains(middleOf: lines[line].words[word].box) } }
    }

    /// With each word at the nearest card that it may belong to.
    private func readings(near cards: [PageBox]) -> [Reading] {
        readings { line, index in
            let word: PageBox = lines[line].words[index].box
            let near: [(card: PageBox, distance: Double)] = cards.compactMap { card in
                let gap: PageBox = card.intersection(word)
                let (beside, below) = (max(-gap.width, 0) / height, max(-gap.height, 0) / height)
                return word.bottom > card.top && beside < Rules.reach.beside && below < Rules.reach.below
                    ? (card, beside + below) : nil
            }
            return near.sorted { $0.distance < $1.distance }.prefix(1).map(\.card)
        }
    }

    /// Whether a frame begins amid the text of another that it does not overlap. The columns of a table alternate more often.
    private static func isInterrupted(_ all: [Reading]) -> Bool {
        all.contains { outer in
            outer.count > 1
                && all.contains {
                    ($0.count == 1 || $0.count == 2 && outer.count == 2) && outer.span.contains($0.span.lowerBound)
                        && !outer.frame.contains(middleOf: $0.frame) && !$0.frame.contains(middleOf: outer.frame)
                }
        }
    }

    /// Whether the last cells of rows that no rule has grouped stand nearer to the next row than to their own.
    private func hasDriftingCells(isRightToLeft: Bool) -> Bool {
        let boxes: [PageBox] = parts.filter {
            $0.record == nil && lines[$0.line].table == nil && lines[$0.line].isLevel
        }
        .map { Self.box(of: $0, in: lines) }
        return boxes.indices.dropFirst().dropLast().count { index in
            let (own, cell, next): (PageBox, PageBox, PageBox) = (boxes[index - 1], boxes[index], boxes[index + 1])
            return Self.areStaggered(own, cell) && Self.areStaggered(cell, next)
                && [own, next].allSatisfy { ($0.left > cell.left) == isRightToLeft }
                && next.top - cell.bottom + height / 2 < cell.top - own.bottom
        } >= Rules.leastRows
    }

    /// Whether a turned line joins the labels of several frames.
    private var joinsTurnedLabels: Bool {
        parts.contains { part in
            let line: LayoutLine = lines[part.line]
            let own: [PageBox] = part.words.compactMap { index in
                let word: PageBox = line.words[index].box
                return frames.cells[part.line][index].flatMap {
                    $0.intersection(word).area > Rules.enclosedShare * word.area ? $0 : nil
                }
            }
            return !line.isLevel && Set(own).count > 1
        }
    }

    // MARK: Moving lines

    /// The frames that are read in several stretches, from the smallest. Those that alternate with one beside them may be
    /// the columns of a table.
    private static func divided(_ all: [Reading]) -> [(frame: PageBox, alternates: Bool)] {
        let own: [PageBox] = all.filter { $0.count > 1 }.map(\.frame).sorted { ($0.area, $0.top) < ($1.area, $1.top) }
        return own.map { frame in (frame, own.map(frame.intersection).contains { $0.height > 0 && $0.width <= 0 }) }
    }

    private func isLevel(_ index: Int) -> Bool { lines[parts[index].line].isLevel }

    /// The indices of the parts whose words pass a test, in runs. Empty if one is in a table, or continues outside.
    private func stretches(where isInside: (Int, Int) -> Bool) -> [[Int]] {
        let own: [Int] = parts.indices.filter { index in parts[index].words.contains { isInside(parts[index].line, $0) }
        }
        let areLoose: Bool = own.map { parts[$0] }.allSatisfy { part in
            part.words.allSatisfy { isInside(part.line, $0) } && lines[part.line].table == nil
                && part.record?.column == nil
        }
        let runs: [[Int]] = own.runs { $0.last == $1 - 1 }
        let edges: [Int] = runs.flatMap { [$0[0], $0[$0.count - 1] + 1] }.filter(parts.indices.contains)
        return areLoose && !edges.contains { parts[$0].continuesLine } ? runs : []
    }

    /// Puts some parts in the place of one of them.
    private mutating func move(_ order: [Int], to position: Int) {
        let members: Set<Int> = Set(order)
        for index in order { parts[index].region = parts[position].region }
        parts = parts.indices.flatMap { $0 == position ? order : members.contains($0) ? [] : [$0] }.map { parts[$0] }
    }

    /// Moves the lines of a frame to its main stretch, unless they may be parts of several rows.
    private mutating func gather(in frame: PageBox, movesLevelLines: Bool) {
        let all: [[Int]] = stretches { frame.contains(middleOf: lines[$0].words[$1].box) }
        let (boxes, members): ([PageBox], Set<Int>) = (parts.map { Self.box(of: $0, in: lines) }, Set(all.joined()))
        let outside: [PageBox] = parts.indices.filter { !members.contains($0) && isLevel($0) }.map { boxes[$0] }
        let anchors: [[Int]] = all.filter {
            $0.contains { index in isLevel(index) && outside.contains { $0.intersection(boxes[index]).height > 0 } }
        }
        guard anchors.count <= 1,
            let main = anchors.first ?? all.max(by: { $0.count(where: isLevel) < $1.count(where: isLevel) }),
            // Columns within the frame keep their regions.
            Set(main.map { parts[$0].region }).count == 1
        else { return }
        let strays: [Int] = all.filter { $0 != main }.flatMap(\.self)
        guard movesLevelLines || !strays.contains(where: isLevel) else { return }
        func leads(_ index: Int) -> Bool { index < main[0] && isLevel(index) && boxes[index].top < boxes[main[0]].top }
        move(strays.filter(leads) + main + strays.filter { !leads($0) }, to: main[0])
    }

    /// Makes a paragraph of a ruled row whose cells are read apart because their texts stand at different heights. Those
    /// that are level were parted for their wording, as two lists may be.
    private mutating func join(row: PageBox, isRightToLeft: Bool) {
        func start(_ index: Int) -> Double {
            (frames.cells[parts[index].line][parts[index].words.lowerBound]?.left ?? 0) * (isRightToLeft ? -1 : 1)
        }
        let all: [[Int]] = stretches { frames.rows[$0][$1] == row }
        let boxes: [[PageBox]] = all.map { $0.filter(isLevel).map { Self.box(of: parts[$0], in: lines) } }
        let areStaggered: Bool = boxes.indices.allSatisfy { index in
            boxes[..<index].joined().allSatisfy { one in
                boxes[index].allSatisfy { one.intersection($0).height < one.height / 2 }
            }
        }
        let own: [[[Int]]] = all.map { $0.runs { parts[$1].continuesLine } }
        // The text of one cell may be divided for a reason, as by a table within it.
        let cells: [Set<PageBox?>] = all.map { Set($0.flatMap { frames.cells[parts[$0].line][parts[$0].words] }) }
        guard areStaggered, cells.joined().count == Set(cells.joined()).count,
            let position = all.joined().first(where: isLevel),
            own.allSatisfy({ $0.neighbours.allSatisfy { start($0[0]) <= start($1[0]) } })
        else { return }
        let order: [Int] = own.joined().sorted { start($0[0]) < start($1[0]) }.flatMap(\.self)
        makeParagraph(of: order.filter(isLevel))
        move(order, to: position)
    }

    /// Makes a paragraph of each ruled row that is read in steps. By space alone, its last cell may join the next row.
    private mutating func groupStaggeredRows() {
        let boxes: [PageBox] = parts.map { Self.box(of: $0, in: lines) }
        var rows: [[Int]] = []
        for (last, next) in parts.indices.neighbours
        where Self.areStaggered(boxes[last], boxes[next]) && rows.last?.contains(next) != true {
            guard let band = frames.band(around: boxes[last].union(boxes[next])) else { continue }
            let row: [Int] = boxes.indices.filter { band.contains(middleOf: boxes[$0]) }
            guard row.count <= Rules.longestRow, row.contains(last), row.contains(next),
                row.neighbours.allSatisfy({ $1 == $0 + 1 && boxes[$1].bottom > boxes[$0].top }),
                stretches(where: { band.contains(middleOf: lines[$0].words[$1].box) }) == [row],
                row.allSatisfy({ parts[$0].record == nil })
            else { continue }
            rows.append(row)
        }
        for row in rows where rows.count >= Rules.leastRows { makeParagraph(of: row) }
    }

    /// Divides each paragraph that crosses the rule between two entries. Lined paper, and a table with one line
    /// in each row, keep their paragraphs.
    private mutating func endParagraphsAtRules(_ paragraphs: [Int]) {
        let boxes: [PageBox] = parts.map { Self.box(of: $0, in: lines) }
        let numbers: [[Int]?] = parts.map { part in
            guard part.record?.column == nil, part.record != nil || lines[part.line].table == nil else { return nil }
            return part.record.map { [$0.block, $0.row] } ?? [paragraphs[part.line]]
        }
        let entries: [[Int]] = parts.indices.runs { _, next in
            parts[next].continuesLine
                || boxes[next].bottom > boxes[next - 1].top
                    && !frames.areDivided(boxes[next - 1], from: boxes[next])
        }
        for (above, entry) in entries.neighbours
        where [above, entry].contains(where: { $0.count { !parts[$0].continuesLine } > 1 }) {
            let (first, last): (Int, Int) = (entry[0], entry[0] - 1)
            guard let number = numbers[first], number == numbers[last],
                frames.areDivided(boxes[last], from: boxes[first]), !wraps(at: first, after: above, boxes: boxes)
            else { continue }
            makeParagraph(of: Array(entry.prefix { numbers[$0] == number || parts[$0].continuesLine }))
        }
    }

    /// Whether a sentence runs on across a rule, which then underlines it or is a blank to fill in.
    private func wraps(at first: Int, after above: [Int], boxes: [PageBox]) -> Bool {
        let word: LayoutLine.Word = lines[parts[first].line].words[parts[first].words.lowerBound]
        let last: PageBox = boxes[first - 1]
        let edge: Double = (above.suffix(2) + [first]).map { boxes[$0].right }.max() ?? 0
        let ending: [Character] = lines[parts[first - 1].line].words[parts[first - 1].words.upperBound - 1].text.suffix(
            2)
        let isHyphenated: Bool = ending.last == "-" && ending[0].isLetter
        return (isHyphenated || word.text.first?.isLowercase == true && ending.last != ".")
            && last.right + word.box.width + height > edge
    }

    private mutating func makeParagraph(of indices: [Int]) {
        let record = LinePart.Record(block: (parts.compactMap(\.record?.block).max() ?? 0) + 1, row: 0)
        for index in indices { (parts[index].record, parts[index].region) = (record, parts[indices[0]].region) }
    }
}
