// The state of a check that other nodes hold copies of this node's records. Coordinator+Proof runs the check.

import ClusterModel

/// A check in progress of which peers hold copies of this node's records.
package struct CopyProof: Sendable {
    /// The result of a copy proof: the records that only this node is known to hold, and which peers answered.
    package struct Outcome: Hashable, Sendable {
        /// Pending jobs, and records that have ended, of which nobody who stays has said that he has them.
        package var jobs = 0
        package var results = 0
        /// A limited sample of those records, and whether each is pending. A record in transit drops out at the next
        /// check.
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
    /// When the proof ends at the latest. A peer that has not answered by then counts as absent.
    let deadline: Instant

    var isComplete: Bool { answers.count == asked.count }
}
