// Which characters of a text a reading of its ink agrees with.

enum GlyphAlignment {
    /// What a reading has in the place of a character; the worst last.
    enum Match: Comparable {
        case equal
        /// One that recognition takes for it in sound print.
        case similar
        case missing
        /// Another letter or digit, or more than one.
        case different
    }

    /// Folded as `GlyphSorter.Facts.folded` is. All characters of a set resemble each other, so a letter that resembles two
    /// unlike ones has a set with each. The last are letters of other alphabets that look like Latin ones.
    private static let lookalikes: [Set<Unicode.Scalar>] = [
        "il1j.", "ti1.", "lt", "o0q", "o.", "s5.", "8.", "7.", "x.", "a.", "e.", "g9", "z2", "uv", "fs",
        "æa", "æe", "œo", "œe", "ßb", "ßs", "łl", "łt", "øo0", "đðd", "ıi",
        "aаα", "eе", "oоο0", "pрρ", "cс", "xхχ", "yуυ", "3з", "6б", "ו1ןי.", "ס0ם",
    ].map { Set($0.unicodeScalars) }

    /// One match for each of `text`, by the fewest edits. Both are folded.
    static func matches(of text: [Unicode.Scalar], in reading: [Unicode.Scalar]) -> [Match] {
        func match(_ own: Unicode.Scalar, _ read: Unicode.Scalar) -> Match {
            if own == read { return .equal }
            if lookalikes.contains(where: { $0.contains(own) && $0.contains(read) }) { return .similar }
            return read == "." ? .missing : .different
        }
        if text == reading { return Array(repeating: .equal, count: text.count) }
        let pairs: [[Match]] = text.map { own in reading.map { match(own, $0) } }
        func cost(_ row: Int, _ column: Int) -> Int {
            let match: Match = pairs[row - 1][column - 1]
            return match == .equal ? 0 : match == .similar ? 1 : 3
        }
        let gap: Int = 2
        var costs: [[Int]] = (0...text.count).map { row in (0...reading.count).map { gap * (row + $0) } }
        for row in 1..<(text.count + 1) {
            for column in 1..<(reading.count + 1) {
                costs[row][column] = min(
                    costs[row - 1][column - 1] + cost(row, column), costs[row - 1][column] + gap,
                    costs[row][column - 1] + gap)
            }
        }
        // A shift that gains so little would let two swapped characters confirm each other.
        if text.count == reading.count,
            text.indices.reduce(0, { $0 + cost($1 + 1, $1 + 1) }) <= costs[text.count][reading.count] + gap
        {
            return text.indices.map { pairs[$0][$0] }
        }
        var matches: [Match] = Array(repeating: .equal, count: text.count)
        var (row, column) = (text.count, reading.count)
        while row > 0 || column > 0 {
            if row > 0, column > 0, costs[row][column] == costs[row - 1][column - 1] + cost(row, column) {
                (row, column) = (row - 1, column - 1)
                matches[row] = max(matches[row], pairs[row][column])
            } else if row > 0, costs[row][column] == costs[row - 1][column] + gap {
                row -= 1
                matches[row] = max(matches[row], .missing)
            } else {
                column -= 1
                // Either neighbour may be a ligature that claims too few letters.
                for neighbour in [row - 1, row] where reading[column] != "." && matches.indices.contains(neighbour) {
                    matches[neighbour] = .different
                }
            }
        }
        return matches
    }
}
