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
    package static func register(on connection: OpaquePointer) -> Int32 {
        let (interface, code) = FullTextInterface.of(connection)
        guard code == SQLITE_OK, let interface, let create = interface.pointee.xCreateTokenizer else {
            return code == SQLITE_OK ? SQLITE_ERROR : code
        }
        var tokenizer = fts5_tokenizer(
            xCreate: { _, _, _, made in
                // It has no state, but nothing is not a tokenizer.
                made?.pointee = OpaquePointer(bitPattern: 1)
                return SQLITE_OK
            }, xDelete: { _ in },
            xTokenize: { _, context, flags, text, count, taker in
                guard let taker else { return SQLITE_MISUSE }
                var tokens = WordTokens(
                    output: TokenOutput(context, taker), isQuestion: flags & FTS5_TOKENIZE_QUERY != 0)
                UnsafeRawBufferPointer(start: text, count: text == nil ? 0 : Int(count))
                    .withMemoryRebound(to: UInt8.self) {
                        if tokens.isQuestion { tokens.read(question: $0) } else { WordReader.read($0, &tokens) }
                    }
                tokens.endCharacters()
                return tokens.output.code
            })
        return create(interface, name, nil, &tokenizer, nil)
    }
}

private struct WordTokens: WordTaker {
    var output: TokenOutput
    /// A question has fewer tokens than a text, so that it finds nothing beside what it asks for.
    let isQuestion: Bool
    /// The last character of a script without spaces: its pair with the next one is not known yet.
    private var character: [UInt8] = []
    private var place = 0..<0

    init(output: TokenOutput, isQuestion: Bool) {
        self.output = output
        self.isQuestion = isQuestion
    }

    mutating func take(_ word: FoundWord) {
        endCharacters()
        word.forEachForm(withParts: !isQuestion) { output.send($0, word.place, isColocated: !$1) }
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

    mutating func take(character next: [UInt8], place nextPlace: Range<Int>, continues: Bool) {
        if continues, !character.isEmpty {
            if !isQuestion { output.send(character[...], place) }
            character += next
            output.send(character[...], place, isColocated: !isQuestion)
        } else {
            endCharacters()
        }
        character.removeAll(keepingCapacity: true)
        character += next
        place = nextPlace
    }

    /// Sends the last character of a row.
    mutating func endCharacters() {
        output.send(character[...], place)
        character.removeAll(keepingCapacity: true)
    }
}
