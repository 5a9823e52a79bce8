// Hands over the shards that this node no longer replicates. It keeps their records until all replicas have confirmed
// them, and then drops them (docs/internals/coordination.md#replication). A drain hands over all shards at once
// (Coordinator+Drain).

import ClusterModel

extension Coordinator {
    private static let handOverInterval = Duration.seconds(1)
    private static let drainInterval = Duration.milliseconds(200)
    /// How long a drain waits for the first replica of a shard before it gives the records to all of them.
    private static let firstReplicaTimeout = Duration.seconds(8)

    private var offerInterval: Duration { drain == nil ? Self.handOverInterval : Self.drainInterval }

    /// Goes on with what is to be handed over: finds it, offers it, drops what all replicas have confirmed.
    mutating func handOverStrays(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard timers.isDue(.handOver, at: step.now) else { return }
        timers[.handOver] = step.now + offerInterval
        try findStrays(in: &step)
        guard !handOver.shards.isEmpty else {
            if drain == nil { timers[.handOver] = step.now + timing.strayTimeout }
            return
        }
        if !awaitsSinks(at: step.now) { try offerStrays(in: &step) }
        if drain == nil, !configuration.isReadOnly { try dropConfirmed(in: &step) }
    }

    private mutating func findStrays(in step: inout Step<some Ledger>) throws(LedgerError) {
        handOver.strays = ShardSet(layout: layout)
        for index in 0..<layout.count {
            let shard = ShardIndex(index)
            guard !ownShards.replica.contains(shard), try step.ledger.counts(shard).total > 0 else {
                handOver.end(shard)
                continue
            }
            let state = handOver.shards[shard] ?? HandOver.Shard(since: step.now)
            handOver.shards[shard] = state
            if isHandedOver(shard, state, at: step.now) { handOver.strays.insert(shard) }
        }
    }

    /// Whether a shard's records are here for another reason than that a thief's results are on their way to its replicas.
    private func isHandedOver(_ shard: ShardIndex, _ state: HandOver.Shard, at now: Instant) -> Bool {
        drain != nil || handOver.moved.contains(shard) || now - state.since >= timing.strayTimeout
    }

    /// Replicas of a shard that are there, in their order. A leaving node adds a *keeper* for each dead one, which holds the
    /// records as strays until that replica returns or is replaced.
    func receivers(of shard: ShardIndex) -> [NodeID] {
        let replicas = placement.replicas(of: shard).filter { $0 != node && placement.alive.contains($0) }
        guard drain?.directive.mode == .leave, replicas.count < placement.replicaCount else { return replicas }
        let keepers: [NodeID] = servingNodes.filter { $0 != node && !replicas.contains($0) }.sorted {
            PlacementTable.weight(shard, $0) > PlacementTable.weight(shard, $1)
        }
        return replicas + keepers.prefix(placement.replicaCount - replicas.count)
    }

    /// Sends a keeper what it has not confirmed. Only a replica compares digests, so each record is sent.
    private mutating func entrust(
        _ shard: ShardIndex, _ digests: [RecordDigest], to keeper: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        let next = step.now + timing.resend
        handOver.shards[shard]?.nextOffer[keeper] = next
        for bucket in digests.indices
        where digests[bucket].count > 0 && !handOver.isConfirmed(shard, bucket, digests[bucket], by: keeper) {
            guard peers[keeper]?.repairs.count ?? 0 < Limits.repairCount else { return }
            let stamps = try step.ledger.stamps(in: layout.keyRange(shard: shard, bucket: bucket), limit: .max)
            handOver.note(shard, bucket, stamps, wanted: stamps.map(\.key), by: keeper)
            repair(stamps.map(\.key), to: keeper)
        }
    }

    /// Whether each record that this node holds of a shard is held by a replica that is there.
    private func isProven(_ shard: ShardIndex, ledger: some Ledger) throws(LedgerError) -> Bool {
        let digests = try ledger.digests(shard)
        let receivers = receivers(of: shard)
        return digests.indices.allSatisfy { bucket in
            digests[bucket].count == 0
                || receivers.contains { handOver.isConfirmed(shard, bucket, digests[bucket], by: $0) }
        }
    }

