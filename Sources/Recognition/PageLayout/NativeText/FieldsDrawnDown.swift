// Returns to their rows the fields that were drawn column by column, or after their form.
//
// Common baselines prove nothing, because the columns of a page have them too. Those hold text of one kind, whereas
// fields are values beside labels, or numbers beside words.

import PageModel

struct FieldsDrawnDown: LayoutStage {
    private enum Limits {
        /// Ems by which the baselines of one row differ at most.
        static let baselineOffset: Double = 0.2
    }

    /// What a block is to the text on its left.
    private enum Relation {
        case unrelated
        /// Its lines are level with those, which makes it a field only in a table that other blocks show.
        case level
        case field
    }

    func apply(to page: Page, _ context: LayoutContext) -> Page {
        page.replacingText(in: context.frame) { phrases in
            let neighbours: [Int?] = Phrase.leftNeighbours(in: phrases)
            let blocks: [Range<Int>] = Blocks.ranges(in: phrases)
            let relations: [Relation] = blocks.map { relation(of: $0, in: phrases, neighbours) }
            var tables = DisjointSets(count: blocks.count)
            for (number, block) in blocks.enumerated() where relations[number] != .unrelated {
                for neighbour in neighbours[block].compactMap(\.self) {
                    tables.join(number, blocks.partitionPoint { $0.upperBound > neighbour })
                }
            }
            var leaders = [Int?](repeating: nil, count: phrases.count)
            for table in tables.groups where table.contains(where: { relations[$0] == .field }) {
                for number in table where relations[number] != .unrelated {
                    leaders[blocks[number]] = neighbours[blocks[number]]
                }
            }
            return [Region(phrases.following(leaders) { $0[0] })]
        }
    }

    private func relation(of block: Range<Int>, in phrases: [Phrase], _ neighbours: [Int?]) -> Relation {
        let pairs: [(left: Phrase, right: Phrase)] = block.compactMap { index in
            neighbours[index].flatMap { block.contains($0) ? nil : (phrases[$0], phrases[index]) }
        }
        guard !pairs.isEmpty else { return .unrelated }
        let rowCount: Int = Array(phrases[block]).consecutiveRows.count
        if pairs.count == rowCount, pairs.allSatisfy({ isLabel($0.left) }) { return .field }
        let level: [(left: Phrase, right: Phrase)] = pairs.filter(areLevel)
        let (left, right): ([Phrase], [Phrase]) = (level.map(\.left), level.map(\.right))
        guard level.count.share(of: rowCount) >= Share.nearlyAll else { return .unrelated }
        if Phrase.areRunningText(left) || Phrase.areRunningText(right) { return .unrelated }
        return areValues(left) || areValues(right) ? .field : .level
    }

    private func areLevel(_ one: Phrase, _ other: Phrase) -> Bool {
        abs(one.box.bottom - other.box.bottom) <= Limits.baselineOffset * one.size
    }

    private func isLabel(_ phrase: Phrase) -> Bool { phrase.line.words.last?.text.last == ":" }

    /// Whether they are amounts, dates or the like.
    private func areValues(_ column: [Phrase]) -> Bool {
        let values: Int = column.count { $0.line.words.share(where: \.hasDigit) > Share.most }
        return values >= Phrase.leastRows && values.share(of: column.count) >= Share.nearlyAll
    }
}
