// Checks of a finished reading: whether another scan of its page may well get another structure, and whether it has lost
// something that an earlier reading had.

private enum Rules {
    /// By so much the measured size of the letters differs between scans of one page.
    static let sizeFactors: [Double] = [0.95, 1.05]
    /// Of the words, those that keep their order.
    static let stableShare: Double = 0.9
    /// A table is certain with so many rows of several legible cells, or with this share of its rows.
    static let firmRows: Int = 12
    static let firmShare: Double = 0.6
    /// With so few it barely counts as a table, and needs this share of legible cells.
    static let fewRows: Int = 5
    static let clearShare: Double = 0.9
}

extension PageInk {
    /// Whether the order of the words depends on a gutter that was only just found or missed.
    ///
    /// - Parameter parts: `lines` in the order of the regions of this ink.
    package func hasUnstableOrder(_ parts: [LinePart], of lines: [LayoutLine], isRightToLeft: Bool) -> Bool {
        var ranks: [[Int]] = lines.map { $0.words.map { _ in 0 } }
        for (rank, part) in parts.enumerated() {
            for word in part.words { ranks[part.line][word] = rank }
        }
        return Rules.sizeFactors.contains { factor in
            var ink: PageInk = self
            ink.size *= factor
            let other: [LinePart] =
                PageRegions(ink)?.order(lines, isRightToLeft: isRightToLeft) ?? LinePart.whole(lines)
            let order: [Int] = other.flatMap { ranks[$0.line][$0.words] }
            return Double(Self.longestAscent(in: order)) < Rules.stableShare * Double(order.count)
        }
    }

    /// The length of the longest subsequence that never falls.
    private static func longestAscent(in values: [Int]) -> Int {
        var ends: [Int] = []
        for value in values {
            let index: Int = (ends.lastIndex { $0 <= value } ?? -1) + 1
            if index == ends.count { ends.append(value) } else { ends[index] = value }
        }
        return ends.count
    }
}

extension [LayoutLine] {
    /// Whether a table has so few full rows that it may be a form, or text around a picture.
    var haveMarginalTable: Bool {
        Dictionary(grouping: filter { $0.table != nil && $0.isLevel }, by: \.table).values.contains { cells in
            let phrases: [Phrase] = cells.map { Phrase($0.words, position: 0, isRightToLeft: false) }
            let rows: [[Phrase]] = Phrase.rows(of: phrases).filter { $0.count > 1 || !$0[0].beginsInLowerCase }
            let full: Int = rows.count { $0.count { $0.legibleShare > 0.5 } > 1 }
            return full < Rules.firmRows
                && (Double(full) < Rules.firmShare * Double(rows.count)
                    || phrases.share { $0.legibleShare > 0.5 }
                        < (full <= Rules.fewRows ? Rules.clearShare : Rules.firmShare))
        }
    }

    /// Whether these have as many legible characters as another reading of the page, and a table if that has one.
    package func loseNothing(of other: [LayoutLine]) -> Bool {
        legibleCount >= other.legibleCount && (contains { $0.table != nil } || other.allSatisfy { $0.table == nil })
    }

    private var legibleCount: Int { flatMap(\.words).filter(\.isLegible).reduce(0) { $0 + $1.text.count } }
}
