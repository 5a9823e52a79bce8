// Tells the columns of a page from those of a table, by the lines on both sides of a gutter.

import PageModel

/// The lines of text in a zone that has no gutter.
struct TextShape {
    private struct Line {
        let row: Int
        /// From its first letter to its last.
        let extent: Range<Int>
        /// Wide gaps and rules between its words.
        let gaps: [Range<Int>]
    }

    private enum Limits {
        private static let unit: Int = InkMasks.unit
        /// Lines. Fewer may be the heading of a table.
        static let leastLines: Int = 5
        /// Cells. A line has more ink than the rows so far above and below its middle.
        static let pitch: Int = 3
        /// Cells: about 22 and 15 characters. Narrower columns are those of a table.
        static let narrowestProse: Int = 13 * unit
        static let narrowestList: Int = 9 * unit
        /// Cells for which two lists run side by side: five lines.
        static let lowestList: Int = 7 * unit
        /// Cells. A wider gap is more than a space.
        static let cellGap: Int = 3 * unit / 2
        /// Lines of prose fill so much of their column, and so many of them do.
        static let proseFill: Double = 0.8
        static let proseShare: Double = 0.6
        /// Fewer lines of a list, and of prose, have gaps that line up.
        static let brokenShare: Double = 0.5
        static let looseShare: Double = 0.35
        /// The narrower of two lists that are columns of one page, as a share of the wider.
        static let twinWidth: Double = 0.75
        /// The same of any two columns that are not both prose.
        static let unequalWidth: Double = 0.4
        /// Of the lines beside a gutter, at least so many share their baseline with the other side in a table.
        static let alignedShare: Double = 0.5
        /// The same where one side has the short cells of a table.
        static let cellShare: Double = 0.75
        /// Cells by which the baselines of one row differ.
        static let baselineOffset: Int = 2
    }

    private let lines: [Line]
    /// Where most lines begin and end.
    private let body: Range<Int>

    init(_ zone: Zone, in masks: InkMasks) {
        let body: Range<Int> = Self.body(of: zone, in: masks)
        let runs: [[Range<Int>]] = zone.rows.map { row in
            masks.runs(in: zone[row].clamped(to: body), row: row, gap: Limits.cellGap)
                .filter { $0.count > InkMasks.unit }
        }
        let inks: [Int] = zone.rows.map { row in zone[row].clamped(to: body).count { masks.text[$0, row] } }
        let sums: [Int] = inks.indices.map { inks[max($0 - 1, 0)...min($0 + 1, inks.count - 1)].reduce(0, +) }
        var lines: [Line] = []
        for index in sums.indices {
            let near: ArraySlice<Int> = sums[max(index - Limits.pitch, 0)...min(index + Limits.pitch, sums.count - 1)]
            guard sums[index] == near.max(), let first = runs[index].first, let last = runs[index].last,
                zone.top + index > (lines.last?.row ?? .min / 2) + Limits.pitch + 1
            else { continue }
            let gaps: [Range<Int>] = zip(runs[index], runs[index].dropFirst()).map { $0.upperBound..<$1.lowerBound }
            lines.append(Line(row: zone.top + index, extent: first.lowerBound..<last.upperBound, gaps: gaps))
        }
        self.lines = lines
        let (left, right) = (lines.map(\.extent.lowerBound).sorted(), lines.map(\.extent.upperBound).sorted())
        self.body =
            lines.isEmpty ? body : left[lines.count / 5]..<max(right[lines.count * 4 / 5], left[lines.count / 5])
    }

    /// The columns of a zone without the edge of the book: there, few rows have text, or none has a word.
    private static func body(of zone: Zone, in masks: InkMasks) -> Range<Int> {
        var counts = [Int](repeating: 0, count: masks.text.width)
        for row in zone.rows {
            for run in masks.runs(in: zone[row], row: row, gap: 0) where run.count > 2 * InkMasks.unit {
                for x in run { counts[x] += 1 }
            }
        }
        let least: Int = (counts.max() ?? 0) / 6
        guard let first = counts.firstIndex(where: { $0 > least }), let last = counts.lastIndex(where: { $0 > least })
        else { return 0..<0 }
        return first..<last + 1
    }

