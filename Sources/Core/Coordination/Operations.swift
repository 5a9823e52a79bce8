// The state of operators' bulk changes in progress: cancel, retry and relabel. Coordinator+Operations performs them.

import ClusterModel

/// An operation that this node carries out for its shards.
struct BulkOperation: Sendable {
    /// The node that asked for a bulk operation and receives its answer.
    enum Requester: Hashable, Sendable {
        /// This node itself, under the number of a `PendingOperation`.
        case own(UInt64)
        case peer(NodeID, number: UInt64)
    }

    let requester: Requester
    let kind: Operation.Kind
    /// The shards that it is carried out for: those asked for of which this node was primary when it began.
    let shards: ShardSet
    /// What is left: whole batches, then single jobs.
    var batches: [BatchID]
    var jobs: [JobKey]
    var expandsAllBatches: Bool
    /// Progress in the first batch.
    var afterSequence: Int64 = 0
    var changed = 0
    var found: [JobKey] = []
}

/// A client's operation that waits for the primaries.
struct PendingOperation: Sendable {
    let request: RequestID
    let deadline: Instant
    var missing: ShardSet
    var changed = 0
    var found: [JobKey] = []
}

/// Operations of this node's clients, and those that it carries out, for itself and for others.
struct Operations: Sendable {
    /// By the number of the request to the primaries.
    var asked: [UInt64: PendingOperation] = [:]
    /// In the order in which they are carried out.
    var underWay: [BulkOperation] = []
}
