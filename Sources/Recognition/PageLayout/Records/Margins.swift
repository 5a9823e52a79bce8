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

    /// Whether some rows are no records, and space or a phrase that fits no column separates them from the others.
    ///
    /// - Parameter edge: from the outside inward.
    private func isMargin(_ edge: ArraySlice<[Phrase]>, isHead: Bool) -> Bool {
        guard let last = edge.last, hasColumns, !(isHead && namesColumns(last)) else { return false }
        let distances: [Double] = ([last] + inner).neighbours.map { abs($1[0].baseline - $0[0].baseline) }
        let hasRecord: Bool = edge.contains(where: isRecord)
        if inner.count > Rules.leastRows, distances[0] > Rules.gap * (distances.dropFirst().max() ?? 0) {
            return !hasRecord || edge.share { isRecord($0) || $0.allSatisfy(fits) } <= 0.5
        }
        // Above full rows, a single phrase continues no cell.
        if isHead, last.count == 1, !hasRecord, !edge.contains(where: namesColumns), inner.allSatisfy({ $0.count > 1 })
        {
            return true
        }
        // The names of columns may have further lines.
        let names: [Phrase] = isHead ? edge.last(where: namesColumns) ?? [] : []
        return !last.allSatisfy(fits) && !hasRecord
            && !last.allSatisfy { Self.overlaps($0, names) == 1 }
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
            && inner.share { cells in
                row.allSatisfy { Self.overlaps($0, cells) <= 1 } && cells.allSatisfy { Self.overlaps($0, row) <= 1 }
            } >= Rules.namedShare
    }

    /// How many others stand above or below a phrase.
    private static func overlaps(_ phrase: Phrase, _ others: some Sequence<Phrase>) -> Int {
        others.count { $0.box.intersection(phrase.box).width > 0 }
    }
}
