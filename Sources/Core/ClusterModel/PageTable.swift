// Extracts the tables from a page's text, in which a row is a line with tabs between its cells
// (docs/reference/formats.md#tables).

/// A maximal run of lines that have the same number of tabs, one or more.
package struct PageTable: Hashable, Sendable {
    /// The line of the page's text that is its first row, from 0.
    package let firstLine: Int
    /// The cells of each row, empty ones included. All rows are equally long.
    package private(set) var rows: [[String]]

    package var columnCount: Int { rows[0].count }

    /// The tables of a page, from the top.
    package static func all(in text: String) -> [PageTable] {
        guard text.utf8.contains(tab) else { return [] }
        var runs: [PageTable] = []
        // By bytes: a combining mark at the start of a cell must not hide the tab before it.
        for (number, line) in text.utf8.split(separator: lineFeed, omittingEmptySubsequences: false).enumerated() {
            guard line.contains(tab) else { continue }
            let cells: [String] = line.split(separator: tab, omittingEmptySubsequences: false).map {
                String(decoding: $0, as: UTF8.self)
            }
            if let last = runs.indices.last, runs[last].firstLine + runs[last].rows.count == number,
                runs[last].columnCount == cells.count
            {
                runs[last].rows.append(cells)
            } else {
                runs.append(PageTable(firstLine: number, rows: [cells]))
            }
        }
        // A single cell with text is an indented line.
        return runs.filter { $0.rows.joined().count { !$0.isEmpty } > 1 }
    }

    private static let tab: UInt8 = 0x09
    private static let lineFeed: UInt8 = 0x0A
}
