// Reflows text for reading: each paragraph becomes one line, and words that were hyphenated at a line end are rejoined.

import ClusterModel
import SystemSupport

enum ParagraphText {
    /// The Hebrew hyphen, which joins two words.
    private static let maqaf: Unicode.Scalar = "\u{5BE}"

    /// Joins the lines of each paragraph of a page, which an empty line ends. The rows of a table stay as they are.
    static func joined(_ text: String) -> String {
        let page = PrintedPage(number: 1, text: text, hocr: nil)
        return page.paragraphs.map { range in
            page.lines[range.lowerBound].table?.rows.map { $0.joined(separator: "\t") + "\n" }.joined()
                ?? joined(page.lines[range].map(\.text)) + "\n"
        }.joined(separator: "\n")
    }

    /// Joins lines that have no white space at their ends, and the words that are divided between two.
    static func joined(_ lines: [String]) -> String {
        var text: String = ""
        for line in lines {
            if dividesWord(text, line) {
                text.unicodeScalars.removeLast()
            } else if let last = text.unicodeScalars.last, let next = line.unicodeScalars.first,
                !endsWithHyphen(text), last != maqaf, !(isUnspaced(last) && isUnspaced(next))
            {
                text += " "
            }
            text += line
        }
        return text
    }

    /// Whether a line ends with the first part of a word, and the next begins with the rest.
    static func dividesWord(_ line: String, _ next: String) -> Bool {
        guard let last = beforeHyphen(line), let next = next.unicodeScalars.first else { return false }
        return LineEndHyphen.dividesWord(between: last, and: next)
    }

    /// After anything but a letter or a digit, a hyphen is a dash.
    static func endsWithHyphen(_ line: String) -> Bool {
        beforeHyphen(line).map { $0.properties.isAlphabetic || $0.properties.numericType != nil } ?? false
    }

    private static func beforeHyphen(_ line: String) -> Unicode.Scalar? {
        guard let last = line.unicodeScalars.last, LineEndHyphen.values.contains(last.value) else { return nil }
        return line.unicodeScalars.dropLast().last { !$0.properties.isGraphemeExtend }
    }

    /// Han, kana, their punctuation, and the letters of Thai, Lao, Burmese and Khmer stand without spaces.
    private static func isUnspaced(_ scalar: Unicode.Scalar) -> Bool {
        scalar.properties.isIdeographic || (0x3000...0x30FF).contains(scalar.value)
            || [0xE00...0xEFF, 0x1000...0x109F, 0x1780...0x17FF, 0xFF00...0xFFEF].contains { $0.contains(scalar.value) }
                && scalar.properties.numericType == nil
    }
}
