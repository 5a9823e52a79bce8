// Models that read get stuck now and then and write the same passage until they have no room left.

enum Repetition {
    private static let passageLengths = 8...200
    private static let times = 10
    /// A passage has more different letters and digits than that. Dot leaders and ruled lines, which pages do have, have fewer.
    private static let plainLetterCount = 2
    /// A column of a census sheet repeats a short entry, so a model that ended by itself may repeat one this often.
    private static let entryLength = 32
    private static let entryTimes = 200

    /// Whether a text ends with the same passage many times in a row. A repetition that other text follows is on the page.
    ///
    /// - Parameter isCut: whether the model was stopped before it had finished.
    static func isStuck(_ text: String, isCut: Bool) -> Bool {
        let scalars = Array(
            text.unicodeScalars.suffix(max(passageLengths.upperBound * times, entryLength * entryTimes)))
        for length in passageLengths where scalars.count >= length * times {
            let repeated = (length..<scalars.count).reversed().prefix { scalars[$0] == scalars[$0 - length] }
            let count = repeated.count / length + 1
            guard count >= times, isText(scalars.suffix(length)) else { continue }
            return isCut || length > entryLength || count >= entryTimes
        }
        return false
    }

    private static func isText(_ passage: ArraySlice<Unicode.Scalar>) -> Bool {
        let letters = passage.filter { $0.properties.isAlphabetic || $0.properties.numericType != nil }
        return Set(letters).count > plainLetterCount
    }
}
