// The state of anti-entropy on this node: unanswered digest offers and key lists, and the replicas that may lack
// records. Coordinator+Comparison runs the protocol.

import ClusterModel

/// What of comparisons is under way.
struct Comparisons: Sendable {
    /// Fewer missing records of a shard may as well come from several peers.
    private static let largeGapCount: Int = 64
    /// How long the source of a shard may send nothing before the other holders are asked too.
    private static let sourceTimeout: Duration = .seconds(3)

    struct Offer: Hashable, Sendable {
        let number: UInt64
        let until: Instant
        /// What was offered; to know that nothing has changed when the answer comes.
        let digests: [ShardIndex: RecordDigest]
    }

    /// Replicas with whom this node has not compared a shard since either became its replica or came back, with the
    /// buckets that have not been equal at any time since (a bit each): what the other had at that time is here.
    var unsynced: [ShardIndex: [NodeID: UInt32]] = [:]
    /// Replicas that are known to lack something of a shard, until they have been found equal: what is sent to them is
    /// owed by nobody's outbox.
    var lacking: [ShardIndex: Set<NodeID>] = [:]
    /// Whether the next comparisons wait for more members or for the first batch.
    var isDeferred: Bool = false
    var offers: [NodeID: Offer] = [:]
    var next: [NodeID: Instant] = [:]
    /// Key lists that were sent, by number: to whom, and of what.
    var lists: [UInt64: SentList] = [:]
    var listCounts: [NodeID: Int] = [:]
    /// Keys in those lists.
    var listedKeys: [NodeID: Int] = [:]
    /// Peers that are there, with the shards of which both are replicas, in a fixed order; nil when that has changed.
    var shared: [(peer: NodeID, shards: [ShardIndex])]?

    /// The peer from which this node takes each shard of which it lacks much.
    private var sources: [ShardIndex: NodeID] = [:]
    /// When each of them has been silent for too long.
    private var sourceDeadlines: [NodeID: Instant] = [:]

    struct SentList: Hashable, Sendable {
        let peer: NodeID
        let shard: ShardIndex
        let bucket: Int
        let until: Instant
        let keyCount: Int
        /// For a hand-over: what the list named.
        let stamps: [RecordStamp]?
    }

    mutating func forget(_ id: NodeID) {
        offers[id] = nil
        next[id] = nil
        listCounts[id] = nil
        listedKeys[id] = nil
        lists = lists.filter { $0.value.peer != id }
        for shard in lacking.keys { noteComplete(shard, at: id) }
        sources = sources.filter { $0.value != id }
        sourceDeadlines[id] = nil
    }

    /// Whether to compare a shard with a peer now. Every holder would send what this node lacks, so a large gap is left to
    /// the first peer that showed it, for as long as that one keeps sending.
    ///
    /// - Parameter gap: how many more records the peer has.
    mutating func admits(_ peer: NodeID, to shard: ShardIndex, gap: Int, at now: Instant) -> Bool {
        guard gap >= Self.largeGapCount else {
            if sources[shard] == peer { sources[shard] = nil }
            return true
        }
        if let source = sources[shard] { return source == peer || sourceDeadlines[source] ?? now <= now }
        sources[shard] = peer
        noteRepairs(from: peer, at: now)
        return true
    }

    /// A peer is sending records that a comparison found missing here.
    mutating func noteRepairs(from peer: NodeID, at now: Instant) { sourceDeadlines[peer] = now + Self.sourceTimeout }

    /// Shards of which a peer lacks something, or is asked whether it does.
    var unevenShards: some Sequence<ShardIndex> {
        Array(lacking.keys) + lists.values.lazy.filter { $0.stamps == nil }.map(\.shard)
    }

    mutating func remove(_ number: UInt64) -> SentList? {
        guard let list = lists.removeValue(forKey: number) else { return nil }
        listCounts[list.peer, default: 1] -= 1
        listedKeys[list.peer, default: list.keyCount] -= list.keyCount
        return list
    }

    mutating func noteEqual(_ shard: ShardIndex, with peer: NodeID) {
        unsynced[shard]?[peer] = nil
        if unsynced[shard]?.isEmpty == true { unsynced[shard] = nil }
    }

    /// A peer lacks nothing of a shard any more, or is not asked.
    mutating func noteComplete(_ shard: ShardIndex, at peer: NodeID) {
        lacking[shard]?.remove(peer)
        if lacking[shard]?.isEmpty == true { lacking[shard] = nil }
    }

    /// A peer may lack something of a shard: it is compared soon.
    mutating func noteLacking(_ shard: ShardIndex, at peer: NodeID, due: Instant) {
        lacking[shard, default: []].insert(peer)
        if let time = next[peer], time > due { next[peer] = due }
    }

    mutating func noteEqual(_ shard: ShardIndex, bucket: Int, with peer: NodeID) {
        guard let left = unsynced[shard]?[peer] else { return }
        unsynced[shard]?[peer] = left & ~(1 << UInt32(bucket))
        if left & ~(1 << UInt32(bucket)) == 0 { noteEqual(shard, with: peer) }
    }
}
