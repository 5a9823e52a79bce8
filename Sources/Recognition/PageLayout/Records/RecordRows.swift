// Records that run across columns: the rows of a register, and entries beside their dates.
//
// Lines become one cell only where they evidently wrap. Otherwise each line is a row, which cannot separate a record.

/// The columns whose lines belong to those of a key column.
struct RecordRows {
    /// The lines of each column.
    typealias Row = [[Phrase]]

    /// What shows that the columns belong together. Common baselines do not: any two blocks of one page may have them.
    enum Evidence {
        case absent
        /// Enough to join them, if a person checks it.
        case weak
        case strong
    }

    /// Two are enough if they are dates beside paragraphs.
    static let leastKeys: Int = 3

    private enum Rules {
        /// In characters. Shorter keys may be line numbers, and longer ones a column of the page.
        static let keyLengths: ClosedRange<Double> = 4...24
        static let longestAddress: Int = 5
        static let keyLineLimit: Int = 2
        /// In the height of the lowest word of its line.
        static let tallWord: Double = 1.5
        static let keyedShare: Double = 0.6
        /// In the usual distances between rows: a wider gap may end the records.
        static let sectionGap: Double = 1.8
        /// In the distances between the lines of a cell: a wider gap ends a record.
        static let recordGap: Double = 1.15
        /// From so many lines per key, the cells of a column are broken by hand rather than by its width.
        static let usualBreaks: Double = 1.33
    }

    /// Among the columns that were given.
    let range: Range<Int>
    private let columns: [PhraseColumn]
    private let key: Int
    /// The heights of the rules between the rows, where those leave nothing to guess.
    private var ruledTops: [Double]?

    init(_ columns: [PhraseColumn], key: Int, ruledTops: [Double]) {
        (range, self.columns, self.key, self.ruledTops) = (columns.indices, columns, key, ruledTops)
    }

    /// Nil where no neighbour belongs to the key.
    init?(_ all: [PhraseColumn], key index: Int) {
        let key: PhraseColumn = all[index]
        guard key.isSubstantial, !key.isRunningText else { return nil }
        func belongs(_ column: PhraseColumn) -> Bool {
            // Descriptions resemble prose, which does not have one line for each date.
            if column.isRunningText, !column.isProse, column.pairsOff(with: key),
                column.lines.count > Rules.longestAddress,
                all.contains(where: {
                    $0.isDated && $0.hasValues && $0.length <= Rules.keyLengths.upperBound && $0.pairsOff(with: column)
                })
            {
                return true
            }
            // The key may be a name, while only values show where the entries of several lines begin.
            if column.isSubstantial, column.isRunningText,
                all.contains(where: {
                    $0.isDated && $0.pairsOff(with: key) && Entries(of: column, keyedBy: $0)?.areCertain == true
                })
            {
                return true
            }
            // The credits of a ledger may all stand on lines that repeat no date.
            return !column.isSubstantial || Self.isField(column, of: key)
                || key.isDated && column.isNumeric
                    && all.contains {
                        !$0.hasValues && !$0.isRunningText && $0.isLevel(with: column) && Self.isField($0, of: key)
                    }
        }
        var range: Range<Int> =
            index
            - all[..<index].reversed().prefix(while: belongs).count..<all[(index + 1)...].prefix(while: belongs)
            .endIndex
        func isDirt(_ column: PhraseColumn) -> Bool { column.isDirt && !column.pairsOff(with: key) }
        while isDirt(all[range.lowerBound]) { range.removeFirst() }
        while isDirt(all[range.upperBound - 1]) { range.removeLast() }
        let hasPartner: Bool = range.contains { other in
            other != index && all[other].isSubstantial
                && (min(key.lines.count, all[other].lines.count) >= Self.leastKeys
                    || key.isDated && all[other].isRunningText)
        }
        guard hasPartner,
            all[range].contains(where: { $0.isSubstantial && ($0.isUniform || !$0.isWide) })
        else { return nil }
        (self.range, columns, self.key) = (range, Array(all[range]), index - range.lowerBound)
    }

