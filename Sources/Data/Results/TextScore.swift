// How far a recognised text is from its transcription. `plan --truth` and `make bench` both score with this
// (docs/guides/cost.md#measure-accuracy-on-your-own-pages).

import ClusterModel
import SystemSupport

/// The accuracy of one page, or of several together.
package struct TextScore: Hashable, Sendable {
    /// How many of a transcription's words of one kind the text has, wherever they stand.
    package struct Recall: Hashable, Sendable {
        package let found: Int
        package let wanted: Int

        /// 0...1; nil if the transcription has none.
        package var share: Double? { wanted > 0 ? Double(found) / Double(wanted) : nil }
    }

    /// Edit distance divided by the length of the transcription, 0...1. Of several pages, the mean.
    package let characterErrorRate: Double
    package let wordErrorRate: Double
    /// 1 − F1 of the two bags of words: errors without regard to order, 0...1.
    package let unorderedErrorRate: Double
    package let words: Recall
    package let surnames: Recall
    package let numbers: Recall

    /// Compares in NFC and modern letter forms, with one kind of hyphen, and with runs of white space as one space.
    /// Takes time in proportion to the product of the lengths.
    package init(truth: String, text: String) {
        let (truth, text): (String, String) = (Self.modernised(truth), Self.modernised(text))
        let (wanted, read): ([Substring], [Substring]) = (Self.spaced(truth), Self.spaced(text))
        characterErrorRate = Self.errorRate(
            Array(wanted.joined(separator: " ").unicodeScalars), Array(read.joined(separator: " ").unicodeScalars))
        wordErrorRate = Self.errorRate(wanted, read)
        let tokens: [Token] = Token.all(in: truth)
        let found: [String] = Token.all(in: text).map(\.key)
        words = Self.recall(tokens.map(\.key), in: found)
        surnames = Self.recall(Self.surnames(tokens), in: found)
        numbers = Self.recall(Self.numbers(truth), in: Self.numbers(text))
        let total: Int = tokens.count + found.count
        unorderedErrorRate = total == 0 ? 0 : 1 - 2 * Double(words.found) / Double(total)
    }

    /// The mean of the pages' error rates, and the sums of what was found. Nil without pages.
    package init?(of pages: [TextScore]) {
        guard !pages.isEmpty else { return nil }
        func mean(_ rate: (TextScore) -> Double) -> Double { pages.reduce(0) { $0 + rate($1) } / Double(pages.count) }
        func sum(_ recall: (TextScore) -> Recall) -> Recall {
            Recall(found: pages.reduce(0) { $0 + recall($1).found }, wanted: pages.reduce(0) { $0 + recall($1).wanted })
        }
        characterErrorRate = mean(\.characterErrorRate)
        wordErrorRate = mean(\.wordErrorRate)
        unorderedErrorRate = mean(\.unorderedErrorRate)
        (words, surnames, numbers) = (sum(\.words), sum(\.surnames), sum(\.numbers))
    }

    /// Members of a JSON object.
    package var members: [(String, JSONValue)] {
        func share(_ recall: Recall) -> JSONValue { recall.share.map(JSONValue.double) ?? .null }
        return [
            ("character_error_rate", .double(characterErrorRate)), ("word_error_rate", .double(wordErrorRate)),
            ("unordered_word_error_rate", .double(unorderedErrorRate)), ("words_found", share(words)),
            ("surnames_found", share(surnames)), ("numbers_found", share(numbers)),
        ]
    }

    /// Models and transcribers differ in whether they keep these forms, and neither is wrong.
    private static let modernForms: [Unicode.Scalar: Unicode.Scalar] = [
        "ſ": "s", "ꝛ": "r", "\u{364}": "\u{308}", "⸗": "-", "⹀": "-", "\u{2010}": "-", "\u{2011}": "-",
    ]

    private static func modernised(_ text: String) -> String {
        // A soft hyphen is visible only at the end of a word.
        let scalars = zip(text.unicodeScalars, (text + " ").unicodeScalars.dropFirst()).filter {
            $0 != "\u{AD}" || $1.properties.isWhitespace
        }
        return String(String.UnicodeScalarView(scalars.map { modernForms[$0.0] ?? $0.0 })).normalised(.nfc)
    }

    private static func spaced(_ text: String) -> [Substring] {
        func isHyphen(_ mark: Unicode.Scalar) -> Bool { LineEndHyphen.values.contains(mark.value) || mark == "–" }
        // Transcribers mark a divided word in many ways.
        return text.unicodeScalars.split(whereSeparator: \.properties.isWhitespace).map { word in
            let marks: Int = word.reversed().prefix(while: isHyphen).count
            return marks == 0 || marks == word.count ? Substring(word) : Substring(word.dropLast(marks)) + "-"
        }
    }

    /// At most 1, so that specks on an almost empty page do not outweigh all other pages.
    private static func errorRate<Symbol: Hashable>(_ truth: [Symbol], _ text: [Symbol]) -> Double {
        min(1, Double(EditDistance.between(truth, text)) / Double(max(1, truth.count)))
    }

    private static func recall(_ wanted: [String], in read: [String]) -> Recall {
        var left: [String: Int] = read.reduce(into: [:]) { $0[$1, default: 0] += 1 }
        var found: Int = 0
        for word in wanted where left[word, default: 0] > 0 {
            left[word, default: 0] -= 1
            found += 1
        }
        return Recall(found: found, wanted: wanted.count)
    }

    private static func numbers(_ text: String) -> [String] {
        text.unicodeScalars.split { $0.properties.generalCategory != .decimalNumber }.map(String.init)
    }

    /// Capitalised words of three letters or more that the page never has in lower case. One that starts a sentence counts
    /// only before a comma or a tab, as in "Abbott, John". Given names, places and German nouns count too.
    private static func surnames(_ tokens: [Token]) -> [String] {
        let ordinary = Set(tokens.filter { !$0.isCapitalised }.map(\.key))
        return tokens.indices.filter { index in
            let token: Token = tokens[index]
            guard token.isCapitalised, token.text.count >= 3, !ordinary.contains(token.key) else { return false }
            let startsSentence: Bool = index == 0 || tokens[index - 1].endsSentence
            return !startsSentence || token.gap.contains { $0 == "," || $0 == "\t" }
        }.map { tokens[$0].key }
    }
}

