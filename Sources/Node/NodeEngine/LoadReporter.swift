// Tells the membership core how busy this node is, so that the others hear it with every probe
// (docs/internals/membership.md).

import ClusterModel
import Coordination
import Dispatch
import Membership
import NodeCluster
import NodeCore
import NodeSupport
import ServiceLifecycle
import Synchronization

/// Reads this node's load metrics about once a second, on the gossip thread.
package final class LoadReporter: Service {
    private struct State {
        var lastTick: Instant?
        var isTicking = false
        var isStopped = false
    }

    /// Between two calls of `onTick` while no slot works.
    private static let idleInterval: Duration = .seconds(10)

    private let loop: StepLoop
    private let departure: Departure
    private let gossip: GossipLoop
    private let costs: CostTracker
    private let onTick: @Sendable () -> Void
    private let queue = DispatchQueue(label: "load")
    private let state = Mutex(State())

    /// - Parameter onTick: called on a queue where it may block: each time while slots work, and otherwise seldom.
    package init(
        loop: StepLoop, departure: Departure, gossip: GossipLoop, costs: CostTracker,
        onTick: @escaping @Sendable () -> Void = {}
    ) {
        self.loop = loop
        self.departure = departure
        self.gossip = gossip
        self.costs = costs
        self.onTick = onTick
    }

    package func run() async {
        gossip.add { [self] _ in report() }
        await awaitShutdown()
        state.withLock { $0.isStopped = true }
    }

    private func report() {
        guard !state.withLock({ $0.isStopped }), let snapshot = loop.snapshot else { return }
        var metrics = LoadMetrics(
            of: snapshot, busy: snapshot.busySlots, isDraining: snapshot.drain != nil,
            deadlineSeconds: departure.remainingSeconds)
        let cost = costs.own(at: .now)
        (metrics.costPerHour, metrics.costSoFar) = (cost.perHour, cost.spent)
        gossip.postFromPeriodicTask(.load(metrics))
        let now = gossip.now
        let isDue = state.withLock { state in
            let isRecent = state.lastTick.map { now - $0 < Self.idleInterval } ?? false
            guard !state.isTicking, snapshot.busySlots > 0 || !isRecent else { return false }
            (state.lastTick, state.isTicking) = (now, true)
            return true
        }
        guard isDue else { return }
        queue.async { [self] in
            onTick()
            state.withLock { $0.isTicking = false }
        }
    }
}
