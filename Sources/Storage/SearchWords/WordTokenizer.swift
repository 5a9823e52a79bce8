// The tokenizer of the node's own index, for texts and for questions alike.
//
// Text without spaces is kept as its characters, and as the pairs of neighbours: a question of several characters is a phrase
// of pairs, which are far rarer than single ones.

import CSQLite
import SystemSupport

package enum WordTokenizer {
    /// In `CREATE VIRTUAL TABLE … USING fts5(…, tokenize = 'page_words')`.
    package static let name = "page_words"

    /// Begins and ends a list of synonyms: ASCII's unit separator, which `NearQuery` removes from what users type.
    static let synonymMark: UInt8 = 0x1F

    /// What stands behind a word in a quoted string of a question so that these words of an index match in its place, too.
    static func synonyms(_ words: [[UInt8]]) -> [UInt8] {
        words.isEmpty ? [] : [synonymMark] + words.joined(separator: [UInt8(ascii: " ")]) + [synonymMark]
    }

    /// Makes the tokenizer known to a connection. Returns SQLite's code.
    ///
    /// - Parameters:
    ///   - recent: is told the words of each text that the connection indexes. Scripts without spaces have none.
    ///   - extra: is asked about each of those words.
    package static func register(
        on connection: OpaquePointer, noting recent: RecentWords? = nil, adding extra: ExtraTokens? = nil
    ) -> Int32 {
        let (interface, code) = FullTextInterface.of(connection)
        guard code == SQLITE_OK, let interface, let create = interface.pointee.xCreateTokenizer else {
            return code == SQLITE_OK ? SQLITE_ERROR : code
        }
        var tokenizer = fts5_tokenizer(
            xCreate: { state, _, _, made in
                made?.pointee = OpaquePointer(state)
                return SQLITE_OK
            }, xDelete: { _ in },
            xTokenize: { state, context, flags, text, count, taker in
                guard let state, let taker else { return SQLITE_MISUSE }
                let own = Unmanaged<TokenizerState>.fromOpaque(UnsafeRawPointer(state)).takeUnretainedValue()
                var tokens = WordTokens(
                    output: TokenOutput(context, taker), isQuestion: flags & FTS5_TOKENIZE_QUERY != 0,
                    state: flags == FTS5_TOKENIZE_DOCUMENT ? own : nil)
                UnsafeRawBufferPointer(start: text, count: text == nil ? 0 : Int(count))
                    .withMemoryRebound(to: UInt8.self) {
                        if tokens.isQuestion { tokens.read(question: $0) } else { WordReader.read($0, &tokens) }
                    }
                tokens.endCharacters()
                return tokens.output.code
            })
        let state = Unmanaged.passRetained(TokenizerState(recent: recent, extra: extra))
        let status = create(interface, name, state.toOpaque(), &tokenizer) { state in
            if let state { Unmanaged<TokenizerState>.fromOpaque(state).release() }
        }
        if status != SQLITE_OK { state.release() }
        return status
    }
}

/// Belongs to a connection.
private final class TokenizerState {
    let recent: RecentWords?
    let extra: ExtraTokens?

    init(recent: RecentWords?, extra: ExtraTokens?) { (self.recent, self.extra) = (recent, extra) }
}

private struct WordTokens: WordTaker {
    var output: TokenOutput
    /// A question has fewer tokens than a text, so that it finds nothing beside what it asks for.
    let isQuestion: Bool
    private let state: TokenizerState?
    /// The last character of a script without spaces: its pair with the next one is not known yet.
    private var character: [UInt8] = []
    private var range = 0..<0

    init(output: TokenOutput, isQuestion: Bool, state: TokenizerState?) {
        self.output = output
        self.isQuestion = isQuestion
        self.state = state
    }

    mutating func take(_ word: FoundWord) {
        endCharacters()
        word.forEachForm(withParts: !isQuestion) { form, isFirst in
            output.send(form, word.range, isColocated: !isFirst)
            state?.recent?.note(form)
        }
        for token in state?.extra?.source?(word) ?? [] {
            output.send(token[...], word.range, isColocated: true)
            if token.first == ExtraTokens.uncertainMark { token.withUnsafeBytes { state?.recent?.note($0) } }
        }
    }

    /// Reads a question, in which lists of `WordTokenizer.synonyms` may follow words.
    mutating func read(question text: UnsafeBufferPointer<UInt8>) {
        let pieces = text.split(separator: WordTokenizer.synonymMark, omittingEmptySubsequences: false)
        for (index, piece) in pieces.enumerated() {
            if index.isMultiple(of: 2) {
                WordReader.read(UnsafeBufferPointer(rebasing: piece), &self)
                endCharacters()
            } else {
                for word in Array(piece).split(separator: UInt8(ascii: " ")) {
                    output.send(word, 0..<0, isColocated: true)
                }
            }
        }
    }

    mutating func take(character next: [UInt8], range nextRange: Range<Int>, continues: Bool) {
        if continues, !character.isEmpty {
            if !isQuestion { output.send(character[...], range) }
            character += next
            output.send(character[...], range, isColocated: !isQuestion)
        } else {
            endCharacters()
        }
        character.removeAll(keepingCapacity: true)
        character += next
        range = nextRange
    }

    /// Sends the last character of a row.
    mutating func endCharacters() {
        guard !character.isEmpty else { return }
        output.send(character[...], range)
        character.removeAll(keepingCapacity: true)
    }
}
