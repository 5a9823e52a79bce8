// Rewrites queries in the syntax of FTS5 (https://www.sqlite.org/fts5.html#full_text_query_syntax).

/// The text of a query that FTS5 has accepted.
package enum QueryText {
    /// The query without each NOT and its right operand, which matches at least the same texts; nil if it has no NOT.
    package static func withoutExclusions(_ query: String) -> String? {
        var bytes: [UInt8] = Array(query.utf8)
        let excluded: [Range<Int>] = exclusions(in: bytes)
        for range in excluded.reversed() { bytes.removeSubrange(range) }
        return excluded.isEmpty ? nil : String(decoding: bytes, as: UTF8.self)
    }

    /// Where each NOT with its right operand is, in order.
    ///
    /// NOT binds tighter than AND and OR, but not as tightly as a run of phrases. Its operand therefore ends at the next
    /// operator or closing parenthesis of its own level.
    static func exclusions(in bytes: [UInt8]) -> [Range<Int>] {
        var ranges: [Range<Int>] = []
        var depth = 0
        var open: (depth: Int, start: Int)?
        for token in tokens(of: bytes) {
            let text = String(decoding: token, as: UTF8.self)
            if let last = open, last.depth == depth, ["AND", "OR", ")"].contains(text) {
                ranges.append(last.start..<token.startIndex)
                open = nil
            }
            if text == "NOT", open == nil { open = (depth, token.startIndex) }
            if text == "(" { depth += 1 }
            if text == ")" { depth -= 1 }
        }
        return ranges + (open.map { [$0.start..<bytes.count] } ?? [])
    }

    /// Quoted strings, barewords and single other bytes; together they are the whole query.
    static func tokens(of bytes: [UInt8]) -> [ArraySlice<UInt8>] {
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

    static func isBare(_ byte: UInt8) -> Bool {
        let character = Character(Unicode.Scalar(byte))
        return byte >= 0x80 || byte == 0x1A || character == "_" || character.isLetter || character.isNumber
    }
}