    private static func isField(_ column: PhraseColumn, of key: PhraseColumn) -> Bool {
        if column.pairsOff(with: key), key.length >= Rules.keyLengths.lowerBound,
            !column.isRunningText || key.isUniform && column.hasNames
        {
            return true
        }
        guard min(key.length, column.length) <= Rules.keyLengths.upperBound else { return false }
        // A few notes in the margin are level with some of the many lines of several columns.
        let (few, many) = key.lines.count < column.lines.count ? (key, column) : (column, key)
        if many.isLoose, many.isWide, 2 * few.lines.count < many.lines.count, !few.isDated { return false }
        return paragraphs(of: column, keyedBy: key) != nil || Entries(of: column, keyedBy: key) != nil
            || column.isLevel(with: key) && (!column.isRunningText || column.beginsParagraphs(beside: key))
    }

    /// Where the entries begin, if space separates them and each has its key somewhere beside it.
    private static func paragraphs(of column: PhraseColumn, keyedBy key: PhraseColumn) -> [Double]? {
        let blocks: [[Phrase]] = column.blocks()
        let keys: [[Phrase]] = blocks.map { block in
            key.lines.filter { $0.box.bottom > block[0].box.top && $0.box.top < block[block.count - 1].box.bottom }
        }
        guard key.lines.count < column.lines.count, keys.joined().count >= key.lines.count - 1,
            keys.count(where: { !$0.isEmpty }) >= Self.leastKeys,
            keys.share(where: { !$0.isEmpty }) >= Rules.keyedShare,
            keys.allSatisfy({ $0.count <= Rules.keyLineLimit && Set($0.map(\.pattern)).count == $0.count })
        else { return nil }
        // A whole key below another line, such as the name of the column, begins an entry too.
        let whole: [String] = keys.filter { $0.count == 1 }.map { $0[0].pattern }
        let further: [Phrase] = keys.flatMap { $0.dropFirst() }.filter { line in
            2 * whole.count { $0 == line.pattern } > keys.count
        }
        let tops: [Double] = zip(blocks, keys).map { min($0[0].box.top, $1.first?.box.top ?? .infinity) }
        return tops + further.map { (line: Phrase) -> Double in line.baseline - line.height / 2 }
    }

    /// The columns, without notes and specks.
    var fields: [PhraseColumn] { columns.filter(\.isSubstantial) }

    /// Those of the column with the most lines.
    var entries: Entries? {
        let fullest: Int = fields.map(\.lines.count).max() ?? 0
        guard ruledTops == nil, let values = fields.first(where: \.hasValues) else { return nil }
        return fields.lazy.filter { $0.lines.count == fullest && !$0.hasValues }
            .compactMap { Entries(of: $0, keyedBy: values) }.first
    }

    /// Whether entries that do not begin at their keys are neither confirmed nor set off by space.
    var haveGuessedEntries: Bool { entries?.areConfirmed == false && evidentTops == nil }

    /// Where the records begin, if rules or space show it.
    private var evidentTops: [Double]? {
        let fullest: PhraseColumn = columns.max { $0.lines.count < $1.lines.count } ?? columns[key]
        return ruledTops ?? spacedTops ?? Self.paragraphs(of: fullest, keyedBy: columns[key])
    }

    /// Whether rules leave no choice between cells that wrap and further rows: no two cells of a row have several lines.
    var haveWholeCells: Bool {
        guard let ruledTops else { return false }
        return ([-.infinity] + ruledTops + [.infinity]).neighbours.allSatisfy { top, bottom in
            columns.count { $0.lines.count { (top..<bottom).contains($0.baseline) } > 1 } <= 1
        }
    }

    /// Whether the columns look like lists that end at different heights, or like the short blocks of a letterhead.
    var mayBeBlocks: Bool {
        let fields: [PhraseColumn] = fields
        guard let longest = fields.max(by: { $0.lines.count < $1.lines.count }) else { return false }
        if longest.lines.count <= Rules.longestAddress {
            return fields.count(where: \.isWide) > 1
                && fields.contains {
                    $0.isWide && !$0.isUniform && !$0.isRunningText && $0.lines.contains(where: \.hasDigit)
                }
        }
        let shorter: Int = fields.count { field in
            field.lines.count < longest.lines.count - 1
                && zip(field.lines, longest.lines).allSatisfy { $0.isLevel(with: $1) }
        }
        return shorter == fields.count - 1
    }

