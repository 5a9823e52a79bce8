// Tracks which results have been delivered to their batch's sink (docs/guides/sinks.md). The shell of a shard's primary
// writes them to the sink and reports that to the coordinator. Only then does the coordinator replace their text and
// outputs with a stub, and notify the other replicas.
//
// Invariants:
// - Every replica keeps the whole result until the shell of some node has reported that the sink has it.
// - A finished record of such a batch is in the sink unless the ledger lists it as undelivered. Any node may confirm
//   that, whether or not it is the primary.

import ClusterModel

/// The count of this node's records that are not known to be in their sinks, and a cursor for asking peers about them.
struct UndeliveredRecords: Hashable, Sendable {
    /// At the end of the latest step.
    var count = 0
    /// Up to where the primaries have been asked for them in this round.
    var afterSequence: Int64 = 0
}

extension Coordinator {
    /// Marks records as durable in their sinks, as reported by this node's shell or a peer, and reduces their results
    /// to stubs. Skips records that have changed since. Returns the stamps that were newly marked.
    mutating func applyDelivered(_ stamps: [RecordStamp], segment: String?, ledger: some Ledger) throws(LedgerError)
        -> [RecordStamp]
    {
        var newlyDelivered: [RecordStamp] = []
        for stamp in stamps.prefix(Limits.deliveryStatusChunkCount) {
            guard try ledger.isUndelivered(stamp.key), let record = try ledger.record(stamp.key), record.stamp == stamp
            else { continue }
            let result = record.outcome == .done ? try ledger.result(stamp.key) : nil
            var stub: StoredResult? = result.flatMap(configuration.makeStub)
            // The text of a result that was a stub already is in an earlier segment.
            if let segment, stub != result { stub = stub.map { configuration.locateStub($0, segment) } }
            try ledger.markDelivered(stamp.key, stub: stub)
            newlyDelivered.append(stamp)
        }
        return newlyDelivered
    }

    /// Applies this node's own report of delivered records, and forwards it to the other replicas. A replica that
    /// misses the message asks later.
    mutating func markDelivered(_ stamps: [RecordStamp], segment: String?, in step: inout Step<some Ledger>)
        throws(LedgerError)
    {
        let newlyDelivered = try applyDelivered(stamps, segment: segment, ledger: step.ledger)
        var byReplica: [NodeID: [RecordStamp]] = [:]
        for stamp in newlyDelivered {
            for replica in placement.replicas(of: stamp.key) where replica != node {
                byReplica[replica, default: []].append(stamp)
            }
        }
        for (replica, stamps) in byReplica.inOrder where members.isAlive(replica) {
            send(.delivered(stamps, segment: segment), to: replica, in: &step)
        }
    }

    /// Restores a record that a sink or a backup has and this node lacks, or has in an earlier state: the cluster is new, or
    /// has lost it. Called before its submission is admitted, so the job is never queued. Returns whether it was stored.
    mutating func adopt(_ restored: RecordCopy, by choice: inout CohortChoice, in step: inout Step<some Ledger>)
        throws(LedgerError) -> Bool
    {
        var record = restored.record
        if let own = try step.ledger.record(record.key) {
            guard (own.epoch, own.outcome) < (record.epoch, record.outcome) else {
                if let result = restored.result, EarlierResult(record, result).isDisplaced(by: own),
                    configuration.makeStub(result) != result
                {
                    // It loses the merge, and so becomes the result to which the job returns.
                    record.cohorts = own.cohorts
                    try store(record, result: result, in: &step)
                }
                return false
            }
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
        try store(record, result: restored.result, in: &step)
        return true
    }

    /// Whether the sink has the record that comes with a submission. For a record from a backup, only a stub proves it.
    func isInSink(_ entry: Submission, of batch: Batch) -> Bool {
        guard entry.isRestored else { return true }
        guard batch.sink != nil, let result = entry.sinkEntry?.result else { return false }
        return configuration.makeStub(result) == result
    }

    /// Whether a new drain is still waiting for the shell to write to the sinks before it hands records over. Results
    /// that are delivered by then travel without their text.
    func awaitsSinks(at now: Instant) -> Bool {
        guard let drain, undelivered.count > 0, !configuration.isReadOnly else { return false }
        let timeout = min(timing.sinkFlush, drain.directive.deadline / 4)
        return now < drain.deadline - drain.directive.deadline + timeout
    }

    /// Handles a peer's report that records are in their sinks, whether or not this node asked for it.
    mutating func handleDelivered(_ stamps: [RecordStamp], segment: String?, in step: inout Step<some Ledger>)
        throws(LedgerError)
    {
        let newlyDelivered = try applyDelivered(stamps, segment: segment, ledger: step.ledger)
        // Where a page of questions was worth it, the next one is too.
        if !newlyDelivered.isEmpty, undelivered.afterSequence > 0 { timers[.sinks] = step.now }
    }

    /// Answers a peer that holds these records as undelivered, with those that this node knows to be in their sinks.
    mutating func handleUndelivered(
        _ stamps: [RecordStamp], to peer: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        var bySegment: [String: [RecordStamp]] = [:]
        for stamp in stamps.prefix(Limits.deliveryStatusChunkCount) {
            guard let record = try step.ledger.record(stamp.key), record.stamp == stamp, record.outcome != .pending,
                try step.ledger.batch(record.specification.batch)?.sink != nil,
                try !step.ledger.isUndelivered(stamp.key)
            else { continue }
            let stub: StoredResult? = record.outcome == .done ? try step.ledger.result(stamp.key) : nil
            bySegment[stub.flatMap(configuration.segmentOfStub) ?? "", default: []].append(stamp)
        }
        for (segment, stamps) in bySegment.inOrder {
            send(.delivered(stamps, segment: segment.isEmpty ? nil : segment), to: peer, in: &step)
        }
    }

    /// Periodically asks the primaries, one page at a time, whether this node's undelivered records have reached their
    /// sinks, in case the notification was lost. A primary asks its replicas, which deliver for it when it cannot.
    mutating func requestDeliveryStatus(in step: inout Step<some Ledger>) throws(LedgerError) {
        undelivered.count = try step.ledger.undeliveredCount()
        guard undelivered.count > 0 else {
            undelivered.afterSequence = 0
            timers[.sinks] = nil
            return
        }
        guard timers[.sinks] != nil else {
            timers[.sinks] = step.now + jittered(timing.deliveryStatusInterval)
            return
        }
        guard timers.isDue(.sinks, at: step.now) else { return }
        let page = try step.ledger.undelivered(
            afterSequence: undelivered.afterSequence, limit: Limits.deliveryStatusChunkCount)
        undelivered.afterSequence = page.count < Limits.deliveryStatusChunkCount ? 0 : page.last?.sequence ?? 0
        timers[.sinks] = step.now + jittered(timing.deliveryStatusInterval)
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
