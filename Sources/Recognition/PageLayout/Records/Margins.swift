// Tells headings, running heads and footers from the rows of a band (docs/internals/workers.md#records).

/// The rows in the middle of a band, with which those at its edges are compared.
struct Margins {
    /// The most rows of a heading with its page number and date, or of a footer.
    static let rowLimit: Int = 4

    private enum Rules {
        /// In widths of a character, by which aligned edges differ.
        static let alignment: Double = 0.5
        /// In the widest distance between two rows of the body.
        static let gap: Double = 1.3
        /// In the usual distance between the rows of a page.
        static let pageGap: Double = 1.7
        /// The fewest rows that show where columns are.
        static let leastRows: Int = 2
        /// Of the rows, those with one cell below each name of a column.
        static let namedShare: Double = 0.8
    }

    private let inner: [[Phrase]]
    /// In the usual row that has several.
    private let cellCount: Int

    /// - Parameter rest: the rows beyond an edge. The last are left out, because the other margin may be aligned with this.
    private init(beyond rest: ArraySlice<[Phrase]>) {
        inner = rest.dropLast(min(Self.rowLimit, (rest.count - 1) / 3))
        cellCount = Int(inner.filter { $0.count > 1 }.map { Double($0.count) }.quantile(0.5))
    }

    /// The rows that remain without the margins.
    static func body(of rows: ArraySlice<[Phrase]>) -> Range<Int> {
        var body: Range<Int> = rows.indices
        // A footer may hide how the head differs.
        for isHead in [true, false, true] {
            let own: [[Phrase]] = isHead ? Array(rows[body]) : rows[body].reversed()
            let count: Int? = (1...rowLimit).last { count in
                own.count - count >= Rules.leastRows
                    && Margins(beyond: own[count...]).isMargin(own[..<count], isHead: isHead)
            }
            body = isHead ? body.dropFirst(count ?? 0) : body.dropLast(count ?? 0)
        }
        return body
    }

    /// For each phrase of a page, in reading order: negative in its head, positive in its footer, and 0 in its body. White
    /// space across the page sets off the margins, and divides them further.
    ///
    /// - Parameter areJoined: whether each is part of a record. Those belong to the body, as does text that continues it.
    static func tiers(of phrases: [Phrase], areJoined: [Bool]) -> [Int] {
        let rows: [[Phrase]] = Phrase.rows(of: phrases)
        let distances: [Double] = distances(between: rows)
        let least: Double = Rules.pageGap * distances.quantile(0.5)
        let gaps: [Double] = distances.indices
            .filter { distances[$0] > least && min($0, distances.count - 1 - $0) < rowLimit }
            .map { (rows[$0].box.bottom + rows[$0 + 1].box.top) / 2 }
        let levels: [Double] = phrases.map { phrase in Double(gaps.count { $0 < phrase.box.middle.y }) }
        let body: Double = levels.quantile(0.5)
        return phrases.indices.runs { !areJoined[$0[0]] && !areJoined[$1] }.flatMap { run in
            let own: [Int] = run.map { areJoined[$0] ? 0 : Int(levels[$0] - body) }
            let start: Int = own.firstIndex(of: 0) ?? own.count
            return own[..<start] + repeatElement(0, count: own.count - start)
        }
    }

    /// Whether some rows are no records, and space or a phrase that fits no column separates them from the others.
    ///
    /// - Parameter edge: from the outside inward.
    private func isMargin(_ edge: ArraySlice<[Phrase]>, isHead: Bool) -> Bool {
        guard let last = edge.last, hasColumns, !edge.contains(where: isRecord) else { return false }
        let names: [Phrase]? = isHead ? edge.last(where: namesColumns) : nil
        guard names?[0].positions != last[0].positions else { return false }
        let distances: [Double] = Self.distances(between: [last] + inner)
        if inner.count > Rules.leastRows, distances[0] > Rules.gap * (distances.dropFirst().max() ?? 0) { return true }
        // The names of columns may have further lines.
        if let names, last.allSatisfy({ Self.overlaps($0, names) == 1 }) { return false }
        // Above full rows, a single phrase continues no cell.
        return !last.allSatisfy(fits) || isHead && last.count == 1 && inner.allSatisfy { $0.count > 1 }
    }

    private static func distances(between rows: [[Phrase]]) -> [Double] {
        rows.neighbours.map { abs($1[0].baseline - $0[0].baseline) }
    }

    private var hasColumns: Bool {
        inner.joined().map(\.box.right).min() ?? 0 < inner.joined().map(\.box.left).max() ?? 0
    }

    private func isRecord(_ row: [Phrase]) -> Bool {
        let count: Int = row.count(where: fits)
        return count > 1 && (2 * count > row.count || count >= cellCount)
    }

    /// Whether a phrase stands in one column, and is aligned as others are there.
    private func fits(_ phrase: Phrase) -> Bool {
        let (box, slack): (PageBox, Double) = (phrase.box, Rules.alignment * phrase.words.characterWidth)
        let cells: [[PageBox]] = inner.map { $0.map(\.box).filter { $0.intersection(box).width > -2 * slack } }
        let crossings: Int = cells.count { $0.count > 1 }
        guard crossings < Rules.leastRows || 2 * crossings < inner.count(where: { $0.count > 1 }) else { return false }
        let column: [PageBox] = cells.flatMap(\.self)
        // Ragged lines end anywhere, so one that ends at the same point proves nothing.
        return column.contains { abs($0.left - box.left) < slack }
            || [\PageBox.right, \.middle.x].contains { edge in
                column.share { abs($0[keyPath: edge] - box[keyPath: edge]) < slack } >= 0.5
            }
    }

    /// Whether a row has one phrase above each column. That of a wide table's first column may be missing.
    private func namesColumns(_ row: [Phrase]) -> Bool {
        row.count >= max(cellCount - (cellCount > 3 ? 1 : 0), 2)
            && row.allSatisfy { Self.overlaps($0, inner.joined()) >= Rules.leastRows }
            && inner.filter { $0.count > 1 }.share { cells in
                row.allSatisfy { Self.overlaps($0, cells) <= 1 } && cells.allSatisfy { Self.overlaps($0, row) <= 1 }
            } >= Rules.namedShare
    }

    /// How many others stand above or below a phrase.
    private static func overlaps(_ phrase: Phrase, _ others: some Sequence<Phrase>) -> Int {
        others.count { $0.box.intersection(phrase.box).width > 0 }
    }
}
