/// How a text is written.
package enum Script {
    /// The maximum number of characters that are examined.
    private static let sampleCount = 400

    /// Whether most letters at the beginning of the first page that has any are of scripts without spaces between words.
    package static func isUnspaced(_ pages: [String]) -> Bool {
        guard let page = pages.first(where: { !$0.isEmpty }) else { return false }
        var (spaced, unspaced) = (0, 0)
        for scalar in page.unicodeScalars.prefix(sampleCount) {
            switch CharacterTable.shared.kind(scalar.value) {
            case .letter: spaced += 1
            case .unspaced: unspaced += 1
            case .separator, .mark, .ignored: break
            }
        }
        return unspaced > spaced
    }
}
