// Keeps the gutters that run between the columns of a page, and drops those between the columns of a table.

enum GutterTest {
    private enum Limits {
        /// Of the height at which a gutter has text on both sides, so much must show columns.
        static let evidentShare: Double = 0.4
    }

    /// The text of two zones that face each other across a gutter.
    private struct Pair {
        let left: TextShape
        let right: TextShape

        /// Where both have text.
        var rows: Range<Int> { left.rows.clamped(to: right.rows) }
    }

    /// - Parameter zones: into which the gutters divide the page.
    static func accepted(of gutters: [Gutter], between zones: [Zone], in masks: InkMasks) -> [Gutter] {
        let shapes: [TextShape] = zones.map { TextShape($0, in: masks) }
        let pairs: [[Pair]] = gutters.map { gutter in
            func touching(_ edge: KeyPath<Range<Int>, Int>) -> [TextShape] {
                zip(zones, shapes).filter { zone, _ in
                    gutter.rows.contains(zone.top) && zone[zone.top][keyPath: edge] == gutter[zone.top]
                }.map(\.1)
            }
            return touching(\.upperBound).flatMap { left in
                touching(\.lowerBound).filter { $0.rows.overlaps(left.rows) }.map { Pair(left: left, right: $0) }
            }
        }
        // Two like columns of a register are told by the short cells of a third.
        let tableRows: [Range<Int>] = pairs.joined()
            .filter { $0.left.hasCells(beside: $0.right) || $0.right.hasCells(beside: $0.left) }.map(\.rows)
        func showsColumns(_ pair: Pair) -> Bool {
            let isInTable: Bool = tableRows.contains { 2 * $0.clamped(to: pair.rows).count > pair.rows.count }
            let isRunningText: Bool = pair.left.isJustified || pair.right.isJustified
            return pair.left.matches(pair.right) && (isRunningText || !isInTable)
        }
        func height(_ pairs: [Pair]) -> Double { Double(pairs.reduce(0) { $0 + $1.rows.count }) }
        return zip(gutters, pairs).filter { _, pairs in
            !pairs.isEmpty && height(pairs.filter(showsColumns)) >= Limits.evidentShare * height(pairs)
        }.map(\.0)
    }
}
