// Dates that stand beside several lines, in a merged cell or above blank ones (docs/internals/workers.md#records).
// Which lines a date has follows from the page alone, so any reading order can be held against it.

/// A column of keys with fewer entries than the columns beside it have lines.
struct SharedKeys {
    private enum Rules {
        /// In characters.
        static let longestKey: Double = 30
        /// In heights of a line: how far a key may miss the top, the middle or the bottom of its cell, and how far apart
        /// the two lines of a key are at most.
        static let alignment: Double = 0.8
        static let keyPitch: Double = 2.2
        /// Of the width of a column. A scan has only parts of a thin rule.
        static let ruledShare: Double = 0.3
        /// In the least distance between lines: a wider gap ends an entry.
        static let entryGap: Double = 1.15
    }

    /// The lines of `text`, and those of their key if they have one.
    private typealias Cell = (lines: [Phrase], key: [Phrase])

    /// Among the columns that were given.
    let index: Int
    /// False for a first column of other short texts.
    let areDates: Bool
    /// The lines of each key, and those of the column's heading.
    private let keys: [[Phrase]]
    private let fields: [PhraseColumn]
    /// The field with the most lines.
    private let text: PhraseColumn
    private let column: PhraseColumn

    /// One for each column of dates in a band, or else for its first column. Several may belong to separate lists.
    static func all(in columns: [PhraseColumn]) -> [SharedKeys] {
        let main: [Int] = columns.indices.filter { columns[$0].isSubstantial }
        let short: [Int] = main.filter { columns[$0].length <= Rules.longestKey && !columns[$0].isRunningText }
        // Further right, any other number may be the sum of the lines above it.
        let dates: [Int] = short.filter {
            columns[$0].lines.share(where: \.mayBeDate) > 0.5 || columns[$0].isDated && $0 == main[0]
        }
        guard let first = dates.first else {
            return short.prefix(1).filter { $0 == main[0] }.compactMap {
                SharedKeys(columns, index: $0, fields: Array(main.dropFirst()), areDates: false)
            }
        }
        return dates.compactMap { index in
            let before: [Int] = main.filter { $0 < index }.reversed().prefix { !dates.contains($0) }.reversed()
            let after: [Int] = Array(main.filter { $0 > index }.prefix { !dates.contains($0) })
            let own: [Int] = dates.count == 1 ? before + after : first == main[0] ? after : before
            return SharedKeys(columns, index: index, fields: own, areDates: true)
        }
    }

    private init?(_ columns: [PhraseColumn], index: Int, fields own: [Int], areDates: Bool) {
        let beside: [PhraseColumn] = own.map { columns[$0] }
        // Prose beside a whole table is another column of the page.
        let fields: [PhraseColumn] = beside.allSatisfy(\.isProse) ? beside : beside.filter { !$0.isProse }
        let lines: [Phrase] = columns[index].lines
        let keys: [[Phrase]] = lines.runs { key, next in
            areDates && key.count == 1 && key[0].hasDigit && next.hasDigit && key[0].pattern != next.pattern
                && next.baseline - key[0].baseline < Rules.keyPitch * next.height
                && 3 * lines.count { $0.pattern == next.pattern } > lines.count
                && 3 * lines.count { $0.pattern == key[0].pattern } > lines.count && key[0].pattern.count > 1
        }
        guard let text = fields.max(by: { $0.lines.count < $1.lines.count }), text.lines.count > keys.count,
            keys.count(where: { $0[0].hasDigit }) > 1 || !areDates && keys.count >= RecordRows.leastKeys
        else { return nil }
        (self.index, self.areDates, self.keys, self.fields) = (index, areDates, keys, fields)
        (self.text, column) = (text, columns[index])
    }

    // MARK: What the page shows

