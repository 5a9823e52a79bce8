// Text helpers that the standard library lacks.

extension StringProtocol {
    /// The text without white space and line breaks at its ends.
    package var trimmed: String {
        guard let first = firstIndex(where: { !$0.isWhitespace }), let last = lastIndex(where: { !$0.isWhitespace })
        else { return "" }
        return String(self[first...last])
    }
}
