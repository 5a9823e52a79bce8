// Reflows text for reading: each paragraph becomes one line, and words that were hyphenated at a line end are rejoined.

import PageModel
import SystemSupport

struct ParagraphText {
    /// The Hebrew hyphen, which joins two words.
    private static let maqaf: Unicode.Scalar = "\u{5BE}"
    /// Words that link the parts of a compound, as in "state-of-the-art". Hardly any word is divided beside them.
    private static let links: Set<Substring> = ["a", "and", "as", "at", "by", "for", "in", "of", "on", "the", "to"]

    /// In small letters: each two parts that a hyphen joins within a line of the page, such as "long-term".
    private var compounds: Set<String> = []

    /// Learns how a page spells its compounds.
    init(_ lines: [PrintedLine]) {
        for line in lines where line.text.utf8.dropLast().contains(UInt8(ascii: "-")) {
            for word in line.text.lowercased().split(whereSeparator: { !$0.isLetter && $0 != "-" }) {
                let parts: [Substring] = word.split(separator: "-")
                compounds.formUnion(zip(parts, parts.dropFirst()).map { "\($0)-\($1)" })
            }
        }
    }

    /// Joins the lines of each paragraph of a page. The rows of a table stay as they are.
    static func joined(_ content: Page) -> String {
        let page = PrintedPage(number: 1, content, measured: nil)
        let text = ParagraphText(page.lines)
        return page.paragraphs.map { range in
            page.lines[range.lowerBound].table?.map { $0.joined(separator: "\t") + "\n" }.joined()
                ?? text.joined(page.lines[range].map(\.text)) + "\n"
        }.joined(separator: "\n")
    }

    /// Joins lines that have no white space at their ends, and the words that are divided between two.
    func joined(_ lines: [String]) -> String {
        var text: String = ""
        for line in lines {
            // A soft hyphen after a printed one only marks the break.
            if text.unicodeScalars.last == "\u{AD}", text.unicodeScalars.dropLast().last == "-" {
                text.unicodeScalars.removeLast()
            } else if Self.dividesWord(text, line) {
                if !isCompound(text, line) { text.unicodeScalars.removeLast() }
            } else if let last = text.unicodeScalars.last, let next = line.unicodeScalars.first,
                !Self.endsWithHyphen(text), last != Self.maqaf, !(Self.isUnspaced(last) && Self.isUnspaced(next))
            {
                text += " "
            }
            text += line
        }
        return text
    }

    /// Whether the hyphen at the end of a line belongs to the spelling of its word.
    private func isCompound(_ line: String, _ next: String) -> Bool {
        func isInWord(_ character: Character) -> Bool { character.isLetter || character == "-" }
        guard line.last == "-" else { return false }
        let before: [Substring] = String(line.reversed().prefix(while: isInWord).reversed()).lowercased().split(
            separator: "-")
        let after: [Substring] = next.prefix(while: isInWord).lowercased().split(separator: "-")
        guard let last = before.last, let first = after.first else { return false }
        let isLinked: Bool =
            before.count > 1 && Self.links.contains(last) || after.count > 1 && Self.links.contains(first)
        return isLinked || compounds.contains("\(last)-\(first)")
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