    /// Whether one of `rows` has several texts but no value, so that they may continue the cells above them.
    var mayWrap: Bool {
        let own: [Int] = columns.indices.filter { columns[$0].isSubstantial }
        let values: [Int] = own.filter { columns[$0].hasValues && columns[$0].lines.count >= Self.leastKeys }
        func hasValue(_ row: Row) -> Bool { values.contains { !row[$0].isEmpty } }
        // A record whose date is not repeated has as many words as the one above, and no block in common with it.
        let blocked: [Int] = own.filter { columns[$0].blocks().count == values.first.map { columns[$0].lines.count } }
        return rows.neighbours.contains { above, row in
            values.contains { above[$0].contains(where: \.hasDigit) } && !hasValue(row)
                && own.count {
                    !row[$0].isEmpty
                        && (blocked.contains($0) || row[$0][0].words.count < above[$0].last?.words.count ?? 0)
                } > 1
        }
    }

    /// Whether an illegible word is higher than a row. Recognition then has merged it with the ditto marks around it.
    var hasMergedWord: Bool {
        let pitch: Double = fields.map(\.pitch).min() ?? .infinity
        return fields.flatMap(\.lines).contains { line in
            let limit: Double = max(pitch, Rules.tallWord * (line.words.map(\.box.height).min() ?? 0))
            return line.words.contains { !$0.isLegible && $0.box.height > limit }
        }
    }

    var evidence: Evidence {
        let (fields, key): ([PhraseColumn], PhraseColumn) = (fields, columns[key])
        // A label begins a record, so a text before it is another block.
        if let labels = fields.dropLast().firstIndex(where: \.hasLabels) {
            return fields[..<labels].allSatisfy(\.hasValues) ? .strong : .absent
        }
        if let entries { return entries.areCertain ? .strong : .weak }
        let longest: Int = fields.map(\.lines.count).max() ?? 0
        if fields.contains(where: { $0.hasValues && ($0.lines.count >= Self.leastKeys || $0.uniformity == 1) }) {
            return mayBeBlocks ? .weak : .strong
        }
        if fields.contains(where: { !$0.isLoose && Self.hasEntries($0, beside: key) }) { return .strong }
        let full: [PhraseColumn] = fields.filter { $0.isUniform && $0.lines.count >= longest - 1 }
        guard full.count > 1, !full.allSatisfy(full[0].resembles) else { return .absent }
        if full.count > 2 { return full.contains(where: \.hasNames) ? .strong : .weak }
        return longest > Self.leastKeys && full.contains(where: \.hasNames) ? .weak : .absent
    }

    /// Whether the keys leave room for the further lines of several entries.
    private static func hasEntries(_ column: PhraseColumn, beside key: PhraseColumn) -> Bool {
        let starts: [Int] = key.lines.compactMap { column.lines.firstIndex(where: $0.isLevel) }
        return paragraphs(of: column, keyedBy: key) != nil
            || starts.neighbours.count { $1 > $0 + 1 } >= leastKeys - 1 && column.isLevel(with: key)
    }

    /// The phrases, divided where space sets off a block that has none of the values, such as addresses above a table.
    var sections: [[Phrase]] {
        let rows: [[Phrase]] = Phrase.rows(of: columns.flatMap(\.phrases))
        let gap: Double = Rules.sectionGap * rows.neighbours.map { $1[0].baseline - $0[0].baseline }.quantile(0.5)
        let values: Set<Int> = Set(fields.filter(\.hasValues).flatMap(\.lines).flatMap(\.positions))
        let isWhole: Bool = values.isEmpty && evidence != .absent
        func standsAlone(_ block: [[Phrase]]) -> Bool {
            !isWhole && block.count { $0.count > 1 } >= Self.leastKeys
                && values.isDisjoint(with: block.joined().flatMap(\.positions))
        }
        return rows.runs { $1[0].baseline - $0[$0.count - 1][0].baseline <= gap }
            .runs { !standsAlone($0[0]) && !standsAlone($1) }.map { Array($0.joined().joined()) }
    }

    /// Whether the records have several short fields, rather than a label and a text. Of only two, the second must be a
    /// number or a date, and that proves nothing beside the next column of a page.
    func isTable(inColumn: Bool) -> Bool {
        let fields: [PhraseColumn] = columns.filter {
            $0.lines.count > Self.leastKeys && !$0.isDirt && !$0.isRunningText
        }
        return fields.count > 2 || fields.count == 2 && !inColumn && (fields[1].isNumeric || fields[1].isDated)
    }

