// Finds the columns of tables whose cells are no further apart than words: in such a table the gaps line up, row after row.

import PageModel

/// Tables of numbers in narrow columns, with faint rules or none.
package enum DenseTable {
    /// In capital heights.
    private enum Limits {
        static let gaps: ClosedRange<Double> = 0.3...4
        /// Wider gaps separate cells in any table.
        static let tightGap: Double = 1.1
        /// What the gaps of neighbouring rows have in common.
        static let overlap: Double = 0.15
        static let rowPitches: ClosedRange<Double> = 0.8...4
        static let columnWidths: ClosedRange<Double> = 1.5...8
        /// Narrower pieces are the remains of a rule.
        static let narrowestPiece: Double = 0.17
        static let leastRows: Int = 8
        static let leastChannels: Int = 4
    }

    /// Gaps below each other.
    private struct Channel {
        var gaps: [PageBox]
        /// What the last gaps have in common.
        var open: (left: Double, right: Double)

        var top: Double { gaps[0].top }
        var bottom: Double { gaps[gaps.count - 1].bottom }

        /// Through the middle of what the gaps of each half have in common.
        var line: PageInk.Rule {
            let halves: [(x: Double, y: Double)] = [gaps[..<(gaps.count / 2)], gaps[(gaps.count / 2)...]].map { half in
                let (lefts, rights) = (half.map(\.left).sorted(), half.map(\.right).sorted())
                let x: Double = (lefts[lefts.count * 3 / 4] + rights[rights.count / 4]) / 2
                return (x, half.reduce(0) { $0 + $1.middle.y } / Double(half.count))
            }
            return PageInk.Rule(begin: halves[0].y, end: halves[1].y, atBegin: halves[0].x, atEnd: halves[1].x)
        }
    }

    /// The column rules that the narrow columns of tables imply.
    ///
    /// - Returns: those of all such tables, and those of the dense ones. Wider gaps need no rule to separate cells.
    package static func rules(in ink: PageInk) -> (all: [PageInk.Rule], dense: [PageInk.Rule]) {
        guard ink.size > 0 else { return ([], []) }
        let tables: [(rules: [PageInk.Rule], tightCount: Int)] = groups(
            of: channels(of: gaps(in: ink), size: ink.size), size: ink.size
        ).map { rules(of: $0, size: ink.size) }
        return (
            tables.filter { $0.rules.count >= Limits.leastChannels }.flatMap(\.rules),
            tables.filter { $0.tightCount >= Limits.leastChannels }.flatMap(\.rules)
        )
    }

    /// Between each piece and the next in its row, from top to bottom.
    private static func gaps(in ink: PageInk) -> [PageBox] {
        let isText: (PageBox) -> Bool = { $0.height < 2 * ink.size && $0.width >= Limits.narrowestPiece * ink.size }
        let letters: [PageBox] = ink.pieces.filter(isText)
        let dots: [PageBox] = ink.marks.filter { $0.height < 2 * $0.width }
        var bands: [Int: [PageBox]] = [:]
        func band(_ y: Double) -> Int { Int((y / ink.size).rounded(.down)) }
        for piece in (letters + dots).sorted(by: { $0.left < $1.left }) {
            for index in band(piece.top)...band(piece.bottom) { bands[index, default: []].append(piece) }
        }
        var gaps: [PageBox] = []
        for letter in letters {
            let near: [Int] = Array(band(letter.top)...band(letter.bottom))
            let reach: Double = letter.right + Limits.gaps.upperBound * ink.size
            let following: [PageBox] = near.flatMap { index -> ArraySlice<PageBox> in
                let row: [PageBox] = bands[index] ?? []
                return row[firstIndex(in: row, rightOf: letter.middle.x)...].prefix { $0.left <= reach }
            }.filter { (letter.top...letter.bottom).contains($0.middle.y) }.sorted { $0.left < $1.left }
            var (edge, spaces): (Double, [PageBox]) = (letter.right, [])
            for next in following {
                spaces.append(PageBox(left: edge, top: letter.top, right: max(next.left, edge), bottom: letter.bottom))
                edge = max(edge, next.right)
                // A letter finds its own gap; a dot does not.
                if 2 * next.height > letter.height { break }
            }
            spaces.sort { $0.width > $1.width }
            // A typewriter's decimal point has equal room on both sides.
            guard let widest = spaces.first, widest.width >= Limits.gaps.lowerBound * ink.size,
                spaces.count == 1 || widest.width >= 2 * spaces[1].width
            else { continue }
            gaps.append(widest)
        }
        return gaps.sorted { ($0.middle.y, $0.left) < ($1.middle.y, $1.left) }
    }

    private static func firstIndex(in row: [PageBox], rightOf x: Double) -> Int {
        var (low, high) = (0, row.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if row[middle].left > x { high = middle } else { low = middle + 1 }
        }
        return low
    }

    private static func channels(of gaps: [PageBox], size: Double) -> [Channel] {
        var (open, closed): ([Channel], [Channel]) = ([], [])
        for gap in gaps {
            func pitch(_ channel: Channel) -> Double {
                (gap.middle.y - channel.gaps[channel.gaps.count - 1].middle.y) / size
            }
            if let oldest = open.first, pitch(oldest) > 2 * Limits.rowPitches.upperBound {
                let isOver: (Channel) -> Bool = { pitch($0) > Limits.rowPitches.upperBound }
                closed += open.filter { isOver($0) && $0.gaps.count >= Limits.leastRows }
                open.removeAll(where: isOver)
            }
            let match: Int? = open.indices.filter {
                min(open[$0].open.right, gap.right) - max(open[$0].open.left, gap.left) >= Limits.overlap * size
                    && Limits.rowPitches.contains(pitch(open[$0]))
            }.max { open[$0].gaps.count < open[$1].gaps.count }
            var channel: Channel = match.map { open.remove(at: $0) } ?? Channel(gaps: [], open: (0, 0))
            channel.gaps.append(gap)
            let recent: ArraySlice<PageBox> = channel.gaps.suffix(3)
            channel.open = (recent.map(\.left).max() ?? gap.left, recent.map(\.right).min() ?? gap.right)
            open.append(channel)
        }
        // Word spaces line up by chance in every second or third line.
        let pitches: (Channel) -> [Double] = { zip($0.gaps, $0.gaps.dropFirst()).map { $1.middle.y - $0.middle.y } }
        return (closed + open).filter { channel in
            guard channel.gaps.count >= Limits.leastRows else { return false }
            let sorted: [Double] = pitches(channel).sorted()
            return sorted[sorted.count * 2 / 3] < 1.3 * sorted[sorted.count / 8]
        }
    }

    /// Channels that have narrow columns between them.
    private static func groups(of channels: [Channel], size: Double) -> [[Channel]] {
        var groups: [[Channel]] = []
        for channel in channels {
            let own: PageInk.Rule = channel.line
            func isBeside(_ other: Channel) -> Bool {
                let (top, bottom) = (max(channel.top, other.top), min(channel.bottom, other.bottom))
                guard 2 * (bottom - top) > min(channel.bottom - channel.top, other.bottom - other.top) else {
                    return false
                }
                let distance: Double = abs(
                    own.position(at: (top + bottom) / 2) - other.line.position(at: (top + bottom) / 2))
                return Limits.columnWidths.contains(distance / size)
            }
            let first: Int = groups.partition { $0.contains(where: isBeside) }
            groups = groups[..<first] + [groups[first...].joined() + [channel]]
        }
        return groups
    }

    /// One rule for each position, as high as the whole table, and how many of them lie in tight gaps.
    private static func rules(of group: [Channel], size: Double) -> (rules: [PageInk.Rule], tightCount: Int) {
        // Some channels run on by chance into the text above and below.
        let depths: [(y: Double, count: Int)] = group.flatMap(\.gaps).map { gap in
            (gap.middle.y, group.count { ($0.top...$0.bottom).contains(gap.middle.y) })
        }
        let most: Int = depths.map(\.count).max() ?? 0
        let rows: [Double] = depths.filter { 3 * $0.count > 2 * most }.map(\.y)
        let (top, bottom) = ((rows.min() ?? 0) - size / 2, (rows.max() ?? 0) + size / 2)
        let longest: [Channel] = group.sorted { $0.gaps.count > $1.gaps.count }
        let slopes: [Double] = longest.prefix(5).map { $0.line.position(at: 1) - $0.line.position(at: 0) }.sorted()
        var (rules, tightCount): ([PageInk.Rule], Int) = ([], 0)
        for channel in longest {
            let y: Double = (channel.top + channel.bottom) / 2
            let (x, slope) = (channel.line.position(at: y), slopes[slopes.count / 2])
            guard rules.allSatisfy({ abs($0.position(at: y) - x) >= Limits.columnWidths.lowerBound * size }) else {
                continue
            }
            rules.append(
                PageInk.Rule(begin: top, end: bottom, atBegin: x + slope * (top - y), atEnd: x + slope * (bottom - y)))
            tightCount += channel.gaps.map(\.width).sorted()[channel.gaps.count / 2] < Limits.tightGap * size ? 1 : 0
        }
        return (rules, tightCount)
    }
}