    /// The box around the lines of a zone, in level coordinates; nil without any.
    static func box(of zone: Zone, in masks: InkMasks) -> PageBox? {
        let (body, frame) = (body(of: zone, in: masks), masks.frame)
        var box: PageBox?
        for row in zone.rows {
            for run in masks.runs(in: zone[row], row: row, gap: Limits.cellGap) where run.overlaps(body) {
                let (left, top) = (
                    frame.left + Double(run.lowerBound) * frame.cell, frame.top + Double(row) * frame.cell
                )
                let own = PageBox(
                    left: left, top: top, right: left + Double(run.count) * frame.cell, bottom: top + frame.cell)
                box = box?.union(own) ?? own
            }
        }
        // Accents and punctuation are not in the mask.
        let margin: Double = Double(InkMasks.unit) * frame.cell
        return box?.grown(margin, margin / 2)
    }

    /// The rows from its first line to its last.
    var rows: Range<Int> { (lines.first?.row ?? 0)..<(lines.last?.row ?? 0) }

    private func share(_ test: (Line) -> Bool) -> Double {
        Double(lines.count(where: test)) / Double(max(lines.count, 1))
    }

    /// Whether it is too narrow for any column of a page.
    var isNarrow: Bool { body.count < Limits.narrowestList }

    /// Whether it has one column of wide entries: prose, verse or names.
    var isColumn: Bool {
        lines.count >= Limits.leastLines && !isNarrow && brokenShare < Limits.brokenShare
    }

    /// Of the lines, those with a gap that a neighbour has too. The wide spaces of justified text do not line up.
    private var brokenShare: Double {
        let count: Int = lines.indices.count { index in
            [index - 1, index + 1].filter(lines.indices.contains).contains { other in
                lines[index].gaps.contains { gap in
                    lines[other].gaps.contains { 2 * $0.clamped(to: gap).count >= min($0.count, gap.count) }
                }
            }
        }
        return Double(count) / Double(max(lines.count, 1))
    }

    private var isProse: Bool {
        isColumn && body.count >= Limits.narrowestProse && brokenShare < Limits.looseShare
            && share { Double($0.extent.count) >= Limits.proseFill * Double(body.count) } >= Limits.proseShare
    }

    /// Whether it and its neighbour on the right may be columns of the page: both are running text, or they are lists
    /// that are as wide as each other or out of step, unlike the columns of most tables.
    func matches(_ other: TextShape) -> Bool {
        if isProse && other.isProse { return true }
        guard rows.clamped(to: other.rows).count >= Limits.lowestList, isColumn, other.isColumn else { return false }
        let ratio = Double(min(body.count, other.body.count)) / Double(max(body.count, other.body.count, 1))
        let areOutOfStep: Bool = max(alignedShare(with: other), other.alignedShare(with: self)) < Limits.alignedShare
        return ratio >= (areOutOfStep ? Limits.unequalWidth : Limits.twinWidth)
    }

    /// Whether it has short or divided entries on the baselines of most of a neighbour's lines, as only a table does.
    func hasCells(beside other: TextShape) -> Bool {
        let beside: [Line] = other.lines.filter { rows.contains($0.row) }
        // In tight lines, anything is near some baseline.
        let offset: Int = min(other.rows.count / max(other.lines.count - 1, 1) / 4, Limits.baselineOffset)
        let filled: Int = beside.count { line in lines.contains { abs($0.row - line.row) <= offset } }
        let rowCount: Int = max(beside.count, lines.count { other.rows.contains($0.row) })
        return !isColumn && filled >= Limits.leastLines && Double(filled) >= Limits.cellShare * Double(rowCount)
    }

    private func partner(of line: Line) -> Line? { lines.first { abs($0.row - line.row) <= Limits.baselineOffset } }

    private func alignedShare(with other: TextShape) -> Double {
        let beside: [Line] = lines.filter { other.rows.contains($0.row) }
        let aligned: Int = beside.count { other.partner(of: $0) != nil }
        return beside.count < Limits.leastLines ? 1 : Double(aligned) / Double(beside.count)
    }
}