    /// From top to bottom, without the headings and notes above and below them.
    var rows: [Row] {
        let entries: Entries? = entries
        let hasEntries: Bool = entries?.areCertain == true
        let paragraphs: [Double]? = evidentTops ?? entries?.tops
        let tops: [Double] = paragraphs ?? columns[key].lines.map { $0.baseline - $0.height / 2 }
        let groups: [Row] = ([-.infinity] + tops.sorted() + [.infinity]).neighbours.map { top, bottom in
            columns.map { $0.lines.filter { (top..<bottom).contains($0.baseline) } }
        }
        let rows: [Row] = (ruledTops == nil ? groups.separatingHeadings(in: columns) : groups).flatMap {
            cells -> [Row] in
            let tall: [Int] = cells.indices.filter { $0 != key && cells[$0].count > 1 }
            let amounts: [Phrase] = zip(columns, cells).dropFirst(key + 1)
                .filter { $0.isNumeric && (ruledTops == nil || $1.count == 1) }.flatMap(\.1)
            // The fields of rows would begin at one height.
            let areStaggered: Bool =
                ruledTops != nil && tall.contains { !cells[$0][0].isLevel(with: cells[tall[0]][0]) }
            if hasEntries && cells.count(where: { $0.count > Rules.longestAddress }) <= 1 || areStaggered
                || paragraphs != nil && tall.count == 1 && amounts.allSatisfy({ $0.isLevel(with: amounts[0]) })
                || tall.allSatisfy({ wraps(cells[$0], inColumn: $0) })
            {
                return [cells]
            }
            return Phrase.rows(of: Array(cells.joined())).map { row in
                cells.map { $0.filter { line in row.contains { $0.positions == line.positions } } }
            }
        }
        let grid: [Double] = ruledTops ?? []
        func isRecord(_ row: Row) -> Bool {
            let baseline: Double = row.joined().first?.baseline ?? -.infinity
            return row.count { !$0.isEmpty } > 1 || grid.contains { $0 < baseline } && grid.contains { $0 > baseline }
        }
        guard let first = rows.firstIndex(where: isRecord), let last = rows.lastIndex(where: isRecord) else {
            return []
        }
        return rows[first...last].filter { !$0.joined().isEmpty }
    }

    /// Where the records begin, if space across all columns separates them, and each has one key.
    private var spacedTops: [Double]? {
        let pitches: [Double] = fields.flatMap { $0.lines.neighbours.map { $1.baseline - $0.baseline } }
        guard let pitch = pitches.min(), let keys = fields.first(where: \.hasValues)?.lines else { return nil }
        let blocks: [[Double]] = fields.flatMap(\.lines).map(\.baseline).sorted()
            .runs { $1 - $0[$0.count - 1] < Rules.recordGap * pitch }
        guard blocks.count == keys.count, zip(blocks, keys).allSatisfy({ $0.contains($1.baseline) }) else { return nil }
        return blocks.map { $0[0] - pitch / 2 }
    }

    /// Whether some lines are one cell. A note in lower case is none: it follows a line that had room for its first word, or
    /// the last row of a column that never wraps.
    private func wraps(_ lines: [Phrase], inColumn index: Int) -> Bool {
        let column: PhraseColumn = columns[index]
        let isLast: Bool = lines.last?.positions == column.lines.last?.positions
        let isOpen: Bool = lines.first?.characters.last == "," && lines.last?.beginsInLowerCase == true
        if isLast, !isOpen, column.lines.count - lines.count < columns[key].lines.count, lines.count == 2 {
            return false
        }
        let edge: Double = columns[(index + 1)...].first(where: \.isSubstantial)?.left ?? column.right
        let areBreaksUsual: Bool = Double(column.lines.count) >= Rules.usualBreaks * Double(columns[key].lines.count)
        return column.isRunningText
            || lines.neighbours.allSatisfy { above, line in
                let isFull: Bool = !column.isNumeric && !above.hasRoom(for: line, before: edge - line.height)
                return line.beginsInLowerCase && !lines[0].beginsInLowerCase && (isFull || areBreaksUsual)
                    || above.characters.last == ","
            }
    }
}
