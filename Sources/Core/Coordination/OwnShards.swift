// The shards of which this node is the primary or a replica under its current placement, and the grace periods of those
// that it has just taken over.

import ClusterModel

/// A shard of which this node has become primary.
struct TakeOver: Hashable, Sendable {
    /// Nothing of the shard is claimed before.
    let claimsFrom: Instant
    /// Jobs with an open attempt of another node that is there are not claimed before.
    let inheritsFrom: Instant
}

/// Shards of which this node is primary, and replica: they follow the placement.
struct OwnShards: Sendable {
    private let layout: ShardLayout
    var primary: ShardSet
    var replica: ShardSet
    /// Of those of which it is primary, the ones that it may not claim from as it likes yet.
    var takeOvers: [ShardIndex: TakeOver] = [:]

    /// A node that knows of no other has them all.
    init(layout: ShardLayout) {
        self.layout = layout
        primary = .all(layout)
        replica = .all(layout)
    }

    /// Whether this node is the primary of a job.
    func isPrimary(of key: JobKey) -> Bool { primary.contains(layout.shard(of: key)) }

    /// Whether this node keeps a copy of a job's record.
    func isReplica(of key: JobKey) -> Bool { replica.contains(layout.shard(of: key)) }
}
