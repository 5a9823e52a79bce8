// A reading order word by word, in which lines can be brought together and the rows of a table merged.
//
// Invariant: every word is in exactly one part.

/// The words of a page. A word's position is its index in the order that was given, and its rank that in the present one.
/// Neither is its `drawingRank`.
struct WordSequence {
    private struct Cell {
        /// The position of the table's first word.
        let table: Int
        var row: Int
        let column: Int
    }

    private struct Entry {
        /// Of this word alone.
        var part: LinePart
        let box: PageBox
        /// Equal for the words of one line of the output.
        var line: Int
        var cell: Cell?
    }

    /// In heights of a line: a word that is nearer belongs to that line.
    private static let reach: Double = 0.4

    /// One phrase for each level word that has a `drawingRank`, in that order. Not for those in ruled rows.
    let drawnWords: [Phrase]
    /// By position.
    private(set) var ranks: [Int]
    private(set) var hasChanged: Bool = false

    private var entries: [Entry] = []
    /// The positions, by rank.
    private var order: [Int]
    private var mergedTables: Set<Int> = []

    /// - Parameter parts: of `lines`, in reading order.
    init(_ parts: [LinePart], of lines: [LayoutLine], isRightToLeft: Bool) {
        var drawn: [(drawingRank: Int, left: Double, phrase: Phrase)] = []
        var tables: [[Int?]: Int] = [:]
        for part in parts {
            let source: LayoutLine = lines[part.line]
            let line: Int = part.continuesLine ? entries.last?.line ?? 0 : entries.count
            var cell: Cell?
            if let own = part.record.map({ record in record.column.map { (record.row, $0) } }) ?? source.cell {
                let key: [Int?] = [part.record?.block, part.record == nil ? source.table : nil]
                cell = Cell(table: tables[key] ?? entries.count, row: own.0, column: own.1)
                tables[key] = cell?.table
            }
            for (index, word) in zip(part.words, source.words[part.words]) {
                var own: LinePart = part
                own.words = index..<index + 1
                // The baseline of a line that was read across two columns holds for only one of them.
                let phrase = Phrase(
                    [LayoutLine.Word(box: word.box, text: word.text)], position: entries.count,
                    isRightToLeft: isRightToLeft)
                if let rank = word.drawingRank, source.isLevel, !word.isInRuledRow {
                    drawn.append((rank, word.box.left, phrase))
                }
                entries.append(Entry(part: own, box: phrase.box, line: line, cell: cell))
            }
        }
        drawnWords = drawn.sorted { ($0.drawingRank, $0.left) < ($1.drawingRank, $1.left) }.map(\.phrase)
        (order, ranks) = (Array(entries.indices), Array(entries.indices))
    }

    /// Whether some lines follow each other without another word between them.
    func isInOrder(_ lines: [Phrase]) -> Bool {
        lines.flatMap { $0.positions.map { ranks[$0] }.sorted() }.neighbours.allSatisfy { $1 == $0 + 1 }
    }

    /// Whether a word from above or below some lines is read between them.
    func isInterruptedVertically(_ lines: [Phrase]) -> Bool {
        let box: PageBox = lines.box
        return others(among: lines).contains { entries[$0].box.intersection(box).width > 0 }
    }

    /// Whether a word from beside some lines is read between them.
    func isInterruptedHorizontally(_ lines: [Phrase]) -> Bool {
        let box: PageBox = lines.box.grown(lines[0].height, 0)
        return others(among: lines).contains { entries[$0].box.intersection(box).width <= 0 }
    }

    /// The positions of the words that are read just before and after some lines, if they stand above or below them.
    func neighbours(of lines: [Phrase]) -> [Int] {
        let (own, box) = (lines.flatMap(\.positions).map { ranks[$0] }, lines.box)
        return [(own.min() ?? 0) - 1, (own.max() ?? 0) + 1].filter(order.indices.contains).map { order[$0] }.filter {
            let line: Int = entries[$0].line
            return entries.contains { $0.line == line && $0.box.intersection(box).width > 0 }
                && abs(entries[$0].box.middle.y - box.middle.y) > box.height / 2
        }
    }

    /// Whether some lines lie in several rows of a table.
    func spanTableRows(_ lines: [Phrase]) -> Bool {
        Set(lines.flatMap(\.positions).compactMap { entries[$0].cell?.row }).count > 1
    }

    /// The positions of the words that are read between some lines.
    func others(among lines: [Phrase]) -> [Int] {
        let own: Set<Int> = Set(lines.flatMap(\.positions).map { ranks[$0] })
        return ((own.min() ?? 0)...(own.max() ?? 0)).filter { !own.contains($0) }.map { order[$0] }
    }

