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

    /// Between two calls of `tick` while no slot works.
    private static let idleInterval: Duration = .seconds(10)

    private let engine: NodeEngine
    private let gossip: GossipLoop
    private let costs: CostTracker
    private let heap = HeapTrimmer()
    private let queue = DispatchQueue(label: "load")
    private let state = Mutex(State())

    package init(_ engine: NodeEngine, gossip: GossipLoop, costs: CostTracker) {
        self.engine = engine
        self.gossip = gossip
        self.costs = costs
    }

    package func run() async {
        gossip.add { [self] _ in report() }
        await awaitShutdown()
        state.withLock { $0.isStopped = true }
    }

    private func report() {
        guard !state.withLock({ $0.isStopped }), let snapshot = engine.loop.snapshot else { return }
        var metrics = LoadMetrics(
            of: snapshot, busy: snapshot.busySlots, isDraining: snapshot.drain != nil,
            deadlineSeconds: engine.departure.remainingSeconds)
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
        if isDue { queue.async { self.tick() } }
    }

    /// Called on a queue where it may block: each time while slots work, and otherwise seldom.
    private func tick() {
        costs.keep(isLast: false, engine.logger)
        if let times = engine.slotTimes { engine.waiting.note(times, at: engine.loop.now) }
        heap.trimIfDue(at: engine.loop.now)
        state.withLock { $0.isTicking = false }
    }
}
