// Finds the best gutter in a part of a page, as the downward path with the highest gain. A path can follow skewed, bent and
// broken rules. It gains on white space and vertical rules that have long runs of text on both sides, loses on text and
// dot leaders, and ends at horizontal rules and at headings that run across it.

/// A part of the grid with one span of columns in each of its rows.
struct Zone {
    var top: Int
    var spans: [Range<Int>]

    var rows: Range<Int> { top..<top + spans.count }

    subscript(row: Int) -> Range<Int> { spans[row - top] }

    func part(_ rows: Range<Int>) -> Zone {
        Zone(top: rows.lowerBound, spans: Array(spans[rows.lowerBound - top..<rows.upperBound - top]))
    }
}

/// A path between two columns, with one position in each of its rows.
struct Gutter {
    var top: Int
    var columns: [Int]

    var rows: Range<Int> { top..<top + columns.count }

    subscript(row: Int) -> Int { columns[row - top] }

    func part(_ rows: Range<Int>) -> Gutter {
        Gutter(top: rows.lowerBound, columns: Array(columns[rows.lowerBound - top..<rows.upperBound - top]))
    }
}

struct GutterSearch {
    /// In cells.
    private enum Lengths {
        private static let unit: Int = InkMasks.unit
        /// Shorter runs are table cells, house numbers or specks.
        static let run: Int = 5 * unit
        static let space: Int = unit / 2
        /// Dot leaders join the cells of a row.
        static let leader: Int = 3 * unit
        /// Of white between two lines of one column, also if they are double-spaced.
        static let leading: Int = 3 * unit
        /// A path that is so deep inside a run would cut a heading.
        static let crossing: Int = 5 * unit / 2
        /// Neighbouring lines touch only across a narrower gutter.
        static let wideGutter: Int = unit
        /// A heading is higher than a line, or has so much white above or below it.
        static let headingHeight: Int = 2 * unit
        static let headingSpace: Int = 3 * unit / 2
        /// Of the columns beside a centred heading, and of its lines.
        static let pause: Int = 3 * unit
        static let highestTitle: Int = 6 * unit
        /// A running head or a page number is at most so high, and so far from the columns.
        static let margin: (height: Int, distance: Int) = (5 * unit / 2, 2 * unit)
    }

    /// Per row.
    private enum Gains {
        static let rule: Float = 1.5
        static let text: Float = -5
        static let crossing: Float = -8
        static let barrier: Float = -10_000
        /// Carries a path on through blank space, up to whatever ends the columns.
        static let blank: Float = 0.02
        static let step: Float = -2
        /// Of a whole gutter: about five lines beside clear white.
        static let least: Float = Float(7 * InkMasks.unit)
    }

    let masks: InkMasks
    /// What a path gains in each cell if it has text on both sides.
    private var gains: Grid<Float>

