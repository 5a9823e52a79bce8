// The cells and rows that show in the order in which a PDF draws its text. Word processors and browsers finish one cell
// or column before they begin the next.

/// Cells that are drawn one after the other, side by side.
struct DrawnRow {
    /// In heights of a line, unless they say otherwise.
    private enum Rules {
        static let widestSpace: Double = 1
        static let widestLeading: Double = 1.2
        static let usualLeading: Double = 0.6
        /// In the least distance between the lines of a cell: a wider one may be that between two cells.
        static let padding: Double = 1.15
        static let labelWords: Int = 4
        /// In letters.
        static let wordLength: Int = 4
        /// Of the lines of a list, those with one pattern. The lines of a card or an address differ.
        static let listShare: Double = 0.75
    }

    /// The lines of each cell. Neither is empty.
    private(set) var cells: [[Phrase]]
    private(set) var box: PageBox

    private init(cells: [[Phrase]]) { (self.cells, box) = (cells, cells.flatMap(\.self).box) }

    private init(_ cell: [Phrase]) { self.init(cells: [cell]) }

    /// - Parameter words: one phrase for each, in the order in which they are drawn.
    static func rows(of words: [Phrase]) -> [DrawnRow] {
        let phrases: [Phrase] = words.runs { run, next in
            run[run.count - 1].sharesLine(with: next)
                && run.reversed().contains { -$0.box.intersection(next.box).width <= Rules.widestSpace * next.height }
        }.map { Phrase(joining: $0.sorted { $0.box.left < $1.box.left }) }
        var rows: [DrawnRow] = []
        for (phrase, next) in zip(phrases, nextCells(of: phrases)) {
            if !rows.isEmpty, rows[rows.count - 1].continueCell(with: phrase, before: next) { continue }
            guard var row = rows.popLast() else {
                rows.append(DrawnRow([phrase]))
                continue
            }
            let last: [Phrase] = row.cells[row.cells.count - 1]
            let count: Int = last.reversed().prefix { $0.box.right <= phrase.box.left }.count
            // The first cell of a table continues the text above it, until its neighbour shows where it begins.
            if row.cells.count == 1, case let own = withoutHeading(last.suffix(count), beside: phrase),
                (1..<last.count).contains(own.count), DrawnRow(own).isBeside(phrase)
            {
                rows.append(DrawnRow(last.dropLast(own.count)))
                row = DrawnRow(own)
            } else if count < last.count || !row.isBeside(phrase) {
                rows += [row, DrawnRow([phrase])]
                continue
            }
            row.cells.append([phrase])
            row.box = row.box.union(phrase.box)
            rows.append(row)
        }
        return rows.prefix(1) + rows.neighbours.flatMap { above, row in row.dividedAtPageColumns(under: above) }
    }

    /// For each phrase, the first later one that does not stand under its predecessor.
    private static func nextCells(of phrases: [Phrase]) -> [Phrase?] {
        var next = [Phrase?](repeating: nil, count: phrases.count)
        for index in phrases.indices.dropLast().reversed() {
            let (own, other): (PageBox, PageBox) = (phrases[index].box, phrases[index + 1].box)
            let isUnder: Bool = other.middle.y > own.bottom && own.intersection(other).width > 0
            next[index] = isUnder ? next[index + 1] : phrases[index + 1]
        }
        return next
    }

    /// The next column of a page begins beside a table's last row too, but higher up and beyond the table.
    private func dividedAtPageColumns(under above: DrawnRow) -> [DrawnRow] {
        cells.runs { row, cell in
            above.cells.count < 2 || cell.box.left < above.box.right || cell.box.bottom > row.flatMap(\.self).box.top
        }.map(DrawnRow.init(cells:))
    }

    /// The lines of a first cell, without those that more space sets off above the next cell.
    private static func withoutHeading(_ lines: [Phrase], beside next: Phrase) -> [Phrase] {
        let pitches: [Double] = lines.neighbours.map { $1.baseline - $0.baseline }
        let gap: Int? = pitches.indices.last {
            pitches[$0] > Rules.padding * (pitches.min() ?? 0) && lines[$0].box.middle.y < next.box.top
        }
        return Array(lines.dropFirst(gap.map { $0 + 1 } ?? 0))
    }

    /// Cells that are aligned at their middle or bottom begin lower than the others.
    private func isBeside(_ phrase: Phrase) -> Bool { phrase.box.top < box.bottom - phrase.height / 4 }

    /// Whether the drawing returns upward from a line into this row, so that the line is still part of it.
    private func isBeside(_ next: Phrase, above line: Phrase) -> Bool {
        next.box.left >= max(line.box.right, box.right) && next.box.middle.y < line.box.top
            && next.box.middle.y > box.top - line.height
    }

