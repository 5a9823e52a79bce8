// Finds the sources that a damaged table would hide. Such tables are valid CSV, so only their contents show the damage.

internal import ClusterModel

extension TableDialect {
    /// A cell that begins with this many bytes of its row's source is taken for a source too.
    private static let sharedByteCount: Int = 3

    /// Why a row names a source that would not be read; nil if it names none.
    func hiddenSource(in fields: [[UInt8]], line: Int) -> String? {
        guard let source = columns[.source] else { return nil }
        let own: [UInt8] = fields.dropFirst(source).first ?? []
        func isSource(_ cell: [UInt8]) -> Bool {
            Self.namesImage(cell) || ListedName.url(cell) != nil
                || own.count >= Self.sharedByteCount && cell.starts(with: own.prefix(Self.sharedByteCount))
        }
        if fields.indices.contains(where: {
            $0 != source && joinsRows(fields[$0], column: $0, source: source, isSource)
        }) {
            return "a stray quotation mark, such as a ditto mark, joins this row with later ones"
        }
        if line <= headerLine {
            let hasSource: Bool = fields.contains(where: Self.namesImage) || ListedName.url(own) != nil
            return hasSource ? "a source must come after the header, which is line \(headerLine)" : nil
        }
        // In a table of one column, a name may contain the separator.
        guard fields.count > columnCount, columnCount > 1 || Self.namesImage(own),
            fields.dropFirst(max(columnCount - 1, source + 1)).contains(where: isSource)
        else { return nil }
        return "it has more cells than the header, and seems to name two sources"
    }

    /// Whether a cell is really several rows: one of its lines has a source in the source column, or it begins and ends
    /// where other cells would end and begin.
    private func joinsRows(_ field: [UInt8], column: Int, source: Int, _ isSource: ([UInt8]) -> Bool) -> Bool {
        guard field.contains(separator), field.contains(where: Self.isLineEnd) else { return false }
        let ends: [UInt8] = [field[0], field[field.count - 1]]
        if ends.contains(separator), ends.allSatisfy({ $0 == separator || Self.isLineEnd($0) }) { return true }
        let rows: [UInt8] = Array(repeating: separator, count: column) + field
        return rows.split(whereSeparator: Self.isLineEnd).contains { row in
            let cells = row.split(separator: separator, omittingEmptySubsequences: false)
            return cells.count > max(source, 1) && isSource(Array(cells[source]))
        }
    }

    private static func isLineEnd(_ byte: UInt8) -> Bool { byte == 0x0A || byte == 0x0D }

    private static func namesImage(_ cell: [UInt8]) -> Bool { ImageFormat.hasExtension(ListedName.trimmed(cell)) }
}
