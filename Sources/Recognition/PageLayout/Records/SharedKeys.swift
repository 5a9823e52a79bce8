// Dates and other keys that stand beside several lines, in a merged cell or above blank ones
// (docs/internals/workers.md#records). Which lines a key has follows from the page alone, so any reading order can be
// held against it.

/// A column of short texts with fewer entries than another column has lines.
struct SharedKeys {
    private enum Rules {
        /// In characters.
        static let longestKey: Double = 36
        /// In heights of a line: how far a key may miss the top, the middle or the bottom of its cell, and how far apart
        /// the two lines of a key are at most.
        static let alignment: Double = 0.8
        static let keyPitch: Double = 2.2
        /// Of the width of a column. A scan has only parts of a thin rule.
        static let ruledShare: Double = 0.3
        /// In the least distance between lines: a wider gap ends an entry.
        static let entryGap: Double = 1.15
        /// A single key is beside the middle of fewer lines by chance.
        static let shortestEntry: Int = 5
    }

    /// The lines of `text`, and those of their key if they have one.
    typealias Cell = (lines: [Phrase], key: [Phrase])

    /// Whether they are several dates, which always apply to the lines around them. Other keys may be notes or sums.
    let areDates: Bool
    /// Among the columns that were given.
    private let index: Int
    let column: PhraseColumn
    /// The lines of each key, and those of the column's heading.
    let keys: [[Phrase]]
    /// The columns with more lines, and the one with the most.
    let fields: [PhraseColumn]
    let text: PhraseColumn

    /// Those of a band. Each column of dates may belong to a list of its own.
    static func all(in columns: [PhraseColumn]) -> [SharedKeys] {
        let main: [Int] = columns.indices.filter { !columns[$0].isDirt }
        let short: [Int] = main.filter { columns[$0].length <= Rules.longestKey && !columns[$0].isRunningText }
        let dates: [Int] = short.filter {
            columns[$0].isSubstantial
                && (columns[$0].lines.share(where: \.mayBeDate) > 0.5 || columns[$0].isDated && $0 == main[0])
        }
        let lists: [[Int]] = main.runs { list, next in
            guard dates.count > 1, list.contains(where: { !dates.contains($0) }) else { return true }
            return !dates.contains(dates[0] == main[0] ? next : list[list.count - 1])
        }
        return lists.flatMap { list in
            list.filter(short.contains).compactMap {
                SharedKeys(columns, index: $0, beside: list.map { columns[$0] }, areDates: dates.contains($0))
            }
        }
    }

    private init?(_ columns: [PhraseColumn], index: Int, beside: [PhraseColumn], areDates: Bool) {
        let lines: [Phrase] = columns[index].measuredLines
        func isUsual(_ line: Phrase) -> Bool {
            line.hasDigit && 3 * lines.count { $0.pattern == line.pattern } > lines.count
        }
        let keys: [[Phrase]] = lines.runs { key, next in
            key.count == 1 && key[0].pattern.count > 1 && key[0].pattern != next.pattern
                && next.baseline - key[0].baseline < Rules.keyPitch * next.height && isUsual(key[0]) && isUsual(next)
        }
        let dittoCount: Int = columns[index].lines.count - lines.count
        let fuller: [PhraseColumn] = beside.filter {
            $0.lines.count > keys.count + dittoCount && $0.left != columns[index].left
        }
        // Prose beside a whole table is another column of the page.
        let isTable: Bool = beside.count { $0.isSubstantial && !$0.isProse } > 1
        let fields: [PhraseColumn] = fuller.filter { !(isTable && $0.isProse) }
        guard let text = fields.max(by: { $0.lines.count < $1.lines.count }) else { return nil }
        self.areDates = areDates && keys.count { $0[0].hasDigit } > 1
        (self.index, column, self.keys, self.fields, self.text) = (index, columns[index], keys, fields, text)
    }

    /// The heights of the rules that run through `text` and some columns. They may be interrupted between those.
    func heights(of rules: [PageInk.Rule], across columns: [PhraseColumn]) -> [Double] {
        func heights(in column: PhraseColumn) -> [Double] {
            let least: Double = Rules.ruledShare * (column.right - column.left)
            return rules.filter { min($0.end, column.right) - max($0.begin, column.left) > least }
                .map { $0.position(at: (column.left + column.right) / 2) }
        }
        let (others, slack): ([[Double]], Double) = (columns.map(heights), text.lines[0].height / 2)
        return heights(in: text).filter { y in others.allSatisfy { $0.contains { abs($0 - y) < slack } } }.sorted()
    }

