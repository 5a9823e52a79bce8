// Writes the words of a page as a JSON array in one line (docs/reference/formats.md).

import PageModel

enum WordsWriter {
    static func page(_ page: Page, in placement: PagePlacement) -> Markup {
        var json: Markup = "["
        var (tableNumber, lineNumber): (Int, Int) = (0, 0)
        for (index, region) in page.regions.enumerated() {
            var end: Markup = ",\"block\":\(index + 1)"
            if let column = region.pageColumn { end += ",\"region\":\(column)" }
            func add(_ line: Line, cell: Markup = "") {
                for word in line.words {
                    let (left, top, right, bottom) = placement.box(word.box)
                    if json.bytes.count > 1 { json += "," }
                    json += "{\"text\":\"\(json: word.text)\",\"confidence\":"
                    json += "\(Double(word.confidence * 100).rounded() / 100, decimals: 2, padded: true)"
                    json += ",\"box\":[\(left),\(top),\(right),\(bottom)]\(cell),\"line\":\(lineNumber)\(end)}"
                }
            }
            guard region.kind == .table else {
                for line in (region.paragraphs + region.placeholders).flatMap(\.lines) {
                    lineNumber += 1
                    if region.hasWords { add(line) }
                }
                continue
            }
            tableNumber += 1
            for (row, cells) in region.rows.enumerated() {
                lineNumber += 1
                for (column, cell) in cells.enumerated() {
                    for line in cell?.lines ?? [] {
                        add(line, cell: ",\"table\":\(tableNumber),\"row\":\(row + 1),\"column\":\(column + 1)")
                    }
                }
            }
        }
        json += "]\n"
        return json
    }
}
