// Finds every occurrence of the terms of a query in one text, without an index, by the index's rules for words.

/// A query of words and "phrases", each of which may end in `*` or `~`. A text must have them all.
package struct PhraseFinder {
    /// A word, or one character of a script without spaces.
    private typealias Token = (range: Range<Int>, forms: [[UInt8]])

    /// For each word of each phrase, whether it accepts a folded word.
    private var phrases: [[([UInt8]) -> Bool]] = []

    package init(_ query: String) {
        for (index, part) in query.split(separator: "\"", omittingEmptySubsequences: false).enumerated() {
            for phrase in index.isMultiple(of: 2) ? part.split(whereSeparator: \.isWhitespace) : [part] {
                let bytes: [UInt8] = Array(phrase.utf8)
                let tokens: [Token] = Self.tokens(in: bytes, takesParts: false)
                guard !tokens.isEmpty else { continue }
                phrases.append(tokens.map { Self.test(for: $0.forms, mark: bytes[$0.range.upperBound...].first) })
            }
        }
    }

    private static func test(for forms: [[UInt8]], mark: UInt8?) -> ([UInt8]) -> Bool {
        if mark == .star { return { word in forms.contains { word.starts(with: $0) } } }
        let letterCount: Int = NearWord.letters(of: forms[0]).count
        guard mark == .tilde, letterCount <= NearQuery.letterLimit else { return { forms.contains($0) } }
        var near = NearWord(forms[0], editLimit: letterCount < NearQuery.longWordLetterCount ? 1 : 2)
        return { forms.contains($0) || near.matches($0) }
    }

    private static func tokens(in text: [UInt8], takesParts: Bool) -> [Token] {
        WordReader.words(in: text).map { ($0.range, $0.forms(withParts: takesParts)) }.filter { !$0.forms.isEmpty }
    }

    /// The bytes of all matches, in order; none unless every phrase has one.
    package func matches(in text: [UInt8]) -> [Range<Int>] {
        let tokens: [Token] = Self.tokens(in: text, takesParts: true)
        var found: Set<Range<Int>> = []
        for phrase in phrases {
            let starts: [Int] = tokens.indices.dropLast(phrase.count - 1).filter { start in
                zip(tokens[start...], phrase).allSatisfy { $0.forms.contains(where: $1) }
            }
            if starts.isEmpty { return [] }
            for start in starts {
                found.insert(tokens[start].range.lowerBound..<tokens[start + phrase.count - 1].range.upperBound)
            }
        }
        return found.sorted { ($0.lowerBound, $0.upperBound) < ($1.lowerBound, $1.upperBound) }
    }
}
