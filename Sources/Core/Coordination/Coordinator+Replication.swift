// Replicates records to peers (docs/internals/coordination.md#replication). The transaction that changes a record adds
// it to the outbox, and the replica's receipt removes it. Records that anti-entropy found missing are sent along with
// the outbox entries.

import ClusterModel

/// A walk through the outbox after the replica sets have changed.
struct Retargeting: Hashable, Sendable {
    /// The replica sets for which the entries were made. A member of them without an outbox entry already has its copy.
    /// Nil if the sets have changed more than once since.
    var before: PlacementTable?
    /// Entries whose target still holds the shard are left alone: who else holds it is found by comparison.
    var sparesHolders = false
    /// The targets that remain to be scanned; `afterSequence` is the position within the first.
    var targets: [NodeID]?
    var afterSequence: Int64 = 0
}

extension Coordinator {
    /// Notes that the other replicas of a job's shard are owed its record. Returns the entries' numbers.
    @discardableResult
    mutating func owe(_ key: JobKey, ledger: some Ledger) throws(LedgerError) -> [(NodeID, Int64)] {
        guard placement.table.members.count > 1 || !placement.table.members.contains(where: { $0.id == node }) else {
            return []
        }
        var entries: [(NodeID, Int64)] = []
        for replica in placement.replicas(of: key) where replica != node {
            entries.append((replica, try owe(key, to: replica, ledger: ledger)))
        }
        return entries
    }

    /// Notes that a peer is owed a record. Returns the entry's number.
    @discardableResult
    mutating func owe(_ key: JobKey, to peer: NodeID, ledger: some Ledger) throws(LedgerError) -> Int64 {
        peers.wake(peer)
        return try ledger.owe(key, to: peer)
    }

    // MARK: Sending

    /// Sends the next of what each peer is owed, as far as its window goes.
    mutating func replicate(in step: inout Step<some Ledger>) throws(LedgerError) {
        let owed = peers.areAllPending ? try step.ledger.outboxTargets().map(\.target) : []
        // A peer that is absent now is considered again when the membership changes.
        for target in peers.takePending(owed: owed, at: step.now) { try replicate(to: target, in: &step) }
    }

    mutating func replicate(to target: NodeID, in step: inout Step<some Ledger>) throws(LedgerError) {
        guard target != node, members.isAlive(target) else { return }
        var peer = peers[target] ?? PeerState()
        if let due = peer.resendAt, due <= step.now {
            peer.cursor = 0
            peer.unanswered = 0
            peer.resendAt = nil
        }
        try sendOwed(to: target, &peer, in: &step)
        peers[target] = peer
    }

    private mutating func sendOwed(
        to target: NodeID, _ peer: inout PeerState, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        while !peer.isWindowFull {
            var copies: [RecordCopy] = []
            var byteCount = 0
            /// Returns false if the record is gone.
            func add(_ key: JobKey, sequence: Int64) throws(LedgerError) -> Bool {
                guard let record = try step.ledger.record(key) else { return false }
                let result = record.outcome == .done ? try step.ledger.result(key) : nil
                let copy = RecordCopy(sequence: sequence, record: record, result: result)
                let earlier: RecordCopy? = try earlierCopy(of: record, ledger: step.ledger)
                copies += [copy, earlier].compactMap(\.self)
                byteCount += ((earlier ?? copy).result?.body.count ?? 0) + record.corrections.bytes.count
                return true
            }
            let entries = try step.ledger.outbox(
                to: target, afterSequence: peer.cursor, limit: Limits.replicationChunkCount)
            for entry in entries {
                if copies.count + 1 >= Limits.replicationChunkCount { break }
                peer.cursor = entry.sequence
                if try !add(entry.key, sequence: entry.sequence) { _ = try step.ledger.acknowledge(entry) }
                if byteCount > Limits.replicationByteCount { break }
            }
            while copies.count + 1 < Limits.replicationChunkCount, byteCount <= Limits.replicationByteCount,
                let key = peer.takeRepair()
            {
                _ = try add(key, sequence: 0)
            }
            guard !copies.isEmpty else { return }
            let batches = try step.ledger.batches(of: copies.map(\.record))
            peer.unanswered += copies.count
            peer.resendAt = step.now + timing.resend
            send(.copies(CopyBatch(batches: batches, copies: copies)), to: target, in: &step)
        }
    }

