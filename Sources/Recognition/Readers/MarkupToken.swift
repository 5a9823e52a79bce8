// The HTML that models write: tags, text between them, and character references. Anything else stays text.

/// A tag, or the text between two tags.
struct MarkupToken {
    /// As written.
    let source: Substring
    /// In lowercase, with a leading "/" for a closing tag; nil for text.
    let tag: String?

    private static let tagByteCount = 512
    private static let entities: [Substring: String] = [
        "amp": "&", "lt": "<", "gt": ">", "quot": "\"", "apos": "'", "nbsp": " ", "emsp": " ", "ensp": " ",
        "ndash": "–", "mdash": "—", "hellip": "…", "pound": "£", "deg": "°", "dagger": "†",
    ]

    /// Splits a text. The tokens' sources add up to it.
    static func tokens(of text: String) -> [MarkupToken] {
        let bytes: String.UTF8View = text.utf8
        var tokens: [MarkupToken] = []
        var (start, searched) = (bytes.startIndex, bytes.startIndex)
        while let open = bytes[searched...].firstIndex(of: UInt8(ascii: "<")) {
            searched = bytes.index(after: open)
            let rest = bytes[searched...].prefix(tagByteCount)
            guard let close = rest.firstIndex(where: { "<>".utf8.contains($0) }), rest[close] == UInt8(ascii: ">"),
                let name = name(of: Substring(rest[..<close]))
            else { continue }
            if start < open { tokens.append(MarkupToken(source: Substring(bytes[start..<open]), tag: nil)) }
            tokens.append(MarkupToken(source: Substring(bytes[open...close]), tag: name))
            start = bytes.index(after: close)
        }
        if start < bytes.endIndex { tokens.append(MarkupToken(source: Substring(bytes[start...]), tag: nil)) }
        return tokens
    }

    /// The name of a tag from what stands between its brackets. Nil for text such as `<a friend>`, whose words are no
    /// attributes.
    private static func name(of inside: Substring) -> String? {
        let slash: Substring = inside.prefix(inside.hasPrefix("/") ? 1 : 0)
        let name: Substring = inside.dropFirst(slash.count).prefix { $0.isASCII && ($0.isLetter || $0.isNumber) }
        let rest: Substring = inside[name.endIndex...]
        let hasAttributes: Bool = rest.first?.isWhitespace == true && rest.contains("=")
        guard name.first?.isLetter == true, hasAttributes || rest.allSatisfy({ $0.isWhitespace || $0 == "/" }) else {
            return nil
        }
        return slash + name.lowercased()
    }

    /// The value of `colspan` or `rowspan`; 1 if there is none.
    func span(_ attribute: String) -> Int {
        max(value(of: attribute).flatMap { Int($0.prefix(while: \.isNumber)) } ?? 1, 1)
    }

    /// The first word of an attribute's value.
    func value(of attribute: String) -> Substring? {
        source.split { $0.isWhitespace || "=\"'/>".contains($0) }.drop { $0.lowercased() != attribute }.dropFirst()
            .first
    }

    /// Replaces character references such as `&amp;` and `&#233;`. Unknown ones stay.
    static func decoded(_ text: String) -> String {
        guard text.utf8.contains(UInt8(ascii: "&")) else { return text }
        return text.replacing(#/&(#?[0-9A-Za-z]{1,8});/#) { match -> String in
            let name: Substring = match.output.1
            guard name.hasPrefix("#") else { return entities[name] ?? String(match.output.0) }
            let isHex: Bool = name.lowercased().hasPrefix("#x")
            let number = UInt32(name.dropFirst(isHex ? 2 : 1), radix: isHex ? 16 : 10)
            return number.flatMap(Unicode.Scalar.init).map(String.init) ?? String(match.output.0)
        }
    }
}
