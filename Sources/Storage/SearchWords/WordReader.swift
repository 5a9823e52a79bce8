// Finds the words of a text: the one rule that the node's index and the databases of exports share.
//
// A word that is parted at a line's end is one word, or two that know their compound where the hyphen may be the author's.
// In scripts without spaces each character comes by itself, and says whether it belongs to the one before it.

import SystemSupport

/// A word as it stands in an index. One value is used for all words of a text.
struct FoundWord {
    /// Folded: "strasse", "muller".
    var folded: [UInt8] = []
    /// The same with ä as ae, and so on: "mueller". Empty where there is nothing of that kind.
    var spelledOut: [UInt8] = []
    /// Whether it has signs that are read with the letter before them.
    var hasMarks = false
    /// Where lines end within it: lengths of both forms.
    var lineEnds: [(folded: Int, spelledOut: Int)] = []
    /// What it spells with a neighbour across a hyphen at a line's end, in both forms: "macdonald" for either word of
    /// "Mac-Donald". They remain two words, so that "Anglo-Saxon" is found as a phrase.
    var compounds: [[UInt8]] = []
    /// Its bytes in the text.
    var range = 0..<0
    /// Whether it is one character of a script without spaces. Only `WordReader.words` gives those as words.
    var isCharacter = false

    /// Gives its forms, none of them empty; `isFirst` for the folded one.
    ///
    /// - Parameter withParts: also `compounds` and the parts between line ends. Whether a hyphen there was the printer's or
    ///   the author's is not known, so "well-known" is found by its parts as well.
    func forEachForm(withParts: Bool, _ take: (_ form: UnsafeRawBufferPointer, _ isFirst: Bool) -> Void) {
        func give(_ form: ArraySlice<UInt8>) { if !form.isEmpty { form.withUnsafeBytes { take($0, false) } } }
        if !folded.isEmpty { folded.withUnsafeBytes { take($0, true) } }
        if !spelledOut.isEmpty { give(spelledOut[...]) }
        if withParts { for compound in compounds { give(compound[...]) } }
        guard withParts, !lineEnds.isEmpty else { return }
        var start: (folded: Int, spelledOut: Int) = (0, 0)
        for end in lineEnds + [(folded.count, spelledOut.count)] {
            give(folded[start.folded..<end.folded])
            if !spelledOut.isEmpty { give(spelledOut[start.spelledOut..<end.spelledOut]) }
            start = end
        }
    }

    /// What `forEachForm` gives.
    func forms(withParts: Bool) -> [[UInt8]] {
        var forms: [[UInt8]] = []
        forEachForm(withParts: withParts) { form, _ in forms.append(Array(form)) }
        return forms
    }

    /// The forms of this word and the next as one.
    fileprivate func forms(with next: FoundWord) -> [[UInt8]] {
        guard !spelledOut.isEmpty || !next.spelledOut.isEmpty else { return [folded + next.folded] }
        return [folded + next.folded, [self, next].flatMap { $0.spelledOut.isEmpty ? $0.folded : $0.spelledOut }]
    }

    fileprivate mutating func begin() {
        folded.removeAll(keepingCapacity: true)
        spelledOut.removeAll(keepingCapacity: true)
        lineEnds.removeAll(keepingCapacity: true)
        hasMarks = false
    }

    /// Adds a letter whose folded form begins at `start`.
    fileprivate mutating func spell(_ value: UInt32, from start: Int) {
        if let spelled = CharacterTable.spelledOut(value) {
            if spelledOut.isEmpty { spelledOut += folded[..<start] }
            spelled.withUTF8Buffer { spelledOut.append(contentsOf: $0) }
        } else if !spelledOut.isEmpty {
            spelledOut += folded[start...]
        }
    }

    fileprivate mutating func endLine() {
        lineEnds.append((folded.count, spelledOut.isEmpty ? folded.count : spelledOut.count))
    }
}

/// Takes the words of a text in their order.
protocol WordTaker {
    mutating func take(_ word: FoundWord)
    /// - Parameters:
    ///   - character: folded, with the marks that are read with it.
    ///   - range: its bytes in the text.
    ///   - continues: whether nothing but the end of a line, or a space that means nothing, is between it and the
    ///     last one.
    mutating func take(character: [UInt8], range: Range<Int>, continues: Bool)
}

extension [FoundWord]: WordTaker {
    mutating func take(_ word: FoundWord) { append(word) }

    mutating func take(character: [UInt8], range: Range<Int>, continues: Bool) {
        append(FoundWord(folded: character, range: range, isCharacter: true))
    }
}

/// Reads the words of UTF-8 text. What is none ends a word.
struct WordReader {
    private let text: UnsafeBufferPointer<UInt8>
    private let table = CharacterTable.shared
    private var position = 0
    /// Whether the next character without spaces belongs to the last one.
    private var continues = false
    private var wasHangul = false

    /// Spaces and line ends between the parts of a word.
    private static let longestGap = 64
    private static let hyphens: Set<UInt32> = LineEndHyphen.values

    private init(_ text: UnsafeBufferPointer<UInt8>) { self.text = text }

