// The tokenizer of databases that others read with any SQLite, which know FTS5's own `unicode61` only.
//
// Such a reader asks for "灯塔" or "strasse" as one word, where the text has a sentence without spaces, or "Straße". So the
// database is written by a tokenizer of the same name: each word of the original stands where it stood, and beside it, at
// the same position, what else people may ask for. A text without any of that gets the same index as ever.

import CSQLite

package enum ReadableTokenizer {
    /// Takes the place of `unicode61` in a connection, for all tables that are opened after it. Returns SQLite's code.
    package static func register(on connection: OpaquePointer) -> Int32 {
        let (interface, code) = FullTextInterface.of(connection)
        guard code == SQLITE_OK, let interface, let create = interface.pointee.xCreateTokenizer,
            let find = interface.pointee.xFindTokenizer
        else { return code == SQLITE_OK ? SQLITE_ERROR : code }
        var original = fts5_tokenizer()
        var context: UnsafeMutableRawPointer?
        let found = find(interface, "unicode61", &context, &original)
        guard found == SQLITE_OK else { return found }
        let owner = Unmanaged.passRetained(OriginalTokenizer(original, context))
        var tokenizer = fts5_tokenizer(
            xCreate: { owner, arguments, count, made in
                guard let owner else { return SQLITE_MISUSE }
                let original = Unmanaged<OriginalTokenizer>.fromOpaque(owner).takeUnretainedValue()
                guard let instance = TokenizerInstance(original, arguments, count) else { return SQLITE_ERROR }
                made?.pointee = OpaquePointer(Unmanaged.passRetained(instance).toOpaque())
                return SQLITE_OK
            },
            xDelete: { instance in
                if let instance { Unmanaged<TokenizerInstance>.fromOpaque(UnsafeRawPointer(instance)).release() }
            },
            xTokenize: { instance, context, flags, text, count, taker in
                guard let instance, let taker else { return SQLITE_MISUSE }
                let tokenizer = Unmanaged<TokenizerInstance>.fromOpaque(UnsafeRawPointer(instance))
                    .takeUnretainedValue()
                return tokenizer.read(text, Int(count), flags, TokenOutput(context, taker))
            })
        return create(interface, "unicode61", owner.toOpaque(), &tokenizer) { owner in
            if let owner { Unmanaged<OriginalTokenizer>.fromOpaque(owner).release() }
        }
    }
}

/// FTS5's own tokenizer.
private final class OriginalTokenizer {
    let functions: fts5_tokenizer
    let context: UnsafeMutableRawPointer?

    init(_ functions: fts5_tokenizer, _ context: UnsafeMutableRawPointer?) {
        self.functions = functions
        self.context = context
    }
}

/// The tokenizer of one table.
private final class TokenizerInstance {
    private let original: OriginalTokenizer
    private let instance: OpaquePointer

    init?(
        _ original: OriginalTokenizer, _ arguments: UnsafeMutablePointer<UnsafePointer<CChar>?>?, _ count: Int32
    ) {
        var instance: OpaquePointer?
        guard original.functions.xCreate?(original.context, arguments, count, &instance) == SQLITE_OK, let instance
        else { return nil }
        self.original = original
        self.instance = instance
    }

    deinit { original.functions.xDelete?(instance) }

    func read(_ text: UnsafePointer<CChar>?, _ count: Int, _ flags: Int32, _ output: TokenOutput) -> Int32 {
        guard let tokenize = original.functions.xTokenize else { return SQLITE_MISUSE }
        guard flags & FTS5_TOKENIZE_DOCUMENT != 0, count > 0 else {
            return tokenize(instance, output.context, flags, text, Int32(count), output.taker)
        }
        var words = OriginalWords()
        let code = withUnsafeMutablePointer(to: &words) { words in
            tokenize(instance, words, flags, text, Int32(count)) { words, _, token, count, start, end in
                guard let words = words?.assumingMemoryBound(to: OriginalWords.self) else { return SQLITE_MISUSE }
                words.pointee.add(UnsafeRawBufferPointer(start: token, count: Int(count)), Int(start)..<Int(end))
                return SQLITE_OK
            }
        }
        guard code == SQLITE_OK else { return code }
        return UnsafeRawBufferPointer(start: text, count: count).withMemoryRebound(to: UInt8.self) { bytes in
            var tokens = ReadableTokens(bytes, words, output)
            WordReader.read(bytes, &tokens)
            return tokens.finish()
        }
    }
}

/// The words that FTS5's own tokenizer finds, in their order.
struct OriginalWords {
    private(set) var ranges: [Range<Int32>] = []
    private var ends: [Int] = []
    private var bytes: [UInt8] = []

    mutating func add(_ word: UnsafeRawBufferPointer, _ range: Range<Int>) {
        ranges.append(Int32(range.lowerBound)..<Int32(range.upperBound))
        bytes += word
        ends.append(bytes.count)
    }

    subscript(index: Int) -> ArraySlice<UInt8> { bytes[(index > 0 ? ends[index - 1] : 0)..<ends[index]] }

    /// The word that a byte of the text belongs to, looked for from `index` on; `index` ends at it or behind the byte.
    func word(at byte: Int, from index: inout Int) -> Int? {
        while index < ranges.count, ranges[index].upperBound <= byte { index += 1 }
        return index < ranges.count && ranges[index].lowerBound <= byte ? index : nil
    }
}
