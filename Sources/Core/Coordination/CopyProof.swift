// What other nodes say of the copies of this node's records (Coordinator+Proof).

import ClusterModel

/// A look at where the copies of this node's records are.
package struct CopyProof: Sendable {
    /// What a look has found.
    package struct Outcome: Hashable, Sendable {
        /// Pending jobs, and records that have ended, of which nobody who stays has said that he has them.
        package var jobs = 0
        package var results = 0
        /// The first of them, and whether each is pending. What is on its way is not among them at the next look.
        package var stamps: [RecordStamp: Bool] = [:]
        /// Nodes that stay and have answered, and those that have not.
        package var answered: [NodeID] = []
        package var silent: [NodeID] = []

        package init() {}
    }

    /// What one node has said of one shard.
    enum Answer: Hashable, Sendable {
        /// It holds what this node held when it was asked.
        case equal(RecordDigest)
        case buckets([RecordDigest])
    }

    /// By the number of the offer.
    var asked: [UInt64: NodeID] = [:]
    var offered: [ShardIndex: RecordDigest] = [:]
    var answers: [NodeID: [ShardIndex: Answer]] = [:]
    /// Whoever has not answered by then is not there.
    let nextCheck: Instant

    var isComplete: Bool { answers.count == asked.count }
}