    static func read<Taker: WordTaker>(_ text: UnsafeBufferPointer<UInt8>, _ taker: inout Taker) {
        var reader = WordReader(text)
        var word = FoundWord()
        var shared: [[UInt8]] = []
        while reader.position < text.count {
            let (value, count) = reader.character(at: reader.position)
            switch reader.table.kind(value) {
            case .separator:
                reader.passSeparator(value)
                reader.position += count
            case .ignored, .mark: reader.position += count
            case .letter:
                let next: Int? = reader.readWord(&word)
                word.compounds = shared
                shared = next.map { word.forms(with: reader.word(at: $0)) } ?? []
                if !shared.isEmpty { word.compounds += shared }
                reader.continues = false
                taker.take(word)
            case .unspaced:
                if reader.wasHangul != CharacterTable.isHangul(value) {
                    reader.wasHangul.toggle()
                    reader.continues = false
                }
                let start = reader.position
                reader.readCharacter(&word.folded)
                taker.take(character: word.folded, range: start..<reader.position, continues: reader.continues)
                reader.continues = true
            }
        }
    }

    /// All words of a short text.
    static func words(in text: [UInt8]) -> [FoundWord] {
        var words: [FoundWord] = []
        text.withUnsafeBufferPointer { read($0, &words) }
        return words
    }

    /// The character that begins at a byte, and its length; what is no UTF-8 is a separator of one byte.
    private func character(at index: Int) -> (value: UInt32, count: Int) {
        let first = UInt32(text[index])
        if first < 0x80 { return (first, 1) }
        let count = first >= 0xF0 ? 4 : first >= 0xE0 ? 3 : 2
        guard (0xC2...0xF4).contains(first), index + count <= text.count else { return (0, 1) }
        var value = first & (0x7F >> UInt32(count))
        for offset in 1..<count {
            let next = UInt32(text[index + offset])
            guard next & 0xC0 == 0x80 else { return (0, 1) }
            value = value << 6 | next & 0x3F
        }
        return (value, count)
    }

    private mutating func passSeparator(_ value: UInt32) {
        switch value {
        case 0x0A, 0x0D: break  // Lines end within words.
        // Spaces between such characters are the recogniser's, not the author's; but Korean parts words by them.
        case 0x09, 0x20, 0x200B, 0x3000: if wasHangul { continues = false }
        default: continues = false
        }
    }

    private func word(at start: Int) -> FoundWord {
        var (reader, word) = (self, FoundWord())
        reader.position = start
        _ = reader.readWord(&word)
        return word
    }

    /// - Returns: where the next word begins, if it may be the rest of this one.
    private mutating func readWord(_ word: inout FoundWord) -> Int? {
        word.begin()
        var rest: Int?
        let start = position
        var end = position
        var lastLetter: UInt32 = 0
        reading: while position < text.count {
            if word.spelledOut.isEmpty, let last = readPlainLetters(into: &word.folded) {
                (lastLetter, end) = (UInt32(last), position)
                continue
            }
            var (value, count) = character(at: position)
            if position + count < text.count, CharacterTable.beginsAccent(text[position + count]),
                let composed = CharacterTable.composed(value, character(at: position + count).value)
            {
                value = composed
                count += 2
            }
            let before = word.folded.count
            switch table.read(value, into: &word.folded) {
            case .separator where Self.hyphens.contains(value), .ignored where Self.hyphens.contains(value):
                if let (next, isOneWord) = continuation(after: position + count, last: lastLetter) {
                    guard isOneWord else {
                        rest = next
                        break reading
                    }
                    word.endLine()
                    position = next
                    continue reading
                }
                // A soft hyphen within a line is none.
                if value != 0xAD { break reading }
            case .separator: break reading
            case .unspaced:
                word.folded.removeSubrange(before...)
                break reading
            case .ignored: break
            case .mark:
                word.hasMarks = true
                word.spell(value, from: before)
            case .letter:
                lastLetter = value
                word.spell(value, from: before)
            }
            position += count
            end = position
        }
        word.range = start..<end
        return rest
    }

    /// Reads a run of ASCII letters and digits, which most text consists of, without the table. Returns the last of them.
    private mutating func readPlainLetters(into form: inout [UInt8]) -> UInt8? {
        var end = position
        while end < text.count, (text[end] | 0x20) &- 0x61 < 26 || text[end] &- 0x30 < 10 { end += 1 }
        // A combining mark may be composed with the last one.
        if end < text.count, CharacterTable.beginsAccent(text[end]) { end -= 1 }
        guard end > position else { return nil }
        let start = form.count
        form.append(contentsOf: UnsafeBufferPointer(rebasing: text[position..<end]))
        form.withUnsafeMutableBufferPointer { for index in start..<$0.count { $0[index] |= 0x20 } }
        position = end
        return text[end - 1]
    }

    /// The next letter, where a line ends behind a letter and a hyphen.
    private func continuation(after hyphen: Int, last: UInt32) -> (start: Int, isOneWord: Bool)? {
        guard let last = Unicode.Scalar(last), last.properties.isAlphabetic else { return nil }
        var index = hyphen
        var lineCount = 0
        while index < min(text.count, hyphen + Self.longestGap), [0x20, 0x09, 0x0A, 0x0D].contains(text[index]) {
            if text[index] == 0x0A { lineCount += 1 }
            index += 1
        }
        guard lineCount > 0, index < text.count, let next = Unicode.Scalar(character(at: index).value),
            table.kind(next.value) == .letter, next.properties.isAlphabetic
        else { return nil }
        return (index, LineEndHyphen.dividesWord(between: last, and: next))
    }

    /// A character of a script without spaces, with its marks.
    private mutating func readCharacter(_ form: inout [UInt8]) {
        form.removeAll(keepingCapacity: true)
        repeat {
            let (value, count) = character(at: position)
            _ = table.read(value, into: &form)
            position += count
        } while position < text.count && [.mark, .ignored].contains(table.kind(character(at: position).value))
    }
}
