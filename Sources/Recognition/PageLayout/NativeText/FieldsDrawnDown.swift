// Returns to their rows the fields that were drawn column by column, or after their form.
//
// Common baselines prove nothing, because the columns of a page have them too. Those hold text of one kind, whereas
// fields are values beside labels, or numbers beside words.

import PageModel

struct FieldsDrawnDown: LayoutStage {
    private enum Limits {
        /// Rows. Fewer pair off by chance.
        static let leastRows: Int = 3
        /// Of the rows of a column of fields, at least this share has a neighbour, and is of the column's kind.
        static let usualShare: Double = 0.8
        /// Ems by which the baselines of one row differ at most.
        static let baselineOffset: Double = 0.2
    }

    func apply(to page: Page, _ context: LayoutContext) -> Page {
        page.replacingText(in: context.frame) { phrases in
            let neighbours: [Int?] = Phrase.leftNeighbours(in: phrases)
            var leaders = [Int?](repeating: nil, count: phrases.count)
            for block in Blocks.ranges(in: phrases) {
                let pairs: [(left: Int, right: Int)] = block.compactMap { index in
                    neighbours[index].flatMap { block.contains($0) ? nil : ($0, index) }
                }
                let level = pairs.filter { areLevel(phrases[$0.left], phrases[$0.right]) }
                let rowCount: Int = Array(phrases[block]).consecutiveRows.count
                let (left, right): ([Phrase], [Phrase]) = (
                    level.map { phrases[$0.left] }, level.map { phrases[$0.right] }
                )
                let isFilledIn: Bool = pairs.count == rowCount && pairs.allSatisfy { isLabel(phrases[$0.left]) }
                let isColumn: Bool =
                    Double(level.count) >= Limits.usualShare * Double(rowCount) && areFields(left, right)
                guard isFilledIn || isColumn else { continue }
                // The rest of each row moves with its first field.
                for index in block { leaders[index] = neighbours[index] }
            }
            return [Region(phrases.following(leaders) { $0[0] })]
        }
    }

    private func areLevel(_ one: Phrase, _ other: Phrase) -> Bool {
        abs(one.box.bottom - other.box.bottom) <= Limits.baselineOffset * one.size
    }

    private func isLabel(_ phrase: Phrase) -> Bool { phrase.line.words.last?.text.last == ":" }

    private func areFields(_ left: [Phrase], _ right: [Phrase]) -> Bool {
        guard left.count >= Limits.leastRows, !Phrase.areRunningText(left), !Phrase.areRunningText(right) else {
            return false
        }
        return areValues(left) || areValues(right)
    }

    /// Whether they are amounts, dates or the like.
    private func areValues(_ column: [Phrase]) -> Bool {
        column.share { $0.line.words.share(where: \.hasDigit) > 0.5 } >= Limits.usualShare
    }
}