    /// A peer has committed these. An entry that was replaced meanwhile (the record changed again) stays owed.
    mutating func handleReceipts(
        _ receipts: [CopyReceipt], from peer: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        var droppable: [RecordStamp] = []
        for receipt in receipts.prefix(Limits.replicationChunkCount) {
            let key = receipt.stamp.key
            if receipt.sequence > 0 {
                var entry = OutboxEntry(sequence: receipt.sequence, key: key, target: peer)
                if isBroken(by: .acknowledgeNewer),
                    let newer = try step.ledger.outbox(to: peer, afterSequence: 0, limit: 1_000).first(where: {
                        $0.key == key
                    })
                {
                    entry = newer
                }
                _ = try step.ledger.acknowledge(entry)
                submissions.note(receipt, by: peer)
            }
            handOver.note(receipt.stamp, of: layout.shard(of: key), by: peer)
            // A thief's copy goes as soon as all replicas have it; whole shards go by hand-over.
            if !ownShards.isReplica(of: key), retargeting == nil, drain == nil,
                receipt.sequence > 0 || isBroken(by: .dropShardEarly),
                try step.ledger.pendingRecipients(of: key).isEmpty, !handOver.strays.contains(layout.shard(of: key)),
                !handOver.moved.contains(layout.shard(of: key)), claims[key] == nil,
                let record = try step.ledger.record(key), record.stamp == receipt.stamp
            {
                droppable.append(receipt.stamp)
                // A busy thief always has results under way. Handing them over too would compare whole shards with strangers.
                if !isSmallCluster { handOver.end(layout.shard(of: key)) }
            }
        }
        if !droppable.isEmpty { _ = try step.ledger.drop(droppable) }
        guard var state = peers[peer] else { return }
        if state.isWindowFull { peers.wake(peer) }
        state.unanswered = max(0, state.unanswered - receipts.count)
        var isWaiting = state.unanswered > 0
        if !isWaiting, let oldest = try step.ledger.outbox(to: peer, afterSequence: 0, limit: 1).first {
            // A receipt that came twice was counted twice: another one may be lost.
            isWaiting = oldest.sequence <= state.cursor
        }
        state.resendAt = isWaiting ? step.now + timing.resend : nil
        peers[peer] = state
    }

    // MARK: Receiving

    /// Merges a peer's copies. The receipts are an effect, so they leave after the commit.
    mutating func handleCopies(
        _ batch: CopyBatch, from sender: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        try merge(Catalogue(batches: batch.batches), in: &step)
        if batch.copies.last?.sequence == 0 { comparisons.noteRepairs(from: sender, at: step.now) }
        var receipts: [CopyReceipt] = []
        var isAwaited: Bool = !batch.isProgress
        for (index, copy) in batch.copies.prefix(Limits.replicationChunkCount).enumerated() {
            let record = copy.record
            guard record.isConsistent, (record.outcome == .done) == (copy.result != nil),
                copy.result?.digest == record.resultDigest
            else {
                step.report(.rejectedCopy(sender, record.key, "inconsistent record"))
                continue
            }
            guard let known = try step.ledger.batch(record.specification.batch) else {
                // Not acknowledged, so the peer sends it again, with its batch.
                step.report(.rejectedCopy(sender, record.key, "unknown batch"))
                continue
            }
            receipts.append(CopyReceipt(sequence: copy.sequence, stamp: record.stamp))
            if known.isRemoved, !isBroken(by: .forgetTombstones) { continue }
            if !ownShards.isReplica(of: record.key), drain == nil {
                handOver.noteEntrusted(layout.shard(of: record.key), by: sender)
            }
            let effect = try merge(record, result: copy.result, ledger: step.ledger)
            // A job that started as it was admitted looks like progress, but its client waits for the receipt.
            if effect.old == nil { isAwaited = true }
            if let old = effect.old, Record.diverges(old, record) {
                step.report(.diverged(record.key, record.specification.source))
            }
            guard effect.changed || effect.new != record else { continue }
            // An earlier result follows its job. Answering it as an outdated copy would never end.
            let isEarlierResult: Bool = index > 0 && batch.copies[index - 1].record.key == record.key
            // The sender's copy was older or incomplete: it is told, if it is to keep one.
            if effect.new != record, !isEarlierResult, placement.replicas(of: record.key).contains(sender) {
                try owe(record.key, to: sender, ledger: step.ledger)
            }
            guard effect.changed else { continue }
            if effect.old?.cohorts != effect.new.cohorts { auditLater(known.id, at: step.now) }
            if !ownShards.isReplica(of: record.key) { try owe(record.key, ledger: step.ledger) }
            if copy.sequence == 0 { noteUnowed(layout.shard(of: record.key), from: sender, at: step.now) }
            if ownShards.isPrimary(of: record.key) {
                // One of a later epoch is a better result, not a second one.
                if let old = effect.old, old.outcome == .done, record.outcome == .done, old.epoch == record.epoch {
                    counters.duplicates += 1
                }
                try noteProgress(effect, in: &step)
            }
        }
        if !receipts.isEmpty { acknowledge(receipts, to: sender, isAwaited: isAwaited, in: &step) }
    }

    // MARK: After a change of the replica sets

    /// Goes through the outbox, a page a step: what is owed to nodes that hold the shard no more goes to those that do.
    mutating func retarget(ledger: some Ledger) throws(LedgerError) {
        guard var walk = retargeting else { return }
        if walk.targets == nil { walk.targets = try ledger.outboxTargets().map(\.target) }
        guard let target = walk.targets?.first else {
            retargeting = nil
            return
        }
        let entries = try ledger.outbox(
            to: target, afterSequence: walk.afterSequence, limit: Limits.listingPageCount)
        for entry in entries {
            walk.afterSequence = entry.sequence
            let replicas = placement.replicas(of: entry.key)
            if walk.sparesHolders, replicas.contains(target) { continue }
            let pendingRecipients = try ledger.pendingRecipients(of: entry.key)
            for replica in replicas where replica != node && !pendingRecipients.contains(replica) {
                if walk.before?.replicas(of: layout.shard(of: entry.key)).contains(replica) == true { continue }
                try owe(entry.key, to: replica, ledger: ledger)
            }
            // Where nobody is left to owe it to, the debt stays, so that it is not forgotten.
            if !replicas.contains(target), !replicas.isEmpty { _ = try ledger.acknowledge(entry) }
        }
        if entries.count < Limits.listingPageCount {
            walk.targets?.removeFirst()
            walk.afterSequence = 0
        }
        retargeting = walk
    }
}
