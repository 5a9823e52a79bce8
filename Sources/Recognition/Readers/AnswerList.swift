// Writes out the markers that an HTML list leaves to its renderer. They are printed on the page.

/// An open `ol` or `ul`.
struct AnswerList {
    private static let romanDigits: KeyValuePairs<Int, String> = [
        100: "c", 90: "xc", 50: "l", 40: "xl", 10: "x", 9: "ix", 5: "v", 4: "iv", 1: "i",
    ]
    private static let romanLimit: Int = 399

    /// The `type` of an `ol`; nil for a `ul`.
    private let style: Substring?
    private var number: Int

    /// The text with a marker before the first word of each item that has none of its own.
    static func marked(_ text: String) -> String {
        var (marked, open): (String, [AnswerList]) = ("", [])
        var marker: String?
        for token in MarkupToken.tokens(of: text) {
            switch token.tag {
            case "ol", "ul":
                let style: Substring? = token.tag == "ol" ? token.value(of: "type") ?? "1" : nil
                open.append(AnswerList(style: style, number: token.value(of: "start").flatMap { Int($0) } ?? 1))
            case "/ol", "/ul": (_, marker) = (open.popLast(), nil)
            case "li" where !open.isEmpty: marker = open[open.count - 1].next(token)
            case nil:
                let words: Substring = token.source.drop(while: \.isWhitespace)
                guard !words.isEmpty, let own = marker.take() else { break }
                marked += (words.hasPrefix(own) ? "" : own) + words
                continue
            default: break
            }
            marked += token.source
        }
        return marked
    }

    private mutating func next(_ item: MarkupToken) -> String {
        guard let style else { return "- " }
        var value: Int = item.value(of: "value").flatMap { Int($0) } ?? number
        number = value &+ 1
        var name: String = ""
        switch (style.lowercased(), value) {
        case ("a", 1...26): name = String(Unicode.Scalar(UInt8(ascii: "a") + UInt8(value - 1)))
        case ("i", 1...Self.romanLimit):
            for (amount, digits) in Self.romanDigits {
                name += String(repeating: digits, count: value / amount)
                value %= amount
            }
        default: name = String(value)
        }
        return (style.allSatisfy(\.isUppercase) ? name.uppercased() : name) + ". "
    }
}
