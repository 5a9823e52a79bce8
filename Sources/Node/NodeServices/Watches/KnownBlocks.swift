// What of a listing is known to be submitted, in a few bytes for each some hundred keys.
//
// The listing is cut into blocks after keys that are chosen by their hash, not their position, so a new key changes
// only the block that it falls into. The digest of each safely submitted block is remembered. A scan of millions of
// known keys therefore submits nothing, and one new key is submitted with a few hundred known ones.

import ClusterModel

struct KnownBlocks: Sendable {
    /// One key: what tells it and its content.
    struct Entry: Hashable, Sendable {
        let source: SourceReference
        let fingerprint: SourceFingerprint
    }

    /// A block ends behind one of so many keys, in the mean.
    static let meanCount = 256
    /// No block has more.
    static let entryLimit = 2_048

    /// With this many restarted jobs, all blocks are forgotten.
    static let restartedLimit: Int = 100_000

    private var known: Set<Int> = []
    private var seen: Set<Int> = []
    private var block: [Entry] = []
    private var restarted: Set<Int> = []

    /// Begins a full scan of the listing.
    ///
    /// - Parameter restarted: the hashes of sources that were submitted in another version. Their blocks look unchanged if
    ///   the earlier version has come back.
    mutating func begin(restarted: Set<Int> = []) {
        self.restarted.formUnion(restarted)
        if self.restarted.count >= Self.restartedLimit { (known, self.restarted) = ([], []) }
        seen = []
        block = []
    }

    /// Takes the next key. Returns a block that has ended and is not known to be safe, nil when there is none.
    mutating func add(_ entry: Entry) -> [Entry]? {
        block.append(entry)
        var hasher = Hasher()
        hasher.combine(entry.source)
        let isLast = hasher.finalize() & (Self.meanCount - 1) == 0
        return isLast || block.count >= Self.entryLimit ? close() : nil
    }

    /// The rest, at the end of the listing.
    mutating func end() -> [Entry]? { block.isEmpty ? nil : close() }

    private mutating func close() -> [Entry]? {
        let ended = block
        block = []
        let digest = Self.digest(ended)
        guard known.contains(digest), !ended.contains(where: { restarted.contains($0.source.hashValue) }) else {
            return ended
        }
        seen.insert(digest)
        return nil
    }

    /// A block that was given out is safe.
    mutating func note(safe block: [Entry]) { seen.insert(Self.digest(block)) }

    /// Ends the scan, and forgets the blocks that are no longer in the listing.
    mutating func finish() {
        known = seen
        restarted = []
        seen = []
    }

    /// Digests that are remembered.
    var count: Int { known.count }

    private static func digest(_ block: [Entry]) -> Int {
        var hasher = Hasher()
        for entry in block { hasher.combine(entry) }
        return hasher.finalize()
    }
}
