// Models that read get stuck now and then and write the same passage until they have no room left.

enum Repetition {
    private static let passageLengths = 8...4_000
    private static let times = 10
    /// An answer that was cut off is lost anyway, so fewer repetitions of anything justify a retry.
    private static let cutTimes: Int = 3
    private static let cutLength: Int = 80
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
        // The length of the dots, rules or empty cells with which the text ends.
        var plainLength = 0
        for length in passageLengths where length > plainLength && scalars.count >= length * cutTimes {
            let repeated = (length..<scalars.count).reversed().prefix { scalars[$0] == scalars[$0 - length] }.count
            let count = repeated / length + 1
            if isCut, count >= cutTimes, repeated + length >= cutLength { return true }
            guard count >= times else { continue }
            if isText(scalars.suffix(length)) { return length > entryLength || count >= entryTimes }
            plainLength = repeated + length
        }
        return false
    }

    private static func isText(_ passage: ArraySlice<Unicode.Scalar>) -> Bool {
        let letters = passage.filter { $0.properties.isAlphabetic || $0.properties.numericType != nil }
        return Set(letters).count > plainLetterCount
    }
}