    /// The lines of `text` between some heights, with their keys. Nil unless each key has a cell of its own, and all stand
    /// at the top, in the middle or at the bottom of theirs.
    func cells(between edges: [Double]) -> [Cell]? {
        var cells: [Cell] = []
        for (top, bottom) in ([-.infinity] + edges.sorted() + [.infinity]).neighbours {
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
        let isAligned: Bool =
            areAligned(at: \.top) || areAligned(at: \.middle.y) || tall.count > 1 && areAligned(at: \.bottom)
        return isAligned && !edges.isEmpty ? cells : nil
    }

    /// For each key between two rules, the heights of the rules in its cell that end at its column.
    func innerRules(_ rules: [PageInk.Rule]) -> [(key: [Phrase], heights: [Double])] {
        let (edges, all): ([Double], [Double]) = (heights(of: rules, across: [column]), heights(of: rules, across: []))
        return keys.compactMap { key in
            guard let (top, bottom) = edges.neighbours.first(where: { ($0..<$1).contains(key[0].box.middle.y) })
            else { return nil }
            let rows: [Double] = text.lines.map(\.box.middle.y).filter((top..<bottom).contains)
            return (key, all.filter { y in rows.contains { $0 < y } && rows.contains { $0 > y } })
        }
    }

    /// Where the entries begin, if space divides them. A block without a key may belong to either neighbour.
    var spacedTops: [Double]? {
        let pitch: Double = text.lines.neighbours.map { $1.baseline - $0.baseline }.min() ?? 0
        let edges: [Double] = text.lines.neighbours.filter { $1.baseline - $0.baseline > Rules.entryGap * pitch }
            .map { ($0.box.middle.y + $1.box.middle.y) / 2 }
        return cells(between: edges)?.dropLast().allSatisfy { !$0.key.isEmpty } == true ? edges : nil
    }

    /// The line of `text` beside each key; nil if one stands between two.
    private var levelLines: [Int]? {
        let level: [Int] = keys.compactMap { key in
            text.lines.firstIndex { key[0].isLevel(with: $0) || !key[0].hasDigit && $0.continuesLine(after: key[0]) }
                ?? text.lines.firstIndex { key[0].box.intersection($0.box).height > 0.75 * key[0].box.height }
        }
        return level.count == keys.count ? level : nil
    }

    private func tops(at lines: [Int]) -> [Double] { lines.map { text.lines[$0].baseline - text.lines[$0].height } }

    /// The first line of each entry, if each key is beside the middle of one and that is not always its first line.
    private var centredLines: [Int]? {
        // A key that was read as part of a line has the baseline of that.
        let descent: Double = text.lines.map { $0.baseline - $0.box.middle.y }.quantile(0.5)
        let middles: [Phrase] = keys.map { $0[0].moved(down: $0.box.middle.y + descent - $0[0].baseline) }
        // With a heading or a note left over, keys that are level with lines would fit by chance.
        let level: [Int]? = levelLines
        return Entries.centred(text, on: middles, allowsStrays: level == nil).flatMap { $0 != level ? $0 : nil }
    }

    /// Where the entries begin, if each key is level with a line, the first with the first, and they cannot as well stand
    /// at the middle or the end of their entries.
    var levelTops: [Double]? {
        let (lines, first): ([Phrase], Int) = (text.lines, keys.firstIndex { $0[0].hasDigit } ?? 0)
        guard let level = levelLines, level[first] == (first > 0 ? level[first - 1] + 1 : 0) else { return nil }
        // Entries of two lines each would also fit as entries of one line and three, in turn.
        let areEqual: Bool = Set((level[first...] + [lines.count]).neighbours.map { $1 - $0 }).count == 1
        guard level.last == lines.count - 1 || centredLines != nil && !areEqual else { return tops(at: level) }
        let wraps: Bool = lines.indices.dropFirst(level[first]).allSatisfy { index in
            guard !level.contains(index) else { return !lines[index].beginsInLowerCase }
            return lines[index - 1].characters.last == ","
                || lines[index].beginsInLowerCase && !lines[index - 1].hasRoom(for: lines[index], before: text.right)
        }
        return wraps ? tops(at: level) : nil
    }

    /// Where the entries begin, if the keys seem to stand at their middle or their end.
    var suspectedTops: [Double]? {
        guard keys.count > 1 || text.lines.count >= Rules.shortestEntry else { return nil }
        if let centredLines { return tops(at: centredLines) }
        // Blank cells leave a key beside the first row, which may follow a heading.
        guard let level = levelLines, level.count > 1, level.last == text.lines.count - 1, level[0] > 0 || level[1] > 1,
            level.neighbours.count(where: { $1 > $0 + 1 }) + min(level[0], 1) > 1, !text.isProse
        else { return nil }
        return level[0] > 0 || !keys[0][0].hasDigit && keys[1][0].hasDigit
            ? tops(at: level.map { $0 + 1 }.dropLast()) : nil
    }

    /// The rows between rules, with each key in the first row of its cell. Nil unless rules divide dates, or show merged
    /// cells: the boxes of a form have rules too.
    static func ruledRows(of columns: [PhraseColumn], keys all: [SharedKeys], between rules: [PageInk.Rule])
        -> RecordRows?
    {
        let merged: [SharedKeys] = all.filter { $0.innerRules(rules).contains { !$0.heights.isEmpty } }
        let chosen: [SharedKeys] = merged.isEmpty ? all.filter(\.areDates) : merged
        let others: [PhraseColumn] = columns.indices.filter { index in !chosen.contains { $0.index == index } }
            .map { columns[$0] }.filter(\.isSubstantial)
        guard let first = chosen.first, !merged.isEmpty || chosen.count == 1 else { return nil }
        var moved: [PhraseColumn] = columns
        for keys in chosen {
            guard let cells = keys.cells(between: keys.heights(of: rules, across: others + [keys.column]))
            else { return nil }
            moved[keys.index] = PhraseColumn(
                keys.column.phrases.map { phrase in
                    let cell: Cell? = cells.first { $0.key.contains { $0.positions.contains(phrase.positions[0]) } }
                    return phrase.moved(down: cell.map { min($0.lines[0].baseline - $0.key[0].baseline, 0) } ?? 0)
                })
        }
        return RecordRows(moved, key: first.index, ruledTops: first.heights(of: rules, across: others))
    }
}