/// A run of letters, marks and digits.
private struct Token {
    var text: String = ""
    /// What follows it, up to the next token.
    var gap: [Unicode.Scalar] = []

    var key: String { text.lowercased() }
    var isCapitalised: Bool { text.unicodeScalars.first?.properties.isUppercase ?? false }

    /// The full stop of an initial or a title, as in "J." or "Mrs.", does not.
    var endsSentence: Bool {
        gap.contains { $0 == "!" || $0 == "?" } || gap.contains(".") && !(isCapitalised && text.count <= 3)
    }

    static func all(in text: String) -> [Token] {
        var tokens: [Token] = []
        for scalar in text.unicodeScalars {
            if isOfWord(scalar) {
                if tokens.last?.gap.isEmpty != true { tokens.append(Token()) }
                tokens[tokens.count - 1].text.unicodeScalars.append(scalar)
            } else if !tokens.isEmpty {
                tokens[tokens.count - 1].gap.append(scalar)
            }
        }
        return tokens
    }

    private static func isOfWord(_ scalar: Unicode.Scalar) -> Bool {
        let properties: Unicode.Scalar.Properties = scalar.properties
        return properties.isAlphabetic || properties.numericType != nil || properties.generalCategory == .nonspacingMark
    }
}

/// Levenshtein distance by bit vectors: Myers, "A fast bit-vector algorithm for approximate string matching based on dynamic
/// programming" (1999), in blocks of 64 rows.
package enum EditDistance {
    /// The fewest insertions, deletions and replacements that turn one sequence into the other.
    package static func between<Symbol: Hashable>(_ first: [Symbol], _ second: [Symbol]) -> Int {
        var numbers: [Symbol: Int] = [:]
        func number(_ symbol: Symbol) -> Int {
            if let known = numbers[symbol] { return known }
            numbers[symbol] = numbers.count
            return numbers.count - 1
        }
        let (rows, columns): ([Int], [Int]) = (first.map(number), second.map(number))
        return between(rows, columns, symbolCount: numbers.count)
    }

    private static func between(_ rows: [Int], _ columns: [Int], symbolCount: Int) -> Int {
        // Along the last row so far: by how much each cell exceeds the one to its left.
        var steps = [Int8](repeating: 1, count: columns.count)
        var positionMasks = [UInt64](repeating: 0, count: symbolCount)
        for start in stride(from: 0, to: rows.count, by: UInt64.bitWidth) {
            let block: ArraySlice<Int> = rows[start...].prefix(UInt64.bitWidth)
            for (bit, symbol) in block.enumerated() { positionMasks[symbol] |= 1 << UInt64(bit) }
            let last: UInt64 = 1 << UInt64(block.count - 1)
            // The rows whose cell in this column is one more, and one less, than the cell above.
            var (more, less): (UInt64, UInt64) = (.max, 0)
            for column in columns.indices {
                let (risesAbove, fallsAbove): (UInt64, UInt64) = (steps[column] > 0 ? 1 : 0, steps[column] < 0 ? 1 : 0)
                let vertical: UInt64 = positionMasks[columns[column]] | less
                let equal: UInt64 = positionMasks[columns[column]] | fallsAbove
                let horizontal: UInt64 = (((equal & more) &+ more) ^ more) | equal
                var (rises, falls): (UInt64, UInt64) = (less | ~(horizontal | more), more & horizontal)
                steps[column] = rises & last != 0 ? 1 : falls & last != 0 ? -1 : 0
                (rises, falls) = (rises << 1 | risesAbove, falls << 1 | fallsAbove)
                (more, less) = (falls | ~(vertical | rises), rises & vertical)
            }
            for symbol in block { positionMasks[symbol] = 0 }
        }
        return steps.reduce(rows.count) { $0 + Int($1) }
    }
}
