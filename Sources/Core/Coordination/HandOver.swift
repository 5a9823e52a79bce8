// The state of shard hand-over: which replicas have confirmed the records of the shards that this node no longer
// replicates. Coordinator+HandOver runs the protocol.

import ClusterModel

/// What is known of copies elsewhere of the shards that are handed over.
struct HandOver: Sendable {
    /// What one replica has confirmed of one bucket.
    struct Confirmation: Hashable, Sendable {
        /// This node's digest of the bucket at that time: it counts as long as that is so.
        var digest: RecordDigest?
        /// The digest that will be confirmed when `missing` is empty, and the records that the replica wants yet.
        var pending: RecordDigest?
        var missing: [JobKey: RecordStamp] = [:]
    }

    struct Shard: Sendable {
        /// Since when records have been here.
        let since: Instant
        var nextOffer: [NodeID: Instant] = [:]
        /// `ShardLayout.bucketCount` for each replica that has said something.
        var confirmations: [NodeID: [Confirmation]] = [:]
        /// The replicas that have answered an offer. False for one that left this shard out, as it does while another
        /// node is sending it.
        var hasCompared: [NodeID: Bool] = [:]
    }

    var shards: [ShardIndex: Shard] = [:]
    /// Shards of which this node was a replica, or is one in a peer's view. Their records are handed over without waiting for
    /// the outbox, and no receipt is enough to drop them.
    var moved: ShardSet
    /// Shards whose records are handed over now: not those of which a thief's results are on their way to the replicas.
    var strays: ShardSet
    /// During a drain: whether the latest poll found a shard with records that no replica has confirmed.
    var hasUnproven = false

    init(layout: ShardLayout) {
        moved = ShardSet(layout: layout)
        strays = ShardSet(layout: layout)
    }

    mutating func forget(_ id: NodeID) {
        for shard in shards.keys {
            shards[shard]?.confirmations[id] = nil
            shards[shard]?.nextOffer[id] = nil
            shards[shard]?.hasCompared[id] = nil
        }
    }

    /// A peer relies on this node for a shard of which it is no replica. That peer may be about to give up its own copy, even
    /// if it is a replica in this node's view, so only what it confirms from now on counts.
    mutating func noteEntrusted(_ shard: ShardIndex, by peer: NodeID) {
        moved.insert(shard)
        shards[shard]?.confirmations[peer] = nil
    }

    /// Nothing of a shard is here any more.
    mutating func end(_ shard: ShardIndex) {
        shards[shard] = nil
        strays.remove(shard)
        moved.remove(shard)
    }

    private mutating func edit(_ shard: ShardIndex, _ bucket: Int, _ peer: NodeID, _ body: (inout Confirmation) -> Void)
    {
        guard shards[shard] != nil else { return }
        let empty = [Confirmation](repeating: Confirmation(), count: ShardLayout.bucketCount)
        body(&shards[shard]!.confirmations[peer, default: empty][bucket])
    }

    /// A replica holds exactly what this node does.
    mutating func confirm(_ shard: ShardIndex, _ digests: [RecordDigest], by peer: NodeID) {
        for (bucket, digest) in digests.enumerated() { confirm(shard, bucket, digest, by: peer) }
    }

    mutating func confirm(_ shard: ShardIndex, _ bucket: Int, _ digest: RecordDigest, by peer: NodeID) {
        edit(shard, bucket, peer) { $0 = Confirmation(digest: digest) }
    }

    /// A replica's answer to a list of keys: it holds all but the wanted ones, which are sent to it.
    mutating func note(_ shard: ShardIndex, _ bucket: Int, _ stamps: [RecordStamp], wanted: [JobKey], by peer: NodeID) {
        var digest = RecordDigest()
        for stamp in stamps { digest.add(stamp) }
        let wanted = Set(wanted)
        let missing = stamps.filter { wanted.contains($0.key) }
        edit(shard, bucket, peer) { confirmation in
            confirmation.pending = digest
            confirmation.missing = Dictionary(missing.map { ($0.key, $0) }, uniquingKeysWith: { first, _ in first })
            if missing.isEmpty { confirmation = Confirmation(digest: digest) }
        }
    }

    /// A replica has committed a copy.
    mutating func note(_ stamp: RecordStamp, of shard: ShardIndex, by peer: NodeID) {
        guard var buckets = shards[shard]?.confirmations[peer],
            let bucket = buckets.firstIndex(where: { $0.missing[stamp.key] == stamp })
        else { return }
        buckets[bucket].missing[stamp.key] = nil
        if buckets[bucket].missing.isEmpty { buckets[bucket] = Confirmation(digest: buckets[bucket].pending) }
        shards[shard]?.confirmations[peer] = buckets
    }

    /// Whether a replica holds what this node holds of a bucket now.
    func isConfirmed(_ shard: ShardIndex, _ bucket: Int, _ digest: RecordDigest, by peer: NodeID) -> Bool {
        guard let buckets = shards[shard]?.confirmations[peer] else { return false }
        return buckets[bucket].digest == digest
    }
}
