// Combines the nodes' reports about their disks into a verdict on whether the cluster can be shut down without losing
// data. `drain --cluster` and `[work] exit_when_idle` both rely on it.

package import ClusterModel

/// The records on one node's disk that no sink has.
package struct NodeHoldings: Hashable, Sendable {
    /// Jobs that have not ended.
    package var pendingCount: UInt64
    /// Results of batches that have no sink.
    package var sinklessCount: UInt64
    /// The number of results that have yet to be written to the sink of their batch.
    package var undeliveredCount: UInt64

    package init(pendingCount: UInt64 = 0, sinklessCount: UInt64 = 0, undeliveredCount: UInt64 = 0) {
        self.pendingCount = pendingCount
        self.sinklessCount = sinklessCount
        self.undeliveredCount = undeliveredCount
    }

    /// Whether the disk holds no work and no result that a sink lacks.
    package var isEmpty: Bool { self == NodeHoldings() }
}

/// When a node exits for lack of work.
package struct IdlePolicy: Hashable, Sendable {
    /// How long all work must have been complete.
    package var idleTime: Duration
    /// How long a cluster that has never had a batch waits for one; nil waits forever.
    package var firstWorkTime: Duration?

    package init(idleTime: Duration, firstWorkTime: Duration? = nil) {
        self.idleTime = idleTime
        self.firstWorkTime = firstWorkTime
    }
}

/// The answers of all live nodes at about one moment.
package struct FleetState: Hashable, Sendable {
    /// One node that answered.
    package struct Node: Hashable, Sendable {
        package var id: NodeID
        /// Nil for a release that does not report them.
        package var holdings: NodeHoldings?
        /// Nil for a node that never exits by itself.
        package var policy: IdlePolicy?
        /// It is draining or stopping already.
        package var isLeaving: Bool

        package init(id: NodeID, holdings: NodeHoldings?, policy: IdlePolicy? = nil, isLeaving: Bool = false) {
            self.id = id
            self.holdings = holdings
            self.policy = policy
            self.isLeaving = isLeaving
        }
    }

    /// Why the disks of a cluster must be kept.
    package enum Obstacle: Hashable, Sendable {
        /// Some live nodes did not answer.
        case unanswered
        /// Jobs are missing, a submission is unfinished, or some shards are unavailable.
        case incomplete
        case pendingJobs
        /// Some nodes run a release that cannot tell what their disks hold.
        case unverifiable
        case noSink
        /// Some results have yet to reach their sink.
        case undelivered
    }

    package var nodes: [Node]
    /// Live nodes that did not answer.
    package var unansweredCount = 0
    /// The status answer's proof that every submitted job is accounted for.
    package var isComplete: Bool
    /// Jobs that are pending or running.
    package var pendingCount: UInt64 = 0
    package var jobCount: UInt64 = 0
    package var batchCount = 0
    /// Inputs that unfinished submissions have named so far.
    package var receivedCount: UInt64 = 0
    /// An operator has paused the work, or a repair is running: pending jobs that do not move are not stalled.
    package var isHeld: Bool = false
    /// Running watches: more work may come.
    package var watchCount: UInt64 = 0
    /// The replication factor.
    package var replicas: Int

    package init(nodes: [Node], isComplete: Bool, replicas: Int) {
        self.nodes = nodes
        self.isComplete = isComplete
        self.replicas = replicas
    }

    /// Nil exactly when all work is complete and every result is in a sink.
    package var obstacle: Obstacle? {
        let holdings = nodes.compactMap(\.holdings)
        if pendingCount > 0 { return .pendingJobs }
        if unansweredCount > 0 { return .unanswered }
        if !isComplete { return .incomplete }
        if holdings.contains(where: { $0.pendingCount > 0 }) { return .pendingJobs }
        if holdings.count < nodes.count { return .unverifiable }
        if holdings.contains(where: { $0.sinklessCount > 0 }) { return .noSink }
        return holdings.contains { $0.undeliveredCount > 0 } ? .undelivered : nil
    }
}
