// Handles membership changes: recomputes the placement, takes over or gives up shards, and discards the state kept for
// processes that are gone (docs/internals/coordination.md#placement).

import ClusterModel

extension Coordinator {
    mutating func handleMembers(_ list: [ClusterMember], in step: inout Step<some Ledger>) throws(LedgerError) {
        var after: [NodeID: KnownMember] = [:]
        for member in list {
            let before = members[member.id]
            var known = KnownMember(
                boot: member.boot, isAlive: member.isAlive, serviceState: member.serviceState, zone: member.zone)
            if !member.isAlive {
                // Away since before this node has started, perhaps.
                let absence = isBroken(by: .forgetAbsence) ? .zero : member.absence
                known.absentSince = before?.absentSince ?? step.now - absence
                known.isReplaced = step.now - (known.absentSince ?? step.now) >= timing.replaceAfter
            }
            after[member.id] = known
        }
        // Another process was found to have had this boot: what is said from now on is said by the new one.
        if let own = list.first(where: { $0.id == node }) { boot = max(boot, own.boot) }
        after[node] = KnownMember(
            boot: boot, isAlive: true, serviceState: ownServiceState(list), zone: configuration.zone)
        let isFirst = !isSettled
        isSettled = true
        guard after != members.byID || isFirst else { return }
        let before = members.byID
        members.replace(with: after)
        timers[.replacement] = members.nextReplacement(after: timing.replaceAfter)
        peers.wakeAll()
        for (id, known) in before.inOrder where id != node && known.isAlive {
            let next = after[id]
            if next?.isAlive != true || next?.boot != known.boot { forgetProcess(of: id) }
        }
        try replacePlacement(isFirst: isFirst, before: before, in: &step)
        greet(returned(since: before), in: &step)
        if before.contains(where: { $0.value.isAlive && after[$0.key] == nil }) { noteDepartures(at: step.now) }
    }

    /// This node's service state: draining while it leaves and a peer can take over, otherwise failing if the member
    /// list says so, and else serving.
    private func ownServiceState(_ list: [ClusterMember]) -> ServiceState {
        let hasSuccessors = list.contains { $0.id != node && $0.isAlive && $0.serviceState == .serving }
        if let drain, drain.directive.mode == .leave, hasSuccessors { return .draining }
        let told = list.first { $0.id == node }?.serviceState ?? .serving
        return told == .failing ? .failing : .serving
    }

    /// Discards the state kept for a peer that has died, left or restarted. Its jobs are over, and messages to it lost.
    private mutating func forgetProcess(of id: NodeID) {
        if !isBroken(by: .keepLeaseOfDead) { leases.end { $0.thief == id } }
        peers[id] = nil
        comparisons.forget(id)
        replicationBatch.acknowledgements[id] = nil
        noteDeath(at: latest)
        handOver.forget(id)
        loads[id] = nil
        parkedSteals.removeAll { $0.thief == id }
        thief.forget(id)
        links.forget(id)
    }

    /// Recomputes the placement from `members`, and applies the consequences of any change.
    mutating func replacePlacement(
        isFirst: Bool = false, before: [NodeID: KnownMember]? = nil, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        var holding = members.byID.filter { $0.value.serviceState == .serving && !$0.value.isReplaced }
        // Where nobody can write, those that can still read answer for what they hold.
        if holding.isEmpty { holding = members.byID.filter { $0.value.isAlive && $0.value.serviceState == .failing } }
        let holders = holding.map { PlacementMember(id: $0.key, zone: $0.value.zone) }.sorted()
        let alive = Set(members.byID.filter(\.value.isAlive).keys)
        servingNodes = holders.map(\.id).filter { alive.contains($0) }
        let old = placement
        let table =
            holders == old.table.members
            ? old.table : configuration.makeTable(holders, configuration.replicas, layout)
        placement = Placement(table: table, alive: alive)
        let returned = returned(since: before)
        if !returned.isEmpty { improvements.forgetMissing() }
        guard placement != old || isFirst || !returned.isEmpty else { return }
        noteChangedShards(from: old, isFirst: isFirst, returned: returned, at: step.now)
        queue.rescan()
        setAside.removeAll()
        if isFirst, table.members.count == 1 {
            // It has found nobody yet: those to whom an earlier process owed something are taken for absent.
            timers[.retargeting] = step.now + timing.replaceAfter
        } else if isFirst || (table != old.table && timers[.retargeting] != nil) {
            // What an earlier process owes to nodes that hold the shard no more goes to others.
            retargeting = Retargeting(before: nil, sparesHolders: true)
            timers[.retargeting] = nil
        } else if table != old.table {
            retargeting = Retargeting(before: retargeting == nil ? old.table : nil)
        }
        timers[.renewal] = step.now
        timers[.handOver] = step.now
        scheduleComparisons(at: step.now)
    }

