// Text helpers that the standard library lacks.

extension StringProtocol {
    /// The text without white space and line breaks at its ends.
    package var trimmed: String {
        guard let first = firstIndex(where: { !$0.isWhitespace }), let last = lastIndex(where: { !$0.isWhitespace })
        else { return "" }
        return String(self[first...last])
    }

    /// The longest run of whole characters from the start that has at most `limit` bytes.
    package func prefix(byteCount limit: Int) -> String {
        var byteCount: Int = 0
        return String(
            prefix { character in
                byteCount += character.utf8.count
                return byteCount <= limit
            })
    }
}
