// Checks a reading order against the order in which a PDF draws its text (docs/internals/workers.md#records). That order
// is arbitrary, so it prevails only where it shows the cells of a table or a wrapped paragraph.
//
// Invariants:
// - A page on which both orders agree keeps its parts.
// - A table that was read cell by cell keeps its words and columns.

/// The reading order of a page after the cells, rows and paragraphs that it had separated have been joined.
package struct DrawnOrder {
    private enum Rules {
        /// Rows that make a table, and those that need a review if only their order suggests one.
        static let leastRows: (table: Int, review: Int) = (3, 4)
        /// Rows above and below, among which a row must have such a table.
        static let rowReach: Int = 4
        /// The least words of a line of prose, and of a cell that is more than a heading.
        static let proseWords: Int = 4
        static let sentenceWords: Int = 6
        /// Of the rows of a table that is read by column, those that one column passes through.
        static let columnShare: Double = 0.7
        /// Prose is interleaved if so many of its lines, and this share of those that are separated, wrap.
        static let interleaved: (count: Int, share: Double) = (2, 0.6)
        /// In heights of a line: the widest gap within a paragraph, and that below a heading.
        static let gap: (wrap: Double, heading: Double) = (0.5, 3)
    }

    /// In reading order.
    package private(set) var parts: [LinePart]
    /// Whether the two orders disagree, and neither prevails.
    package private(set) var isAmbiguous: Bool = false

    private var words: WordSequence

    /// - Parameter parts: of `lines`, in the order so far.
    package init(_ parts: [LinePart], of lines: [LayoutLine], isRightToLeft: Bool) {
        self.parts = parts
        let isChecked: Bool =
            parts.count <= RecordLayout.phraseLimit && lines.contains { $0.words.contains { $0.drawingRank != nil } }
        words = WordSequence(isChecked ? parts : [], of: lines, isRightToLeft: isRightToLeft)
        let rows: [DrawnRow] = DrawnRow.rows(of: words.drawnWords)
        for table in rows.runs(while: { $1.isBelow($0[$0.count - 1]) }) {
            joinRows(of: table)
        }
        for cell in rows.flatMap(\.cells) where isInterleavedProse(cell) { joinProse(cell) }
        separateFromTables(rows)
        for row in rows where isLeftInterleaved(row) && !joinTexts(row) { isAmbiguous = true }
        if Array(rows.flatMap(\.cells).joined()).neighbours.contains(where: isContradicted) { isAmbiguous = true }
        if words.hasChanged { self.parts = words.parts }
    }

    /// The rows that have the columns of others nearby. The labels of a chart and the parts of a formula do not.
    private static func tableRows(among rows: [DrawnRow]) -> [DrawnRow] {
        let certain: [Int] = rows.indices.filter { index in
            let near: ArraySlice<DrawnRow> = rows.prefix(index + Rules.rowReach + 1)[max(index - Rules.rowReach, 0)...]
            let alike: [DrawnRow] = near.filter(rows[index].sharesColumns)
            let upward: [DrawnRow] = alike.filter(\.returnsUpward)
            return alike.count >= Rules.leastRows.table || upward.count > 1
                || alike.count > 1 && upward.contains { $0.wraps.contains(true) }
        }
        // Cells that span columns, or that only a space separates, hide the columns of a row.
        return rows.indices.filter { index in
            certain.contains(index) || rows[index].hasText && certain.contains { abs($0 - index) == 1 }
        }.map { rows[$0] }
    }

    /// - Parameter table: rows of any number of cells, each below the one before it.
    private mutating func joinRows(of table: [DrawnRow]) {
        let rows: [DrawnRow] = Self.tableRows(among: table.filter { $0.cells.count > 1 })
        var separated: [Int] = rows.indices.filter { isSeparated(rows[$0]) }
        guard !separated.isEmpty else { return }
        if Self.areOneList(rows) {
            isAmbiguous = true
            // Fewer rows ascend by chance too often to separate them.
            if rows.count >= Rules.leastRows.review { return }
        }
        let lists: [Int] = separated.filter { rows[$0].mayBeLists }
        separated.removeAll(where: lists.contains)
        if lists.contains(where: { $0 > 0 }), rows.contains(where: \.returnsUpward) { isAmbiguous = true }
        let columnLength: Int = longestColumn(in: rows)
        if !rows.contains(where: { $0.returnsUpward && !$0.mayBeLists }) {
            // Whatever is drawn line by line seems to be rows: wrapped cells, and the columns of a page.
            let areByColumn: Bool = columnLength >= Rules.leastRows.review
            let haveKeys: Bool =
                rows.allSatisfy {
                    $0.cells[0].count == 1 && $0.cells[0].box.intersection(rows[0].cells[0].box).width > 0
                } && rows.share(where: \.hasWrappedCell) > 0.5
            if !(areByColumn && haveKeys) {
                if areByColumn, !PhraseColumn(rows.flatMap { $0.cells[0] }).isRunningText { isAmbiguous = true }
                separated.removeAll { rows[$0].hasWrappedCell || words.isInterruptedVertically(rows[$0].lines) }
            }
        }
        let block: Int = rows[0].cells[0][0].positions[0]
        // Two rows may be the bodies of cards and their last lines.
        let isTable: Bool = rows.count >= Rules.leastRows.table && !Self.areFields(rows)
        let drawn: Set<Int> = isTable ? Set(table.flatMap(\.lines).flatMap(\.positions)) : []
        let slices: [Int] = separated.filter {
            (!isTable || rows[$0].cells.allSatisfy { $0.count > 1 }) && mayBeSliceOfCards(rows[$0], besides: drawn)
        }
        // The reading of cards returns to the left after each row of them, unlike that of a table's columns.
        let mayBeCards: Bool =
            Double(columnLength) < Rules.columnShare * Double(rows.count)
            && separated.contains { mayBeSliceOfCards(rows[$0], besides: []) }
        if !slices.isEmpty || mayBeCards { isAmbiguous = true }
        for index in separated where !slices.contains(index) {
            let row: DrawnRow = rows[index]
            if words.join(row.lines.map { ($0, index) }, filling: [row.box], block: block) { continue }
            // A heading above the first cell is drawn like a line of it.
            let isCertain: Bool = row.returnsUpward || row.cells[0].count == 1
            let isMerged: Bool = isCertain && words.mergeTableRows(of: row.cells)
            // The first row is no record, but a header.
            if !isMerged, index > 0, isCertain { isAmbiguous = true }
        }
    }

    /// Whether the cells are the entries of a sorted directory, which a table of its columns has merely laid out.
    private static func areOneList(_ rows: [DrawnRow]) -> Bool {
        let width: Int = rows.map(\.cells.count).max() ?? 0
        let full: [DrawnRow] = rows.filter { $0.cells.count == width }
        return full.count > 1 && full.share { $0.cells.allSatisfy { $0.count > 1 } } > 0.5
            && SortedLists.areOne((0..<width).map { column in full.map { $0.cells[column][0] } })
    }

    /// Whether one row has only values of one kind and others have none, so that the records are the columns.
    private static func areFields(_ rows: [DrawnRow]) -> Bool {
        let lines: [[Phrase]] = rows.map { $0.cells.flatMap(\.self) }
        return lines.count { !$0.contains(where: \.hasDigit) } > 1
            && lines.contains { $0.allSatisfy(\.hasDigit) && Set($0.map(\.pattern)).count == 1 }
    }

    /// Whether its cells are read whole, and one of them together with a line that is no part of the table. A browser draws
    /// positioned or translucent text in a pass of its own.
    private func mayBeSliceOfCards(_ row: DrawnRow, besides table: Set<Int>) -> Bool {
        let between: Set<Int> = Set(words.others(among: row.lines)).subtracting(table)
        return row.cells.allSatisfy(words.isInOrder)
            && row.cells.contains { !between.isDisjoint(with: words.neighbours(of: $0)) }
    }

    private func isSeparated(_ row: DrawnRow) -> Bool {
        let lines: [Phrase] = row.cells.flatMap(\.self)
        return !words.isInOrder(lines) || row.wraps.last == true && words.spanTableRows(lines)
    }

    /// Whether texts that are drawn whole are still read across each other, whatever kept them from being joined.
    private func isLeftInterleaved(_ row: DrawnRow) -> Bool {
        guard row.hasText, row.returnsUpward, !row.mayBeLists else { return false }
        let ranks: [[Int]] = row.cells.map { $0.flatMap(\.positions).map { words.ranks[$0] } }
        let areInterleaved: Bool = ranks.neighbours.contains { ($0.max() ?? 0) > ($1.min() ?? 0) }
        return areInterleaved
            && zip(row.cells, row.wraps).contains { cell, wraps in
                wraps && cell.flatMap(\.words).count >= Rules.sentenceWords && !words.isInOrder(cell)
            }
    }

    /// Joins a row that is part of no table, if it has nothing but sentences. Returns whether it did.
    private mutating func joinTexts(_ row: DrawnRow) -> Bool {
        guard !row.wraps.contains(false), row.cells.contains(where: { PhraseColumn($0).hasSentences }) else {
            return false
        }
        let lines: [(Phrase, Int)] = row.cells.enumerated().flatMap { number, cell in cell.map { ($0, number) } }
        return words.join(lines, filling: row.cells.map(\.box), block: row.cells[0][0].positions[0])
    }

    /// Whether a line that is drawn after the one above it is read before that, or continues its sentence after text from
    /// another column. This holds the final order against both the geometry and the drawing, whatever led to it.
    private func isContradicted(_ above: Phrase, _ line: Phrase) -> Bool {
        let gap: Double = (line.box.top - above.box.bottom) / line.height
        let wraps: Bool =
            gap < Rules.gap.wrap && line.beginsInLowerCase && line.box.left < above.box.right || above.wraps(into: line)
        guard gap > -Rules.gap.wrap, wraps || gap < Rules.gap.heading && line.box.intersection(above.box).width > 0
        else { return false }
        let isOutOfOrder: Bool =
            words.ranks[line.positions[0]] < words.ranks[above.positions[0]]
            || wraps && line.beginsInLowerCase && words.isInterruptedHorizontally([above, line])
        return isOutOfOrder && (above.words + line.words).count(where: \.isSubstantial) >= Rules.proseWords
    }

    /// The most rows in succession that begin before the one above has ended.
    private func longestColumn(in rows: [DrawnRow]) -> Int {
        let starts: [[Int]] = rows.map { $0.cells.map { words.ranks[$0[0].positions[0]] } }
        return starts.runs { ($1.min() ?? 0) < ($0.last?.max() ?? 0) }.map(\.count).max() ?? 0
    }

    private func isInterleavedProse(_ lines: [Phrase]) -> Bool {
        let separated: [(Phrase, Phrase)] = lines.neighbours.filter { !words.isInOrder([$0, $1]) }
        guard separated.count >= Rules.interleaved.count,
            // Prose that flows around a table is wider above and below it.
            case let column = PhraseColumn(separated.map(\.0)),
            PhraseColumn(lines).isRunningText || column.isRunningText, PhraseColumn(lines).hasSentences
        else { return false }
        let count: Int = separated.count { above, line in
            line.words[0].text.first?.isUppercase != true
                && !above.hasRoom(for: line, before: column.right)
        }
        return count >= Rules.interleaved.count && Double(count) >= Rules.interleaved.share * Double(separated.count)
    }

    /// Text that is drawn whole, but read between rows that are drawn one by one, is a paragraph if it fills its lines,
    /// whatever its case. Otherwise it may be a column of those rows or a list beside them.
    private mutating func separateFromTables(_ rows: [DrawnRow]) {
        let tableRows: [Set<Int>] = rows.filter { $0.cells.count > 1 }.map { Set($0.lines.flatMap(\.positions)) }
        for lines in rows.flatMap(\.cells) where lines.count > Rules.interleaved.count {
            let separated: [(Phrase, Phrase)] = lines.neighbours.filter { !words.isInOrder([$0, $1]) }
            guard separated.count >= Rules.interleaved.count, case let between = Set(words.others(among: lines)),
                tableRows.count(where: { $0.isSubset(of: between) }) >= Rules.interleaved.count,
                case let column = PhraseColumn(separated.map(\.0)), column.isWide
            else { continue }
            let isFilled: Bool =
                separated.share { $0.isLong && !$0.hasRoom(for: $1, before: column.right) } >= Rules.interleaved.share
            let hasSentences: Bool = isFilled && PhraseColumn(lines).hasSentences
            if hasSentences || isFilled && lines[lines.count - 1].endsWithFullStop { joinProse(lines) }
            if !hasSentences { isAmbiguous = true }
        }
    }

    private mutating func joinProse(_ lines: [Phrase]) {
        let paragraphs: [[Phrase]] = PhraseColumn(lines).blocks().flatMap { block in
            block.runs { above, line in
                let indent: Double = line.box.left - above[above.count - 1].box.left
                return !(line.height / 2..<4 * line.height).contains(indent) || line.beginsInLowerCase
            }
        }
        let numbered: [(Phrase, Int)] = paragraphs.enumerated().flatMap { number, own in own.map { ($0, number) } }
        if !words.join(numbered, filling: lines.map(\.box), block: lines[0].positions[0]) { isAmbiguous = true }
    }
}
