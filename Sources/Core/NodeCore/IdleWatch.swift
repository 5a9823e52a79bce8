// Decides when nodes with `[work] exit_when_idle` exit.
//
// One such node checks the cluster for all of them; the others hold back for as long as they are being asked. The checker
// orders the exits, so they all follow from one proof of completeness. If the nodes decided one by one, the first departures
// would make the data look unavailable to the rest, and those would never exit.
//
// - Every node exits by itself and every result is in a sink: all stop together, and nothing is handed over.
// - Some nodes never exit: the others drain to them.
// - Every node exits by itself but some results are in no sink: as many nodes stay as there are replicas.

package import ClusterModel

/// One node's idle timer and its decisions. Has no clock and no I/O.
package struct IdleWatch: Sendable {
    /// What the checker orders.
    package enum Decision: Hashable, Sendable {
        case stay
        /// These nodes hand over their records and leave.
        case drain([NodeID])
        /// All nodes stop.
        case stopCluster
    }

    /// How much work there was when the cluster was last found complete.
    private struct Extent: Hashable {
        let batchCount: Int
        let jobCount: UInt64
    }

    /// The time between two checks is a quarter of the idle time, within these bounds.
    private static let intervalRange = Duration.seconds(1)...Duration.seconds(30)
    /// Intervals without a question after which another node takes over the checking.
    private static let takeoverIntervalCount = 3
    /// Nodes take over in the order of their ids, this far apart.
    private static let stagger = Duration.milliseconds(250)

    package let policy: IdlePolicy
    private let node: NodeID
    private var nextCheck: Instant
    private var isChecker = false
    private var hasSeenWork = false
    private var idle: (since: Instant, extent: Extent)?

    package init(node: NodeID, policy: IdlePolicy, at now: Instant) {
        self.node = node
        self.policy = policy
        nextCheck = now
    }

    private var interval: Duration {
        min(
            max(min(policy.idleTime, policy.firstWorkTime ?? policy.idleTime) / 4, Self.intervalRange.lowerBound),
            Self.intervalRange.upperBound)
    }

    /// Some node is running or queueing jobs: the idle time restarts.
    package mutating func noteWork(at now: Instant) {
        hasSeenWork = true
        idle = nil
        nextCheck = max(nextCheck, now + Self.intervalRange.lowerBound)
    }

    /// Another node is checking the cluster. Of two checkers, the one with the lower id continues.
    package mutating func noteCheck(by other: NodeID, at now: Instant) {
        guard other != node, !isChecker || other < node else { return }
        isChecker = false
        nextCheck = now + interval * Self.takeoverIntervalCount
    }

    /// Whether this node should check the cluster now; if so, the check counts as begun.
    ///
    /// - Parameter rank: live members with a lower id than this node's.
    package mutating func beginCheck(rank: Int, at now: Instant) -> Bool {
        guard now >= nextCheck + (isChecker ? .zero : Self.stagger * rank) else { return false }
        isChecker = true
        nextCheck = now + interval
        return true
    }

    /// Takes the result of a check.
    package mutating func decide(_ fleet: FleetState, at now: Instant) -> Decision {
        if fleet.batchCount > 0 { hasSeenWork = true }
        if fleet.pendingCount > 0 || fleet.watchCount > 0 {
            noteWork(at: now)
            return .stay
        }
        let obstacle = fleet.obstacle
        switch obstacle {
        // The timer keeps running: on spot instances some machine is replaced every few minutes.
        case .unanswered, .incomplete, .pendingJobs: return .stay
        case .unverifiable, .noSink, .unsunk, nil: break
        }
        let extent = Extent(batchCount: fleet.batchCount, jobCount: fleet.jobCount)
        let since = idle.flatMap { $0.extent == extent ? $0.since : nil } ?? now
        idle = (since, extent)

        let serving = fleet.nodes.filter { !$0.isLeaving }
        var due = serving.filter { candidate in patience(of: candidate).map { $0 <= now - since } ?? false }
        if obstacle == nil, due.count == fleet.nodes.count { return .stopCluster }
        if serving.allSatisfy({ $0.policy != nil }) {
            // Wait for those that are leaving, then all stop together; a hand-over to the last nodes would be wasted.
            if obstacle == nil, due.count == serving.count { return .stay }
            let missingCount = max(0, fleet.replicas - (serving.count - due.count))
            due = Array(due.sorted { $0.id < $1.id }.dropFirst(missingCount))
        }
        return due.isEmpty ? .stay : .drain(due.map(\.id).sorted())
    }

    /// How long the cluster must be idle before a node exits; nil if it does not.
    private func patience(of candidate: FleetState.Node) -> Duration? {
        hasSeenWork ? candidate.policy?.idleTime : candidate.policy?.firstWorkTime
    }
}
