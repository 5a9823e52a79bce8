// Models that read get stuck now and then and write the same passage until they have no room left.

enum Repetition {
    private static let passageLengths = 8...200
    private static let times = 10
    /// A passage has more different letters and digits than that. Dot leaders and ruled lines, which pages do have, have fewer.
    private static let plainLetterCount = 2
    /// Characters at the end of a text that are looked at: a loop does not end before the text does.
    private static let lookedAtCount = 100_000

    /// Whether the same passage stands ten times in a row.
    static func isStuck(_ text: String) -> Bool {
        let scalars = Array(text.unicodeScalars.suffix(lookedAtCount))
        for length in passageLengths where scalars.count >= length * times {
            // How many characters in a row are those of one passage before.
            var run = 0
            for place in length..<scalars.count {
                run = scalars[place] == scalars[place - length] ? run + 1 : 0
                guard run >= length * (times - 1) else { continue }
                if isText(scalars[(place - length + 1)...place]) { return true }
                run = 0
            }
        }
        return false
    }

    private static func isText(_ passage: ArraySlice<Unicode.Scalar>) -> Bool {
        let letters = passage.filter { $0.properties.isAlphabetic || $0.properties.numericType != nil }
        return Set(letters).count > plainLetterCount
    }
}
