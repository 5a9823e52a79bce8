// Escapes text so that CommonMark and GitHub's extensions render it as it is.

enum MarkdownText {
    /// Markup anywhere in a line; `$` is for renderers of mathematics.
    private static let signs: Set<UInt8> = Set("\\`*_[]>|~#$".utf8)

    /// The text of a heading or a cell.
    static func inline(_ text: String) -> String {
        let bytes: [UInt8] = Array(text.utf8)
        var escaped: [UInt8] = []
        escaped.reserveCapacity(bytes.count + 8)
        for (index, byte) in bytes.enumerated() {
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), 0x20, 0x80...: escaped.append(byte)
            case 0x09...0x0D: escaped.append(0x20)
            // Not every renderer honours a backslash before these, and no text may look like a page marker.
            case UInt8(ascii: "<"): escaped += "&lt;".utf8
            case UInt8(ascii: "&") where isEntity(bytes[(index + 1)...]): escaped += "&amp;".utf8
            default:
                // An automatic link would show the backslashes of the rest of its address.
                let beginsLink: Bool =
                    bytes[index...].starts(with: "://".utf8) || bytes[...index].suffix(4).elementsEqual("www.".utf8)
                if beginsLink || signs.contains(byte) { escaped.append(UInt8(ascii: "\\")) }
                escaped.append(byte)
            }
        }
        return String(decoding: escaped, as: UTF8.self)
    }

    private static func isEntity(_ rest: ArraySlice<UInt8>) -> Bool {
        rest.first { $0 <= 0x20 || $0 == UInt8(ascii: ";") || $0 == UInt8(ascii: "&") } == UInt8(ascii: ";")
    }

    /// Text that begins a line or a list item. It has no leading white space.
    static func line(_ text: String) -> String {
        var bytes: [UInt8] = Array(inline(text).utf8)
        let rest: ArraySlice<UInt8> = bytes.drop { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
        let markers: String = rest.startIndex == 0 ? "-+=:" : rest.dropFirst().first ?? 0x20 == 0x20 ? ".)" : ""
        if rest.first.map(markers.utf8.contains) == true { bytes.insert(UInt8(ascii: "\\"), at: rest.startIndex) }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// An HTML comment on one line, which no text can end early.
    static func comment(_ text: String) -> String {
        var escaped = String.UnicodeScalarView()
        for scalar in XMLText.escape(HumanText.printable(text)).unicodeScalars {
            if scalar == "-", escaped.last == "-" { escaped += "&#45;".unicodeScalars } else { escaped.append(scalar) }
        }
        return "<!-- \(String(escaped)) -->"
    }

    /// A pipe table. The format requires a header, so the first row becomes one.
    static func table(_ rows: [[String]]) -> String {
        var cells: [[String]] = rows.map { $0.map(inline) }
        cells.insert(rows[0].map { _ in "---" }, at: 1)
        return cells.map { "| " + $0.joined(separator: " | ") + " |" }.joined(separator: "\n")
    }
}
