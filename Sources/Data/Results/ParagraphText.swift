// Reflows text for reading: each paragraph becomes one line, and words that were hyphenated at a line end are rejoined.

import ClusterModel

enum ParagraphText {
    /// The same that search takes for hyphens (SearchWords): those of Fraktur and soft ones, too.
    private static let hyphens: Set<Unicode.Scalar> = [
        "-", "=", "\u{AC}", "\u{AD}", "\u{2010}", "\u{2011}", "\u{2E17}",
    ]

    /// Joins the lines of each paragraph of a page, which an empty line ends, and the words that are divided between two.
    /// The rows of a table stay as they are.
    static func joined(_ page: String) -> String {
        var paragraphs: [String.UnicodeScalarView] = []
        var paragraph = String.UnicodeScalarView()
        let tables: [PageTable] = PageTable.all(in: page)
        let firstRows = Set(tables.map(\.firstLine))
        let rows = Set(tables.flatMap { $0.firstLine..<($0.firstLine + $0.rows.count) })
        for (number, line) in page.unicodeScalars.split(separator: "\n", omittingEmptySubsequences: false).enumerated()
        {
            if rows.contains(number) {
                if !paragraph.isEmpty { paragraphs.append(paragraph) }
                paragraph = String.UnicodeScalarView()
                if firstRows.contains(number) {
                    paragraphs.append(paragraph)
                } else {
                    paragraphs[paragraphs.count - 1].append("\n")
                }
                paragraphs[paragraphs.count - 1].append(contentsOf: line)
                continue
            }
            guard let first = line.firstIndex(where: { !$0.properties.isWhitespace }),
                let last = line.lastIndex(where: { !$0.properties.isWhitespace })
            else {
                if !paragraph.isEmpty { paragraphs.append(paragraph) }
                paragraph = String.UnicodeScalarView()
                continue
            }
            join(line[first...last], to: &paragraph)
        }
        if !paragraph.isEmpty { paragraphs.append(paragraph) }
        return paragraphs.map { String($0) + "\n" }.joined(separator: "\n")
    }

    private static func join(_ line: Substring.UnicodeScalarView, to paragraph: inout String.UnicodeScalarView) {
        if let last = paragraph.last, let next = line.first {
            if hyphens.contains(last), let before = paragraph.dropLast().last, endsWord(before) {
                if isDivided(before, next) { paragraph.removeLast() }
            } else if !(isUnspaced(last) && isUnspaced(next)) {
                paragraph.append(" ")
            }
        }
        paragraph.append(contentsOf: line)
    }

    /// Behind anything else a hyphen is a dash.
    private static func endsWord(_ scalar: Unicode.Scalar) -> Bool {
        scalar.properties.isAlphabetic || scalar.properties.numericType != nil
    }

    /// Whether a word goes on behind a hyphen: at a small letter, or a capital one after another. So "1914-" and "Anglo-" stay
    /// what they are.
    private static func isDivided(_ last: Unicode.Scalar, _ next: Unicode.Scalar) -> Bool {
        guard last.properties.isAlphabetic else { return false }
        return next.properties.isLowercase || (next.properties.isUppercase && last.properties.isUppercase)
    }

    /// Han, kana and their punctuation stand without spaces.
    private static func isUnspaced(_ scalar: Unicode.Scalar) -> Bool {
        scalar.properties.isIdeographic || (0x3000...0x30FF).contains(scalar.value)
            || (0xFF00...0xFFEF).contains(scalar.value)
    }
}
