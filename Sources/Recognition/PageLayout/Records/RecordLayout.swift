// Keeps rows, dated entries and cards together (docs/internals/workers.md#records). Ink alone cannot tell them from the
// columns of a page, so this works on the words of a finished reading.
//
// Invariants:
// - Every word is in exactly one part.
// - A page without records keeps its parts, and a table is kept or replaced as a whole.

/// The reading order of a page after its records have been joined.
package struct RecordLayout {
    private enum Rules {
        /// Of columns within columns.
        static let depthLimit: Int = 4
        /// Of the words of records, unless many full rows show them.
        static let legibleShare: Double = 0.8
        /// Records that span regions cover so much of them.
        static let regionShare: Double = 0.7
        /// The lines through which spaces may run by chance.
        static let longestRiver: Int = 6
        static let leastAmbiguousRows: Int = 4
        /// A list has several fields in this share of its rows. From so many such rows it is long, and certain.
        static let list: (share: Double, long: Int, certain: Int) = (0.6, 8, 20)
        /// In heights of a line. The indent of a paragraph is less.
        static let keyWidth: Double = 2.5
        /// Tables that were read cell by cell stay if they have so many of the rows.
        static let tableShare: Double = 0.8
    }

    /// The positions of the phrases of a new line, and its record.
    private typealias JoinedLine = (positions: [Int], record: LinePart.Record)

    /// A page with more phrases keeps its order, and counts as ambiguous.
    package static let phraseLimit: Int = 10_000

    /// In reading order.
    package private(set) var parts: [LinePart]
    /// Whether some columns may be either separate lists or the fields of rows.
    package private(set) var isAmbiguous: Bool = false
    /// Whether some keys may stand beside several lines, so that the page's rules matter.
    package private(set) var needsRules: Bool = false
    /// Around the lines of each level card.
    package private(set) var cardBoxes: [PageBox] = []
    /// As they were given, with the words of ruled rows marked.
    package private(set) var lines: [LayoutLine]

    private let rules: [PageInk.Rule]
    private let findsTables: Bool
    /// The part of each phrase, by its position.
    private var pieces: [LinePart] = []
    /// The positions at which a line may be cut.
    private var lineStarts: Set<Int> = []
    /// The positions of the phrases of each run of records, in their new order.
    private var groups: [[Int]] = []

    /// - Parameters:
    ///   - parts: of `lines`, in the order so far.
    ///   - findsTables: whether rows of several fields become a table, instead of lines.
    package init(
        _ parts: [LinePart], of lines: [LayoutLine], isRightToLeft: Bool, findsTables: Bool,
        rules: PageRules = PageRules()
    ) {
        (self.parts, self.lines, self.findsTables) = (parts, lines, findsTables)
        self.rules = rules.horizontal(isRightToLeft: isRightToLeft)
        pieces = parts.flatMap(split)
        guard pieces.count <= Self.phraseLimit else {
            isAmbiguous = true
            return
        }
        let phrases: [Phrase] = pieces.enumerated().map {
            Phrase(Array(lines[$1.line].words[$1.words]), position: $0, isRightToLeft: isRightToLeft)
        }
        let level: [Phrase] = phrases.filter { line(at: $0.positions[0]).isLevel }
        needsRules = Self.mayHideKeys(level)
        search(level, depth: 0)
        for turns in 1...3 { searchTurned(by: turns, among: phrases, isRightToLeft: isRightToLeft) }
        if lines.haveMarginalTable { isAmbiguous = true }
        let inverted: [Phrase] = phrases.filter {
            line(at: $0.positions[0]).quarterTurns == 2 && pieces[$0.positions[0]].record == nil
        }
        for (card, isCard) in Cards.inverted(among: inverted) {
            if !isCard { isAmbiguous = true }
            add(card.map { ([$0], LinePart.Record(block: card[0], row: 0)) })
        }
        if !groups.isEmpty { self.parts = ordered(phrases) }
    }

    private func line(at position: Int) -> LayoutLine { lines[pieces[position].line] }

    private func split(_ part: LinePart) -> [LinePart] {
        guard lines[part.line].isLevel else { return [part] }
        return lines[part.line].words.phrases(in: part.words).map {
            LinePart(
                line: part.line, words: $0, region: part.region,
                continuesLine: part.continuesLine || $0.lowerBound > part.words.lowerBound)
        }
    }

    // MARK: Finding records

    /// Whether several rows begin far to the left of the one above. Only a rule may divide them into a key and a text.
    private static func mayHideKeys(_ phrases: [Phrase]) -> Bool {
        Phrase.rows(of: phrases).neighbours.count { above, row in
            row[0].box.left < above[0].box.left - Rules.keyWidth * row[0].height
                && row[0].box.top < above[0].box.bottom + row[0].height
        } > 1
    }

    /// Searches the phrases of one orientation as if they were level. Those with other text among them are rather the
    /// headings of tables, or the labels of charts.
    private mutating func searchTurned(by turns: Int, among phrases: [Phrase], isRightToLeft: Bool) {
        let own: [Phrase] = phrases.filter { line(at: $0.positions[0]).quarterTurns == turns }
        guard own.count >= 2 * RecordRows.leastKeys, case let area = own.box,
            !phrases.contains(where: { line(at: $0.positions[0]).isLevel && $0.box.intersection(area).area > 0 })
        else { return }
        let levelled: [Phrase] = own.map { phrase in
            let words: [LayoutLine.Word] = phrase.words.map {
                LayoutLine.Word(box: $0.box.levelled(quarterTurns: turns), text: $0.text, confidence: $0.confidence)
            }
            return Phrase(words, position: phrase.positions[0], isRightToLeft: isRightToLeft)
        }
        search(levelled, depth: 0)
    }

    private mutating func search(_ phrases: [Phrase], depth: Int) {
        guard depth <= Rules.depthLimit else { return }
        for var columns in PhraseBand.columns(among: phrases) {
            // The cards above may have taken some lines.
            if case let own = columns.flatMap(\.phrases), own.contains(where: isJoined) {
                search(own.filter { !isJoined($0) }, depth: depth + 1)
                continue
            }
            if joinRuledRows(of: columns) { continue }
            var staggered: [Int] = []
            for index in columns.indices.dropFirst() {
                let labels: PhraseColumn = columns[index - 1]
                guard labels.hasLabels || !labels.isWide || areReadAcross([labels, columns[index]]),
                    let aligned = columns[index].aligned(with: labels)
                else { continue }
                columns[index] = aligned
                staggered.append(index)
                if !labels.hasLabels { isAmbiguous = true }
            }
            for rest in examine(columns, among: phrases) { search(rest, depth: depth + 1) }
            for index in staggered where !isInRecords(columns[index]) {
                joinStaggered(Array(columns[(index - 1)...index]))
            }
            if depth == 0, isInterruptedByMargin(columns.flatMap(\.phrases), among: phrases) { isAmbiguous = true }
            for (one, other) in columns.filter(\.isSubstantial).neighbours
            where !(isInRecords(one) && isInRecords(other))
                && (one.hasEntries(pairedWith: other) || other.hasEntries(pairedWith: one))
            {
                isAmbiguous = true
            }
        }
    }

    /// Whether nothing but text from above or below a band is read between two neighbours in one of its rows.
    private func isInterruptedByMargin(_ band: [Phrase], among phrases: [Phrase]) -> Bool {
        let box: PageBox = band.box
        let outside: Set<Int> = Set(
            phrases.filter { $0.box.intersection(box).height <= 0 && !isJoined($0) }.flatMap(\.positions))
        return Phrase.rows(of: band.filter { !isJoined($0) }).flatMap(\.neighbours).contains { one, other in
            let (last, next): (Int, Int) = (one.positions.max() ?? 0, other.positions[0])
            return last + 1 < next && (last + 1..<next).allSatisfy(outside.contains)
        }
    }

    private func isJoined(_ phrase: Phrase) -> Bool { phrase.positions.contains { pieces[$0].record != nil } }

    private func isInRecords(_ column: PhraseColumn) -> Bool {
        areInTables(column.phrases) || column.phrases.share(where: isJoined) > 0.5
    }

    /// Adds the records that span all columns of a band, or else returns the parts that may have their own.
    private mutating func examine(_ columns: [PhraseColumn], among phrases: [Phrase]) -> [[Phrase]] {
        let isPlausible: Bool = mayHaveRecords(columns)
        let divisions: [PageDivision] = isPlausible ? PageDivision.all(of: columns) : []
        if joinCards(columns, dividedBy: divisions, among: phrases) { return [] }
        if Self.mayMixTwoLists(columns, areJoined: areReadAcross(columns)) { isAmbiguous = true }
        if let edge = columns.indices.dropFirst().first(where: { columns[$0].isOutOfStep(with: columns[$0 - 1]) }),
            areReadAcross([columns[edge - 1], columns[edge]])
        {
            isAmbiguous = true
            return cut(into: [columns[..<edge], columns[edge...]].map { PhraseColumn($0.flatMap(\.phrases)) })
        }
        guard isPlausible else { return columns.map(\.phrases) }
        for division in divisions {
            if let parts = separate(division) { return parts }
        }
        guard let records = columns.indices.lazy.compactMap({ RecordRows(columns, key: $0) }).first else {
            if needsReview(unrelated: columns.filter(\.isSubstantial)) { isAmbiguous = true }
            return columns.map(\.phrases)
        }
        guard records.range == columns.indices else {
            for edge in [records.range.lowerBound, records.range.upperBound] where (1..<columns.count).contains(edge) {
                let pair: [PhraseColumn] = [columns[edge - 1], columns[edge]]
                let outer: PhraseColumn = pair[records.range.contains(edge) ? 0 : 1]
                guard outer.hasValues, records.fields.contains(where: { $0.lines.count == outer.lines.count }) else {
                    continue
                }
                // It has a value for each row, so joining the other columns alone would detach those.
                if areReadAcross(pair), areReadAcross(records.fields) { return [] }
                if needsReview(unrelated: pair) { isAmbiguous = true }
            }
            return [columns[..<records.range.lowerBound], columns[records.range], columns[records.range.upperBound...]]
                .map { $0.flatMap(\.phrases) }
        }
        if records.mayWrap || records.hasMergedWord || records.haveGuessedEntries { isAmbiguous = true }
        if case let sections = records.sections, sections.count > 1 { return sections }
        let evidence: RecordRows.Evidence = records.evidence
        if evidence != .strong, needsReview(records) { isAmbiguous = true }
        guard evidence != .absent else { return areReadAcross(columns) ? [] : columns.map(\.phrases) }
        if Self.mayMixTwoLists(columns, areJoined: true) { isAmbiguous = true }
        add(records)
        return []
    }

    /// The phrases of each of its columns, if they are columns of the page.
    private mutating func separate(_ division: PageDivision) -> [[Phrase]]? {
        let columns: [PhraseColumn] = division.columns
        guard columns.allSatisfy({ columns.allSatisfy($0.resembles) }), !division.cutsRegister else { return nil }
        guard !SortedLists.areOne(columns.map(\.lines)) || columns[0].isNumeric else {
            if division.hasRegisters, areDisorderedByTables(columns) { isAmbiguous = true }
            return cut(into: columns)
        }
        if division.hasRegisters, columns.allSatisfy(columns[0].isLevel) { isAmbiguous = true }
        guard division.hasSameFields else { return nil }
        let pairOff: Bool = columns.allSatisfy(columns[0].pairsOff)
        if pairOff, areReadAcross(columns), columns[0].lines.count >= Rules.leastAmbiguousRows,
            !areInTables(columns.flatMap(\.phrases)),
            columns.allSatisfy({ $0.hasNames && !$0.isRunningText && !$0.isNumeric })
        {
            isAmbiguous = true
        }
        if division.fields.allSatisfy({ $0.count == 1 }), needsReview(unrelated: columns) { isAmbiguous = true }
        guard columns.allSatisfy(\.isWide) || !pairOff && !columns[0].isNumeric else { return nil }
        return division.fields.allSatisfy { $0.contains(where: \.isRunningText) }
            ? cut(into: columns) : columns.map(\.phrases)
    }

    /// Whether rows are a date and a text, twice, and are joined or too few to be found as records. Rows tell that also
    /// where a heading has merged two columns.
    private static func mayMixTwoLists(_ columns: [PhraseColumn], areJoined: Bool) -> Bool {
        let rows: [[Phrase]] = Phrase.rows(of: columns.flatMap(\.phrases))
        let full: [[Phrase]] = rows.filter { $0.count == 4 }
        guard full.count > 1, rows.share(where: { $0.count == 2 || $0.count == 4 }) > 0.5 else { return false }
        return [0, 2].allSatisfy { date in
            PhraseColumn(full.map { $0[date] }).isDated
                && full.allSatisfy { !$0[date + 1].words[0].hasDigit && $0[date + 1].pattern != $0[date].pattern }
        } && (full.count < RecordRows.leastKeys || areJoined)
    }

    /// Whether columns that form no records need a review: dates are read apart from a text, or two texts across.
    private func needsReview(unrelated columns: [PhraseColumn]) -> Bool {
        columns.neighbours.contains { one, other in
            guard min(one.lines.count, other.lines.count) >= RecordRows.leastKeys, one.runsBeside(other) else {
                return false
            }
            return areReadAcross([one, other])
                ? columns.allSatisfy { ($0.isWide || $0.hasNames) && !$0.hasValues } && one.isFar(from: other)
                    && mayBeList([one, other])
                : [one, other].count { $0.hasValues && $0.isDated } == 1
        }
    }

    /// Whether the order of some columns matters enough for a review. Nearly every invoice and form has a few blocks side
    /// by side, which are understood in either order.
    private func mayBeList(_ columns: [PhraseColumn]) -> Bool {
        if columns.contains(where: { $0.hasValues && $0.isDated }) || columns.allSatisfy(\.isRunningText) {
            return true
        }
        let rows: [[Phrase]] = Phrase.rows(of: columns.flatMap(\.lines))
        let count: Int = rows.count { $0.count > 1 }
        guard Double(count) >= Rules.list.share * Double(rows.count) else { return count >= Rules.list.certain }
        return count >= (columns.contains(where: \.hasNames) ? Rules.leastAmbiguousRows : Rules.list.long)
            || 2 * rows.joined().flatMap(\.words).count > lines.flatMap(\.words).count
    }

    /// Whether records without strong evidence need a review. Not if several unlike fields were read as rows anyway.
    private func needsReview(_ records: RecordRows) -> Bool {
        let fields: [PhraseColumn] = records.fields
        guard records.rows.count(where: { $0.count { !$0.isEmpty } > 1 }) >= RecordRows.leastKeys else { return false }
        // Blocks of unlike lines are not understood if they are read across, however short they are.
        if fields.allSatisfy({ fields[0].resembles($0) && $0.uniformity < 1 && !$0.hasValues }), areReadAcross(fields) {
            return true
        }
        guard records.entries != nil || mayBeList(fields) else { return false }
        guard areReadAcross(fields), records.entries == nil, !records.mayBeBlocks else { return true }
        return fields.count == 2
            ? fields[0].isFar(from: fields[1])
            : fields.allSatisfy(fields[0].resembles) || fields.allSatisfy(\.isWide)
                || fields.contains(where: \.hasLabels)
    }

    /// Whether the columns are not read one after the other, and a table that was read cell by cell keeps it so.
    private func areDisorderedByTables(_ columns: [PhraseColumn]) -> Bool {
        let positions: [[Int]] = columns.map { $0.phrases.flatMap(\.positions) }
        return positions.joined().contains { line(at: $0).table != nil }
            && positions.neighbours.contains { ($0.max() ?? 0) > ($1.min() ?? 0) }
    }

    /// Whether the order so far passes between the columns in most rows.
    private func areReadAcross(_ columns: [PhraseColumn]) -> Bool {
        let order: [(Int, Int)] = columns.enumerated().flatMap { number, column in
            column.lines.map { ($0.positions[0], number) }
        }.sorted { $0 < $1 }
        let rowCount: Int = columns.map(\.lines.count).sorted().dropLast().last ?? 0
        return 2 * order.neighbours.count { $1.1 < $0.1 } >= rowCount
    }

    /// Allows lines to be cut between these columns of the page, and returns the phrases of each.
    private mutating func cut(into columns: [PhraseColumn]) -> [[Phrase]] {
        for line in columns.dropFirst().flatMap(\.lines) { lineStarts.insert(line.positions[0]) }
        return columns.map(\.phrases)
    }

    /// Not if its words are too uncertain to tell, or if it is a slice of the page's columns, which may line up by chance.
    private func mayHaveRecords(_ columns: [PhraseColumn]) -> Bool {
        let phrases: [Phrase] = columns.filter(\.isSubstantial).flatMap(\.phrases)
        // So do the wide spaces of a few justified lines, which have more of them within the columns.
        let isLoose: Bool = Double(phrases.count) > PhraseColumn.phrasesPerLine * Double(columns.flatMap(\.lines).count)
        if isLoose, columns.allSatisfy({ $0.lines.count <= Rules.longestRiver }) { return false }
        let positions: [Int] = phrases.flatMap(\.positions)
        let regions: [Int: [Int]] = Dictionary(grouping: positions) { pieces[$0].region }
        let whole = regions.filter { region, own in
            Double(own.count) >= Rules.regionShare * Double(pieces.count { $0.region == region })
        }
        let areFull: Bool = columns[0].lines.count > Rules.longestRiver && columns.allSatisfy(columns[0].pairsOff)
        return !phrases.isEmpty && (areFull || Phrase(joining: phrases).legibleShare >= Rules.legibleShare)
            && (regions.count == 1
                || Double(whole.values.joined().count) >= Rules.regionShare * Double(positions.count))
    }

    /// Whether one column of values has a line for each entry of all the others, which are then no cards.
    private static func haveKeys(_ columns: [PhraseColumn]) -> Bool {
        let texts: [PhraseColumn] = columns.filter { $0.isSubstantial && !$0.hasValues }
        return !texts.isEmpty && columns.contains { key in texts.allSatisfy { Entries(of: $0, keyedBy: key) != nil } }
    }

    private static func areConsecutive(_ positions: [Int]) -> Bool { positions.neighbours.allSatisfy { $1 == $0 + 1 } }

    /// Whether most rows of some phrases lie within a table already.
    private func areInTables(_ phrases: some Sequence<Phrase>) -> Bool {
        Phrase.rows(of: Array(phrases)).map { $0.flatMap(\.positions) }.filter { $0.count > 1 }
            .share { row in row.allSatisfy { line(at: $0).sharesTable(with: line(at: row[0])) } } >= Rules.tableShare
    }

    // MARK: Joining them

    /// Returns whether rules show which rows share a key.
    private mutating func joinRuledRows(of columns: [PhraseColumn]) -> Bool {
        let shared: [SharedKeys] = SharedKeys.all(in: columns)
        guard line(at: columns[0].lines[0].positions[0]).isLevel else { return false }
        if !shared.isEmpty { needsRules = true }
        guard !rules.isEmpty, let records = SharedKeys.ruledRows(of: columns, keys: shared, between: rules) else {
            return false
        }
        func areOneRow(_ phrases: [Phrase]) -> Bool {
            let own: [LayoutLine] = phrases.flatMap(\.positions).map(line(at:))
            return own.allSatisfy { $0.sharesTable(with: own[0]) && $0.cell?.row == own[0].cell?.row }
        }
        let areMisfiled: Bool = shared.contains { $0.mayBeMisfiled(between: rules, areOneRow: areOneRow) }
        guard shared.contains(where: \.areDates) || areMisfiled, add(records, replacesTable: areMisfiled) else {
            return false
        }
        let areWhole: Bool = records.haveWholeCells
        if !areWhole && records.mayWrap || records.hasMergedWord || Self.mayMixTwoLists(columns, areJoined: true) {
            isAmbiguous = true
        }
        // A cell of several lines may be two cells with a narrow gap, which only the order of drawing shows.
        let certain: [RecordRows.Row] = areWhole ? records.rows.filter { $0.allSatisfy { $0.count <= 1 } } : []
        for piece in certain.joined().joined().flatMap(\.positions).map({ pieces[$0] }) {
            for word in piece.words { lines[piece.line].words[word].isInRuledRow = true }
        }
        return true
    }

    /// Lists a pair of columns for review that only their offset relates. If they are read across, each value comes
    /// after its own label instead of the one above.
    private mutating func joinStaggered(_ pair: [PhraseColumn]) {
        isAmbiguous = true
        guard areReadAcross(pair),
            pair.flatMap(\.phrases).flatMap(\.positions).allSatisfy({ pieces[$0].record == nil }),
            let records = RecordRows(pair, key: 0)
        else { return }
        add(records)
    }

    /// Returns whether the columns are cards. The page needs a review if they cannot be brought together.
    private mutating func joinCards(
        _ columns: [PhraseColumn], dividedBy divisions: [PageDivision], among phrases: [Phrase]
    ) -> Bool {
        for division in divisions where !division.isLopsided {
            guard let cards = Cards(division.columns), !Self.haveKeys(columns) else { continue }
            let whole: [PhraseColumn] = Cards.completing(
                division.columns, from: phrases.filter { !isJoined($0) && line(at: $0.positions[0]).table == nil })
            let completed: Cards = Cards(whole) ?? cards
            if cards.hasUncertainOrder || completed.hasUncertainOrder { isAmbiguous = true }
            if !add(completed, among: phrases), !add(cards, among: phrases),
                !cards.blocks.allSatisfy({ Self.areConsecutive($0.flatMap(\.positions)) })
            {
                isAmbiguous = true
            }
            if line(at: cards.blocks[0][0].positions[0]).isLevel {
                cardBoxes += cards.blocks.filter { $0.count > 1 }.map { $0.flatMap(\.words).box }
            }
            return true
        }
        return false
    }

    /// Returns whether they need no other order.
    private mutating func add(_ cards: Cards, among phrases: [Phrase]) -> Bool {
        let positions: [[Int]] = cards.blocks.map { $0.flatMap(\.positions) }
        guard cards.areCertain || !positions.allSatisfy(Self.areConsecutive) && !areInTables(cards.blocks.joined())
        else { return true }
        let joined: [JoinedLine] = cards.blocks.enumerated().flatMap { number, lines in
            lines.map { ($0.positions, LinePart.Record(block: positions[number][0], row: 0, isCard: cards.areCertain)) }
        }
        // A table of the cards may have taken in the page's margins, which then become lines.
        let (own, box): (Set<Int>, PageBox) = (Set(positions.joined()), cards.blocks.flatMap(\.self).box)
        let tables: Set<Int?> = Set(own.compactMap { line(at: $0).table })
        let rest: [Phrase] = phrases.filter {
            own.isDisjoint(with: $0.positions) && tables.contains(line(at: $0.positions[0]).table)
        }
        let margins: [[JoinedLine]] = [
            rest.filter { $0.box.middle.y < box.top }, rest.filter { $0.box.middle.y > box.bottom },
        ]
        .map { side in
            Phrase.rows(of: side).map {
                ($0.flatMap(\.positions), LinePart.Record(block: side[0].positions[0], row: 0))
            }
        }
        return margins.allSatisfy { $0.count <= Margins.rowLimit } && add(margins[0] + joined + margins[1])
    }

    /// - Parameter replacesTable: whether a table that was read cell by cell has other rows than the page.
    /// - Returns: false if they need another order, but cannot be given it.
    @discardableResult
    private mutating func add(_ records: RecordRows, replacesTable: Bool = false) -> Bool {
        let rows: [RecordRows.Row] = records.rows
        let positions: [Int] = rows.joined().joined().flatMap(\.positions)
        let isInOrder: Bool = Self.areConsecutive(positions)
        guard let block = positions.first, replacesTable || !areInTables(rows.joined().joined()) else { return true }
        let isTable: Bool =
            findsTables && line(at: block).isLevel && records.isTable(inColumn: pieces[block].region > 0)
            || replacesTable && positions.contains { line(at: $0).table != nil }
        let hasParagraphs: Bool = rows.joined().contains { $0.count > 1 }
        let filled: [Int] = rows[0].indices.filter { column in rows.contains { !$0[column].isEmpty } }
        var joined: [JoinedLine] = []
        for (number, row) in rows.enumerated() {
            var open: Phrase?
            for (column, cell) in filled.map({ row[$0] }).enumerated() where !cell.isEmpty {
                let record = LinePart.Record(
                    block: block, row: isTable || hasParagraphs ? number : 0, column: isTable ? column : nil)
                let continuesLine: Bool = open.map(cell[0].continuesLine) ?? false
                if continuesLine { joined[joined.count - 1].positions += cell[0].positions }
                joined += cell.dropFirst(continuesLine ? 1 : 0).map { ($0.positions, record) }
                open = !isTable && cell.count == 1 ? cell[0] : nil
            }
        }
        let areJoined: Bool = joined.allSatisfy {
            $0.positions.dropFirst().allSatisfy { pieces[$0].continuesLine || line(at: $0).table != nil }
        }
        let mergesCells: Bool = joined.contains { cell in
            Set(cell.positions.filter { line(at: $0).table != nil }.map { pieces[$0].line }).count > 1
        }
        if isTable, mergesCells, !replacesTable { return true }
        guard isTable || !isInOrder || !areJoined, !add(joined) else { return true }
        let separated: Int = rows.count { !Self.areConsecutive($0.joined().flatMap(\.positions).sorted()) }
        if separated >= Rules.leastAmbiguousRows, 2 * separated > rows.count { isAmbiguous = true }
        return false
    }

    /// Adds a group of new lines, unless that would take a part out of a table or a line. Returns whether it did.
    @discardableResult
    private mutating func add(_ joined: [JoinedLine]) -> Bool {
        let group: [Int] = joined.flatMap(\.positions)
        let tables: [Int] = group.compactMap { line(at: $0).table }
        let touched: Set<Int?> = Set(tables)
        guard pieces.count(where: { touched.contains(lines[$0.line].table) }) == tables.count else { return false }
        let members: Set<Int> = Set(group)
        let tearsLine: Bool = pieces.indices.dropFirst().contains { position in
            guard pieces[position].continuesLine, !lineStarts.contains(position),
                members.contains(position) != members.contains(position - 1)
            else { return false }
            let rest: LinePart = pieces[members.contains(position) ? position - 1 : position]
            return lines[rest.line].words[rest.words].contains(where: \.isLegible)
        }
        guard !tearsLine else { return false }
        for (positions, record) in joined {
            for position in positions {
                (pieces[position].record, pieces[position].continuesLine) = (record, position != positions[0])
                pieces[position].region = pieces[group[0]].region
            }
        }
        groups.append(group)
        return true
    }

    /// Puts each group in the place of its first phrase, after the text above it and before the text below it.
    private func ordered(_ phrases: [Phrase]) -> [LinePart] {
        let boxes: [PageBox] = phrases.map(\.box)
        let tiers: [Int] = Margins.tiers(of: phrases, areJoined: pieces.map { $0.record != nil })
        let others: [[Int]] = pieces.indices.filter { pieces[$0].record == nil }.runs { run, next in
            run.last == next - 1 && (pieces[next].continuesLine || line(at: next).sharesTable(with: line(at: next - 1)))
        }
        // A page's margins were read with its columns, and an upside-down card between the lines beside it.
        func rank(_ item: [Int]) -> (Int, Int) {
            let isInverted: Bool = pieces[item[0]].record != nil && !line(at: item[0]).isLevel
            return (tiers[item[0]], item[0] + (isInverted ? pieces.count : 0))
        }
        let items: [[Int]] = (groups + others).sorted { rank($0) < rank($1) }
        let areGroups: [Bool] = items.map { pieces[$0[0]].record != nil }
        let extents: [PageBox] = items.map { $0.reduce(boxes[$0[0]]) { $0.union(boxes[$1]) } }
        var (parts, number, region): ([LinePart], Int, Int) = ([], 0, 0)
        for item in extents.downward(binds: { areGroups[$0] || areGroups[$1] }).map({ items[$0] }) {
            for position in item {
                var part: LinePart = pieces[position]
                if part.region != region { (number, region) = (number + 1, part.region) }
                (part.region, part.continuesLine) = (number, part.continuesLine && position != item[0])
                parts.append(part)
            }
        }
        return parts
    }
}
