// The CSV file of one table (docs/guides/export.md#tables).

import ClusterModel
import PageFormats
import PageModel

/// Where a table is, and how large.
struct TableFile: Sendable {
    /// The job whose result has the table.
    let job: String
    /// The page in its source, and in the document, which differ when sources are joined.
    let page: Int
    let documentPage: Int
    /// On its page, from 1.
    let number: Int
    let rowCount: Int
    var columnCount: Int

    /// What tells its name from those of the document's other tables: ".p0003.t1".
    var nameMark: String { TreeName.mark(ofPage: documentPage) + ".t\(number)" }

    /// The header row.
    var head: [UInt8] {
        let names: [String] = ["source", "page", "table", "row"] + (1...columnCount).map { "column_\($0)" }
        return CSVText.row(names.map(JSONValue.text))
    }

    /// The whole file.
    func bytes(of table: [[String]], source: SourceReference, isForExcel: Bool) -> [UInt8] {
        var bytes: [UInt8] = (isForExcel ? CSVText.byteOrderMark : []) + head
        for (index, cells) in table.enumerated() {
            let leadingCells: [JSONValue] = [
                .text(source.text), JSONValue(page), JSONValue(number), JSONValue(index + 1),
            ]
            bytes += CSVText.row(leadingCells + cells.map(JSONValue.text), isForExcel: isForExcel)
        }
        return bytes
    }
}

/// What is said when the format `tables` has nothing to write.
package enum NoTables {
    package static let text: String = "no tables were found"

    /// For a run, whose other formats are written at any quality level.
    package static func text(at quality: String?) -> String {
        text + (isExpected(at: quality) ? "; --quality plain does not look for them" : "")
    }

    /// Whether Tesseract searches for no tables at a batch's quality level; nil stands for plain.
    package static func isExpected(at quality: String?) -> Bool {
        quality.flatMap(Profile.Quality.init) ?? .plain == .plain
    }

    /// For such a batch, and for the HTTP API, where an empty answer could not say why.
    package static var error: OperationError {
        .refused(
            "no-tables", text,
            hint: "--quality plain does not look for them; use --quality auto (in a request: quality=auto)")
    }
}

extension JobResult {
    /// The tables on all pages.
    package var tableCount: Int { pages.reduce(0) { $0 + $1.tables.count } }
}

extension PageResult {
    /// The cells of each table, row by row.
    var tables: [[[String]]] { content.regions.compactMap(\.tableCells) }
}
