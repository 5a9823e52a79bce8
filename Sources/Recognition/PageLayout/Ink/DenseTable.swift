// Finds the columns of tables whose cells are no further apart than words: in such a table the gaps line up, row after row.

import PageModel

/// Tables of numbers in narrow columns, with faint rules or none.
package enum DenseTable {
    /// In capital heights, unless they are counts.
    private enum Limits {
        /// Narrower gaps are between digits. Wider ones, also between rows, end a table.
        static let gaps: ClosedRange<Double> = 0.3...4
        /// Narrower pieces are the remains of a rule, and gaps that have less in common do not line up.
        static let hairline: Double = 0.17
        /// From one digit to about twelve.
        static let columnWidths: ClosedRange<Double> = 1.5...8
        /// The distances between the rows of a table differ by a smaller factor.
        static let pitchRatio: Double = 1.3
        /// The longest channels, which give the slope of all. That of a short one is inexact.
        static let slopeCount: Int = 5
        /// Fewer rows and channels line up by chance in prose.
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
                let x: Double = (half.map(\.left).quantile(Share.nearlyAll) + half.map(\.right).quantile(Share.few)) / 2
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
        let letters: [PageBox] = ink.pieces.filter {
            $0.height < Limits.gaps.upperBound * ink.size && $0.width >= Limits.hairline * ink.size
        }
        var bands: [Int: [PageBox]] = [:]
        func band(_ y: Double) -> Int { Int((y / ink.size).rounded(.down)) }
        for piece in (letters + ink.marks).sorted(by: { $0.left < $1.left }) {
            for index in band(piece.top)...band(piece.bottom) { bands[index, default: []].append(piece) }
        }
        var gaps: [PageBox] = []
        for letter in letters {
            let near: [Int] = Array(band(letter.top)...band(letter.bottom))
            let reach: Double = letter.right + Limits.gaps.upperBound * ink.size
            let following: [PageBox] = near.flatMap { index -> ArraySlice<PageBox> in
                let row: [PageBox] = bands[index] ?? []
                return row[row.partitionPoint { $0.left > letter.middle.x }...].prefix { $0.left <= reach }
            }.filter { (letter.top...letter.bottom).contains($0.middle.y) }.sorted { $0.left < $1.left }
            var (edge, spaces): (Double, [PageBox]) = (letter.right, [])
            for next in following {
                spaces.append(PageBox(left: edge, top: letter.top, right: max(next.left, edge), bottom: letter.bottom))
                edge = max(edge, next.right)
                // A letter finds its own gap; a dot does not.
                if next.height > Share.most * letter.height { break }
            }
            spaces.sort { $0.width > $1.width }
            // A typewriter's decimal point has equal room on both sides.
            guard let widest = spaces.first, widest.width >= Limits.gaps.lowerBound * ink.size else { continue }
            if spaces.dropFirst().allSatisfy({ $0.width <= Share.most * widest.width }) { gaps.append(widest) }
        }
        return gaps.sorted { ($0.middle.y, $0.left) < ($1.middle.y, $1.left) }
    }

    private static func channels(of gaps: [PageBox], size: Double) -> [Channel] {
        var (open, closed): ([Channel], [Channel]) = ([], [])
        for gap in gaps {
            func pitch(_ channel: Channel) -> Double {
                (gap.middle.y - channel.gaps[channel.gaps.count - 1].middle.y) / size
            }
            if let oldest = open.first, pitch(oldest) > 2 * Limits.gaps.upperBound {
                let isOver: (Channel) -> Bool = { pitch($0) > Limits.gaps.upperBound }
                closed += open.filter { isOver($0) && $0.gaps.count >= Limits.leastRows }
                open.removeAll(where: isOver)
            }
            let match: Int? = open.indices.filter {
                min(open[$0].open.right, gap.right) - max(open[$0].open.left, gap.left) >= Limits.hairline * size
                    && (1...Limits.gaps.upperBound).contains(pitch(open[$0]))
            }.max { open[$0].gaps.count < open[$1].gaps.count }
            var channel: Channel = match.map { open.remove(at: $0) } ?? Channel(gaps: [], open: (0, 0))
            channel.gaps.append(gap)
            let recent: ArraySlice<PageBox> = channel.gaps.suffix(3)
            channel.open = (recent.map(\.left).max() ?? gap.left, recent.map(\.right).min() ?? gap.right)
            open.append(channel)
        }
        // Word spaces line up by chance in every second or third line.
        return (closed + open).filter { $0.gaps.count >= Limits.leastRows }.filter { channel in
            let pitches: [Double] = zip(channel.gaps, channel.gaps.dropFirst()).map { $1.middle.y - $0.middle.y }
            return pitches.quantile(Share.nearlyAll) < Limits.pitchRatio * pitches.quantile(Share.few)
        }
    }

    /// Channels that have narrow columns between them.
    private static func groups(of channels: [Channel], size: Double) -> [[Channel]] {
        var groups: [[Channel]] = []
        for channel in channels {
            let own: PageInk.Rule = channel.line
            func isBeside(_ other: Channel) -> Bool {
                let (top, bottom) = (max(channel.top, other.top), min(channel.bottom, other.bottom))
                let lower: Double = min(channel.bottom - channel.top, other.bottom - other.top)
                guard bottom - top > Share.most * lower else { return false }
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
        let rows: [Double] = depths.filter { $0.count.share(of: most) >= Share.nearlyAll }.map(\.y)
        let (top, bottom) = ((rows.min() ?? 0) - size / 2, (rows.max() ?? 0) + size / 2)
        let longest: [Channel] = group.sorted { $0.gaps.count > $1.gaps.count }
        let slope: Double = longest.prefix(Limits.slopeCount).map { $0.line.position(at: 1) - $0.line.position(at: 0) }
            .median
        var (rules, tightCount): ([PageInk.Rule], Int) = ([], 0)
        for channel in longest {
            let y: Double = (channel.top + channel.bottom) / 2
            let x: Double = channel.line.position(at: y)
            guard rules.allSatisfy({ abs($0.position(at: y) - x) >= Limits.columnWidths.lowerBound * size }) else {
                continue
            }
            rules.append(
                PageInk.Rule(begin: top, end: bottom, atBegin: x + slope * (top - y), atEnd: x + slope * (bottom - y)))
            // Wider gaps separate cells in any table.
            tightCount += channel.gaps.map(\.width).median < size ? 1 : 0
        }
        return (rules, tightCount)
    }
}
