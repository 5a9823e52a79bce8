// The probability of a text, character by character: a mixture of word pairs, words, the user's words and a model of
// spelling for all others. Numbers and punctuation have fixed costs.

import Glibc

/// A lexicon with the words of one collection.
package struct LanguageModel: Sendable {
    /// What the text so far means for the next character.
    struct State {
        /// The logarithm of the probability of all before the unfinished word, and that with the word.
        fileprivate var settled: Float = 0
        fileprivate(set) var score: Float = 0
        fileprivate var last: Symbol = .space
        /// The unfinished word in each tree, and in that of pairs behind the word before it.
        fileprivate var word: PrefixTree.Node = PrefixTree.root
        fileprivate var name: PrefixTree.Node = PrefixTree.root
        fileprivate var first: PrefixTree.Node = PrefixTree.root
        fileprivate var second: PrefixTree.Node = PrefixTree.absent
        /// The weight of all pairs that begin with the word before.
        fileprivate var pairWeight: Float = 0
        /// The probability of the unfinished word's spelling, and its last letters as contexts of each length.
        fileprivate var spelling: Float = 1
        fileprivate var contexts = SIMD8<PrefixTree.Node>()
    }

    private enum Weights {
        /// The shares of the words that are in no list, that the word before predicts, and that are the user's.
        static let unknown: Float = 0.05
        static let pair: Float = 0.5
        static let name: Float = 0.02
        /// The probability of a letter that the lexicon has never seen.
        static let unseenLetter: Float = 0.04
        /// Negative logarithms of probabilities: of a number's first digit and of each further one, of common
        /// punctuation and of other signs, and of a change between letters and digits.
        static let number: Float = 6
        static let digit: Float = 2.3
        static let punctuation: Float = 3.5
        static let sign: Float = 8
        static let mixture: Float = 3
    }

    private let lexicon: Lexicon
    private var names = PrefixTree()
    /// At the start of a line.
    private(set) var start = State()

    /// - Parameter names: words to expect, such as a collection's surnames, one per line.
    package init(_ lexicon: Lexicon, names: String = "") {
        self.lexicon = lexicon
        Lexicon.eachEntry(of: Array(names.utf8)) { _, runs in
            for word in runs { self.names.add(word, weight: 1) }
        }
        for length in 1..<Lexicon.gramLength {
            start.contexts[length] = lexicon.grams.child(of: start.contexts[length - 1], .wordStart)
        }
    }

    /// The state after one more character.
    func state(after symbol: Symbol, _ before: State) -> State {
        var state: State = before
        if symbol.isLetter {
            if before.last.isDigit { state.settled -= Weights.mixture }
            spell(symbol, &state)
        } else {
            if before.last.isLetter {
                spell(.space, &state)
                let (score, first) = (state.score, state.first)
                state = start
                (state.settled, state.second, state.pairWeight) = (score, first, lexicon.pairs.weight(of: first))
            }
            if symbol != .space { (state.second, state.pairWeight) = (PrefixTree.absent, 0) }
            state.settled -= cost(of: symbol, after: before.last)
            state.score = state.settled
        }
        state.last = symbol
        return state
    }

    /// Whether the lexicon or the user has all runs of letters in a word.
    func knows(_ word: String) -> Bool {
        word.unicodeScalars.map { Symbol.of($0) ?? .space }.split { !$0.isLetter }.allSatisfy { run in
            [lexicon.words, names].contains { tree in
                (run + [.space]).reduce(PrefixTree.root) { tree.child(of: $0, $1) } != PrefixTree.absent
            }
        }
    }

    private func cost(of symbol: Symbol, after last: Symbol) -> Float {
        guard symbol.isDigit else {
            return symbol == .space ? 0 : ".,'-".utf8.contains(symbol) ? Weights.punctuation : Weights.sign
        }
        return last.isDigit ? Weights.digit : Weights.number + (last.isLetter ? Weights.mixture : 0)
    }

    private func spell(_ symbol: Symbol, _ state: inout State) {
        // Witten-Bell interpolation, from the shortest context to the longest.
        var (chance, contexts) = (Weights.unseenLetter, state.contexts)
        for length in 0..<Lexicon.gramLength {
            let context: PrefixTree.Node = state.contexts[length]
            let (next, kinds) = (lexicon.grams.child(of: context, symbol), lexicon.grams.childCount(of: context))
            if kinds > 0 {
                chance = (lexicon.grams.weight(of: next) + kinds * chance) / (lexicon.grams.weight(of: context) + kinds)
            }
            contexts[length + 1] = next
        }
        (state.contexts, state.spelling) = (contexts, state.spelling * chance)
        (state.word, state.name) = (lexicon.words.child(of: state.word, symbol), names.child(of: state.name, symbol))
        state.first = lexicon.pairs.child(of: state.first, symbol)
        state.second = lexicon.pairs.child(of: state.second, symbol)
        var share: Float =
            (1 - Weights.unknown) * lexicon.words.share(of: state.word) + Weights.unknown * state.spelling
        if state.pairWeight > 0 {
            share += Weights.pair * (lexicon.pairs.weight(of: state.second) / state.pairWeight - share)
        }
        state.score = state.settled + logf(share + Weights.name * names.share(of: state.name) + .leastNormalMagnitude)
    }
}
