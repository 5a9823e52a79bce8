// Running text whose lines alternate with those of a table or a box beside it. Layout analysis reads across whatever it
// takes for one table.

/// The first column of a band, where it is no part of the rows beside it.
struct InterleavedProse {
    /// Fewer or shorter lines, or fewer that begin within a sentence, may be cells or the halves of lines.
    private static let least: (lines: Int, length: Double, continued: Double) = (7, 25, 0.5)
    /// A column is interleaved if it is read in so many parts, of at most about so many lines.
    private static let parts: (count: Int, lines: Int) = (4, 5)

    /// The lines of each paragraph, by the blocks that space separates. Each block keeps its place, in case it is a cell.
    let blocks: [[[Phrase]]]
    /// The other columns, on their own baselines.
    let rest: [Phrase]

    /// Nil unless the column is interleaved prose. What stands on its baselines may be another column of its table.
    init?(firstOf band: [PhraseColumn]) {
        guard let first = band.first, first.isRunningText, first.lines.count >= Self.least.lines,
            first.length >= Self.least.length, first.lines.share(where: \.beginsInLowerCase) >= Self.least.continued
        else { return nil }
        // A line that was read across both has one baseline for all its words, so only their boxes show where they stand.
        let columns: [PhraseColumn] = band.map { column in
            var phrases: [Phrase] = column.phrases
            for index in phrases.indices {
                phrases[index].baseline = phrases[index].words.map(\.box.bottom).quantile(0.5)
            }
            return PhraseColumn(phrases)
        }
        let own: PhraseColumn = columns[0]
        let others: [PhraseColumn] = columns.dropFirst().filter(\.isSubstantial)
        let positions: Set<Int> = Set(own.phrases.flatMap(\.positions))
        let order: [Bool] = columns.flatMap(\.phrases).flatMap(\.positions).sorted().map(positions.contains)
        guard
            order.runs(while: { $0[0] == $1 }).count(where: { $0[0] })
                >= max(Self.parts.count, own.lines.count / Self.parts.lines),
            !others.isEmpty, !others.contains(where: own.isLevel),
            !columns.indices.contains(where: { RecordRows(columns, key: $0)?.range.lowerBound == 0 })
        else { return nil }
        rest = columns.dropFirst().flatMap(\.phrases)
        blocks = own.blocks().map { $0.runs { $1.box.left < own.left + $1.height / 2 } }
    }
}
