// Picks the words of a text that a vocabulary may lack. Nearly all words of a page were on earlier pages, and asking SQLite
// about each would double the cost of indexing.

/// Remembers words by their hashes, in a fixed amount of memory. It may forget a word, which is then reported again.
package struct RecentWords {
    /// 2 MiB.
    private static let slotCount: Int = 1 << 18
    /// No longer word is near one of `NearQuery.letterLimit` letters, which have up to four bytes.
    private static let wordByteLimit: Int = 4 * (NearQuery.letterLimit + NearQuery.greatestEditLimit)

    /// Empty until the first text.
    private var hashes: [Int] = []
    private var fresh: [[UInt8]] = []

    package init() {}

    /// The words of a text, as `WordTokenizer` puts them into an index, that no earlier call has returned. Scripts without
    /// spaces have no words.
    package mutating func newWords(in text: String) -> [[UInt8]] {
        if hashes.isEmpty { hashes = Array(repeating: 0, count: Self.slotCount) }
        var text: String = text
        text.withUTF8 { WordReader.read($0, &self) }
        defer { fresh = [] }
        return fresh
    }
}

extension RecentWords: WordTaker {
    mutating func take(_ word: FoundWord) {
        word.forEachForm(withParts: true) { form, _ in
            guard form.count <= Self.wordByteLimit else { return }
            var hasher = Hasher()
            form.withUnsafeBytes { hasher.combine(bytes: $0) }
            let hash: Int = hasher.finalize()
            guard hashes[hash & (Self.slotCount - 1)] != hash else { return }
            hashes[hash & (Self.slotCount - 1)] = hash
            fresh.append(Array(form))
        }
    }

    mutating func take(character: [UInt8], place: Range<Int>, continues: Bool) {}
}
