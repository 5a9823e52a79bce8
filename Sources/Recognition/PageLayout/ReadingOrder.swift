// Brings the lines of a reading into the order of the page's regions.
//
// Invariants:
// - Every word is in exactly one part.
// - Lines keep the order of recognition unless the page contradicts it: text alternates across a gutter, returns across a
//   page-wide rule or line, or goes upward within a region.

/// A recognised line, in level coordinates.
package struct LayoutLine: Sendable {
    package struct Word: Sendable {
        private static let legibleConfidence: Float = 60

        package var box: PageBox
        package var text: String
        /// The height on the page at which it stands.
        package var baseline: Double
        /// 0...100.
        package var confidence: Float
        /// Of a PDF's own word: the index of the operator that draws it.
        package var drawingRank: Int?
        /// Whether rules have determined its row, so that neither wording nor the order of drawing is evidence against that.
        var isInRuledRow: Bool = false

        /// Without a `baseline`, it stands on the bottom of its box.
        package init(box: PageBox, text: String, baseline: Double? = nil, confidence: Float = 100) {
            (self.box, self.text, self.baseline, self.confidence) = (box, text, baseline ?? box.bottom, confidence)
        }

        /// Whether it has several letters or digits. The remains of a rule are read as one sign.
        var isSubstantial: Bool { text.count { $0.isLetter || $0.isNumber } > 1 }
        var isLegible: Bool { confidence >= Self.legibleConfidence }
        var hasDigit: Bool { text.contains(where: \.isNumber) }
    }

    /// In reading order; at least one.
    package var words: [Word]
    /// Clockwise. A line that is rotated is never cut.
    package var quarterTurns: Int
    /// The same for all lines of one.
    package var paragraph: Int
    /// The lines of one table are consecutive, and stay together.
    package var table: Int?
    /// In that table, from 0.
    package var cell: (row: Int, column: Int)?

    package init(
        words: [Word], quarterTurns: Int = 0, paragraph: Int = 0, table: Int? = nil,
        cell: (row: Int, column: Int)? = nil
    ) {
        self.paragraph = paragraph
        (self.words, self.quarterTurns, self.table, self.cell) = (words, quarterTurns, table, cell)
    }

    var isLevel: Bool { quarterTurns == 0 }

    func sharesTable(with other: LayoutLine) -> Bool { table != nil && table == other.table }

    fileprivate var baseline: Double { words.map(\.box.middle.y).sorted()[words.count / 2] }
}

/// Words of one line that lie in one region.
package struct LinePart: Hashable, Sendable {
    /// A place among records, which replaces the block and the paragraph in which the words were read.
    package struct Record: Hashable, Sendable {
        /// The same for all parts of one block.
        package var block: Int
        /// The paragraph, or the row of a table, from 0.
        package var row: Int
        /// In a table, from 0.
        package var column: Int?
        /// Whether its wording shows the block to be one card.
        var isCard: Bool = false
    }

    package var line: Int
    package var words: Range<Int>
    /// From 1, in reading order; 0 on a page without regions.
    package var region: Int
    /// It belongs to the line of the part before it.
    package var continuesLine: Bool = false
    package var record: Record?

    /// Each line as it is.
    package static func whole(_ lines: [LayoutLine]) -> [LinePart] {
        lines.enumerated().map { LinePart(line: $0, words: $1.words.indices, region: 0) }
    }

    /// The level lines row by row, across any columns, and then the others.
    package static func rows(_ lines: [LayoutLine], isRightToLeft: Bool) -> [LinePart] {
        let pieces: [LinePart] = whole(lines).filter { lines[$0.line].isLevel }.flatMap { part in
            lines[part.line].words.phrases(in: part.words).map { LinePart(line: part.line, words: $0, region: 0) }
        }
        let phrases: [Phrase] = pieces.enumerated().map {
            Phrase(Array(lines[$1.line].words[$1.words]), position: $0, isRightToLeft: isRightToLeft)
        }
        return Phrase.rows(of: phrases).flatMap { row in
            row.enumerated().map { column, phrase in
                var part: LinePart = pieces[phrase.positions[0]]
                (part.continuesLine, part.record) = (column > 0, Record(block: 0, row: 0))
                return part
            }
        } + whole(lines).filter { !lines[$0.line].isLevel }
    }
}

extension PageRegions {
    /// Parts that move together: one, or the lines of a table.
    private struct Item {
        var parts: [LinePart]
        var box: PageBox
        var region: Int
    }

