// The coordinator's in-memory state for inventories, which record what each batch must contain: their digests, and the
// updates still to be announced or audited (Coordinator+Inventories).

import ClusterModel

/// An update that is sent to peers until each of them has committed it, or until its deadline.
struct Announcement: Sendable {
    /// Who is answered at the end; nil for the announcements of a drain.
    let request: RequestID?
    let update: InventoryUpdate
    var waiting: Set<NodeID>
    var nextSend: Instant
    let deadline: Instant
}

/// Digests of the inventories, and what is still to be spread or checked.
struct Inventories: Sendable {
    /// Of each known batch: covers its inventory and its creations.
    private(set) var digests: [BatchID: UInt64] = [:]
    /// Equal on nodes that have the same `digests`.
    private(set) var digest: UInt64 = 0
    /// Shards whose marks this node wrote or was answered with, until an announcement has brought them to every member.
    var unspread: [BatchID: ShardSet] = [:]
    /// Batches of which this node may know more than any other.
    var unshared: Set<BatchID> = []
    /// By the number of the update.
    var announcements: [UInt64: Announcement] = [:]
    /// Batches whose holdings are to be compared with their marks.
    var unaudited: Set<BatchID> = []
    /// Cells that could not be proven restored, with what they held then: the proof is not tried again before that changes.
    var unproven: [BatchID: [InventoryCell: KeyTally]] = [:]
    /// For each shard, how often its live replicas have changed.
    private var replicaChanges: [UInt32]

    init(layout: ShardLayout) { replicaChanges = Array(repeating: 0, count: layout.count) }

    /// The earliest time at which an announcement is resent or expires; nil if there is none.
    var nextCheck: Instant? { announcements.values.map { min($0.nextSend, $0.deadline) }.min() }

    mutating func note(_ batch: Batch, inventoryDigest: UInt64) {
        let name = InventoryHash.of(batch.id.name.utf8, seed: UInt64(batch.id.generation))
        let digest = InventoryHash.of(batch.allCreations.bytes, seed: name ^ inventoryDigest)
        self.digest ^= (digests.updateValue(digest, forKey: batch.id) ?? 0) ^ digest
        guard batch.isRemoved else { return }
        unspread[batch.id] = nil
        unshared.remove(batch.id)
        unproven[batch.id] = nil
        unaudited.remove(batch.id)
    }

    /// Later jobs of the shard go to other replicas than the earlier ones did, so they start a new cohort.
    mutating func noteNewReplicas(of shard: ShardIndex) { replicaChanges[shard.rawValue] &+= 1 }

    /// Tells this process and the shard's present replicas from all others, with high probability.
    func tenure(of shard: ShardIndex, process: UInt64) -> UInt16 {
        UInt16(truncatingIfNeeded: InventoryHash.of(process, UInt64(replicaChanges[shard.rawValue])))
    }
}
