// Finds the words of another alphabet that a font maps through a Latin code page, which no Latin model could contradict.

/// The fonts of a page that have runs of accented letters which no reading confirms, not even without their accents.
struct WrongCodePages {
    private enum Rules {
        /// Accented letters in a row. Vietnamese has three, and a few Czech and Polish words more.
        static let runLength: Int = 4
        /// The distinct, unconfirmed letters that a font needs in such runs; more if no model could confirm any.
        static let letterCount: (checked: Int, unchecked: Int) = (5, 12)
        /// The letters of 8-bit code pages end here, and phonetic ones follow.
        static let end: Unicode.Scalar = "\u{180}"
    }

    private let confirmed: Set<Unicode.Scalar>
    private let fonts: Set<Int>

    init(_ words: [TypesetWord], confirmed: Set<Unicode.Scalar>, readsLatin: Bool) {
        var letters: [Int: Set<String>] = [:]
        for glyph in words.flatMap(Self.runs).joined() where !confirmed.contains(glyph.scalar) {
            letters[glyph.font, default: []].insert(glyph.scalar.properties.lowercaseMapping)
        }
        let least: Int = readsLatin ? Rules.letterCount.checked : Rules.letterCount.unchecked
        (self.confirmed, fonts) = (confirmed, Set(letters.filter { $1.count >= least }.keys))
    }

    /// Whether a word has an unconfirmed letter of these fonts, and such a run or no plain letter.
    func garble(_ word: TypesetWord) -> Bool {
        word.glyphs.contains { fonts.contains($0.font) && Self.isAccented($0.scalar) && !confirmed.contains($0.scalar) }
            && (!Self.runs(in: word).isEmpty || !word.scalars.contains { $0.isASCII && $0.properties.isAlphabetic })
    }

    /// Whether a reading has only plain letters for a word of accented ones. Its model then lacks their alphabet, be that
    /// the one which they claim or another.
    static func isGuess(_ reading: String, at text: String) -> Bool {
        let own: [Unicode.Scalar] = text.unicodeScalars.filter(\.isAlphanumeric)
        return !own.isEmpty && own.allSatisfy(isAccented) && reading.allSatisfy(\.isASCII)
    }

    private static func isAccented(_ scalar: Unicode.Scalar) -> Bool {
        !scalar.isASCII && scalar < Rules.end && scalar.properties.isAlphabetic
    }

    private static func runs(in word: TypesetWord) -> [ArraySlice<TypesetWord.Glyph>] {
        word.glyphs.split { !isAccented($0.scalar) }.filter { $0.count >= Rules.runLength }
    }
}