    init(_ masks: InkMasks) {
        self.masks = masks
        let (width, height, reach) = (masks.text.width, masks.text.height, InkMasks.unit)
        let solid: Grid<Bool> = Self.closingGaps(of: masks.text, upTo: Lengths.leading)
        let rules: Grid<Bool> = Self.closingGaps(of: masks.vertical, upTo: 2 * Lengths.leading)
        gains = Grid(width: width, height: height, repeating: 0)
        var sums = [Int](repeating: 0, count: width + 1)
        for y in 0..<height {
            for x in 0..<width { sums[x + 1] = sums[x] + (solid[x, y] ? 1 : 0) }
            for x in 0..<width {
                let near: Int = sums[min(x + reach + 1, width)] - sums[max(x - reach, 0)]
                gains[x, y] = solid[x, y] ? Gains.text : 1 - Float(near) / Float(2 * reach + 1)
            }
            for leader in (0..<width).split(whereSeparator: { !masks.dots[$0, y] }) where leader.count > Lengths.leader
            {
                gains.fill(leader, y..<y + 1, with: Gains.text)
            }
            for run in masks.runs(in: 0..<width, row: y, gap: 0) where run.count > 2 * Lengths.crossing {
                gains.fill(run.dropFirst(Lengths.crossing).dropLast(Lengths.crossing), y..<y + 1, with: Gains.crossing)
            }
            for x in 0..<width {
                if rules[x, y], gains[x, y] != Gains.crossing {
                    gains[x, y] = masks.vertical[x, y] ? Gains.rule : max(gains[x, y], 0)
                }
                if masks.horizontal[x, y] { gains[x, y] = Gains.barrier }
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
        guard let whole = bestPath(in: zone, inner: inner), let path = betweenHeadings(whole, titles(in: zone)) else {
            return nil
        }
        let filled: [Int] = path.rows.filter { inner[$0 - zone.top] != nil }
        let top: Int = Self.pastMargin(filled) ?? path.rows.lowerBound
        let bottom: Int = Self.pastMargin(filled.reversed()) ?? path.rows.upperBound
        guard bottom - top > 4 * InkMasks.unit else { return path }
        let rows: Range<Int> =
            clearRow(near: top, outward: -1, in: zone)..<clearRow(near: bottom - 1, outward: 1, in: zone) + 1
        let columns: [Int] = rows.map { row in
            let x: Int = path[min(max(row, top), bottom - 1)]
            return min(max(x, zone[row].lowerBound), zone[row].upperBound)
        }
        return Gutter(top: rows.lowerBound, columns: columns)
    }

    /// Where to cut a zone across at a gutter's end: in the nearest row that runs between lines.
    private func clearRow(near row: Int, outward: Int, in zone: Zone) -> Int {
        let rows: [Int] = (0...InkMasks.unit + 2).flatMap { [row + $0 * outward, row - $0 * outward] }
            .filter(zone.rows.contains)
        let inks: [Int] = rows.map { row in zone[row].count { masks.letters[$0, row] } }
        let (least, most) = (inks.min() ?? 0, inks.max() ?? 0)
        return zip(rows, inks).first { 8 * ($1 - least) <= most - least }?.0 ?? row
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
    func titles(in zone: Zone) -> [Range<Int>] {
        let extents: [Range<Int>?] = extents(in: zone, ofRunsFrom: 2 * InkMasks.unit)
        let (lefts, rights) = (extents.compactMap(\.?.lowerBound).sorted(), extents.compactMap(\.?.upperBound).sorted())
        guard !lefts.isEmpty else { return [] }
        let (left, right) = (lefts[lefts.count / 4], rights[rights.count * 3 / 4])
        let pauses: [Range<Int>] = extents.indices.split { index in
            extents[index].map { $0.lowerBound < left + Lengths.run || $0.upperBound > right - Lengths.run } ?? false
        }
        return pauses.filter { $0.count >= Lengths.pause }.compactMap { whole in
            // Its first and last rows have the descenders and ascenders of the columns.
            let pause: Range<Int> = whole.dropFirst(Lengths.space + 1).dropLast(Lengths.space + 1)
            let rows: [Int] = pause.filter { extents[$0] != nil }
            let title: Range<Int> = extents[pause].joinedBounds
            guard let first = rows.first, let last = rows.last, last - first < Lengths.highestTitle,
                10 * abs(title.lowerBound + title.upperBound - left - right) < right - left
            else { return nil }
            return zone.top + first..<zone.top + last + 1
        }
    }

    /// The longest part of a path that no heading crosses.
    private func betweenHeadings(_ path: Gutter, _ titles: [Range<Int>]) -> Gutter? {
        let widths: [Int] = path.rows.map { whiteWidth(at: path[$0], $0) }
        let usual: Int = widths.sorted()[widths.count / 5]
        func cutsWord(_ row: Int) -> Bool { gains[path[row], row] == Gains.crossing }
        // A path finds its way through the spaces of a heading.
        func isInSpace(_ row: Int) -> Bool {
            usual >= Lengths.wideGutter && widths[row - path.top] <= min(usual / 2, Lengths.wideGutter)
                && !masks.vertical[path[row], row]
        }
        let open: [Range<Int>] = path.rows.split { row in
            cutsWord(row) || isInSpace(row) || titles.contains { $0.contains(row) }
        }
        guard var parts = open.first.map({ [$0] }) else { return nil }
        for (above, below) in zip(open, open.dropFirst()) {
            let (line, x) = (above.upperBound..<below.lowerBound, path[above.upperBound])
            let spaces: [Int] = [above.suffix(2 * Lengths.headingSpace), below.prefix(2 * Lengths.headingSpace)].map {
                $0.split { whiteWidth(at: x, $0) < 2 * Lengths.crossing }.map(\.count).max() ?? 0
            }
            let cutCount: Int = line.count(where: cutsWord)
            let isHeading: Bool =
                cutCount == 0
                ? spaces.allSatisfy { $0 >= InkMasks.unit } && spaces.contains { $0 >= Lengths.headingSpace }
                : cutCount >= Lengths.headingHeight || spaces.contains { $0 >= Lengths.headingSpace }
                    || usual >= Lengths.wideGutter && !isRuled(path, line)
            if isHeading || titles.contains(where: line.overlaps) {
                parts.append(below)
            } else {
                parts[parts.count - 1] = parts[parts.count - 1].lowerBound..<below.upperBound
            }
        }
        return parts.max { $0.count < $1.count }.map(path.part)
    }

    /// Whether the path follows a rule just above and below these rows, so that the rule only has a gap there.
    private func isRuled(_ path: Gutter, _ rows: Range<Int>) -> Bool {
        [rows.lowerBound - InkMasks.unit..<rows.lowerBound, rows.upperBound..<rows.upperBound + InkMasks.unit]
            .allSatisfy { $0.clamped(to: path.rows).contains { masks.vertical[path[$0], $0] } }
    }

    /// The cells without text around one, as far as `Lengths.crossing` on each side.
    private func whiteWidth(at x: Int, _ row: Int) -> Int {
        let near: Range<Int> = (x - Lengths.crossing..<x + Lengths.crossing).clamped(to: 0..<masks.text.width)
        let right: Int = (x..<near.upperBound).first { masks.text[$0, row] } ?? near.upperBound
        return right - ((near.lowerBound..<x).last { masks.text[$0, row] }.map { $0 + 1 } ?? near.lowerBound)
    }

    /// The blank row that separates the first of these rows from the others, if they are a single line.
    private static func pastMargin(_ filled: [Int]) -> Int? {
        zip(filled, filled.dropFirst()).prefix { abs($0.0 - filled[0]) <= Lengths.margin.height }
            .first { abs($1 - $0) > Lengths.margin.distance }.map { ($0 + $1) / 2 }
    }

    /// - Parameter inner: for each row, from its first long run to its last.
    private func bestPath(in zone: Zone, inner: [Range<Int>?]) -> Gutter? {
        guard let left = zone.spans.map(\.lowerBound).min(), let right = zone.spans.map(\.upperBound).max() else {
            return nil
        }
        // With a border, so that each cell has three above it.
        var sums = Grid<Float>(width: right - left + 2, height: zone.spans.count + 1, repeating: 0)
        var best: (x: Int, y: Int, sum: Float) = (0, 0, 0)
        for (index, span) in zone.spans.enumerated() {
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
            if sums[x, y] <= 0 { return Gutter(top: zone.top + y, columns: columns.reversed()) }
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
