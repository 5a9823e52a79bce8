// Writes the words of a page as a JSON array in one line (docs/reference/formats.md#output-formats).

import PageModel

/// Where a word stands on its page. All numbers count from 1.
package struct WordPosition {
    /// A row of a table is one line.
    package let line: Int
    package let block: Int
    package let pageColumn: Int?
    package let cell: (table: Int, row: Int, column: Int)?
}

extension Page {
    /// All words in reading order, each with its position.
    package var positionedWords: [(word: Word, position: WordPosition)] {
        var words: [(word: Word, position: WordPosition)] = []
        var (tableNumber, lineNumber): (Int, Int) = (0, 0)
        for (index, region) in regions.enumerated() {
            func add(_ line: Line, cell: (table: Int, row: Int, column: Int)?) {
                let position = WordPosition(
                    line: lineNumber, block: index + 1, pageColumn: region.pageColumn, cell: cell)
                words += line.words.map { ($0, position) }
            }
            guard region.kind == .table else {
                for line in (region.paragraphs + region.placeholders).flatMap(\.lines) {
                    lineNumber += 1
                    if region.hasWords { add(line, cell: nil) }
                }
                continue
            }
            tableNumber += 1
            for (row, cells) in region.rows.enumerated() {
                lineNumber += 1
                for (column, cell) in cells.enumerated() {
                    for line in cell?.lines ?? [] { add(line, cell: (tableNumber, row + 1, column + 1)) }
                }
            }
        }
        return words
    }
}

enum WordsWriter {
    static func page(_ page: Page, in placement: PagePlacement) -> Markup {
        var json: Markup = "["
        for (word, position) in page.positionedWords {
            let (left, top, right, bottom) = placement.box(word.box)
            if json.bytes.count > 1 { json += "," }
            json += "{\"text\":\"\(json: word.text)\",\"confidence\":"
            json += "\(Double(word.confidence * 100).rounded() / 100, decimals: 2, padded: true)"
            json += ",\"box\":[\(left),\(top),\(right),\(bottom)]"
            if let (table, row, column) = position.cell {
                json += ",\"table\":\(table),\"row\":\(row),\"column\":\(column)"
            }
            json += ",\"line\":\(position.line),\"block\":\(position.block)"
            if let column = position.pageColumn { json += ",\"region\":\(column)" }
            json += "}"
        }
        json += "]\n"
        return json
    }
}