    /// Whether what a replica lacks of a shard is sent to it now.
    ///
    /// A drain may be cut short, and when several nodes drain, the records of some shards are held by no node that
    /// stays. Those go first, and to one replica, from which the others get them: what would only be one more
    /// copy must not take the time of what would be the only one. Whether that is so is known when all replicas have
    /// answered.
    func handsOverNow(
        _ shard: ShardIndex, to peer: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> Bool {
        guard drain != nil, handOver.hasUnproven, let state = handOver.shards[shard] else { return true }
        if try isProven(shard, ledger: step.ledger) { return false }
        if step.now - state.since >= Self.firstReplicaTimeout { return true }
        let replicas = receivers(of: shard).filter(placement.replicas(of: shard).contains)
        return replicas.first { state.hasCompared[$0] == true } == peer
            && replicas.allSatisfy { state.hasCompared[$0] != nil }
    }

    /// Offers the digests to the replicas that have not confirmed everything; during a drain, of shards that are in danger
    /// before all others.
    private mutating func offerStrays(in step: inout Step<some Ledger>) throws(LedgerError) {
        var byPeer: [NodeID: [ShardIndex]] = [:]
        var unproven: Set<ShardIndex> = []
        for (shard, state) in handOver.shards.inOrder {
            // Copies of a few records of thieves are on their way by the outbox: they get the time for it.
            guard isHandedOver(shard, state, at: step.now) else { continue }
            let digests = try step.ledger.digests(shard)
            if drain != nil, try !isProven(shard, ledger: step.ledger) { unproven.insert(shard) }
            for replica in receivers(of: shard) {
                let isDone = digests.indices.allSatisfy {
                    digests[$0].count == 0 || handOver.isConfirmed(shard, $0, digests[$0], by: replica)
                }
                guard !isDone, step.now >= state.nextOffer[replica] ?? step.now else { continue }
                if placement.replicas(of: shard).contains(replica) {
                    byPeer[replica, default: []].append(shard)
                } else {
                    try entrust(shard, digests, to: replica, in: &step)
                }
            }
        }
        handOver.hasUnproven = !unproven.isEmpty
        for (peer, all) in byPeer.inOrder {
            let shards = unproven.isEmpty ? all : all.filter { unproven.contains($0) }
            guard !shards.isEmpty else { continue }
            // One offer at a time; comparisons of shared shards use the same window.
            if let pending = comparisons.offers[peer], pending.until > step.now { continue }
            // Records on their way have to arrive before it is worth asking again.
            if let state = peers[peer], !state.repairs.isEmpty { continue }
            let next = step.now + offerInterval
            for shard in shards { handOver.shards[shard]?.nextOffer[peer] = next }
            try offer(shards, to: peer, in: &step)
        }
    }

    /// Drops the records of buckets that all current replicas hold.
    private mutating func dropConfirmed(in step: inout Step<some Ledger>) throws(LedgerError) {
        for shard in handOver.shards.keys.sorted() {
            let replicas = placement.replicas(of: shard)
            guard !replicas.isEmpty, !replicas.contains(node) else { continue }
            let digests = try step.ledger.digests(shard)
            for bucket in digests.indices where digests[bucket].count > 0 {
                let isSafe = replicas.allSatisfy {
                    handOver.isConfirmed(shard, bucket, digests[bucket], by: $0)
                }
                guard isSafe || isBroken(by: .dropShardEarly) else { continue }
                let stamps = try step.ledger.stamps(
                    in: layout.keyRange(shard: shard, bucket: bucket), limit: Limits.keyListCount)
                // What a slot still works at is wanted until that has ended.
                _ = try step.ledger.drop(stamps.filter { claims[$0.key] == nil })
            }
            guard try step.ledger.counts(shard).total == 0 else { continue }
            handOver.end(shard)
            step.report(.shardDropped(shard))
        }
    }
}
