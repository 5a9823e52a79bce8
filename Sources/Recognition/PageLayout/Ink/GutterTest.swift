// Keeps the gutters that run between the columns of a page, and drops those between the columns of a table.

struct GutterTest {
    /// Two zones that face each other across a gutter.
    private struct Pair {
        let sides: [Int]
        /// Where both have text.
        let rows: Range<Int>
        let evidence: TextShape.Evidence
    }

    /// Of the text beside columns that only look alike, so much must be in columns.
    private static let alikeShare: Double = 0.7
    /// So many columns side by side vouch for their neighbours.
    private static let rowOfColumns: Int = 3
    /// Of the height at which a gutter has text on both sides, so much must show columns.
    private static let evidentShare: Double = 0.4

    private let gutters: [Gutter]
    private let shapes: [TextShape]
    /// Those of each gutter.
    private let pairs: [[Pair]]

    /// - Parameter zones: into which the gutters divide the page.
    init(_ gutters: [Gutter], between zones: [Zone], in masks: InkMasks) {
        let shapes: [TextShape] = zones.map { TextShape($0, in: masks) }
        (self.gutters, self.shapes) = (gutters, shapes)
        pairs = gutters.map { gutter in
            func touching(_ edge: KeyPath<Range<Int>, Int>) -> [Int] {
                zones.indices.filter {
                    let top: Int = zones[$0].top
                    return gutter.rows.contains(top) && zones[$0][top][keyPath: edge] == gutter[top]
                }
            }
            return touching(\.upperBound).flatMap { left in
                touching(\.lowerBound).filter { shapes[$0].rows.overlaps(shapes[left].rows) }.map { right in
                    Pair(
                        sides: [left, right], rows: shapes[left].rows.clamped(to: shapes[right].rows),
                        evidence: shapes[left].evidence(beside: shapes[right], in: masks))
                }
            }
        }
    }

    /// All but those without a rule between two narrow strips, which may be the surnames and the trades of one column.
    func withoutChannels(in masks: InkMasks) -> [Gutter] {
        zip(gutters, pairs).filter { gutter, pairs in
            2 * gutter.rows.count { masks.vertical[gutter[$0], $0] } > gutter.rows.count
                || !pairs.allSatisfy { pair in pair.sides.allSatisfy { shapes[$0].isNarrow } }
        }.map(\.0)
    }

    /// Whether some gutter has running text beside it.
    var hasProse: Bool { pairs.joined().contains { $0.evidence == .certain } }

    var accepted: [Gutter] {
        let evident: Set<Int> = Set(
            pairs.joined().filter { [.certain, .alike].contains($0.evidence) }.flatMap(\.sides))
        func isVouchedFor(_ pair: Pair) -> Bool {
            let row: [Int] = evident.filter { shapes[$0].rows.overlaps(pair.rows) }
            guard row.count >= Self.rowOfColumns, pair.sides.contains(where: row.contains) else { return false }
            // A fold divides a column that is as wide as the others.
            let joint: Int = pair.sides.reduce(0) { $0 + shapes[$1].width }
            return pair.evidence == .possible
                || pair.evidence == .paired && row.allSatisfy { 6 * abs(shapes[$0].width - joint) > joint }
        }
        let tableRows: [Range<Int>] = pairs.joined().filter { pair in
            let (left, right) = (shapes[pair.sides[0]], shapes[pair.sides[1]])
            return left.hasCells(beside: right) || right.hasCells(beside: left)
        }.map(\.rows)
        let columns: Set<Int> = evident.union(pairs.joined().filter(isVouchedFor).flatMap(\.sides))
        func showsColumns(_ pair: Pair) -> Bool {
            guard pair.evidence != .certain else { return true }
            let isInTable: Bool = tableRows.contains { 2 * $0.clamped(to: pair.rows).count > pair.rows.count }
            return (pair.evidence == .alike || isVouchedFor(pair)) && !isInTable
                && share(of: columns, in: pair.rows) >= Self.alikeShare
        }
        func height(_ pairs: [Pair]) -> Double { Double(pairs.reduce(0) { $0 + $1.rows.count }) }
        return zip(gutters, pairs).filter { _, pairs in
            !pairs.isEmpty && height(pairs.filter(showsColumns)) >= Self.evidentShare * height(pairs)
        }.map(\.0)
    }

    /// Of the text in some rows, how much is in these zones.
    private func share(of zones: Set<Int>, in rows: Range<Int>) -> Double {
        var (inside, all): (Double, Double) = (0, 0)
        for (index, shape) in shapes.enumerated() where shape.rows.overlaps(rows) {
            let weight = Double(shape.weight * shape.rows.clamped(to: rows).count) / Double(shape.rows.count)
            (inside, all) = (inside + (zones.contains(index) ? weight : 0), all + weight)
        }
        return inside / max(all, 1)
    }
}
