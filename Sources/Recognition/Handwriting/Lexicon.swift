// The words of a language, their pairs and their spelling, from lists that begin with the most frequent entry.

import Glibc

/// What is known about one language. It takes about 40 MB for English.
package struct Lexicon: Sendable {
    private enum Limits {
        /// The entries of a list that count.
        static let entryCount: Int = 250_000
        /// The words that spelling is learnt from.
        static let spelledCount: Int = 50_000
        /// Zipf's law: an entry weighs its rank plus the offset to the power of minus the exponent.
        static let rankOffset: Float = 3
        static let wordExponent: Float = 1
        static let pairExponent: Float = 0.8
    }

    /// The length of the runs of letters that spelling is learnt from.
    static let gramLength: Int = 5

    /// Each word ends with a space.
    private(set) var words = PrefixTree()
    private(set) var pairs = PrefixTree()
    private(set) var grams = PrefixTree()

    /// - Parameters:
    ///   - words: UTF-8, one entry per line, as in Tesseract's langdata.
    ///   - pairs: the same with two words on each line.
    package init(words wordList: [UInt8], pairs pairList: [UInt8]) {
        let padding = [Symbol](repeating: .wordStart, count: Self.gramLength - 1)
        Self.eachEntry(of: wordList) { rank, runs in
            for word in runs {
                words.add(word, weight: powf(Float(rank) + Limits.rankOffset, -Limits.wordExponent))
                guard rank < Limits.spelledCount else { continue }
                let padded: [Symbol] = padding + word
                for start in padded.indices { grams.add(padded[start...].prefix(Self.gramLength), weight: 1) }
            }
        }
        Self.eachEntry(of: pairList) { rank, runs in
            for (first, second) in zip(runs, runs.dropFirst()) {
                pairs.add(first + second, weight: powf(Float(rank) + Limits.rankOffset, -Limits.pairExponent))
            }
        }
        words.pack()
        pairs.pack()
        grams.pack()
    }

    /// Calls `take` with the number of each line and its runs of letters, each followed by a space.
    static func eachEntry(of list: [UInt8], _ take: (Int, [ArraySlice<Symbol>]) -> Void) {
        var (rank, isValid): (Int, Bool) = (0, true)
        var (symbols, ends): ([Symbol], [Int]) = ([], [0])
        var (bytes, decoder) = ((list + [UInt8(ascii: "\n")]).makeIterator(), UTF8())
        while rank < Limits.entryCount {
            var symbol: Symbol?
            var isEnd: Bool = false
            switch decoder.decode(&bytes) {
            case .emptyInput: return
            case .error: isValid = false
            case .scalarValue(let scalar):
                (symbol, isEnd) = (Symbol.of(scalar), scalar == "\n")
                // Langdata has a question mark for each digit, and copies of its words with ligatures.
                if scalar == "?" || symbol == nil && scalar.properties.isAlphabetic { isValid = false }
            }
            if let symbol, symbol.isLetter {
                symbols.append(symbol)
            } else if symbols.count > ends[ends.count - 1] {
                symbols.append(.space)
                ends.append(symbols.count)
            }
            guard isEnd else { continue }
            if isValid { take(rank, zip(ends, ends.dropFirst()).map { symbols[$0..<$1] }) }
            symbols.removeAll(keepingCapacity: true)
            ends.removeLast(ends.count - 1)
            (rank, isValid) = (rank + 1, true)
        }
    }
}
