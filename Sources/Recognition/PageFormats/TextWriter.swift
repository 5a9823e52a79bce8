// Writes a page as plain text.

import PageModel

extension Page {
    /// Paragraphs are separated by a blank line. A row of a table is one line, with a tab between its cells.
    package var text: String {
        var text: Markup = ""
        for region in regions {
            if region.kind == .table {
                if !text.bytes.isEmpty { text += "\n" }
                for row in region.rows { text += "\(row.map { $0?.cellText ?? "" }.joined(separator: "\t"))\n" }
                continue
            }
            for paragraph in region.paragraphs {
                if !text.bytes.isEmpty { text += "\n" }
                for line in paragraph.lines {
                    for (index, word) in line.words.enumerated() {
                        text.appendInterpolation(spaces: index == 0 ? line.indent : word.spacesBefore)
                        text.appendInterpolation(word.text)
                    }
                    text.appendLiteral("\n")
                }
            }
        }
        if endsWithBlankLine, !text.bytes.isEmpty { text += "\n" }
        return text.string
    }
}

extension Paragraph {
    /// Its words in one line.
    package var cellText: String { lines.flatMap(\.words).map(\.text).joined(separator: " ") }
}