    /// With fewer crossing lines, or a smaller share of its lines, a region only has them cut.
    private static let leastCrossings: Int = 3
    private static let crossingShare: Double = 0.1
    /// In heights of a line. Two wider pieces are lines of columns that were too short to be found.
    private static let widestPiece: Double = 8
    private static let widestSpace: Double = 2
    /// In widths of a character.
    private static let widestDrawnSpace: Double = 1.2
    private static let spanningShare: Double = 0.7
    /// Where the page contradicts the order of so many lines, none of it is trusted.
    private static let distrustedShare: Double = 0.1

    /// The regions that are to be read again alone, because many of their lines run on across a gutter.
    package func crossed(by lines: [LayoutLine]) -> [Int] {
        var (crossings, totals) = ([Int](repeating: 0, count: count), [Int](repeating: 0, count: count))
        for line in lines where line.isLevel && line.table == nil {
            let y: Double = line.baseline
            let touched: Set<Int> = Set(
                line.words.filter(\.isSubstantial).flatMap { word in
                    let inset: Double = min(word.box.height, word.box.width / 2)
                    return [region(x: word.box.left + inset, y: y), region(x: word.box.right - inset, y: y)]
                })
            for region in touched {
                totals[region] += 1
                crossings[region] += touched.count > 1 ? 1 : 0
            }
        }
        return crossings.indices.filter {
            crossings[$0] >= Self.leastCrossings && Double(crossings[$0]) >= Self.crossingShare * Double(totals[$0])
        }
    }

    /// Whether the gutters are only spaces that line up: most of them part words that a PDF draws together, one space apart.
    package func areRivers(in lines: [LayoutLine]) -> Bool {
        let areSpaces: [Bool] = lines.filter { $0.isLevel && $0.table == nil }.flatMap { line in
            cuts(of: line).dropFirst().map { words in
                let (before, after) = (line.words[words.lowerBound - 1], line.words[words.lowerBound])
                return before.drawingRank != nil && before.drawingRank == after.drawingRank
                    && -before.box.intersection(after.box).width < Self.widestDrawnSpace * line.words.characterWidth
            }
        }
        return areSpaces.count >= Self.leastCrossings && areSpaces.share { $0 } > 0.5
    }

    /// The lines, cut at gutters and in reading order.
    package func order(_ lines: [LayoutLine], isRightToLeft: Bool) -> [LinePart] {
        var items: [Item] = []
        for (index, line) in lines.enumerated() {
            for words in line.isLevel && line.table == nil ? cuts(of: line) : [line.words.indices] {
                let box: PageBox = words.reduce(line.words[words.lowerBound].box) { $0.union(line.words[$1].box) }
                let part = LinePart(line: index, words: words, region: 0)
                if index > 0, line.sharesTable(with: lines[index - 1]) {
                    items[items.count - 1].parts.append(part)
                    items[items.count - 1].box = items[items.count - 1].box.union(box)
                } else {
                    items.append(Item(parts: [part], box: box, region: 0))
                }
                let middle: (x: Double, y: Double) = items[items.count - 1].box.middle
                items[items.count - 1].region = region(x: middle.x, y: line.table == nil ? line.baseline : middle.y)
            }
        }
        var (parts, number, last): ([LinePart], Int, Int?) = ([], 0, nil)
        for item in Self.order(joiningRows(items, lines, isRightToLeft), in: division, isRightToLeft: isRightToLeft)
            .items
        {
            if item.region != last { (number, last) = (number + 1, item.region) }
            parts += item.parts.map {
                LinePart(line: $0.line, words: $0.words, region: number, continuesLine: $0.continuesLine)
            }
        }
        return parts
    }

    /// Joins the pieces of each row of a column. Recognition takes words that line up for a column of their own.
    private func joiningRows(_ items: [Item], _ lines: [LayoutLine], _ isRightToLeft: Bool) -> [Item] {
        let joinable: [Int] = items.indices.filter {
            let line: LayoutLine = lines[items[$0].parts[0].line]
            return shapes[items[$0].region].isColumn && line.isLevel && line.table == nil
        }
        var joined: [Item?] = items
        for group in Dictionary(grouping: joinable, by: { items[$0].region }).values {
            var heads: [Int] = []
            for index in group.sorted(by: {
                isRightToLeft ? items[$0].box.right > items[$1].box.right : items[$0].box.left < items[$1].box.left
            }) {
                let box: PageBox = items[index].box
                let head: Int? = heads.first { head in
                    guard let other = joined[head]?.box else { return false }
                    let (gap, height) = (-box.intersection(other).width, min(box.height, other.height))
                    guard min(box.width, other.width) < Self.widestPiece * height else { return false }
                    return gap > -height / 2 && gap < Self.widestSpace * height
                        && abs(box.middle.y - other.middle.y) < height / 2
                }
                guard let head, var item = joined[head] else {
                    heads.append(index)
                    continue
                }
                item.parts += items[index].parts
                item.parts[item.parts.count - 1].continuesLine = true
                item.box = item.box.union(box)
                (joined[head], joined[index]) = (item, nil)
            }
        }
        return joined.compactMap(\.self)
    }

