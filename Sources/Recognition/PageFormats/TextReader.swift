// Reads plain text into the page model: that of a fallback engine, and that of a result without a stored model.

import ClusterModel
import PageModel

extension Page {
    /// A page without geometry. Blank lines separate its paragraphs, and lines with tabs are the rows of its tables.
    package init(text: String, source: Word.Source, confidence: Float = 0) {
        self.init(number: 1, width: 0, height: 0, resolution: 0)
        let none = PageBox(around: [])
        func line(_ text: some Collection<UInt8>) -> Line? {
            var (words, spaces): ([Word], Int) = ([], 0)
            for part in text.split(omittingEmptySubsequences: false, whereSeparator: { $0 == 0x20 || $0 == 0x09 }) {
                spaces += 1
                guard !part.isEmpty else { continue }
                var word = Word(
                    text: String(decoding: part, as: UTF8.self), box: none, confidence: confidence, source: source)
                (word.spacesBefore, spaces) = (words.isEmpty ? 1 : spaces, 0)
                word.isRightToLeft =
                    part.contains { $0 > 0x7F } && word.text.unicodeScalars.contains(where: \.isRightToLeft)
                words.append(word)
            }
            let isBlank: Bool = words.allSatisfy { $0.text.allSatisfy(\.isWhitespace) }
            return isBlank ? nil : Line(words: words, level: none)
        }
        var tables: ArraySlice<PageTable> = PageTable.all(in: text)[...]
        var rest = text.utf8.split(separator: 0x0A, omittingEmptySubsequences: false)[...]
        var continuesParagraph: Bool = false
        while !rest.isEmpty {
            if tables.first?.firstLine == rest.startIndex, let table = tables.popFirst() {
                var region = Region(kind: .table, box: none)
                for (row, cells) in table.rows.enumerated() {
                    region.paragraphs += cells.enumerated().map { column, cell in
                        Paragraph(lines: line(cell.utf8).map { [$0] } ?? [], cell: .init(row: row, column: column))
                    }
                }
                region.columnCount = table.columnCount
                regions.append(region)
                (rest, continuesParagraph) = (rest.dropFirst(table.rows.count), false)
            } else if let line = line(rest.removeFirst()) {
                if !continuesParagraph { regions.append(Region(box: none, paragraphs: [Paragraph(lines: [])])) }
                regions[regions.count - 1].paragraphs[0].lines.append(line)
                continuesParagraph = true
            } else {
                continuesParagraph = false
            }
        }
    }
}

extension Unicode.Scalar {
    /// Whether it is a letter of Hebrew, Arabic or a script like those.
    var isRightToLeft: Bool {
        [0x590...0x8FF, 0xFB1D...0xFDFF, 0xFE70...0xFEFC].contains { $0.contains(value) } && properties.isAlphabetic
    }
}
