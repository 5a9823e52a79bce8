// Running text whose lines alternate with those of a table, a box or another column beside it. Layout analysis reads
// across whatever it takes for one table.

/// A column of a band that is no part of the rows beside it.
struct InterleavedProse {
    /// Fewer or shorter lines, or fewer that begin within a sentence, may be cells or the halves of lines.
    private static let least: (lines: Int, length: Double, continued: Double) = (7, 25, 0.5)

    /// Among the columns of its band.
    let index: Int
    /// What is read in one piece, as paragraphs of lines: the column, or each cell if its neighbours have the same rows.
    let blocks: [[[Phrase]]]

    /// Nil for a column that is not prose, or may be a field of records.
    init?(_ columns: [PhraseColumn], at index: Int) {
        let own: PhraseColumn = columns[index]
        let others: [PhraseColumn] = columns.indices.filter { $0 != index && columns[$0].isSubstantial }.map {
            columns[$0]
        }
        guard own.isRunningText, own.lines.count >= Self.least.lines, own.length >= Self.least.length,
            own.lines.share(where: \.beginsInLowerCase) >= Self.least.continued, !others.isEmpty,
            // Anything else before it, or on its baselines, may be a column of the same table.
            others.count == 1 && others[0].isRunningText
                || others.allSatisfy({ $0.left > own.left && !$0.isLevel(with: own) }),
            !columns.indices.contains(where: { RecordRows(columns, key: $0)?.range.contains(index) == true })
        else { return nil }
        let spaced: [[Phrase]] = own.blocks()
        let starts: [Phrase] = others.flatMap { $0.blocks().map { $0[0] } }
        let paragraphs: [[[Phrase]]] = spaced.map { $0.runs { $1.box.left < own.left + $1.height / 2 } }
        let areCells: Bool = spaced.share { starts.contains(where: $0[0].isLevel) } > 0.5
        (self.index, blocks) = (index, areCells ? paragraphs : [Array(paragraphs.joined())])
    }
}
