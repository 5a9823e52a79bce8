// Rewrites queries in the syntax of FTS5 (https://www.sqlite.org/fts5.html#full_text_query_syntax).

/// The text of a query that FTS5 has accepted.
enum QueryText {
    /// The query without each NOT and its right operand, which matches at least the same texts; nil if it has no NOT.
    ///
    /// NOT binds tighter than AND and OR, but not as tightly as a run of phrases. Its operand therefore ends at the next
    /// operator or closing parenthesis of its own level.
    static func withoutExclusions(_ query: String) -> String? {
        let tokens = tokens(of: Array(query.utf8))
        var kept: [UInt8] = []
        var depth = 0
        var excludedAt: Int?
        for token in tokens {
            let text = String(decoding: token, as: UTF8.self)
            if excludedAt == depth, ["AND", "OR", ")"].contains(text) { excludedAt = nil }
            if text == "NOT", excludedAt == nil { excludedAt = depth }
            if text == "(" { depth += 1 }
            if text == ")" { depth -= 1 }
            if excludedAt == nil { kept += token }
        }
        return kept.count == query.utf8.count ? nil : String(decoding: kept, as: UTF8.self)
    }

    /// Quoted strings, barewords and single other bytes; together they are the whole query.
    private static func tokens(of bytes: [UInt8]) -> [ArraySlice<UInt8>] {
        let quote = UInt8(ascii: "\"")
        var tokens: [ArraySlice<UInt8>] = []
        var rest = bytes[...]
        while let first = rest.first {
            // A doubled quote reads as two strings in a row, which changes nothing here.
            let count =
                first == quote ? rest.dropFirst().prefix { $0 != quote }.count + 2 : rest.prefix(while: isBare).count
            tokens.append(rest.prefix(max(1, count)))
            rest = rest.dropFirst(max(1, count))
        }
        return tokens
    }

    private static func isBare(_ byte: UInt8) -> Bool {
        let character = Character(Unicode.Scalar(byte))
        return byte >= 0x80 || byte == 0x1A || character == "_" || character.isLetter || character.isNumber
    }
}