    /// The heights of the rules that run through some columns. They may be interrupted between those.
    private func heights(of rules: [PageInk.Rule], across columns: [PhraseColumn]) -> [Double] {
        let height: Double = text.lines[0].height
        func heights(in column: PhraseColumn) -> [Double] {
            let middle: Double = (column.left + column.right) / 2
            return rules.filter {
                min($0.end, column.right) - max($0.begin, column.left) > Rules.ruledShare * (column.right - column.left)
            }
            .map { $0.position(at: middle) }
        }
        let others: [[Double]] = columns.map(heights)
        return heights(in: text).filter { y in others.allSatisfy { $0.contains { abs($0 - y) < height / 2 } } }.sorted()
    }

    /// The lines of `text` between some heights, with their keys. Nil unless each key has a cell of its own, and all stand
    /// at the top, in the middle or at the bottom of theirs.
    private func cells(between edges: [Double]) -> [Cell]? {
        var cells: [Cell] = []
        for (top, bottom) in ([-.infinity] + edges + [.infinity]).neighbours {
            let lines: [Phrase] = text.lines.filter { (top..<bottom).contains($0.box.middle.y) }
            let own: [[Phrase]] = keys.filter { (top..<bottom).contains($0[0].box.middle.y) }
            guard own.count <= 1 else { return nil }
            if !lines.isEmpty { cells.append((lines, own.first ?? [])) }
        }
        let tall: [Cell] = cells.filter {
            $0.lines.count > $0.key.count && $0.key.contains { $0.hasDigit || !areDates }
        }
        func areAligned(at edge: KeyPath<PageBox, Double>) -> Bool {
            tall.allSatisfy {
                abs($0.key.box[keyPath: edge] - $0.lines.box[keyPath: edge]) < Rules.alignment * $0.lines[0].height
            }
        }
        // One key at the bottom may have lost the rule above it.
        return areAligned(at: \.top) || areAligned(at: \.middle.y) || tall.count > 1 && areAligned(at: \.bottom)
            ? cells : nil
    }

    /// Where the cells of the keys begin, if rules divide them. Other keys than dates must span ruled rows, because the
    /// boxes of a form have rules too.
    private func ruledTops(_ rules: [PageInk.Rule]) -> [Double]? {
        let edges: [Double] = heights(of: rules, across: fields + [column])
        guard let cells = cells(between: edges) else { return nil }
        let rowTops: [Double] = heights(of: rules, across: fields)
        let isMerged: Bool = cells.contains { lines, key in
            !key.isEmpty && rowTops.contains { $0 > lines[0].baseline && $0 < lines[lines.count - 1].baseline }
        }
        return areDates || isMerged ? edges : nil
    }

    /// Where the entries begin, if space divides them. A block without a key may belong to either neighbour.
    private var spacedTops: [Double]? {
        let pitch: Double = text.lines.neighbours.map { $1.baseline - $0.baseline }.min() ?? 0
        let edges: [Double] = text.lines.neighbours.filter { $1.baseline - $0.baseline > Rules.entryGap * pitch }
            .map { ($0.box.middle.y + $1.box.middle.y) / 2 }
        return cells(between: edges)?.dropLast().allSatisfy { !$0.key.isEmpty } == true ? edges : nil
    }

    /// Where the entries begin, if each key is level with a line, the first with the first, and they cannot as well stand
    /// at the middle or the end of their entries.
    private var levelTops: [Double]? {
        let lines: [Phrase] = text.lines
        let level: [Int] = keys.compactMap { key in
            lines.firstIndex { key[0].isLevel(with: $0) || !key[0].hasDigit && $0.continuesLine(after: key[0]) }
                ?? lines.firstIndex { key[0].box.intersection($0.box).height > 0.75 * key[0].box.height }
        }
        let first: Int = keys.firstIndex { $0[0].hasDigit } ?? 0
        guard level.count == keys.count, level[first] == (first > 0 ? level[first - 1] + 1 : 0) else { return nil }
        let centred: [Int]? = Entries.centred(text, on: keys.map { $0[0] }, strayLimit: 0)
        if level.last == lines.count - 1 || centred.map({ $0 != level }) == true {
            let wraps: Bool = lines.indices.dropFirst(level[first]).allSatisfy { index in
                guard !level.contains(index) else { return !lines[index].beginsInLowerCase }
                return lines[index - 1].characters.last == ","
                    || lines[index].beginsInLowerCase
                        && !lines[index - 1].hasRoom(for: lines[index], before: text.right)
            }
            guard wraps else { return nil }
        }
        return level.map { lines[$0].baseline - lines[$0].height }
    }

