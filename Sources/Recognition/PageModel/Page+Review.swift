// Whether the confidences of a page's words call for a review.

extension Page {
    /// Below this confidence, a word is uncertain.
    private static let uncertainConfidence: Float = 80
    /// From this share of such words, most pages have more than one word in ten wrong.
    private static let uncertainShare: Double = 0.15
    /// Fewer such words are a heading or a stamp.
    private static let uncertainCount: Int = 10

    /// Whether it deserves `PageWarning.unreliableWords`.
    package var hasUnreliableWords: Bool {
        let all = words
        let count = all.count { $0.confidence < Self.uncertainConfidence }
        return count >= Self.uncertainCount && Double(count) >= Self.uncertainShare * Double(all.count)
    }
}