    /// The runs of words that share a region. Signs just across a gutter stay with their line.
    private func cuts(of line: LayoutLine) -> [Range<Int>] {
        let y: Double = line.baseline
        let regions: [Int] = line.words.map { region(x: $0.box.middle.x, y: y) }
        let filled: Set<Int> = Set(regions.indices.filter { line.words[$0].isSubstantial }.map { regions[$0] })
        var (starts, current): ([Int], Int?) = ([], nil)
        for (index, region) in regions.enumerated() where filled.contains(region) && region != current {
            starts.append(current == nil ? 0 : index)
            current = region
        }
        return starts.isEmpty ? [regions.indices] : zip(starts, starts.dropFirst() + [regions.count]).map { $0..<$1 }
    }

    /// - Returns: also how many items had to move between regions.
    private static func order(_ items: [Item], in division: Division, isRightToLeft: Bool) -> (
        items: [Item], moved: Int
    ) {
        let (first, second, isBinding): (Division, Division, Bool)
        switch division {
        case .region: return (items.map(\.box).downward().map { items[$0] }, 0)
        case .stack(let upper, let lower, let isClosed):
            (first, second, isBinding) = (upper, lower, isClosed || hasSpanningLine(items))
        case .columns(let left, let right):
            (first, second, isBinding) = isRightToLeft ? (right, left, true) : (left, right, true)
        }
        let regions: ClosedRange<Int> = first.regions
        let areFirst: [Bool] = items.map { regions.contains($0.region) }
        let one = order(items.filter { regions.contains($0.region) }, in: first, isRightToLeft: isRightToLeft)
        let other = order(items.filter { !regions.contains($0.region) }, in: second, isRightToLeft: isRightToLeft)
        let moved: Int = one.moved + other.moved
        let misplaced: Int = misplacedCount(areFirst)
        // Text that flows around a picture passes between the parts of a stack more than once.
        let flows: Bool = !isBinding && misplaced > 0 && Double(moved) <= distrustedShare * Double(items.count)
        return flows ? (items, moved) : (one.items + other.items, moved + misplaced)
    }

    /// Whether a heading or a paragraph runs across the columns, and so ends them as a rule does.
    private static func hasSpanningLine(_ items: [Item]) -> Bool {
        let width: Double = (items.map(\.box.right).max() ?? 0) - (items.map(\.box.left).min() ?? 0)
        return items.contains { $0.box.width >= spanningShare * width }
    }

    /// The fewest items that must move for all true ones to precede all false ones.
    private static func misplacedCount(_ areFirst: [Bool]) -> Int {
        var count: Int = areFirst.count { $0 }
        var least: Int = count
        for isFirst in areFirst {
            count += isFirst ? -1 : 1
            least = min(least, count)
        }
        return least
    }
}

extension [PageBox] {
    /// The indices in an order that holds each box back until all that lie above it have come, and is otherwise unchanged.
    ///
    /// - Parameter binds: whether the order of two indices matters.
    func downward(binds: (Int, Int) -> Bool = { _, _ in true }) -> [Int] {
        func isAbove(_ one: Int, _ other: Int) -> Bool {
            let (upper, lower) = (self[one], self[other])
            return upper.left < lower.right && upper.right > lower.left && upper.middle.y < lower.top
                && upper.bottom < lower.middle.y && binds(one, other)
        }
        var blockers: [Int] = indices.map { index in indices.count { isAbove($0, index) } }
        var (waiting, sorted): ([Int], [Int]) = ([Int](indices), [])
        while let position = waiting.firstIndex(where: { blockers[$0] == 0 }) {
            let next: Int = waiting.remove(at: position)
            for other in waiting where isAbove(next, other) { blockers[other] -= 1 }
            sorted.append(next)
        }
        return sorted
    }
}
