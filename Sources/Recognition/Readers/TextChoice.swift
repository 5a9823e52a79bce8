// Which of the two texts of a page is kept.
//
// Tesseract is seldom wrong about long words of which it is certain. So a second text that lacks them is of a reader that does
// not know the type or the script, has missed a part, or has made the text up: it is not kept, however good it looks.

import PageModel

package enum TextChoice {
    /// Below this a first text may have nothing in common with the right one: handwriting, a turned page.
    package static let legibleConfidence: Float = 50
    /// Words of that confidence and length are certain.
    private static let certainConfidence: Float = 90
    private static let certainLength = 4
    /// Of the certain words so many must be in the second text, less one.
    private static let keptShare = 0.85
    /// True texts of legible pages have over twice this share.
    private static let tripleShare = 0.25
    private static let leastTripleCount = 12

    /// The words that a second text must have: small letters alone, as often as they are on the page.
    package static func certain(_ words: [Word]) -> [String] {
        words.compactMap { word in
            guard word.confidence >= certainConfidence else { return nil }
            let letters = letters(of: word.text)
            return letters.unicodeScalars.count >= certainLength ? letters : nil
        }
    }

    /// Whether the second text takes the place of the first one. An empty one never does: only pages with ink are read again.
    ///
    /// - Parameter certain: what `certain` gave for the first one.
    package static func keepsSecond(_ text: String, certain: [String]) -> Bool {
        let words: [Substring] = text.split(whereSeparator: \.isWhitespace)
        guard !words.isEmpty else { return false }
        let found = Dictionary(words.map { (letters(of: $0), 1) }, uniquingKeysWith: +)
        let wanted = Dictionary(certain.map { ($0, 1) }, uniquingKeysWith: +)
        let kept: Int = wanted.reduce(0) { $0 + min($1.value, found[$1.key, default: 0]) }
        return Double(kept) >= keptShare * Double(certain.count) - 1
    }

    /// Whether there are enough certain words for `keepsSecond` to refuse a text that has none of them.
    package static func canJudge(by certain: [String]) -> Bool { keptShare * Double(certain.count) > 1 }

    /// Whether a second text has a fair share of the first one's runs of three letters, which survive a misread letter where
    /// words do not. True where the first text is too short to tell.
    package static func resembles(_ text: String, first: String) -> Bool {
        let wanted = triples(of: first)
        guard wanted.count >= leastTripleCount else { return true }
        return Double(wanted.intersection(triples(of: text)).count) >= tripleShare * Double(wanted.count)
    }

    private static func triples(of text: String) -> Set<String> {
        var found: Set<String> = []
        for word in text.split(whereSeparator: \.isWhitespace) {
            let characters = Array(letters(of: word))
            for start in characters.indices.dropLast(2) { found.insert(String(characters[start..<start + 3])) }
        }
        return found
    }

    private static func letters(of word: some StringProtocol) -> String {
        let letters = word.lowercased().unicodeScalars.filter { scalar in
            switch scalar.properties.generalCategory {
            case .uppercaseLetter, .lowercaseLetter, .titlecaseLetter, .modifierLetter, .otherLetter: true
            default: false
            }
        }
        return String(String.UnicodeScalarView(letters))
    }
}
