// What is added to the words of `unicode61`, so that a question which is one word for it finds the text.

import CSQLite
import SystemSupport

/// Sends the words of the original tokenizer with additions, in the order of their positions.
struct ReadableTokens: WordTaker {
    /// A character of a script without spaces.
    private struct Letter {
        let range: Range<Int>
        let word: Int
        let isPhonetic: Bool
    }

    private struct Addition {
        let word: Int
        let bytes: [UInt8]
    }

    /// Chinese words, and Japanese ones with a Chinese character, have up to four characters; longer ones are names.
    private static let longestWord = 4
    /// Of scripts that write sounds.
    private static let longestPhoneticWord = 12
    /// Letters that are examined together: words do not go beyond that.
    private static let rowLimit = 4_096

    private let text: UnsafeBufferPointer<UInt8>
    private let words: OriginalWords
    private var output: TokenOutput
    /// Letters between which the original sees no end of a word, but for ends of lines and spaces.
    private var row: [Letter] = []
    private var additions: [Addition] = []
    /// Where the reader is, and the first word that was not sent.
    private var current = 0
    private var unsent = 0

    init(_ text: UnsafeBufferPointer<UInt8>, _ words: OriginalWords, _ output: TokenOutput) {
        self.text = text
        self.words = words
        self.output = output
    }

    mutating func take(_ word: FoundWord) {
        endRow()
        guard let first = words.word(at: word.range.lowerBound, from: &current) else { return }
        var last = first
        while last + 1 < words.ranges.count, words.ranges[last + 1].lowerBound < word.range.upperBound { last += 1 }
        // For the original such a sign ends a word, also in a question.
        if !word.hasMarks {
            var forms = [word.folded]
            if !word.spelledOut.isEmpty { forms.append(word.spelledOut) }
            if first < last, word.lineEnds.isEmpty { forms.append(withoutPoints(word.range)) }
            for form in forms where first < last || form[...] != words[first] {
                add(form, first, last)
            }
            for compound in word.compounds { add(compound, first, last) }
        }
        // "第3回" is one word for the original, and three here: more may come to its last.
        send(before: last)
    }

    /// A word as people write it who leave its points out; otherwise than in `folded`, letters stay what they are.
    private func withoutPoints(_ range: Range<Int>) -> [UInt8] {
        String(decoding: text[range], as: UTF8.self).unicodeScalars
            .filter { CharacterTable.shared.kind($0.value) != .ignored }
            .flatMap { Array(String($0).utf8) }
    }

    mutating func take(character: [UInt8], range: Range<Int>, continues: Bool) {
        if !continues || row.count >= Self.rowLimit { endRow() }
        var start = range.lowerBound
        while start < range.upperBound {
            var end = start + 1
            while end < range.upperBound, text[end] & 0xC0 == 0x80 { end += 1 }
            if let word = words.word(at: start, from: &current) {
                let value = String(decoding: text[start..<end], as: UTF8.self).unicodeScalars.first?.value ?? 0
                row.append(
                    Letter(range: start..<end, word: word, isPhonetic: !CharacterTable.isHanOrHiragana(value)))
            } else {
                // A vowel sign, at which the original parts words.
                endRow()
            }
            start = end
        }
    }

    /// Adds every word that can be in the row.
    private mutating func endRow() {
        guard let last = row.last else { return }
        for first in row.indices {
            var word: [UInt8] = []
            var isPhonetic = true
            for end in first..<min(row.count, first + Self.longestPhoneticWord) {
                isPhonetic = isPhonetic && row[end].isPhonetic
                guard isPhonetic || end - first < Self.longestWord else { break }
                word += text[row[end].range]
                if word[...] != words[row[first].word] { add(word, row[first].word, row[end].word) }
            }
        }
        row.removeAll(keepingCapacity: true)
        send(before: last.word)
    }

    /// A word over several of the original's stands at the first and the last: so a phrase finds it with what is before
    /// it, or behind.
    private mutating func add(_ bytes: [UInt8], _ first: Int, _ last: Int) {
        additions.append(Addition(word: first, bytes: bytes))
        if last != first { additions.append(Addition(word: last, bytes: bytes)) }
    }

    /// Sends the words before an index with their additions, each once.
    private mutating func send(before end: Int) {
        guard unsent < end else { return }
        additions.sort { $0.word != $1.word ? $0.word < $1.word : $0.bytes.lexicographicallyPrecedes($1.bytes) }
        var next = 0
        while unsent < end {
            let range = Int(words.ranges[unsent].lowerBound)..<Int(words.ranges[unsent].upperBound)
            output.send(words[unsent], range)
            var sent: [UInt8] = []
            while next < additions.count, additions[next].word == unsent {
                if additions[next].bytes != sent {
                    sent = additions[next].bytes
                    output.send(sent[...], range, isColocated: true)
                }
                next += 1
            }
            unsent += 1
        }
        additions.removeFirst(next)
    }

    /// Sends what is left. Returns SQLite's code.
    mutating func finish() -> Int32 {
        endRow()
        send(before: words.ranges.count)
        return output.code
    }
}
