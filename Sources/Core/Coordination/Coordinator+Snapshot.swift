// Builds the `CoordinatorSnapshot` that the shell reads, and checks the invariants that must hold after every step.

import ClusterModel

extension Coordinator {
    /// Slots that have an assignment.
    package var busySlots: Int { slots.count - slots.idleCount }

    /// Jobs that wait here and can be had: those in the queue, and those that lie in a slot behind another.
    package var unstarted: Int {
        backlog + fetches.count + slots.all.reduce(0) { $0 + max(0, $1.assignments.count - 1) }
    }

    /// Seconds in which this node alone would work off what waits here; nil when it cannot tell.
    package var secondsToDrain: Double? {
        slots.typicalDuration.map { $0.inSeconds * Double(unstarted + held.waitingCount) / Double(max(1, slots.count)) }
    }

    /// The number of jobs whose files were unreachable at the latest attempt, or that wait for a failing origin.
    private var unreachableCount: Int {
        setAside.lanes.reduce(deferred.unreachableCount) { sum, lane in
            guard case .origin(let origin) = lane.key, fetches.origins[origin]?.failure != nil else { return sum }
            return sum + lane.value.entries.count
        }
    }

    package var snapshot: CoordinatorSnapshot {
        var running: [BatchID: Int] = [:]
        for slot in slots.all {
            // Only the first assignment of a slot runs; the others wait in it.
            if let key = slot.assignments.first, let claim = claims[key] { running[claim.batch, default: 0] += 1 }
        }
        var leased: [BatchID: Int] = [:]
        for lease in leases.byKey.values { leased[lease.batch, default: 0] += 1 }
        var synced = ownShards.replica
        for shard in comparisons.unsynced.keys { synced.remove(shard) }
        for shard in comparisons.unevenShards { synced.remove(shard) }
        if !isSettled { synced = ShardSet(layout: layout) }
        return CoordinatorSnapshot(
            running: running, busySlots: busySlots, slotCount: slots.count,
            waiting: queue.count, deferred: deferred.count, unreachable: unreachableCount, waits: waits,
            machineFault: circuitBreaker.fault(at: latest), isPaused: isPaused,
            isClusterPaused: catalogue.isPaused, isStealing: isStealing, isStopping: isStopping, counters: counters,
            backlog: unstarted,
            secondsToDrain: secondsToDrain, leased: leased, held: held.count, placement: placement,
            replicaShards: ownShards.replica, primaryShards: ownShards.primary, syncedShards: synced,
            strayShards: handOver.strays, outboxCount: outboxCount, undeliveredCount: undelivered.count,
            drain: drainProgress,
            watches: watches, servingNodes: servingNodes, links: links.report,
            inventoryDigest: inventories.digest ^ catalogue.digest)
    }

    /// What must hold after every step; checked by tests and the simulator. Returns the first violation.
    package func violatedInvariant() -> String? {
        for (index, slot) in slots.all.enumerated() {
            if slot.assignments.count > Limits.slotDepthCeiling { return "slot \(index) holds too many" }
            for key in slot.assignments where claims[key]?.slot != SlotIndex(index) {
                return "slot \(index) holds \(key), which it has not claimed"
            }
        }
        if claims.count != slots.all.reduce(fetches.count, { $0 + $1.assignments.count }) {
            return "a claim without a slot or a fetch"
        }
        for key in fetches.byKey.keys where claims[key]?.slot != nil || claims[key] == nil {
            return "\(key) is fetched and not claimed, or in a slot"
        }
        if fetches.underWayCount > fetches.connectionCount { return "more fetches than connections" }
        for entry in queue.entries {
            if claims[entry.key] != nil { return "\(entry.key) waits and is claimed" }
            if leases[entry.key] != nil { return "\(entry.key) waits and is leased" }
            if setAside.contains(entry.key) { return "\(entry.key) waits and is set aside" }
        }
        for key in leases.byKey.keys where deferred.contains(key) { return "\(key) is deferred and leased" }
        for key in leases.byKey.keys where claims[key] != nil { return "\(key) is claimed and leased" }
        for (key, lease) in leases.byKey where !members.isAlive(lease.thief) {
            return "\(key) is leased to one that is not there"
        }
        if queue.count > 2 * Limits.queueWindowCount { return "the queue's window is too large" }
        if deferred.count > Limits.deferredCount { return "too many deferred jobs in memory" }
        return nil
    }
}
