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

    /// In cells, or as shares of the lines.
    private enum Rules {
        private static let unit: Int = InkMasks.unit
        static let leastLines: Int = 5
        /// A line has more ink than the rows so far above and below its middle.
        static let pitch: Int = 3
        static let narrowestProse: Int = 13 * unit
        static let narrowestList: Int = 9 * unit
        static let lowestList: Int = 7 * unit
        static let cellGap: Int = 3 * unit / 2
        /// Lines of prose fill so much of their column, and so many of them do.
        static let proseFill: Double = 0.8
        static let proseShare: Double = 0.6
        static let justifiedLines: Int = 8
        /// Fewer lines of a list, and of prose, have gaps that line up.
        static let brokenShare: Double = 0.5
        static let looseShare: Double = 0.35
        /// The narrower of two lists that are columns of one page, as a share of the wider.
        static let twinWidth: Double = 0.75
        /// The same of any two columns that are not both prose.
        static let unequalWidth: Double = 0.4
        /// Of the lines beside a gutter, at least so many share their baseline with the other side in a table.
        static let alignedShare: Double = 0.5
        /// The last line of a paragraph ends so far before the others. Few lines seem to by accident.
        static let shortfall: Int = 2 * unit
        static let independentShare: Double = 0.06
        static let widestScratch: Int = 2
        static let cellShare: Double = 0.75
        static let baselineOffset: Int = 2
    }

    let zone: Zone
    private let lines: [Line]
    /// Where most lines begin and end.
    private let body: Range<Int>

    init(_ zone: Zone, in masks: InkMasks) {
        self.zone = zone
        let body: Range<Int> = Self.body(of: zone, in: masks)
        let runs: [[Range<Int>]] = zone.rows.map { row in
            masks.runs(in: zone[row].clamped(to: body), row: row, gap: Rules.cellGap)
                .filter { $0.count > InkMasks.unit }
        }
        let inks: [Int] = zone.rows.map { row in zone[row].clamped(to: body).count { masks.text[$0, row] } }
        let sums: [Int] = inks.indices.map { inks[max($0 - 1, 0)...min($0 + 1, inks.count - 1)].reduce(0, +) }
        var lines: [Line] = []
        for index in sums.indices {
            let near: ArraySlice<Int> = sums[max(index - Rules.pitch, 0)...min(index + Rules.pitch, sums.count - 1)]
            guard sums[index] == near.max(), let first = runs[index].first, let last = runs[index].last,
                zone.top + index > (lines.last?.row ?? .min / 2) + Rules.pitch + 1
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
            for run in masks.runs(in: zone[row], row: row, gap: Rules.cellGap) where run.overlaps(body) {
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

    /// How much text it has.
    var weight: Int { lines.reduce(0) { $0 + $1.extent.count } }

    /// The rows from its first line to its last.
    var rows: Range<Int> { (lines.first?.row ?? 0)..<(lines.last?.row ?? 0) }

    private func share(_ test: (Line) -> Bool) -> Double {
        Double(lines.count(where: test)) / Double(max(lines.count, 1))
    }

    /// Whether it is too narrow for any column of a page.
    var isNarrow: Bool { body.count < Rules.narrowestList }

    /// Whether it has one column of wide entries: prose, verse or names.
    var isColumn: Bool {
        isTall && !isNarrow && brokenShare < Rules.brokenShare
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
        isColumn && body.count >= Rules.narrowestProse && brokenShare < Rules.looseShare
            && share { Double($0.extent.count) >= Rules.proseFill * Double(body.count) } >= Rules.proseShare
    }

    private var isJustified: Bool {
        isProse && lines.count >= Rules.justifiedLines
            && share { abs($0.extent.count - body.count) <= min(InkMasks.unit, body.count / 30) } >= Rules.proseShare
    }

    /// Why two neighbours may be columns of the page.
    enum Evidence {
        /// Running text is never the column of a table.
        case certain
        /// They look alike, as a table's columns also can.
        case alike
        /// One may be a column with dirt at its edge, or with a table in it, if the other belongs to a row of columns.
        case possible
        /// Their lines pair off as if they were one column, which only a row of columns can disprove.
        case paired
        case none
    }

    /// - Parameter other: the neighbour on the right.
    func evidence(beside other: TextShape, in masks: InkMasks) -> Evidence {
        if runsOn(into: other, in: masks) { return isProse && other.isProse ? .paired : .none }
        if isProse && other.isProse { return isJustified || other.isJustified ? .certain : .alike }
        let pairs: [(TextShape, TextShape)] = [(self, other), (other, self)]
        let ratio = Double(min(body.count, other.body.count)) / Double(max(body.count, other.body.count, 1))
        guard rows.clamped(to: other.rows).count >= Rules.lowestList, ratio >= Rules.unequalWidth else { return .none }
        if pairs.contains(where: { $0.isJustified && $1.body.count >= Rules.narrowestProse }) { return .certain }
        guard isColumn, other.isColumn else { return isProse || other.isProse ? .possible : .none }
        let areIndependent: Bool = pairs.allSatisfy { $0.alignedShare(with: $1) < Rules.alignedShare }
        return ratio >= Rules.twinWidth || areIndependent ? .alike : .possible
    }

    /// Whether it has short or divided entries on the baselines of most of a neighbour's lines, as only a table does.
    func hasCells(beside other: TextShape) -> Bool {
        let beside: [Line] = other.lines.filter { rows.contains($0.row) }
        // In tight lines, anything is near some baseline.
        let offset: Int = min(other.rows.count / max(other.lines.count - 1, 1) / 4, Rules.baselineOffset)
        let filled: Int = beside.count { line in lines.contains { abs($0.row - line.row) <= offset } }
        return !isColumn && filled >= Rules.leastLines
            && Double(filled) >= Rules.cellShare
                * Double(max(beside.count, lines.count { other.rows.contains($0.row) }))
    }

    var isTall: Bool { lines.count >= Rules.leastLines }

    /// Whether nearly all lines of both stand on common baselines.
    func pairsOff(with other: TextShape) -> Bool {
        let count: Int = lines.count { other.partner(of: $0) != nil }
        return Double(count) >= Rules.cellShare * Double(max(lines.count, other.lines.count))
    }

    var width: Int { body.count }
    var lineCount: Int { lines.count }

    private func partner(of line: Line) -> Line? { lines.first { abs($0.row - line.row) <= Rules.baselineOffset } }

    /// Whether the two are one column with a scratch or a faded stripe. Their lines then pair off, and none on the left
    /// ends early while its partner goes on.
    private func runsOn(into other: TextShape, in masks: InkMasks) -> Bool {
        func isShort(_ line: Line) -> Bool { line.extent.upperBound < body.upperBound - Rules.shortfall }
        let beside: [Line] = other.lines.filter { rows.contains($0.row) }
        let independent: Int = beside.count { partner(of: $0).map(isShort) ?? true }
        guard Double(independent) <= Rules.independentShare * Double(beside.count) else { return false }
        // Justified columns without paragraphs pair off too, but keep their distance and end no paragraph together.
        let touching: Int = beside.count { line in
            let edge: Int = other.zone[line.row].lowerBound
            let near: Range<Int> = (edge - InkMasks.unit..<edge + InkMasks.unit).clamped(to: 0..<masks.letters.width)
            return near.split { masks.letters[$0, line.row] }.allSatisfy { $0.count <= Rules.widestScratch }
        }
        let sharedEnds: Int = lines.count { other.rows.contains($0.row) && isShort($0) && other.partner(of: $0) == nil }
        return 2 * touching > beside.count || sharedEnds > independent
    }

    private func alignedShare(with other: TextShape) -> Double {
        let beside: [Line] = lines.filter { other.rows.contains($0.row) }
        let aligned: Int = beside.count { other.partner(of: $0) != nil }
        return beside.count < Rules.leastLines ? 1 : Double(aligned) / Double(beside.count)
    }

}
