// Decides when nodes with `[work] exit_when_idle` exit.
//
// One such node checks the cluster for all of them; the others hold back for as long as they are being asked. The
// checker tells the nodes to exit, so that all exits follow from one proof of completeness. If the nodes decided one by
// one, the first departures would make the data appear unavailable to the rest, which would never exit.
//
// - Every node exits by itself and every result is in a sink: all stop together, and nothing is handed over.
// - Some nodes never exit: the others drain to them.
// - Every node exits by itself but some results are in no sink: as many nodes stay as there are replicas.
// - The work is unfinished and does not move, or a sink cannot be closed: the fleet shrinks to the replicas too.
// - Nothing has moved for `exit_when_stalled`: a watch or a pause no longer keeps the fleet, and all nodes stop if the sinks
//   can resume the work.
//
// A decision to stop is followed by a check of the sinks, and then by a survey during which all nodes refuse new work.
// `Decision.obstacle` judges both.

package import ClusterModel

/// One node's idle timer and its decisions. Has no clock and no I/O.
package struct IdleWatch: Sendable {
    /// What the checking node tells the cluster to do.
    package enum Decision: Hashable, Sendable {
        case stay
        /// These nodes hand over their records and leave.
        case drain([NodeID])
        /// The work cannot progress. These nodes hand over their records and leave; there may be none to spare.
        case shrink([NodeID])
        /// All nodes stop, if the sinks prove the rest of the `IdleClaim`.
        case stopCluster
        /// This node has found no cluster. If the sinks prove its own work, it stops and claims nothing about the others.
        case stopAlone
        /// All nodes stop with unfinished work, if the sinks can resume it.
        case giveUp

        /// Why the nodes must not stop as decided, given a state whose sinks were checked; nil if they may.
        package func obstacle(in fleet: FleetState) -> String? {
            let verdict = Verdict(fleet.idle)
            switch self {
            case .stopCluster: return verdict.isProved ? nil : verdict.reason
            case .stopAlone: return verdict.isProved(apartFrom: .membership) ? nil : verdict.reason
            case .giveUp: return [fleet.resumption, fleet.work.sink].first { $0.state != .proved }?.detail
            case .stay, .drain, .shrink: return "no stop was decided"
            }
        }
    }

    /// How much work there was at a check. Progress changes it.
    private struct Extent: Hashable {
        let progress: FleetState.Progress
        let pendingCount: UInt64
        let undeliveredCount: UInt64
        let watchCount: UInt64
        let isHeld: Bool

        init(_ fleet: FleetState) {
            (progress, watchCount, isHeld) = (fleet.progress, fleet.watchCount, fleet.isHeld)
            (pendingCount, undeliveredCount) = (fleet.work.pendingCount, fleet.work.undeliveredCount)
        }
    }

    /// How long the cluster's work has been unchanged, which measures both idle time and stalls.
    private struct StallState {
        let since: Instant
        let extent: Extent
        /// The nodes were to stop, but a sink could not be closed.
        var isStopRefused: Bool = false

        /// The earlier one continues if the extent is the same.
        init(_ extent: Extent, after earlier: StallState?, at now: Instant) {
            if let earlier, earlier.extent == extent { self = earlier } else { (since, self.extent) = (now, extent) }
        }
    }

    /// The time between two checks is a quarter of the idle time, within these bounds.
    private static let intervalRange = Duration.seconds(1)...Duration.seconds(30)
    /// Intervals without a question after which another node takes over the checking.
    private static let takeoverIntervalCount = 3
    /// Nodes take over in the order of their ids, this far apart.
    private static let stagger = Duration.milliseconds(250)
    /// Outlasts the failover of a lost machine, however short the idle time is.
    private static let shortestStall: Duration = .seconds(30)
    /// How long a delivery that reports no problem, or a drain, may show no progress: one PDF can take minutes.
    private static let longestDelivery: Duration = .seconds(600)
    /// Intervals between two attempts to give up. The other decisions apply meanwhile.
    private static let giveUpIntervalCount: Int = 20

    package let policy: IdlePolicy
    private let node: NodeID
    private var nextCheck: Instant
    private var isChecker = false
    private var hasSeenWork = false
    private var idle: StallState?
    private var stall: StallState?
    /// Unlike `stall`, it also runs under a watch or a pause.
    private var standstill: StallState?
    private var nextGiveUp: Instant

    package init(node: NodeID, policy: IdlePolicy, at now: Instant) {
        self.node = node
        self.policy = policy
        (nextCheck, nextGiveUp) = (now, now)
    }

    private var interval: Duration {
        min(
            max(min(policy.idleTime, policy.firstWorkTime ?? policy.idleTime) / 4, Self.intervalRange.lowerBound),
            Self.intervalRange.upperBound)
    }

    /// Some node is running jobs: the idle time restarts.
    package mutating func noteWork(at now: Instant) {
        hasSeenWork = true
        (idle, stall, standstill) = (nil, nil, nil)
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

    /// The nodes have not stopped as decided, because a sink could not be closed. If that happens again, another node gets
    /// the time to take over: the fault may be with this one's credentials.
    package mutating func noteRefusedStop(at now: Instant) {
        if idle?.isStopRefused == true {
            isChecker = false
            nextCheck = now + interval * (2 * Self.takeoverIntervalCount)
        }
        idle?.isStopRefused = true
    }

    /// Takes the result of a check.
    package mutating func decide(_ state: FleetState, at now: Instant) -> Decision {
        let fleet: FleetState = state.healthy
        if fleet.progress.batchCount > 0 { hasSeenWork = true }
        if fleet.workingCount > 0 || fleet.nodes.contains(where: { $0.requestCount > 0 }) {
            noteWork(at: now)
            return .stay
        }
        let standstill = StallState(Extent(fleet), after: standstill, at: now)
        self.standstill = standstill
        let overdue: [FleetState.Node] = due(fleet.nodes, after: now - standstill.since).filter { node in
            node.policy?.stallTime.map { max($0, Self.shortestStall) <= now - standstill.since } ?? false
        }
        let decision: Decision = scaleDown(fleet, isPatient: overdue.isEmpty, at: now)
        let willSucceed: Bool = Verdict(fleet.idle).isProved(apartFrom: .sink) && idle?.isStopRefused != true
        guard !willSucceed, overdue.count == fleet.nodes.count, now >= nextGiveUp, fleet.resumption.state == .proved
        else { return decision }
        nextGiveUp = now + interval * Self.giveUpIntervalCount
        return .giveUp
    }

    /// - Parameter isPatient: whether a watch or a pause keeps all nodes.
    private mutating func scaleDown(_ fleet: FleetState, isPatient: Bool, at now: Instant) -> Decision {
        let (verdict, extent) = (Verdict(fleet.idle), Extent(fleet))
        // A watch that cannot finish its scan is stalled like any other submission.
        let isWatching: Bool = fleet.watchCount > 0 && Verdict(fleet.shutdown)[.watches].state == .proved
        if isPatient, isWatching || fleet.isHeld && fleet.work.pendingCount > 0 {
            (idle, stall) = (nil, nil)
            return .stay
        }
        let serving = fleet.nodes.filter { !$0.isLeaving }
        guard verdict.isProved(apartFrom: .outputs, .sink, .disks, .requests), fleet.holdings.pendingCount == 0,
            fleet.unansweredCount == 0
        else {
            // Otherwise the idle time keeps running: on spot instances some machine is replaced every few minutes.
            if fleet.work.pendingCount > 0 { idle = nil }
            let stall = StallState(extent, after: fleet.isHeld && isPatient ? nil : stall, at: now)
            self.stall = stall
            let stalled = due(serving, after: now - stall.since)
            guard now - stall.since >= Self.shortestStall, !stalled.isEmpty else { return .stay }
            if fleet.nodes.count == 1, verdict.isProved(apartFrom: .membership, .sink) { return .stopAlone }
            return .shrink(Self.surplus(stalled, of: serving, keeping: fleet.replicas))
        }
        stall = nil
        let idle = StallState(extent, after: idle, at: now)
        self.idle = idle

        let isDelivering: Bool = fleet.holdings.undeliveredCount > 0 && !fleet.hasDeliveryProblem
        if isDelivering, now - idle.since < Self.longestDelivery { return .stay }
        let isFinished: Bool = verdict.isProved(apartFrom: .sink)
        let due = due(serving, after: now - idle.since)
        let surplus = Self.surplus(
            due, of: serving, keeping: serving.allSatisfy { $0.policy != nil } ? fleet.replicas : 0)
        if isFinished, due.count == fleet.nodes.count {
            return idle.isStopRefused && !surplus.isEmpty ? .drain(surplus) : .stopCluster
        }
        // Wait for those that are leaving, then all stop together; a hand-over to the last nodes would be wasted.
        if isFinished, due.count == serving.count {
            return self.due(serving, after: now - idle.since - Self.longestDelivery).isEmpty ? .stay : .stopCluster
        }
        return surplus.isEmpty ? .stay : .drain(surplus)
    }

    /// The nodes that exit after so much time without work.
    private func due(_ nodes: [FleetState.Node], after time: Duration) -> [FleetState.Node] {
        nodes.filter { candidate in timeout(of: candidate).map { $0 <= time } ?? false }
    }

    /// Those of the due nodes that may leave if so many of the serving ones must stay. Sick ones leave first.
    private static func surplus(_ due: [FleetState.Node], of serving: [FleetState.Node], keeping count: Int) -> [NodeID]
    {
        let ordered: [NodeID] = due.sorted { ($0.isFrozen ? 1 : 0, $0.id) < ($1.isFrozen ? 1 : 0, $1.id) }.map(\.id)
        return Array(ordered.dropFirst(max(0, count - (serving.count - due.count))))
    }

    /// How long the cluster must be idle before a node exits; nil if that node does not exit.
    private func timeout(of candidate: FleetState.Node) -> Duration? {
        hasSeenWork ? candidate.policy?.idleTime : candidate.policy?.firstWorkTime
    }
}