    /// The rows between rules, with each key in the first row of its cell. Nil unless rules divide the keys.
    ///
    /// - Parameter columns: those in which the keys were found.
    func ruledRows(of columns: [PhraseColumn], between rules: [PageInk.Rule]) -> RecordRows? {
        let main: [PhraseColumn] = columns.filter(\.isSubstantial)
        guard ruledTops(rules) != nil, let cells = cells(between: heights(of: rules, across: main)) else { return nil }
        var moved: [PhraseColumn] = columns
        moved[index] = PhraseColumn(
            column.phrases.map { phrase in
                let cell: Cell? = cells.first { $0.key.contains { $0.positions.contains(phrase.positions[0]) } }
                return phrase.moved(down: cell.map { min($0.lines[0].baseline - $0.key[0].baseline, 0) } ?? 0)
            })
        return RecordRows(moved, key: index, ruledTops: heights(of: rules, across: fields))
    }

    // MARK: What a reading makes of it

    /// Whether a line is read with another key than its own, or the page does not show which date it has. Other keys are
    /// judged only between rules: they may be the numbers of a list, or notes in the margin.
    ///
    /// - Parameter areOneRow: whether some lines are read as one row of a table or one record.
    func mayBeMisfiled(between rules: [PageInk.Rule], areOneRow: ([Phrase]) -> Bool) -> Bool {
        func unruledTops() -> [Double]? {
            spacedTops ?? levelTops ?? Entries(of: text, keyedBy: column).flatMap { $0.areConfirmed ? $0.tops : nil }
        }
        guard let tops = ruledTops(rules) ?? (areDates ? unruledTops() : nil) else { return areDates }
        let rowTops: [Double] = heights(of: rules, across: fields)
        var end: Int = 0
        for (top, bottom) in ([-.infinity] + tops + [.infinity]).neighbours {
            func isInside(_ line: Phrase) -> Bool { line.box.middle.y >= top && line.box.middle.y < bottom }
            let cells: [[Phrase]] = fields.map { $0.lines.filter(isInside) }
            let key: [Phrase] = keys.first { isInside($0[0]) } ?? []
            let positions: [Int] = (cells.joined() + key).flatMap(\.positions)
            guard let first = positions.min(), let last = positions.max() else { continue }
            guard first >= end, !Self.areTorn(cells, at: rowTops) else { return true }
            end = last
            let earlier: [Phrase] = cells.joined().filter { line in
                key.prefix(1).contains { (line.positions[0], line.box.left) < ($0.positions[0], $0.box.left) }
            }
            guard earlier.allSatisfy({ $0.box.left < column.left }),
                Phrase.rows(of: earlier).count <= 1
                    || areOneRow(earlier + key) && keys.count(where: { areOneRow($0 + key) }) == 1
            else { return true }
        }
        return false
    }

    /// Whether two cells are read one after the other, although they may be the fields of several rows.
    private static func areTorn(_ cells: [[Phrase]], at rowTops: [Double]) -> Bool {
        cells.neighbours.contains { left, right in
            guard min(left.count, right.count) > 1, left[1].positions[0] < right[0].positions[0] else { return false }
            let (top, bottom) = (left[0].box.middle.y, left[1].box.middle.y)
            return rowTops.contains { $0 > top && $0 < bottom }
                || zip(left, right).allSatisfy { $0.isLevel(with: $1) }
                    && [left, right].contains { $0.dropFirst().allSatisfy { !$0.beginsInLowerCase } }
        }
    }
}
