// Keeps the text within a frame together (docs/internals/workers.md#records). A stamp or a late note on a card stands
// apart from its other lines, so that only the frame shows where it belongs.
//
// Invariants:
// - The parts are only reordered and grouped, and no line or table is divided.
// - Lines that may be parts of several rows keep their places.

/// The reading order of a page after stray lines have joined the other text of their frame.
package struct FramedOrder {
    /// Of a register.
    static let leastRows: Int = 2

    /// In reading order.
    package private(set) var parts: [LinePart]
    /// Whether the text of a frame is still read apart, or a card has no frame.
    package private(set) var isAmbiguous: Bool = false

    let lines: [LayoutLine]
    /// The usual one of a word.
    let height: Double
    let frames: PageFrames

    /// Whether a line stands lower than the one before it, and in another column.
    static func areStaggered(_ line: PageBox, _ next: PageBox) -> Bool {
        line.intersection(next).width < 0 && next.top > line.middle.y
    }

    /// - Parameters:
    ///   - parts: of `lines`, in the order so far.
    ///   - cards: around the lines of each. Only a frame proves that they are not the fields of several rows.
    package init(
        _ parts: [LinePart], of lines: [LayoutLine], isRightToLeft: Bool, rules: PageRules,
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
        for paragraph in staggeredRows { makeParagraph(of: paragraph) }
        let entries: (paragraphs: [[Int]], areUncertain: Bool) = ruledEntries(isRightToLeft: isRightToLeft)
        for paragraph in entries.paragraphs { makeParagraph(of: paragraph) }
        let hasUnframedCard: Bool = cards.contains { card in
            !frames.outlines.contains { $0.contains(middleOf: card) && cards.count(where: $0.contains) == 1 }
        }
        isAmbiguous =
            hasDividedCell || entries.areUncertain || joinsTurnedLabels
            || hasDriftingCells(isRightToLeft: isRightToLeft)
            || hasUnframedCard || [outlineReadings, readings(of: frames.rows)].contains(where: Self.isInterrupted)
    }

    func words(of part: LinePart) -> [LayoutLine.Word] { Array(lines[part.line].words[part.words]) }

    /// Of each part.
    var boxes: [PageBox] { parts.map { words(of: $0).box } }

    /// The frames that are read in several stretches, from the smallest. Those that alternate with one beside them may be
    /// the columns of a table.
    private static func divided(_ all: [Reading]) -> [(frame: PageBox, alternates: Bool)] {
        let own: [PageBox] = all.filter { $0.count > 1 }.map(\.frame).sorted { ($0.area, $0.top) < ($1.area, $1.top) }
        return own.map { frame in (frame, own.map(frame.intersection).contains { $0.height > 0 && $0.width <= 0 }) }
    }

    private func isLevel(_ index: Int) -> Bool { lines[parts[index].line].isLevel }

    /// The indices of the parts whose words pass a test, in runs. Empty if one is in a table, or continues outside.
    func stretches(where isInside: (Int, Int) -> Bool) -> [[Int]] {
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
        let (boxes, members): ([PageBox], Set<Int>) = (self.boxes, Set(all.joined()))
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
        let boxes: [[PageBox]] = all.map { $0.filter(isLevel).map { words(of: parts[$0]).box } }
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

    private mutating func makeParagraph(of indices: [Int]) {
        let record = LinePart.Record(block: (parts.compactMap(\.record?.block).max() ?? 0) + 1, row: 0)
        for index in indices { (parts[index].record, parts[index].region) = (record, parts[indices[0]].region) }
    }
}
