// Keeps the gutters that run between the columns of a page, and drops those between the columns of a table.

struct GutterTest {
    /// The text of two zones that face each other across a gutter.
    private struct Pair {
        let left: TextShape
        let right: TextShape

        /// Where both have text.
        var rows: Range<Int> { left.rows.clamped(to: right.rows) }
    }

    private let gutters: [Gutter]
    /// Those of each gutter.
    private let pairs: [[Pair]]

    /// - Parameter zones: into which the gutters divide the page.
    init(_ gutters: [Gutter], between zones: [Zone], in masks: InkMasks) {
        self.gutters = gutters
        let shapes: [TextShape] = zones.map { TextShape($0, in: masks) }
        pairs = gutters.map { gutter in
            func touching(_ edge: KeyPath<Range<Int>, Int>) -> [TextShape] {
                zip(zones, shapes).filter { zone, _ in
                    gutter.rows.contains(zone.top) && zone[zone.top][keyPath: edge] == gutter[zone.top]
                }.map(\.1)
            }
            return touching(\.upperBound).flatMap { left in
                touching(\.lowerBound).filter { $0.rows.overlaps(left.rows) }.map { Pair(left: left, right: $0) }
            }
        }
    }

    /// All but those between two narrow strips, which may be the surnames and the trades of one column.
    var withoutChannels: [Gutter] {
        zip(gutters, pairs).filter { !$1.allSatisfy { $0.left.isNarrow && $0.right.isNarrow } }.map(\.0)
    }

    /// The gutters between columns of the page.
    var accepted: [Gutter] {
        // Two like columns of a register are told by the short cells of a third.
        let tableRows: [Range<Int>] = pairs.joined()
            .filter { $0.left.hasCells(beside: $0.right) || $0.right.hasCells(beside: $0.left) }.map(\.rows)
        func showsColumns(_ pair: Pair) -> Bool {
            let isInTable: Bool = tableRows.contains {
                $0.clamped(to: pair.rows).count.share(of: pair.rows.count) > Share.most
            }
            return pair.left.matches(pair.right) && !isInTable
        }
        func height(_ pairs: [Pair]) -> Int { pairs.reduce(0) { $0 + $1.rows.count } }
        return zip(gutters, pairs).filter { _, pairs in
            height(pairs.filter(showsColumns)).share(of: height(pairs)) >= Share.most
        }.map(\.0)
    }
}
