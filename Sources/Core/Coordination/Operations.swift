// The state of operators' bulk changes in progress: cancel, retry and relabel. Coordinator+Operations performs them.

import ClusterModel

/// An operation that this node carries out for its shards.
struct BulkOperation: Sendable {
    /// The node that asked for it, which may be this one.
    let requester: NodeID
    let kind: Operation.Kind
    /// What it has done so far. Its shards are those asked for of which this node was primary when it began.
    var answer: OperateAnswer
    /// What is left: whole batches, then single jobs.
    var batches: [BatchID] = []
    var jobs: [JobKey] = []
    var expandsAllBatches = false
    /// Progress in the first batch.
    var afterSequence: Int64 = 0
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
