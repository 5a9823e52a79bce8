// Finds the words of another alphabet that a font maps through a Latin code page, which no Latin model could contradict.

/// The fonts of a page that have whole words of accented letters. No language is written in those alone.
struct WrongCodePages {
    private enum Rules {
        /// Accented letters in a row. Vietnamese has three.
        static let runLength: Int = 4
        /// The distinct letters of such runs, from which they are no exception.
        static let letterCount: Int = 8
        /// The letters of 8-bit code pages end here, and phonetic ones follow.
        static let end: Unicode.Scalar = "\u{180}"
    }

    /// The accented letters of a page that such code pages have.
    private let accented: Set<Unicode.Scalar>
    private var letters: [Int: Set<Unicode.Scalar>] = [:]

    init(_ words: [TypesetWord], sorter: inout GlyphSorter) {
        accented = Set(words.lazy.flatMap(\.glyphs).map(\.scalar).filter { !$0.isASCII && $0 < Rules.end })
            .filter { sorter.facts($0).kind == .weak && $0.properties.isAlphabetic }
        guard accented.count >= Rules.letterCount else { return }
        for glyph in words.flatMap(runs).joined() { letters[glyph.font, default: []].insert(glyph.scalar) }
        letters = letters.filter { $1.count >= Rules.letterCount }
    }

    /// Whether a word is set in one of these fonts, and has such a run, or accented letters but no plain one.
    func garble(_ word: TypesetWord) -> Bool {
        word.glyphs.contains { letters[$0.font] != nil && accented.contains($0.scalar) }
            && (!runs(in: word).isEmpty || !word.scalars.contains { $0.isASCII && $0.properties.isAlphabetic })
    }

    private func runs(in word: TypesetWord) -> [ArraySlice<TypesetWord.Glyph>] {
        word.glyphs.split { !accented.contains($0.scalar) }.filter { $0.count >= Rules.runLength }
    }
}
