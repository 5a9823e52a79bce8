// Which keys may be in a set: a Bloom filter of a fixed size.

import ClusterModel

/// Says of most keys that were never added that they are not there; never so of one that was added.
///
/// With 4 MiB, one in a hundred of those that are not there is taken for one that may be, at 3 million keys; at 10 million
/// every fourth.
struct KeyFilter {
    private static let wordCount = 1 << 19
    /// Up to so many keys are only listed, because clearing the filter costs more than a small batch.
    private static let listedCount: Int = 64
    private var listed: [JobKey] = []
    /// Empty while the keys are listed.
    private var words: [UInt64] = []

    mutating func add(_ key: JobKey) {
        if words.isEmpty {
            guard listed.count == Self.listedCount else { return listed.append(key) }
            words = Array(repeating: 0, count: Self.wordCount)
            while let earlier = listed.popLast() { add(earlier) }
        }
        for part in 0..<4 {
            let (word, bit) = Self.position(key, part)
            words[word] |= bit
        }
    }

    func mayContain(_ key: JobKey) -> Bool {
        if words.isEmpty { return listed.contains(key) }
        for part in 0..<4 {
            let (word, bit) = Self.position(key, part)
            if words[word] & bit == 0 { return false }
        }
        return true
    }

    /// Keys are digests: their own bits are as good as any hash. The words of a key are neighbours, so that it costs one miss of
    /// the processor's cache instead of four.
    private static func position(_ key: JobKey, _ part: Int) -> (word: Int, bit: UInt64) {
        let block = Int(truncatingIfNeeded: key.bits.low) & (wordCount - 4)
        return (block + part, 1 << (key.bits.high >> UInt64(6 * part) & 63))
    }
}
