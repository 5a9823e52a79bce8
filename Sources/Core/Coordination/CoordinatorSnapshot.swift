// The state of a `Coordinator` as the shell sees it. A snapshot is a copy, so nothing reads the core during a step.

import ClusterModel

/// Counts since this process started.
package struct CoordinatorCounters: Hashable, Sendable {
    package var done = 0
    package var failed = 0
    package var retried = 0
    /// Results that came for a job which was already done in that epoch.
    package var duplicates = 0
    package var claims = 0
    /// Jobs that came from other nodes, and those that went to them.
    package var stolenIn = 0
    package var stolenOut = 0
    /// The number of slow jobs that this node gave to a second node for speculative execution.
    package var speculativeRuns = 0
    package var leasesExpired = 0
    package var fetchWait: FetchWait = FetchWait()
}

/// How far a drain has come.
package enum DrainPhase: String, Hashable, Sendable {
    /// Running jobs end; un-started ones were given back.
    case finishing
    /// What only this node holds goes to others.
    case pushing
    /// Everything is elsewhere: the machine can be terminated.
    case safe
    case cancelled
}

/// A drain under way.
package struct DrainProgress: Hashable, Sendable {
    package var phase: DrainPhase
    package var mode: DrainDirective.Mode
    package var deadline: Instant
    package var running: Int
    /// Pending jobs, and records that have ended, that this node holds and of which it has no proof that another node
    /// which stays holds them.
    package var jobsLeft: Int
    package var resultsLeft: Int
    package var outboxLeft: Int
    /// Nodes that stay and take part in holding data.
    package var remainingNodes: Int
}

/// Jobs that wait because a node lacks what they need.
package struct WaitingJobs: Hashable, Sendable {
    package var need: JobRequirement
    /// Those that are remembered; the ledger has more where `hasMore`.
    package var count: Int
    package var hasMore: Bool
    package var waited: Duration
    /// Why the latest fetch from the origin failed; nil if no failure is known.
    package var failure: Failure?
}

/// The state of a coordinator at the end of a step.
package struct CoordinatorSnapshot: Hashable, Sendable {
    /// Jobs that slots of this node run, by batch.
    package var running: [BatchID: Int]
    /// Slots that have an assignment.
    package var busySlots: Int
    package var slotCount: Int
    package var waiting: Int
    package var deferred: Int
    /// Of the deferred jobs those whose file nobody could read at the latest try.
    package var unreachable: Int
    /// Jobs of this node's shards that it cannot begin now, by what it lacks. Others may be able to.
    package var waits: [WaitingJobs]
    /// The latest failure here, while other nodes finish the jobs that this one fails.
    package var machineFault: Failure?
    /// Paused by an operator: this node, or the cluster.
    package var isPaused: Bool
    package var isClusterPaused: Bool
    /// Whether it asks others for work.
    package var isStealing: Bool
    package var isStopping: Bool
    package var counters: CoordinatorCounters

    // MARK: The cluster's part
    /// Jobs that nobody has started: those of which this node is primary, and those in its slots behind another.
    package var backlog: Int
    /// Seconds in which this node alone would work them off; nil when it cannot tell.
    package var secondsToDrain: Double?
    /// Jobs that this node has given to thieves, by batch.
    package var leased: [BatchID: Int]
    /// Jobs of other primaries that this node holds.
    package var held: Int
    package var placement: Placement
    /// Shards of which this node is a replica.
    package var replicaShards: ShardSet
    package var primaryShards: ShardSet
    /// Replicas that have compared themselves with all others that are alive since they became replicas.
    package var syncedShards: ShardSet
    /// Shards whose records are handed over: this node is no replica, and the replicas may lack some. Results that a thief
    /// has just sent to their replicas do not count.
    package var strayShards: ShardSet
    package var outboxCount: Int
    /// The number of records on this node that are not known to be in the sinks of their batches.
    package var undeliveredCount: Int
    package var drain: DrainProgress?
    /// In the order of their ids, stopped ones included.
    package var watches: [Watch]
    /// Nodes that are there and stay, sorted; none before the node has heard of members.
    package var servingNodes: [NodeID]
    package var links: LinkReport
    /// Changes whenever a batch, its marks or its submissions do.
    package var inventoryDigest: UInt64 = 0

    package var runningCount: Int { running.values.reduce(0, +) }
    package var leasedCount: Int { leased.values.reduce(0, +) }
}