    /// Makes some lines consecutive. The words between them come first if they stand above them or on their left.
    ///
    /// - Parameters:
    ///   - areas: which must have no other word.
    ///   - block: the position of a word, equal for lines that share a block.
    /// - Returns: false, and changes nothing, where that would take words out of a table or leave some behind.
    mutating func join(_ numbered: [(line: Phrase, paragraph: Int)], filling areas: [PageBox], block: Int) -> Bool {
        let lines: [Phrase] = numbered.map(\.line)
        let positions: [Int] = lines.flatMap(readingOrder)
        let (members, box) = (Set(positions), lines.box)
        let leavesWords: Bool = entries.indices.contains { position in
            let own: PageBox = entries[position].box.grown(Self.reach * lines[0].height, 0)
            return own.intersection(box).area > 0 && !members.contains(position)
                && areas.contains { own.intersection($0).width > 0 && own.intersection($0).height >= own.height / 2 }
        }
        guard !leavesWords, positions.allSatisfy({ entries[$0].cell == nil }),
            let first = positions.map({ ranks[$0] }).min()
        else { return false }
        var (before, after): ([Int], [Int]) = ([], [])
        for run in others(among: lines).runs(while: {
            entries[$0[0]].line == entries[$1].line && ranks[$1] == ranks[$0[$0.count - 1]] + 1
        }) {
            let own: PageBox = run.reduce(entries[run[0]].box) { $0.union(entries[$1].box) }
            let beside: PageBox = areas.first { $0.bottom > own.middle.y } ?? box
            // A later column may begin higher than the first, and than the heading of that.
            let comesFirst: Bool =
                own.middle.y < box.top
                ? own.left < box.right
                : own.right <= beside.left && own.top < box.bottom
                    || own.middle.y < lines[0].box.top && own.intersection(lines[0].box).width > 0
            if comesFirst { before += run } else { after += run }
        }
        let region: Int = entries[order[first]].part.region
        arrange(before + positions + after, from: first)
        for (line, paragraph) in numbered {
            for position in line.positions {
                entries[position].part.record = LinePart.Record(
                    block: Self.block(block, isTable: false), row: paragraph)
                (entries[position].part.region, entries[position].line) = (region, -1 - line.positions[0])
            }
        }
        return true
    }

    /// Merges the rows of a table over which some cells extend. The table gains the lines of those cells that it lacks.
    ///
    /// - Returns: false, and changes nothing, unless they are in one table, and none would share its column with other words.
    mutating func mergeTableRows(of cells: [[Phrase]]) -> Bool {
        var (owners, locations): ([Int: Int], [Int: Cell]) = ([:], [:])
        for (number, lines) in cells.enumerated() {
            let positions: [Int] = lines.flatMap(\.positions)
            guard let first = positions.lazy.compactMap({ [entries] in entries[$0].cell }).first else { return false }
            for position in positions {
                (owners[position], locations[position]) = (number, entries[position].cell ?? first)
            }
        }
        guard let table = locations.first?.value.table, locations.values.allSatisfy({ $0.table == table }),
            let top = locations.values.map(\.row).min(), let bottom = locations.values.map(\.row).max()
        else { return false }
        for (position, entry) in entries.enumerated() {
            if let cell = entry.cell, cell.table == table, (top...bottom).contains(cell.row) {
                locations[position] = cell
            }
        }
        let merged: [Int] = order.filter { locations[$0] != nil }
        let columns: [Int: [Int]] = Dictionary(grouping: merged) { locations[$0]?.column ?? 0 }
        let areDistinct: Bool = columns.values.allSatisfy { column in
            Set(column.map { owners[$0] }).count == 1 || Set(column.map { locations[$0]?.row }).count == 1
        }
        guard areDistinct, ranks[merged[merged.count - 1]] - ranks[merged[0]] == merged.count - 1 else {
            return false
        }
        arrange(columns.sorted { $0.key < $1.key }.flatMap(\.value), from: ranks[merged[0]])
        for (position, cell) in locations {
            if entries[position].cell == nil { entries[position].part.region = entries[table].part.region }
            entries[position].cell = Cell(table: table, row: top, column: cell.column)
        }
        mergedTables.insert(table)
        return true
    }

    private mutating func arrange(_ positions: [Int], from first: Int) {
        for (rank, position) in zip(first..., positions) { (order[rank], ranks[position]) = (position, rank) }
        hasChanged = true
    }

    /// Unlike the blocks of `RecordLayout`.
    private static func block(_ position: Int, isTable: Bool) -> Int {
        RecordLayout.phraseLimit + 2 * position + (isTable ? 1 : 0)
    }

    /// The words of one line keep their order, which differs from that of their boxes where directions are mixed.
    private func readingOrder(of line: Phrase) -> [Int] {
        line.positions.runs { entries[$0[0]].part.line == entries[$1].part.line }.flatMap { run in
            run.sorted { entries[$0].part.words.lowerBound < entries[$1].part.words.lowerBound }
        }
    }

    /// In the present order.
    var parts: [LinePart] {
        var (parts, region): ([LinePart], Int) = ([], 0)
        var last: Entry?
        for entry in order.lazy.map({ entries[$0] }) {
            defer { last = entry }
            var part: LinePart = entry.part
            if part.region != last?.part.region ?? 0 { region += 1 }
            (part.region, part.continuesLine) = (region, entry.line == last?.line)
            if let cell = entry.cell, mergedTables.contains(cell.table) {
                part.record = LinePart.Record(
                    block: Self.block(cell.table, isTable: true), row: cell.row, column: cell.column)
            }
            if part.continuesLine, let open = parts.last, open.line == part.line,
                open.words.upperBound == part.words.lowerBound
            {
                parts[parts.count - 1].words = open.words.lowerBound..<part.words.upperBound
            } else {
                parts.append(part)
            }
        }
        return parts
    }
}
