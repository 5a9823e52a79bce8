// Finds the best gutter in a part of a page, as the downward path with the highest gain. A path can follow skewed, bent and
// broken rules. It gains on white space and vertical rules that have long runs of text on both sides, loses on text and
// dot leaders, and ends at horizontal rules and at headings that run across it.

import PageModel

/// One value for each of some consecutive rows of the grid.
struct RowValues<Value> {
    let top: Int
    let values: [Value]

    var rows: Range<Int> { top..<top + values.count }

    subscript(row: Int) -> Value { values[row - top] }

    func part(_ rows: Range<Int>) -> RowValues {
        RowValues(top: rows.lowerBound, values: Array(values[rows.lowerBound - top..<rows.upperBound - top]))
    }
}

/// A part of the grid with one span of columns in each of its rows.
typealias Zone = RowValues<Range<Int>>

/// A path between two columns, with one position in each of its rows.
typealias Gutter = RowValues<Int>

struct GutterSearch {
    /// In cells.
    private enum Lengths {
        private static let unit: Int = InkMasks.unit
        /// Shorter runs are table cells, house numbers or specks. No title is higher, and no gutter lower.
        static let run: Int = 5 * unit
        /// Between words.
        static let space: Int = unit / 2
        /// Two lines, or a short word. Longer white is no leading, longer dots are a leader, and deeper in a run is a heading.
        static let stretch: Int = 3 * unit
        /// A running head or a page number is so far from the columns, and a title has no shorter runs.
        static let margin: Int = 2 * unit
    }

    /// Per row, where clear white gains 1.
    private enum Gains {
        /// A path follows a rule rather than the white beside it.
        static let rule: Float = 1.5
        /// A path survives lines that touch, but fewer that it cuts deep inside a run.
        static let text: Float = -5
        static let crossing: Float = -8
        /// Carries a path on through blank space, up to whatever ends the columns.
        static let blank: Float = 0.02
        /// To the side. It keeps a path out of the spaces between words.
        static let step: Float = -2
        /// Of a whole gutter: about five lines beside clear white.
        static let least: Float = Float(7 * InkMasks.unit)
    }

    /// Of the ink by which a line exceeds the clearest row near it. A row between lines has only descenders.
    private static let clearShare: Double = 0.125

    let masks: InkMasks
    /// What a path gains in each cell if it has text on both sides.
    private var gains: Grid<Float>

    init(_ masks: InkMasks) {
        self.masks = masks
        let (width, height, reach) = (masks.text.width, masks.text.height, InkMasks.unit)
        let solid: Grid<Bool> = Self.closingGaps(of: masks.text, upTo: Lengths.stretch)
        gains = Grid(width: width, height: height, repeating: 0)
        var sums = [Int](repeating: 0, count: width + 1)
        for y in 0..<height {
            for x in 0..<width { sums[x + 1] = sums[x] + (solid[x, y] ? 1 : 0) }
            for x in 0..<width {
                let near: Int = sums[min(x + reach + 1, width)] - sums[max(x - reach, 0)]
                gains[x, y] = solid[x, y] ? Gains.text : 1 - Float(near) / Float(2 * reach + 1)
            }
            for leader in (0..<width).split(whereSeparator: { !masks.dots[$0, y] }) where leader.count > Lengths.stretch
            {
                gains.fill(leader, y..<y + 1, with: Gains.text)
            }
            for run in masks.runs(in: 0..<width, row: y, gap: 0) where run.count > 2 * Lengths.stretch {
                gains.fill(run.dropFirst(Lengths.stretch).dropLast(Lengths.stretch), y..<y + 1, with: Gains.crossing)
            }
            for x in 0..<width {
                if masks.vertical[x, y], gains[x, y] != Gains.crossing { gains[x, y] = Gains.rule }
                if masks.horizontal[x, y] { gains[x, y] = -.infinity }
            }
        }
    }

    private static func closingGaps(of mask: Grid<Bool>, upTo gap: Int) -> Grid<Bool> {
        var closed: Grid<Bool> = mask
        var last = [Int](repeating: -gap - 2, count: mask.width)
        for y in 0..<mask.height {
            for x in 0..<mask.width where mask[x, y] {
                if y - last[x] > 1, y - last[x] <= gap + 1 { closed.fill(x..<x + 1, last[x]..<y, with: true) }
                last[x] = y
            }
        }
        return closed
    }

    /// Nil where no path gains enough.
    func best(in zone: Zone) -> Gutter? {
        let inner: [Range<Int>?] = extents(in: zone, ofRunsFrom: Lengths.run)
        guard let path = bestPath(in: zone, inner: inner), let longest = betweenHeadings(path, titles(in: zone)) else {
            return nil
        }
        let filled: [Int] = longest.filter { inner[$0 - zone.top] != nil }
        let top: Int = Self.pastMargin(filled) ?? longest.lowerBound
        let bottom: Int = Self.pastMargin(filled.reversed()) ?? longest.upperBound
        guard bottom - top > Lengths.run else { return path.part(longest) }
        let rows: Range<Int> =
            clearRow(near: top, outward: -1, in: zone)..<clearRow(near: bottom - 1, outward: 1, in: zone) + 1
        let columns: [Int] = rows.map { row in
            let x: Int = path[min(max(row, top), bottom - 1)]
            return min(max(x, zone[row].lowerBound), zone[row].upperBound)
        }
        return Gutter(top: rows.lowerBound, values: columns)
    }

