// Batches whose results leave the cluster as they are made (docs/guides/sinks.md). The shell of a shard's primary
// writes them to
// the sink and says so here; then, and only then, texts and outputs are dropped, and the other replicas are told.
//
// Invariants:
// - A result is whole on every replica until one node has had the word of its shell that the sink has it.
// - What is not unsunk in a ledger is in the sink: a node may answer for it whether it is primary or not.

import ClusterModel

/// Records that this node holds and does not know to be in the sinks of their batches.
struct UndeliveredRecords: Hashable, Sendable {
    /// At the end of the latest step.
    var count = 0
    /// Up to where the primaries have been asked for them in this round.
    var afterSequence: Int64 = 0
}

extension Coordinator {
    /// The sinks of their batches have these records, durably: the word of this node's shell, or of another node. Records
    /// that have changed since are left alone. Returns those that were not known to be there.
    mutating func applyDelivered(_ stamps: [RecordStamp], ledger: some Ledger) throws(LedgerError) -> [RecordStamp] {
        var changes: [RecordStamp] = []
        for stamp in stamps.prefix(Limits.deliveredCount) {
            guard try ledger.isUndelivered(stamp.key), let record = try ledger.record(stamp.key), record.stamp == stamp
            else { continue }
            let result = record.outcome == .done ? try ledger.result(stamp.key) : nil
            try ledger.markDelivered(stamp.key, stub: result.flatMap(configuration.makeStub))
            changes.append(stamp)
        }
        return changes
    }

    /// Takes the word of this node's shell, and passes it on to the other replicas. One that does not hear it asks.
    mutating func markDelivered(_ stamps: [RecordStamp], in step: inout Step<some Ledger>) throws(LedgerError) {
        let changes = try applyDelivered(stamps, ledger: step.ledger)
        var byReplica: [NodeID: [RecordStamp]] = [:]
        for stamp in changes {
            for replica in placement.replicas(of: stamp.key) where replica != node {
                byReplica[replica, default: []].append(stamp)
            }
        }
        for (replica, stamps) in byReplica.inOrder where members.isAlive(replica) {
            send(.delivered(stamps), to: replica, in: &step)
        }
    }

    /// Restores a record that a sink or a backup has and this node lacks, or has in an earlier state: the cluster is new, or
    /// has lost it. Called before its submission is admitted, so the job is never queued. Returns whether it was stored.
    mutating func adopt(_ delivered: RecordCopy, by choice: inout CohortChoice, in step: inout Step<some Ledger>)
        throws(LedgerError) -> Bool
    {
        var record = delivered.record
        if let own = try step.ledger.record(record.key) {
            guard (own.epoch, own.outcome) < (record.epoch, record.outcome) else { return false }
            // Within an epoch the merge would give the result of one version of a source to another.
            if own.epoch == record.epoch, let now = own.specification.fingerprint,
                let then = record.specification.fingerprint, now.isOther(than: then)
            {
                return false
            }
            takeOut(record.key, of: [.queue, .lease, .speculativeRun, .mark])
            record.cohorts = own.cohorts
        } else {
            let cell = InventoryCell(key: record.key, pages: record.specification.pages, layout: layout)
            record.cohorts = cohorts(in: cell, by: &choice)
        }
        try store(record, result: delivered.result, in: &step)
        return true
    }

    /// Whether the sink has the record that comes with a submission. Of a backup's, only a remainder proves that.
    func isInSink(_ entry: Submission, of batch: Batch) -> Bool {
        guard entry.isRestored else { return true }
        guard batch.sink != nil, let result = entry.sinkEntry?.result else { return false }
        return configuration.makeStub(result) == result
    }

    /// Whether a drain that has just begun lets the shell write to the sinks before it hands records over: what is sunk by
    /// then travels without its text.
    func awaitsSinks(at now: Instant) -> Bool {
        guard let drain, undelivered.count > 0, !configuration.isReadOnly else { return false }
        let timeout = min(timing.sinkFlush, drain.directive.deadline / 4)
        return now < drain.deadline - drain.directive.deadline + timeout
    }

    /// Another node's answer, or its news.
    mutating func handleDelivered(_ stamps: [RecordStamp], in step: inout Step<some Ledger>) throws(LedgerError) {
        let changes = try applyDelivered(stamps, ledger: step.ledger)
        // Where a page of questions was worth it, the next one is too.
        if !changes.isEmpty, undelivered.afterSequence > 0 { timers[.sinks] = step.now }
    }

    /// Tells a replica which of the records that it takes for unsunk are in their sinks.
    mutating func handleUndelivered(
        _ stamps: [RecordStamp], to peer: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        var delivered: [RecordStamp] = []
        for stamp in stamps.prefix(Limits.deliveredCount) {
            guard let record = try step.ledger.record(stamp.key), record.stamp == stamp, record.outcome != .pending,
                try step.ledger.batch(record.specification.batch)?.sink != nil,
                try !step.ledger.isUndelivered(stamp.key)
            else { continue }
            delivered.append(stamp)
        }
        if !delivered.isEmpty { send(.delivered(delivered), to: peer, in: &step) }
    }

    /// Asks the primaries, a page at a time, for what has been unsunk here for a while: they may have written it, and the
    /// word of it was lost. A primary asks its replicas, which deliver for it when it cannot.
    mutating func requestDeliveryStatus(in step: inout Step<some Ledger>) throws(LedgerError) {
        undelivered.count = try step.ledger.undeliveredCount()
        guard undelivered.count > 0 else {
            undelivered.afterSequence = 0
            timers[.sinks] = nil
            return
        }
        guard timers[.sinks] != nil else {
            timers[.sinks] = step.now + jittered(timing.sinkQuestion)
            return
        }
        guard timers.isDue(.sinks, at: step.now) else { return }
        let page = try step.ledger.undelivered(afterSequence: undelivered.afterSequence, limit: Limits.deliveredCount)
        undelivered.afterSequence = page.count < Limits.deliveredCount ? 0 : page.last?.sequence ?? 0
        timers[.sinks] = step.now + jittered(timing.sinkQuestion)
        var asked: [NodeID: [RecordStamp]] = [:]
        for (_, key) in page {
            guard let primary = placement.primary(of: key), let record = try step.ledger.record(key) else { continue }
            for peer in primary == node ? placement.replicas(of: key) : [primary]
            where peer != node && members.isAlive(peer) {
                asked[peer, default: []].append(record.stamp)
            }
        }
        for (peer, stamps) in asked.inOrder {
            send(.undelivered(stamps), to: peer, in: &step)
        }
    }
}
