// Finds the sources that a damaged table would hide. Such tables are valid CSV, so only their contents show the damage.

internal import ClusterModel

extension TableDialect {
    /// Why a row names a source that would not be read; nil if it names none.
    func hiddenSource(in fields: [[UInt8]], line: Int) -> String? {
        guard let source = columns[.source] else { return nil }
        let others = fields.indices.lazy.filter { $0 != source }
        if others.contains(where: { joinsRows(fields[$0], column: $0, source: source) }) {
            return "a stray quotation mark, such as a ditto mark, joins this row with later ones"
        }
        if line <= headerLine {
            let hasSource: Bool =
                fields.contains { ImageFormat.hasExtension(ListedName.trimmed($0)) }
                || fields.dropFirst(source).first.flatMap(ListedName.url) != nil
            return hasSource ? "a source must come after the header, which is line \(headerLine)" : nil
        }
        guard columnCount > 1, fields.count >= 2 * columnCount - 1, Self.namesSource(fields[columnCount - 1 + source])
        else { return nil }
        return "two rows are on one line"
    }

    /// Whether a cell has both a line break and a separator, as the rows between two stray quotation marks have.
    func mayHoldRows(_ field: [UInt8]) -> Bool { field.contains(separator) && field.contains(where: Self.isLineEnd) }

    /// Whether a line of a cell has a source in the source column, or the cell begins and ends where others would end and begin.
    private func joinsRows(_ field: [UInt8], column: Int, source: Int) -> Bool {
        guard mayHoldRows(field) else { return false }
        let ends: [UInt8] = [field[0], field[field.count - 1]]
        if ends.contains(separator), ends.allSatisfy({ $0 == separator || Self.isLineEnd($0) }) { return true }
        let rows: [UInt8] = Array(repeating: separator, count: column) + field
        return rows.split(whereSeparator: Self.isLineEnd).contains { row in
            let cells = row.split(separator: separator, omittingEmptySubsequences: false)
            return cells.count > max(source, 1) && Self.namesSource(Array(cells[source]))
        }
    }

    private static func isLineEnd(_ byte: UInt8) -> Bool { byte == 0x0A || byte == 0x0D }

    private static func namesSource(_ cell: [UInt8]) -> Bool {
        ImageFormat.hasExtension(ListedName.trimmed(cell)) || ListedName.url(cell) != nil
    }
}
