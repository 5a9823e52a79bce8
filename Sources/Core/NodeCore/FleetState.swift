// Combines the nodes' reports about their disks into the claims that the cluster may be terminated and that it is idle.
// `drain --cluster` and `[work] exit_when_idle` both rely on it.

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

    /// Without the jobs that have not ended.
    package var results: NodeHoldings { NodeHoldings(sinklessCount: sinklessCount, undeliveredCount: undeliveredCount) }

    /// For people.
    package var text: String {
        "\(pendingCount) unfinished jobs and \(sinklessCount &+ undeliveredCount) results that are in no sink"
    }
}

/// When a node exits for lack of work.
package struct IdlePolicy: Hashable, Sendable {
    /// How long all work must have been complete.
    package var idleTime: Duration
    /// How long a cluster that has never had a batch waits for one; nil waits forever.
    package var firstWorkTime: Duration?
    /// How long unfinished work may make no progress before the fleet leaves it to its sinks; nil waits forever.
    package var stallTime: Duration?

    package init(idleTime: Duration, firstWorkTime: Duration? = nil, stallTime: Duration? = nil) {
        (self.idleTime, self.firstWorkTime, self.stallTime) = (idleTime, firstWorkTime, stallTime)
    }
}

/// The answers of all live nodes at about one moment.
package struct FleetState: Hashable, Sendable {
    /// One node that answered.
    package struct Node: Hashable, Sendable {
        package var id: NodeID
        package var holdings: NodeHoldings
        /// The requests of clients that it is serving.
        package var requestCount: UInt64
        /// The source files that it has and that are still needed. Only the last survey of a stalled fleet counts them.
        package var fileCount: UInt64 = 0
        /// Nil for a node that never exits by itself.
        package var policy: IdlePolicy?
        /// It is draining or stopping already.
        package var isLeaving: Bool = false
        /// Its ledger cannot be written, or the others have taken over its work.
        package var isFrozen: Bool = false

        package init(id: NodeID, holdings: NodeHoldings, requestCount: UInt64, policy: IdlePolicy?) {
            (self.id, self.holdings, self.requestCount, self.policy) = (id, holdings, requestCount, policy)
        }

        /// What would be lost with its disk. A frozen ledger cannot record that others have finished and delivered its
        /// jobs. The inventories and the sinks prove that instead.
        package func needed(of holdings: NodeHoldings) -> NodeHoldings {
            isFrozen ? NodeHoldings(sinklessCount: holdings.sinklessCount) : holdings
        }
    }

    /// Whatever changes while a fleet makes progress.
    package struct Progress: Hashable, Sendable {
        package var batchCount: Int = 0
        package var jobCount: UInt64 = 0
        /// Inputs that unfinished submissions have named so far.
        package var receivedCount: UInt64 = 0
        package var deliveredPDFCount: UInt64 = 0
    }

    package var nodes: [Node]
    /// Live nodes that did not answer.
    package var unansweredCount: Int
    /// Those of them whose work the others have taken over. As with dead nodes, the inventories reveal what only they have.
    package var passedOverCount: Int = 0
    /// About all batches.
    package var work: BatchClaim
    /// Running watches: more work may come.
    package var watchCount: UInt64
    /// Webhooks that have yet to be delivered. They exist only on the disks.
    package var webhookCount: Int
    /// The replication factor.
    package var replicas: Int
    package var progress = Progress()
    /// Changes with every accepted submission, watch and job command, even if that adds no job.
    package var revision: UInt64 = 0
    /// Batches without a sink that are unfinished or watched.
    package var sinklessBatchCount: Int = 0
    /// Running jobs, without those that only retry a fallback engine that is failing.
    package var workingCount: Int = 0
    /// An operator has paused the work, or a repair is running: pending jobs that do not move are not stalled.
    package var isHeld: Bool = false
    /// Some node reports that it cannot deliver to a sink.
    package var hasDeliveryProblem: Bool = false

    package init(
        nodes: [Node], unansweredCount: Int, work: BatchClaim, watchCount: UInt64, webhookCount: Int, replicas: Int
    ) {
        (self.nodes, self.unansweredCount, self.work) = (nodes, unansweredCount, work)
        (self.watchCount, self.webhookCount, self.replicas) = (watchCount, webhookCount, replicas)
    }

    /// What the disks of the nodes that answered hold, with each replica counted.
    package var holdings: NodeHoldings {
        nodes.map { $0.needed(of: $0.holdings) }.reduce(NodeHoldings()) {
            NodeHoldings(
                pendingCount: $0.pendingCount &+ $1.pendingCount, sinklessCount: $0.sinklessCount &+ $1.sinklessCount,
                undeliveredCount: $0.undeliveredCount &+ $1.undeliveredCount)
        }
    }

    /// Whether all machines may be terminated.
    package var shutdown: ShutdownClaim {
        ShutdownClaim(work: work, disks: disks, requestCount: nodes.map(\.requestCount).reduce(0, &+))
    }

    /// The same fleet without its sick nodes' silence and hanging requests. They check their own disks before they exit.
    package var healthy: FleetState {
        var fleet: FleetState = self
        (fleet.unansweredCount, fleet.passedOverCount) = (unansweredCount - passedOverCount, 0)
        for index in nodes.indices where nodes[index].isFrozen { fleet.nodes[index].requestCount = 0 }
        return fleet
    }

    /// Whether the fleet has nothing left to do.
    package var idle: IdleClaim { IdleClaim(shutdown: healthy.shutdown, runningWatchCount: watchCount) }

    /// Whether a new fleet could continue the work from the sinks, provided that they can be used.
    package var resumption: Finding {
        let findings: [Finding] = [
            .none(sinklessBatchCount, "unfinished batches without a sink"),
            .none(holdings.sinklessCount &+ holdings.undeliveredCount, "results that are in no sink"),
            .none(webhookCount, "undelivered webhooks"),
            .none(nodes.map(\.fileCount).reduce(0, &+), "uploads and local files that are still needed"),
        ]
        return .worst(of: findings, otherwise: .proved("the sinks can resume the work"))
    }

    /// Takes over what an earlier state has found in the sinks, unless the fleet has been given work since then. The
    /// nodes must have refused new work from before this state was surveyed.
    package func confirming(_ earlier: FleetState) -> FleetState {
        let hasNewWork: Bool =
            (revision, progress.batchCount, progress.jobCount, watchCount)
            != (earlier.revision, earlier.progress.batchCount, earlier.progress.jobCount, earlier.watchCount)
        let isSpreading: Bool = earlier.work.accounting.isCurrent && !work.accounting.isCurrent
        var fleet: FleetState = self
        fleet.work.sink = earlier.work.sink
        if !Set(nodes.map(\.id)).isSuperset(of: earlier.nodes.map(\.id)) {
            fleet.work.sink = .refuted("some nodes did not answer the last check")
        } else if hasNewWork || isSpreading || healthy.nodes.contains(where: { $0.requestCount > 0 }) {
            fleet.work.sink = .refuted("new work has arrived during the last check")
        }
        return fleet
    }

    /// Whether only deliveries or running requests are left, which end by themselves.
    package var isFinishing: Bool {
        let (verdict, held) = (Verdict(shutdown), holdings)
        guard verdict.isProved(apartFrom: .outputs, .sink, .disks, .requests), held.pendingCount == 0 else {
            return false
        }
        return held.undeliveredCount > 0 || webhookCount > 0 || verdict[.requests].state == .refuted
    }

    private var disks: Finding {
        let held: NodeHoldings = holdings
        if held.pendingCount > 0 { return .refuted("some disks hold unfinished jobs") }
        if unansweredCount > 0 || nodes.isEmpty { return .unknown("some nodes did not say what they hold") }
        if held.sinklessCount > 0 { return .refuted("some results belong to a batch without a sink", isFinal: true) }
        if held.undeliveredCount > 0 { return .refuted("some results have not been written to their sink yet") }
        if webhookCount > 0 { return .refuted("some webhooks have not been delivered yet") }
        return .proved("no disk has a job or result that the sinks lack")
    }
}
