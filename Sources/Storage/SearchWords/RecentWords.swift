// Picks the words of indexed texts that a vocabulary may lack. Nearly all words of a page were on earlier pages, and asking
// SQLite about each would double the cost of indexing.

import Glibc

/// Remembers words by their hashes, in a fixed amount of memory. It may forget a word, which is then reported again.
package final class RecentWords {
    /// 4 MiB.
    private static let slotCount: Int = 1 << 19
    /// Slots in which one hash may be.
    private static let wayCount: Int = 8
    /// No longer word is near one of `NearQuery.letterLimit` letters, which have up to four bytes.
    private static let wordByteLimit: Int = 4 * (NearQuery.letterLimit + NearQuery.greatestEditLimit)

    /// Sets of `wayCount` slots, each with its most recently used first.
    private let hashes: UnsafeMutableBufferPointer<Int>
    private var fresh: [[UInt8]] = []

    package init() {
        // Its pages take neither memory nor time until they are used, which many nodes never do.
        guard let memory = calloc(Self.slotCount, MemoryLayout<Int>.stride) else { preconditionFailure("no memory") }
        hashes = UnsafeMutableBufferPointer(
            start: memory.bindMemory(to: Int.self, capacity: Self.slotCount), count: Self.slotCount)
    }

    deinit { free(hashes.baseAddress) }

    /// The words that were noted for the first time since the last call.
    package func takeNewWords() -> [[UInt8]] {
        defer { fresh = [] }
        return fresh
    }

    /// Makes every word new again.
    package func forget() {
        hashes.update(repeating: 0)
        fresh = []
    }

    func note(_ word: UnsafeRawBufferPointer) {
        guard word.count <= Self.wordByteLimit else { return }
        var hasher = Hasher()
        hasher.combine(bytes: word)
        let hash = hasher.finalize()
        let first = hash & (Self.slotCount - Self.wayCount)
        var displaced = hash
        for slot in first..<first + Self.wayCount {
            (hashes[slot], displaced) = (displaced, hashes[slot])
            if displaced == hash { return }
        }
        fresh.append(Array(word))
    }
}