    /// Members that are there now and were not, or were another process: what they hold is to be compared.
    private func returned(since before: [NodeID: KnownMember]?) -> Set<NodeID> {
        guard let before else { return [] }
        return Set(
            members.byID.filter { id, known in
                known.isAlive && id != node && (before[id]?.isAlive != true || before[id]?.boot != known.boot)
            }.keys)
    }

    private mutating func noteChangedShards(
        from old: Placement, isFirst: Bool, returned: Set<NodeID>, at now: Instant
    ) {
        var primary = ShardSet(layout: layout)
        var replica = ShardSet(layout: layout)
        for shard in layout.shards {
            let set = placement.replicas(of: shard)
            let isReplica = set.contains(node)
            if isReplica {
                replica.insert(shard)
                handOver.moved.remove(shard)
            } else if ownShards.replica.contains(shard) {
                handOver.moved.insert(shard)
            }
            let hasSameHolders = set.elementsEqual(old.replicas(of: shard)) { now, before in
                now == before && placement.alive.contains(now) == old.alive.contains(now) && !returned.contains(now)
            }
            if !hasSameHolders { inventories.noteNewReplicas(of: shard) }
            if drain == nil, !set.elementsEqual(old.replicas(of: shard)) {
                // A replica that never confirmed may have been replaced. The others could have gone since they did.
                handOver.shards[shard]?.confirmations = [:]
            }
            let first = set.first { placement.alive.contains($0) }
            if first == node { primary.insert(shard) }
            noteComparisons(of: shard, set, wasReplica: ownShards.replica.contains(shard) && !isFirst, returned, old)
            if first == node, isFirst || !ownShards.primary.contains(shard) {
                let oldPrimary = old.primary(of: shard)
                let isHandedOver = oldPrimary.map { $0 != node && placement.alive.contains($0) } ?? false
                ownShards.takeOvers[shard] = TakeOver(
                    claimsFrom: isHandedOver ? now + timing.settling : now,
                    inheritsFrom: hasPeers ? now + timing.takeOverGrace : now)
            } else if first != node {
                ownShards.takeOvers[shard] = nil
            }
        }
        // A node that has just started may hold jobs for pending that others have ended meanwhile.
        if isFirst, placement.alive.count > 1 { timers[.claiming] = now + timing.takeOverGrace }
        for (shard, peers) in comparisons.lacking {
            let set = placement.replicas(of: shard)
            let left = peers.intersection(set.contains(node) ? placement.alive.intersection(set) : [])
            comparisons.lacking[shard] = left.isEmpty ? nil : left
        }
        pendingCount = nil
        comparisons.shared = nil
        ownShards.primary = primary
        ownShards.replica = replica
        dropForeignLeases()
    }

    /// Notes with whom a replica has to compare itself before it knows that it has everything.
    private mutating func noteComparisons(
        of shard: ShardIndex, _ set: ArraySlice<NodeID>, wasReplica: Bool, _ returned: Set<NodeID>, _ old: Placement
    ) {
        guard set.contains(node) else {
            comparisons.unsynced[shard] = nil
            return
        }
        var partners = (comparisons.unsynced[shard] ?? [:]).filter {
            set.contains($0.key) && placement.alive.contains($0.key)
        }
        for id in set where id != node && placement.alive.contains(id) {
            if !wasReplica || returned.contains(id) || !old.replicas(of: shard).contains(id) {
                partners[id] = .max
            }
        }
        comparisons.unsynced[shard] = partners.isEmpty ? nil : partners
    }

    /// Replaces members whose absence has lasted, ends leases that were not renewed.
    mutating func expire(in step: inout Step<some Ledger>) throws(LedgerError) {
        if timers.isDue(.replacement, at: step.now) {
            members.replaceAbsent(for: timing.replaceAfter, at: step.now)
            timers[.replacement] = members.nextReplacement(after: timing.replaceAfter)
            try replacePlacement(in: &step)
        }
        if timers.isDue(.retargeting, at: step.now) {
            timers[.retargeting] = nil
            retargeting = Retargeting(before: nil, sparesHolders: true)
        }
        try expireLeases(in: &step)
    }

    mutating func handleLoads(_ list: [MemberLoad], at now: Instant) {
        for load in list where load.id != node && members.isAlive(load.id) {
            loads[load.id] = KnownLoad(metrics: load.metrics, since: now - load.age)
        }
        estimateBacklog(at: now)
        hear(of: list.lazy.map(\.metrics), at: now)
    }

    /// Whether a job's latest attempt may run at another node that is there.
    func mayRunElsewhere(_ record: Record) -> Bool {
        guard record.hasOpenAttempt, let runner = record.runner, runner != node else { return false }
        return mayHoldJobs(runner)
    }
}
