// Reads the `~` in a query, which FTS5 does not know (docs/guides/search.md#near-matches).
//
// Each `~` is moved behind its word and into quotes, where FTS5 takes it for punctuation. It is then replaced by the word's
// near words, as synonyms for `WordTokenizer`. So it works wherever a word can stand: in phrases, in NEAR and behind NOT.
// In a name search, each word that can be a name is treated as if it had a `~`.

/// A query, and the words in it that ask for near matches.
package struct NearQuery: Sendable {
    /// A word with a `~`.
    package struct Word: Hashable, Sendable {
        /// As it was typed.
        package let text: String
        /// Folded, and with its umlauts spelled out if it has any.
        package let forms: [[UInt8]]
        package let editLimit: Int
        /// Whether it is in the right operand of a NOT.
        package let isExcluded: Bool
        /// Whether the query states the limit, so that every word within it matches, however certain its reading is.
        package let hasStatedLimit: Bool
        /// Whether names with the same sounds match, and the folded variants that were listed for it.
        let isName: Bool
        let variants: [[UInt8]]
    }

    /// Words of at least so many letters may have two edits.
    package static let longWordLetterCount: Int = 8
    package static let greatestEditLimit: Int = 2
    /// Words of one query that are matched approximately, and the letters of each.
    package static let wordLimit: Int = 16
    package static let letterLimit: Int = 64
    /// Suggestions for shorter words would be arbitrary.
    static let shortestLoosenedWord: Int = 3
    /// A single letter is an initial.
    private static let shortestName: Int = 2

    /// The query in the syntax of FTS5, with each `~` in quotes. Empty if it has no word, or is refused.
    package let text: String
    /// Why the query cannot be answered.
    package let refusal: String?
    /// A sentence for each operator that is out of place.
    package let warnings: [String]
    package private(set) var words: [Word] = []
    /// For each `~` that is not applied as written, a sentence that says so.
    package private(set) var gaps: [String] = []
    /// The bytes of each `~` with its number, and the index of its word if it is applied.
    private var marks: [(range: Range<Int>, word: Int?)] = []

    /// - Parameter nameVariants: makes it a name search. Each is a line for `NameVariants`.
    package init(_ query: String, nameVariants: [String]? = nil) {
        let parsed = QueryParser(query)
        (text, warnings, refusal) = (parsed.text, Set(parsed.warnings).sorted(), parsed.refusal)
        let bytes: [UInt8] = Array(text.utf8)
        let excluded: [Range<Int>] = QueryText.exclusions(in: bytes)
        for word in QueryWord.all(in: bytes) {
            let typed = String(decoding: bytes[word.range], as: UTF8.self)
            let isExcluded: Bool = excluded.contains { $0.overlaps(word.range) }
            // Operators are outside the quotes.
            let isName: Bool =
                nameVariants != nil && !isExcluded && !word.isPrefix && word.letterCount >= Self.shortestName
                && typed.contains(where: \.isLetter)
                && !bytes[..<word.range.lowerBound].count { $0 == .quote }.isMultiple(of: 2)
            guard let mark = word.mark ?? (isName ? NearMark(behind: word.range) : nil) else { continue }
            if let obstacle = obstacle(to: word) {
                gaps.append("'\(typed.prefix(Self.letterLimit))' was matched exactly, because \(obstacle)")
                marks.append((mark.range, nil))
                continue
            }
            let wanted: Int = mark.editCount ?? word.usualEditLimit
            if wanted > Self.greatestEditLimit {
                gaps.append("'\(typed)' was matched within \(Self.greatestEditLimit) edits, the most that ~ allows")
            }
            let variants: [[UInt8]] = isName ? NameVariants.variants(of: word.forms, in: nameVariants ?? []) : []
            if variants.count > NameVariants.limit {
                gaps.append("only the first \(NameVariants.limit) variants of '\(typed)' were searched for")
            }
            marks.append((mark.range, words.count))
            words.append(
                Word(
                    text: typed, forms: word.forms, editLimit: min(wanted, Self.greatestEditLimit),
                    isExcluded: isExcluded, hasStatedLimit: mark.editCount != nil, isName: isName,
                    variants: Array(variants.prefix(NameVariants.limit))))
        }
    }

    /// Whether the query has a `~`.
    package var hasMarks: Bool { !marks.isEmpty }

    /// The query without any `~`.
    package var exact: String { pattern(synonyms: []) }

    /// The query for FTS5.
    ///
    /// - Parameter synonyms: for each of `words`, the words of an index that may stand for it.
    package func pattern(synonyms: [[[UInt8]]]) -> String {
        var bytes: [UInt8] = Array(text.utf8)
        for (range, word) in marks.reversed() {
            let others: [[UInt8]] = word.flatMap { synonyms.dropFirst($0).first } ?? []
            bytes.replaceSubrange(range, with: WordTokenizer.synonyms(others))
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// A query with a `~` behind each word that may have been misread; nil if it has no further such word.
    package static func loosened(_ query: String) -> String? {
        var bytes: [UInt8] = Array(query.utf8)
        let near = NearQuery(query)
        let parsed: [UInt8] = Array(near.text.utf8)
        let excluded: [Range<Int>] = QueryText.exclusions(in: parsed)
        let fixed: [ArraySlice<UInt8>] = QueryWord.all(in: parsed)
            .filter { $0.mark != nil || excluded.contains(where: $0.range.overlaps) }.map { parsed[$0.range] }
        let loose: [QueryWord] = QueryWord.all(in: bytes).filter { word in
            let typed = String(decoding: bytes[word.range], as: UTF8.self)
            let next: Character =
                String(decoding: bytes[word.range.upperBound...].prefix(4), as: UTF8.self).first ?? " "
            return (next.isWhitespace || "\"“”«»),.".contains(next)) && !word.isPrefix
                && !fixed.contains(bytes[word.range])
                && (shortestLoosenedWord...letterLimit).contains(word.letterCount) && typed.contains(where: \.isLetter)
                && !["AND", "NOT", "NEAR"].contains(typed)
        }
        let kept: ArraySlice<QueryWord> = loose.prefix(max(0, wordLimit - near.words.count))
        for word in kept.reversed() {
            let endsInDot: Bool = bytes[word.range.upperBound...].prefix { $0 > .space }.elementsEqual(".".utf8)
            bytes.insert(.tilde, at: word.range.upperBound + (endsInDot ? 1 : 0))
        }
        return kept.isEmpty ? nil : String(decoding: bytes, as: UTF8.self)
    }

    /// A query in which each `~` states its edit limit; nil if they all do.
    package static func withStatedLimits(_ query: String) -> String? {
        var bytes: [UInt8] = Array(query.utf8)
        for word in QueryWord.all(in: bytes).reversed() {
            guard let mark = word.mark, mark.editCount == nil, !bytes[mark.range.lowerBound - 1].isDigit else {
                continue
            }
            bytes.insert(contentsOf: String(word.usualEditLimit).utf8, at: mark.range.upperBound)
        }
        return bytes.count == query.utf8.count ? nil : String(decoding: bytes, as: UTF8.self)
    }

    private func obstacle(to word: QueryWord) -> String? {
        if word.forms.isEmpty { return "~ does not apply to scripts without spaces" }
        if word.isPrefix { return "~ does not apply to a prefix" }
        if word.letterCount > Self.letterLimit { return "~ applies to words of up to \(Self.letterLimit) letters" }
        return words.count < Self.wordLimit ? nil : "~ applies to \(Self.wordLimit) words of a query"
    }
}

/// `~` at the end of a word, and the number of edits if one follows it. In `10~20` and `a~b` it is punctuation.
struct NearMark {
    let range: Range<Int>
    let editCount: Int?

    /// The one that a name search implies.
    init(behind word: Range<Int>) { (range, editCount) = (word.upperBound..<word.upperBound, nil) }

    init?(at index: Int, in bytes: [UInt8]) {
        guard index > 0, bytes[index] == .tilde else { return nil }
        let behind: ArraySlice<UInt8> = bytes[(index + 1)...].prefix(while: QueryText.isBare)
        guard behind.isEmpty || behind.allSatisfy(\.isDigit) && !bytes[index - 1].isDigit else { return nil }
        range = index..<index + 1 + behind.count
        editCount = behind.isEmpty ? nil : Int(String(decoding: behind, as: UTF8.self)) ?? .max
    }
}

/// A word of a query, or one character of a script without spaces.
struct QueryWord {
    let range: Range<Int>
    /// None for such a character.
    let forms: [[UInt8]]
    var mark: NearMark?
    var isPrefix: Bool = false

    var letterCount: Int { forms.first?.count { $0 & 0xC0 != 0x80 } ?? 0 }
    var usualEditLimit: Int { letterCount < NearQuery.longWordLetterCount ? 1 : 2 }

    /// The words of a query, without the numbers of its marks.
    static func all(in bytes: [UInt8]) -> [QueryWord] {
        var rest: ArraySlice<QueryWord> = WordReader.words(in: bytes).map { word in
            let forms: [[UInt8]] = [word.folded] + [word.spelledOut].filter { !$0.isEmpty }
            return QueryWord(range: word.range, forms: word.isCharacter ? [] : forms)
        }[...]
        var words: [QueryWord] = []
        while var word = rest.popFirst() {
            func punctuation(from start: Int) -> ArraySlice<UInt8> {
                bytes[start..<max(start, rest.first?.range.lowerBound ?? bytes.count)].prefix { $0 > .space }
            }
            word.mark = punctuation(from: word.range.upperBound).firstIndex(of: .tilde).flatMap {
                NearMark(at: $0, in: bytes)
            }
            if let mark = word.mark { rest = rest.drop { $0.range.lowerBound < mark.range.upperBound } }
            word.isPrefix = punctuation(from: word.range.upperBound).contains(.star)
            words.append(word)
        }
        return words
    }
}

extension UInt8 {
    static let space = UInt8(ascii: " ")
    static let quote = UInt8(ascii: "\"")
    static let star = UInt8(ascii: "*")
    static let tilde = UInt8(ascii: "~")

    var isDigit: Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(self) }
}
