// Entries whose key, such as a date, stands beside their middle or their last line.

struct Entries {
    private enum Rules {
        /// In line pitches, between a key and the middle of its entry.
        static let offset: Double = 0.3
        /// The lines of headings above the entries, and of notes below them.
        static let strayLimit: Int = 2
        /// So many more signs of a beginning, per entry, decide between two divisions.
        static let lead: Double = 0.5
    }

    /// The height at which each begins.
    let tops: [Double]
    /// False if the entries may as well begin elsewhere.
    let areCertain: Bool
    /// Whether the positions of the keys and the wording both show them. Either may mislead: a name begins in lower case,
    /// and a key may belong to one tall row instead of all the rows around it.
    private(set) var areConfirmed: Bool = false

    /// Nil where the entries certainly begin at their keys, or where the keys do not account for the lines of `column`.
    init?(of column: PhraseColumn, keyedBy key: PhraseColumn) {
        let (lines, keys): ([Phrase], [Phrase]) = (column.lines, key.measuredLines)
        guard key.hasValues, keys.count >= RecordRows.leastKeys, keys.count <= lines.count else { return nil }
        let level: [Int] = keys.compactMap { lines.firstIndex(where: $0.isLevel) }
        guard level.count == keys.count else {
            // The rows of a table with another spacing are beside the middle of one or two lines of any paragraph.
            guard let starts = Self.centred(column, on: keys, allowsStrays: true),
                !column.isRunningText || starts.share(where: { lines[$0].beginsInLowerCase }) < 0.5
            else { return nil }
            (tops, areCertain) = (starts.map { lines[$0].baseline - column.pitch / 2 }, true)
            areConfirmed = lines.indices.dropFirst(starts[0]).allSatisfy { index in
                starts.contains(index) || lines[index].beginsInLowerCase
                    || lines[index - 1].isLong && !lines[index - 1].hasRoom(for: lines[index], before: column.right)
            }
            return
        }
        func lead(_ starts: [Int]) -> Double {
            // Further lines above the first key alone may be a heading.
            guard starts.dropFirst() != level.dropFirst() else { return 0 }
            let leads: [Int] = zip(starts, level).filter { $0 != $1 }.map {
                column.signsOfBeginning(at: $0) - column.signsOfBeginning(at: $1)
            }
            return Double(leads.reduce(0, +)) / Double(max(leads.count, 1))
        }
        let ending: [Int] = [0] + level.dropLast().map { min($0 + 1, lines.count - 1) }
        let endsAtKey: Bool = level.last == lines.count - 1
        let divisions: [[Int]?] = [
            endsAtKey || lead(ending) >= Rules.lead ? ending : nil, Self.centred(column, on: keys, allowsStrays: false),
        ]
        guard let starts = divisions.compactMap(\.self).max(by: { lead($0) < lead($1) }) else { return nil }
        let first: Int = keys.firstIndex(where: \.hasDigit) ?? 0
        // A short line may begin in lower case without continuing anything, as `van Dijk` does.
        if lead(starts) >= Rules.lead, !column.isRunningText, starts[first] == level[first] {
            (tops, areCertain) = (level.map { lines[$0].baseline - column.pitch / 2 }, false)
            return
        }
        areCertain = lead(starts) >= Rules.lead
        guard areCertain || lead(starts) >= 0 && starts[first] < level[first] && 3 * keys.count <= 2 * lines.count
        else { return nil }
        tops = starts.map { lines[$0].baseline - column.pitch / 2 }
    }

    /// The first line of each entry, if each has its key beside its middle.
    static func centred(_ column: PhraseColumn, on keys: [Phrase], allowsStrays: Bool) -> [Int]? {
        let strayLimit: Int = allowsStrays ? Rules.strayLimit : 0
        let heights: [Double] = column.lines.map(\.baseline)
        return (0...strayLimit).lazy.compactMap { (first: Int) -> [Int]? in
            var (starts, next): ([Int], Int) = ([], first)
            for key in keys {
                func offset(_ last: Int) -> Double { abs((heights[next] + heights[last]) / 2 - key.baseline) }
                guard let last = heights.indices.dropFirst(next).min(by: { offset($0) < offset($1) }),
                    offset(last) <= Rules.offset * column.pitch
                else { return nil }
                starts.append(next)
                next = last + 1
            }
            return heights.count - next <= strayLimit ? starts : nil
        }.first
    }
}
