// The words of a collection, which the handwriting stage prefers to others.

package enum Vocabulary {
    /// The most bytes of all words. A worker reads at most 1 MiB of a model's declarations.
    package static let byteLimit: Int = 256 << 10
    private static let lengths: ClosedRange<Int> = 2...40

    /// The distinct words of some texts, the most frequent first, each in its most frequent spelling.
    package static func words(in texts: [String]) -> [String] {
        var spellings: [String: [Substring: Int]] = [:]
        for text in texts {
            // The halves of a hyphenated word are no words.
            let joined: String = text.replacing("-\r\n", with: "").replacing("-\n", with: "")
            for word in joined.split(whereSeparator: { !$0.isLetter }) where lengths.contains(word.count) {
                spellings[word.lowercased(), default: [:]][word, default: 0] += 1
            }
        }
        let counted: [(word: Substring, count: Int)] = spellings.values.compactMap { counts in
            counts.max { ($0.value, $0.key) < ($1.value, $1.key) }.map { ($0.key, counts.values.reduce(0, +)) }
        }
        var byteCount: Int = 0
        return counted.sorted { ($1.count, $0.word) < ($0.count, $1.word) }.map { String($0.word) }.prefix {
            byteCount += $0.utf8.count + 1
            return byteCount <= byteLimit
        }
    }
}
