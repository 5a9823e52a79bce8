// Records that run across columns: the rows of a register, and entries beside their dates.
//
// Lines become one cell only where they evidently wrap. Otherwise each line is a row, which cannot separate a record.

/// The columns whose lines belong to those of a key column.
struct RecordRows {
    /// The lines of each column.
    typealias Row = [[Phrase]]

    private enum Rules {
        /// Two are enough if they are dates beside paragraphs.
        static let leastKeys: Int = 3
        /// In characters. Shorter keys may be line numbers, and longer ones a column of the page.
        static let keyLengths: ClosedRange<Double> = 4...24
        static let keyLineLimit: Int = 2
        static let keyedShare: Double = 0.6
        static let uniformShare: Double = 0.6
    }

    /// Among the columns that were given.
    let range: Range<Int>
    private let columns: [PhraseColumn]
    private let key: Int

    /// Nil where no neighbour belongs to the key.
    init?(_ all: [PhraseColumn], key index: Int) {
        let key: PhraseColumn = all[index]
        guard key.isSubstantial, !key.isRunningText else { return nil }
        func belongs(_ column: PhraseColumn) -> Bool { !column.isSubstantial || Self.isField(column, of: key) }
        var range: Range<Int> =
            index
            - all[..<index].reversed().prefix(while: belongs).count..<all[(index + 1)...].prefix(while: belongs)
            .endIndex
        func isDirt(_ column: PhraseColumn) -> Bool { column.isDirt && !column.pairsOff(with: key) }
        while isDirt(all[range.lowerBound]) { range.removeFirst() }
        while isDirt(all[range.upperBound - 1]) { range.removeLast() }
        let hasPartner: Bool = range.contains { other in
            other != index && all[other].isSubstantial
                && (min(key.lines.count, all[other].lines.count) >= Rules.leastKeys
                    || key.isDated && all[other].isRunningText)
        }
        guard hasPartner,
            all[range].contains(where: { $0.isSubstantial && ($0.uniformity >= Rules.uniformShare || !$0.isWide) })
        else { return nil }
        (self.range, columns, self.key) = (range, Array(all[range]), index - range.lowerBound)
    }

    private static func isField(_ column: PhraseColumn, of key: PhraseColumn) -> Bool {
        if column.pairsOff(with: key), key.length >= Rules.keyLengths.lowerBound,
            !column.isRunningText || key.uniformity >= Rules.uniformShare && column.hasNames
        {
            return true
        }
        guard min(key.length, column.length) <= Rules.keyLengths.upperBound else { return false }
        // A few notes in the margin are level with some of the many lines of several columns.
        let (few, many) = key.lines.count < column.lines.count ? (key, column) : (column, key)
        if many.isLoose, many.isWide, 2 * few.lines.count < many.lines.count, !few.isDated { return false }
        return paragraphs(of: column, keyedBy: key) != nil
            || column.isLevel(with: key) && (!column.isRunningText || column.beginsParagraphs(beside: key))
    }

    /// Where the entries begin, if space separates them and each has its key somewhere beside it.
    private static func paragraphs(of column: PhraseColumn, keyedBy key: PhraseColumn) -> [Double]? {
        let blocks: [[Phrase]] = column.blocks()
        let keys: [[Phrase]] = blocks.map { block in
            key.lines.filter { $0.box.bottom > block[0].box.top && $0.box.top < block[block.count - 1].box.bottom }
        }
        guard key.lines.count < column.lines.count, keys.joined().count >= key.lines.count - 1,
            keys.count(where: { !$0.isEmpty }) >= Rules.leastKeys,
            keys.share(where: { !$0.isEmpty }) >= Rules.keyedShare,
            keys.allSatisfy({ $0.count <= Rules.keyLineLimit && Set($0.map(\.pattern)).count == $0.count })
        else { return nil }
        return zip(blocks, keys).map { block, keys in min(block[0].box.top, keys.first?.box.top ?? .infinity) }
    }

    /// Whether the records have several short fields, rather than a label and a text. Of only two, the second must be a
    /// number or a date, and that proves nothing beside the next column of a page.
    func isTable(inColumn: Bool) -> Bool {
        let fields: [PhraseColumn] = columns.filter {
            $0.lines.count > Rules.leastKeys && !$0.isDirt && !$0.isRunningText
        }
        return fields.count > 2 || fields.count == 2 && !inColumn && (fields[1].isNumeric || fields[1].isDated)
    }

    /// From top to bottom, without the headings and notes above and below them.
    var rows: [Row] {
        let fullest: PhraseColumn = columns.max { $0.lines.count < $1.lines.count } ?? columns[key]
        let paragraphs: [Double]? = Self.paragraphs(of: fullest, keyedBy: columns[key])
        let tops: [Double] = paragraphs ?? columns[key].lines.map { $0.baseline - $0.height / 2 }
        let rows: [Row] = ([-.infinity] + tops.sorted() + [.infinity]).neighbours.flatMap { top, bottom -> [Row] in
            let cells: Row = columns.map { $0.lines.filter { (top..<bottom).contains($0.baseline) } }
            let tall: [Int] = cells.indices.filter { $0 != key && cells[$0].count > 1 }
            if paragraphs != nil && tall.count == 1 || tall.allSatisfy({ wraps(cells[$0], in: columns[$0]) }) {
                return [cells]
            }
            return Phrase.rows(of: Array(cells.joined())).map { row in
                cells.map { $0.filter { line in row.contains { $0.positions == line.positions } } }
            }
        }
        func isRecord(_ row: Row) -> Bool { row.count { !$0.isEmpty } > 1 }
        guard let first = rows.firstIndex(where: isRecord), let last = rows.lastIndex(where: isRecord) else {
            return []
        }
        return Array(rows[first...last])
    }

    private func wraps(_ lines: [Phrase], in column: PhraseColumn) -> Bool {
        column.isRunningText
            || lines.neighbours.allSatisfy { above, line in
                line.beginsInLowerCase && !lines[0].beginsInLowerCase || above.characters.last == ","
            }
    }
}
