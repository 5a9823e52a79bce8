// How a table was saved: what parts its values, and where its header is. Spreadsheets use semicolons where the
// comma is the decimal sign, and tabs for "Unicode Text"; people put a title above the header.

internal import ClusterModel
internal import PageFormats

/// A table's form, as its beginning shows it.
struct TableDialect {
    /// How many leading bytes are examined, and how many rows are searched for the header.
    static let beginningByteCount = 64 << 10
    private static let headerRowCount = 30

    private(set) var separator = UInt8(ascii: ",")
    private(set) var headerLine = 0
    private(set) var columns: [ListColumn: Int] = [:]
    private(set) var columnCount = 0
    /// What a person should know about the columns.
    private(set) var note: String?

    /// Finds the header, the first row with a column for the sources. Throws what is there instead, and what to do.
    init(of beginning: [UInt8], name: String) throws(SubmissionError) {
        let tables = [UInt8(ascii: ","), UInt8(ascii: ";"), 0x09].map { separator in
            (separator: separator, rows: Self.rows(beginning, separator))
        }
        // The name that we ask for wins over those that people use, wherever it stands.
        for isExact in [true, false] {
            var best: (line: Int, separator: UInt8, names: [String])?
            for (separator, rows) in tables {
                let header = rows.first { _, names in
                    let indices = ListColumn.indices(in: names)
                    if isExact { return indices.found[.source].map { Self.isExact(names[$0]) } ?? false }
                    return indices.found[.source] != nil || indices.rivals[.source] != nil
                }
                guard let header else { continue }
                if let best, (best.line, -best.names.count) <= (header.line, -header.names.count) { continue }
                best = (header.line, separator, header.names)
            }
            guard let best else { continue }
            (headerLine, separator, columnCount) = (best.line, best.separator, best.names.count)
            let indices = ListColumn.indices(in: best.names)
            for column in ListColumn.allCases {
                guard let rivals = indices.rivals[column] else { continue }
                throw SubmissionError(
                    "line \(best.line) of the manifest \(name) has \(rivals.count) columns that may be the "
                        + "\(column.rawValue): \(ListColumn.quoted(rivals.map { best.names[$0] }))",
                    hint: "call the right one '\(column.rawValue)'")
            }
            columns = indices.found
            note = ListColumn.note(indices, names: best.names).map {
                "line \(best.line) of the manifest \(name): \($0)"
            }
            return
        }
        throw Self.complaint(about: tables.map(\.rows), name: name)
    }

    private static func isExact(_ name: String) -> Bool { name.lowercased() == ListColumn.source.rawValue }

    /// The first rows that are not empty, and the line on which each begins.
    private static func rows(_ beginning: [UInt8], _ separator: UInt8) -> [(line: Int, names: [String])] {
        var reader = CSVReader(ByteSource(bytes: beginning), separator: separator)
        var rows: [(line: Int, names: [String])] = []
        while rows.count < headerRowCount, let (row, line) = try? reader.next() {
            guard case .fields(let fields) = row else { continue }
            let names = fields.map { LegacyText.text(ListedName.trimmed($0)) }
            if names.contains(where: { !$0.isEmpty }) { rows.append((line, names)) }
        }
        return rows
    }

    private static func complaint(about tables: [[(line: Int, names: [String])]], name: String) -> SubmissionError {
        // The separator that parts the first row into most is the one that was meant.
        guard let first = tables.compactMap(\.first).max(by: { $0.names.count < $1.names.count }) else {
            return SubmissionError("the manifest \(name) has no header line", hint: headerHint)
        }
        let isList = tables.allSatisfy { $0.allSatisfy { $0.names.count == 1 } }
        return SubmissionError(
            "the manifest \(name) has no column 'source'; line \(first.line) has: \(ListColumn.quoted(first.names))",
            hint: isList
                ? "a plain list of names goes to standard input: node submit - < FILE"
                : "call the column with the files 'source'; \(headerHint)")
    }

    private static let headerHint =
        "the header names the columns: source, and optionally language and priority"
}
