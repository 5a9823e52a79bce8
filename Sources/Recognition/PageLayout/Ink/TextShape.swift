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
        /// Cells. A wider gap is more than a space.
        static let cellGap: Int = 3 * unit / 2
        /// Cells. Shorter runs may be specks at the edge of the book.
        static let shortestWord: Int = 2 * unit
        /// Of the lines, those that may reach beyond their column.
        static let overhanging: Double = 0.2
        /// Lines of prose fill so much of their column.
        static let proseFill: Double = 0.8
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
        let left: Int = lines.map(\.extent.lowerBound).quantile(Limits.overhanging)
        self.body = left..<max(lines.map(\.extent.upperBound).quantile(1 - Limits.overhanging), left)
    }

    /// The columns of a zone without the edge of the book: there, few rows have text, or none has a word.
    private static func body(of zone: Zone, in masks: InkMasks) -> Range<Int> {
        var counts = [Int](repeating: 0, count: masks.text.width)
        for row in zone.rows {
            for run in masks.runs(in: zone[row], row: row, gap: 0) where run.count > Limits.shortestWord {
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

    /// Whether it is too narrow for any column of a page.
    var isNarrow: Bool { body.count < Limits.narrowestList }

    /// Whether it has one column of wide entries: prose, verse or names.
    var isColumn: Bool {
        lines.count >= Limits.leastLines && !isNarrow && brokenShare < Share.most
    }

    /// Of the lines, those with a gap that a neighbour has too. The wide spaces of justified text do not line up.
    private var brokenShare: Double {
        lines.indices.share { index in
            [index - 1, index + 1].filter(lines.indices.contains).contains { other in
                lines[index].gaps.contains { gap in
                    lines[other].gaps.contains {
                        $0.clamped(to: gap).count.share(of: min($0.count, gap.count)) >= Share.most
                    }
                }
            }
        }
    }

    private var isProse: Bool {
        let fullShare: Double = lines.share { $0.extent.count.share(of: body.count) >= Limits.proseFill }
        return body.count >= Limits.narrowestProse && fullShare >= Share.most
    }

    /// Whether it and its neighbour on the right may be columns of the page: both are running text, or they are lists
    /// that are about as wide as each other, unlike the columns of most tables.
    func matches(_ other: TextShape) -> Bool {
        let areTwins: Bool =
            min(body.count, other.body.count).share(of: max(body.count, other.body.count)) >= Share.nearlyAll
        return isColumn && other.isColumn && (areTwins || isProse && other.isProse)
    }

    /// Whether it has short or divided entries on the baselines of most of a neighbour's lines, as only a table does.
    func hasCells(beside other: TextShape) -> Bool {
        let beside: [Line] = other.lines.filter { rows.contains($0.row) }
        let filled: Int = beside.count { line in lines.contains { abs($0.row - line.row) <= Limits.baselineOffset } }
        let rowCount: Int = max(beside.count, lines.count { other.rows.contains($0.row) })
        return !isColumn && filled >= Limits.leastLines && filled.share(of: rowCount) >= Share.nearlyAll
    }
}