    /// Adds a phrase to the last cell, if it follows a wide space or begins the next line. Returns whether it did.
    ///
    /// - Parameter next: begins the cell that is drawn next.
    private mutating func continueCell(with phrase: Phrase, before next: Phrase?) -> Bool {
        let cell: Int = cells.count - 1
        let line: Phrase = cells[cell][cells[cell].count - 1]
        if line.sharesLine(with: phrase) {
            guard phrase.box.left > line.box.left, phrase.box.left < cells[cell].box.right else { return false }
            cells[cell][cells[cell].count - 1] = Phrase(joining: [line, phrase])
        } else {
            let (own, gap) = (cells[cell].box, (phrase.box.top - line.box.bottom) / line.height)
            // The next paragraph of a cell may be far below, and the line after a right-aligned label far to the left.
            let isNear: Bool =
                phrase.box.right > own.left
                ? gap < Rules.widestLeading || line.wraps(into: phrase) || cell > 0 && isBeside(phrase)
                    || gap < Phrase.wrapLimits.gap && next.map { isBeside($0, above: phrase) } == true
                : gap < Rules.usualLeading && cells[cell].flatMap(\.words).count <= Rules.labelWords
            guard phrase.box.middle.y > line.box.middle.y, phrase.box.left < own.right, isNear,
                cell == 0 || phrase.box.left >= cells[cell - 1].box.right
            else { return false }
            cells[cell].append(phrase)
        }
        box = box.union(phrase.box)
        return true
    }

    var hasWrappedCell: Bool { cells.contains { $0.count > 1 } }

    /// Whether several of its cells have real words, unlike the parts of a formula.
    var hasText: Bool {
        cells.count { cell in
            cell.contains { $0.words.contains { $0.text.count(where: \.isLetter) >= Rules.wordLength } }
        } > 1
    }

    /// For each cell, whether a sentence runs on in it.
    var wraps: [Bool] { cells.map { $0.dropFirst().contains(where: \.beginsInLowerCase) } }

    /// Whether a cell begins above the end of the one before it, which drawing line by line never does.
    var returnsUpward: Bool {
        cells.neighbours.contains { $1[0].box.middle.y < $0[$0.count - 1].box.top }
    }

    /// Whether its cells may be columns of several records, because their lines pair off and do not wrap.
    var mayBeLists: Bool {
        let columns: [PhraseColumn] = cells.filter { $0.count > 1 }.map(PhraseColumn.init)
        func hasEntries(_ column: PhraseColumn) -> Bool {
            column.lines.count >= RecordRows.leastKeys && !column.isRunningText && column.uniformity >= Rules.listShare
                && !column.lines.dropFirst().contains(where: \.beginsInLowerCase)
        }
        return columns.enumerated().contains { index, own in
            let others: [PhraseColumn] = columns.enumerated().filter { $0 != index && own.isLevel(with: $1) }.map(\.1)
            return own.hasLabels || own.hasValues && own.uniformity == 1
                ? !others.isEmpty
                : hasEntries(own) && others.contains { hasEntries($0) && $0.lines.count == own.lines.count }
        }
    }

    /// Whether most cells of both rows stand above each other in pairs.
    func sharesColumns(with other: DrawnRow) -> Bool {
        let (own, others): ([PageBox], [PageBox]) = (cells.map(\.box), other.cells.map(\.box))
        let count: Int = own.count { cell in
            let found: [PageBox] = others.filter { $0.intersection(cell).width > 0 }
            return found.count == 1 && own.count { $0.intersection(found[0]).width > 0 } == 1
        }
        return count > 1 && 2 * count >= max(own.count, others.count)
    }

    /// The lines of its cells, where neighbours of one line share that.
    var lines: [Phrase] {
        cells.runs { $0[0].count == 1 && $1.count == 1 && $1[0].sharesLine(with: $0[$0.count - 1][0]) }
            .flatMap { $0.count == 1 ? $0[0] : [Phrase(joining: $0.flatMap(\.self))] }
    }

    /// Whether it begins under another row.
    func isBelow(_ other: DrawnRow) -> Bool {
        cells.allSatisfy { $0[0].box.middle.y > other.box.bottom } && box.intersection(other.box).width > 0
    }
}

extension Phrase {
    /// In heights of a line: the gap of triple spacing, and the deepest indent.
    fileprivate static let wrapLimits: (gap: Double, indent: Double) = (4, 4)
    /// A line with fewer words may be a heading or an entry of a list, which leaves no room for the next word either.
    private static let leastWrappedWords: Int = 5

    /// Whether a line below continues it, at any line spacing, with a word that did not fit. That line begins at the
    /// same margin, or further left where prose flows around something.
    func wraps(into line: Phrase) -> Bool {
        let size: Double = max(height, line.height)
        return line.box.top - box.bottom < Self.wrapLimits.gap * size
            && (abs(line.box.left - box.left) < Self.wrapLimits.indent * size || isLong && line.box.left < box.left)
            && !hasRoom(for: line, before: line.box.right)
            && (line.beginsInLowerCase || isLong && !endsWithFullStop && (line.isLong || line.endsWithFullStop))
    }

    var isLong: Bool { words.count >= Self.leastWrappedWords }

    fileprivate func sharesLine(with other: Phrase) -> Bool {
        box.intersection(other.box).height > min(box.height, other.box.height) / 2
    }
}
