// The load that each member last reported, discounted by the report's age. It guides the choice of a victim and the
// size of a grant in work stealing (docs/internals/coordination.md#work-stealing-and-leases).

import ClusterModel

/// What a member has said of its load, and when.
struct KnownLoad: Hashable, Sendable {
    /// A report of this age counts a sixteenth of a new one.
    private static let agingTime: Duration = .seconds(8)

    /// The member's latest load report.
    var metrics: LoadMetrics
    var since: Instant

    /// Jobs that nobody has started there by now if all went as the member said. In a large cluster what is known is older
    /// than what is left to do takes.
    func expectedBacklog(at now: Instant) -> UInt64 {
        guard metrics.backlog > 0, let seconds = metrics.secondsToDrain else { return metrics.backlog }
        let whole = Double(seconds) + 1
        let left = whole - (now - since).inSeconds
        return left > 0 ? UInt64(Double(Int64(clamping: metrics.backlog)) * min(1, left / whole)) + 1 : 0
    }

    /// The weight of the report, 1 while it is new. Thieves go where the backlog is large, so an old report of a large one
    /// says little.
    func confidence(at now: Instant) -> Double {
        let aged = 1 + max(0, (now - since) / Self.agingTime)
        return 1 / (aged * aged * aged * aged)
    }

    /// The backlog, weighted by confidence.
    func promise(at now: Instant) -> Double { Double(expectedBacklog(at: now)) * confidence(at: now) }
}

extension Coordinator {
    /// Estimates the cluster's waiting jobs per slot, mostly from the newest reports.
    mutating func estimateBacklog(at now: Instant) {
        var (jobs, weight, slotCount) = (0.0, 0.0, 0.0)
        for id in members.alivePeers {
            guard let load = loads[id] else { continue }
            jobs += load.promise(at: now)
            weight += Double(load.metrics.workers) * load.confidence(at: now)
            slotCount += Double(load.metrics.workers)
        }
        peerBacklog = (perSlot: weight > 0 ? jobs / weight : 0, slotCount: slotCount)
    }

    /// The jobs that each slot of the cluster still has to run. The peers' reports lack this node's own backlog, which may
    /// be all that there is.
    var backlogPerSlot: Double {
        max(peerBacklog.perSlot, Double(backlog) / (peerBacklog.slotCount + Double(slots.count)))
    }
}