    /// Where to cut a zone across at a gutter's end: in the nearest row that runs between lines.
    private func clearRow(near row: Int, outward: Int, in zone: Zone) -> Int {
        let rows: [Int] = (0...InkMasks.unit + 2).flatMap { [row + $0 * outward, row - $0 * outward] }
            .filter(zone.rows.contains)
        let inks: [Int] = rows.map { row in zone[row].count { masks.letters[$0, row] } }
        let (least, most) = (inks.min() ?? 0, inks.max() ?? 0)
        return zip(rows, inks).first { ($1 - least).share(of: most - least) <= Self.clearShare }?.0 ?? row
    }

    /// For each row, from the first of its runs of at least some length to the last.
    private func extents(in zone: Zone, ofRunsFrom length: Int) -> [Range<Int>?] {
        zone.rows.map { row in
            let long: [Range<Int>] = masks.runs(in: zone[row], row: row, gap: Lengths.space).filter {
                $0.count >= length
            }
            guard let first = long.first, let last = long.last else { return nil }
            return first.lowerBound..<last.upperBound
        }
    }

    /// The rows of each centred heading beside which all columns pause. It ends also those that it does not reach.
    private func titles(in zone: Zone) -> [Range<Int>] {
        let extents: [Range<Int>?] = extents(in: zone, ofRunsFrom: Lengths.margin)
        let left: Int = extents.compactMap(\.?.lowerBound).quantile(Share.few)
        let right: Int = extents.compactMap(\.?.upperBound).quantile(Share.nearlyAll)
        let pauses: [Range<Int>] = extents.indices.split { index in
            extents[index].map { $0.lowerBound < left + Lengths.run || $0.upperBound > right - Lengths.run } ?? false
        }
        return pauses.filter { $0.count >= Lengths.stretch }.compactMap { whole in
            // Its first and last rows have the descenders and ascenders of the columns.
            let pause: Range<Int> = whole.dropFirst(Lengths.space + 1).dropLast(Lengths.space + 1)
            let rows: [Int] = pause.filter { extents[$0] != nil }
            let title: Range<Int> = extents[pause].joinedBounds
            let isCentred: Bool = abs(title.lowerBound + title.upperBound - left - right) < Lengths.run
            guard isCentred, let first = rows.first, let last = rows.last, last - first < Lengths.run else {
                return nil
            }
            return zone.top + first..<zone.top + last + 1
        }
    }

    /// The rows of the longest part of a path that no heading crosses.
    private func betweenHeadings(_ path: Gutter, _ titles: [Range<Int>]) -> Range<Int>? {
        let open: [Range<Int>] = path.rows.split { row in
            gains[path[row], row] == Gains.crossing || titles.contains { $0.contains(row) }
        }
        let parts: [[Range<Int>]] = open.groups { part, below in
            let above: Range<Int> = part[part.count - 1]
            // Lines of two columns that touch have neighbours above and below.
            let isSetOff: Bool = [above.suffix(Lengths.stretch), below.prefix(Lengths.stretch)].allSatisfy { rows in
                rows.split { hasText(near: path[above.upperBound], $0) }.contains { $0.count >= InkMasks.unit }
            }
            return !isSetOff && !titles.contains(where: (above.upperBound..<below.lowerBound).overlaps)
        }
        return parts.map { $0[0].lowerBound..<$0[$0.count - 1].upperBound }.max { $0.count < $1.count }
    }

    private func hasText(near x: Int, _ row: Int) -> Bool {
        (x - Lengths.stretch..<x + Lengths.stretch).clamped(to: 0..<masks.text.width).contains { masks.text[$0, row] }
    }

    /// The blank row that separates the first of these rows from the others, if they are a single line.
    private static func pastMargin(_ filled: [Int]) -> Int? {
        zip(filled, filled.dropFirst()).prefix { abs($0.0 - filled[0]) <= Lengths.stretch }
            .first { abs($1 - $0) > Lengths.margin }.map { ($0 + $1) / 2 }
    }

    /// - Parameter inner: for each row, from its first long run to its last.
    private func bestPath(in zone: Zone, inner: [Range<Int>?]) -> Gutter? {
        guard let left = zone.values.map(\.lowerBound).min(), let right = zone.values.map(\.upperBound).max() else {
            return nil
        }
        // With a border, so that each cell has three above it.
        var sums = Grid<Float>(width: right - left + 2, height: zone.values.count + 1, repeating: 0)
        var best: (x: Int, y: Int, sum: Float) = (0, 0, 0)
        for (index, span) in zone.values.enumerated() {
            let near = inner[max(index - InkMasks.unit, 0)..<min(index + InkMasks.unit + 1, inner.count)].joinedBounds
            let (first, last) = (near.lowerBound + Lengths.run, near.upperBound - Lengths.run)
            for column in span {
                let (x, gain) = (column - left + 1, gains[column, zone.top + index])
                let before: Float = max(sums[x, index], max(sums[x - 1, index], sums[x + 1, index]) + Gains.step)
                let sum: Float = before + Gains.blank + (column >= first && column < last ? gain : min(gain, 0))
                sums[x, index + 1] = max(sum, 0)
                if sum > best.sum { best = (x, index + 1, sum) }
            }
        }
        guard best.sum >= Gains.least else { return nil }
        var (x, y, columns) = (best.x, best.y, [Int]())
        while true {
            columns.append(x - 1 + left)
            y -= 1
            let side: Int = sums[x - 1, y] > sums[x + 1, y] ? x - 1 : x + 1
            if sums[side, y] + Gains.step > sums[x, y] { x = side }
            if sums[x, y] <= 0 { return Gutter(top: zone.top + y, values: columns.reversed()) }
        }
    }
}

extension ArraySlice<Range<Int>?> {
    /// The smallest range around all; empty without any.
    fileprivate var joinedBounds: Range<Int> {
        let ranges: [Range<Int>] = compactMap(\.self)
        return (ranges.map(\.lowerBound).min() ?? 0)..<(ranges.map(\.upperBound).max() ?? 0)
    }
}
