// Tells a heading between the rows of a register from the first line of a cell, where no rule does.

extension [RecordRows.Row] {
    /// In heights of a line: the widest indent of a cell's first line.
    private static let widestIndent: Double = 1.5

    /// With each heading in a row of its own. Lines above the other cells of their record belong to it only if they are
    /// aligned with the rest of their cell, and have run out of room or are usual among the records.
    func separatingHeadings(in columns: [PhraseColumn]) -> [RecordRows.Row] {
        let early: [(column: Int, count: Int)?] = map(Self.earlyLines)
        let areUsual: Bool = 2 * early.count { $0 != nil } > count { $0.count { !$0.isEmpty } > 1 }
        return zip(self, early).flatMap { row, early -> [RecordRows.Row] in
            guard let (column, count) = early else { return [row] }
            let (line, next): (Phrase, Phrase) = (row[column][0], row[column][1])
            let isAligned: Bool =
                line.box.left - next.box.left <= Self.widestIndent * next.height || line.isAligned(with: next)
                || abs(line.box.middle.x - next.box.middle.x) < next.height / 2
            guard !isAligned || !areUsual && line.hasRoom(for: next, before: columns[column].right) else {
                return [row]
            }
            var (heading, rest): (RecordRows.Row, RecordRows.Row) = (row.map { _ in [] }, row)
            (heading[column], rest[column]) = (.init(row[column][..<count]), .init(row[column][count...]))
            return [heading, rest]
        }
    }

    /// The lines of a cell that stand above all other cells, if it has fewer below them. Those of the first cell are read
    /// first either way.
    private static func earlyLines(of row: RecordRows.Row) -> (column: Int, count: Int)? {
        let filled: [Int] = row.indices.filter { !row[$0].isEmpty }
        guard let column = filled.dropFirst().first(where: { row[$0].count > 1 }) else { return nil }
        let top: Double = filled.filter { $0 != column }.map { row[$0][0].box.top }.min() ?? -.infinity
        let count: Int = row[column].prefix { $0.baseline < top }.count
        return count < row[column].count && 2 * count >= row[column].count ? (column, count) : nil
    }
}
