// Speculative execution: a job that has run far longer than others of its batch is also given to an idle thief
// (docs/internals/coordination.md; Dean and Ghemawat, OSDI 2004, §3.6).

import ClusterModel

extension Coordinator {
    /// A batch is judged when so many of its jobs have ended here.
    private static let sampleCount = 20
    private static let ageFactor = 3

    /// The running time after which a job of this batch may be executed speculatively; nil until enough jobs have
    /// ended.
    private func speculationAge(_ batch: BatchID) -> Duration? {
        guard let histogram = slots.durations[batch], histogram.total >= Self.sampleCount,
            let slow = histogram.quantile(0.99)
        else { return nil }
        return max(slow * Self.ageFactor, timing.speculationFloor)
    }

    /// The oldest running job of this node's shards that is old enough and is not run by `runner` itself. One whose epoch
    /// has ended is none: it runs for nobody, and what is pending of the job waits for its end.
    private func overdue(for runner: NodeID, in step: inout Step<some Ledger>) throws(LedgerError) -> Record? {
        var found: (record: Record, since: Instant)?
        func consider(_ key: JobKey, _ epoch: UInt32, _ batch: BatchID, since: Instant) throws(LedgerError) {
            guard leases.speculativeRuns[key] == nil, let age = speculationAge(batch), step.now - since >= age else {
                return
            }
            if let best = found, (best.since, best.record.key) <= (since, key) { return }
            guard let record = try step.ledger.record(key), record.outcome == .pending, record.epoch == epoch
            else { return }
            found = (record, since)
        }
        if runner != node {
            for slot in slots.all {
                guard let key = slot.assignments.first, let since = slot.startedAt, let claim = claims[key],
                    ownShards.isPrimary(of: key)
                else { continue }
                try consider(key, claim.epoch, claim.batch, since: since)
            }
        }
        for (key, lease) in leases.byKey where lease.thief != runner {
            if let since = lease.runningSince { try consider(key, lease.epoch, lease.batch, since: since) }
        }
        return found?.record
    }

    /// Marks an attempt and leases an overdue job to an idle thief for speculative execution. Returns nil if unstarted
    /// jobs remain, the cluster is paused, or no overdue job suits the thief.
    mutating func speculativeRun(for thief: NodeID, in step: inout Step<some Ledger>) throws(LedgerError) -> GrantedJob?
    {
        guard backlog == 0, !catalogue.isPaused, !hasWaitingWork(at: step.now),
            var record = try overdue(for: thief, in: &step)
        else { return nil }
        let key = record.key
        let lacked = Set(parkedSteals.first { $0.thief == thief }?.request.lacked ?? [])
        let job = try entry(of: record, at: QueuePosition(priority: 0, sequence: 0), ledger: step.ledger)
        guard job.suits(lacking: lacked) else { return nil }
        record.attempts += 1
        try store(record, result: nil, in: &step)
        leases.speculativeRuns[key] = Lease(
            thief: thief, epoch: record.epoch, attempt: record.attempts, batch: record.specification.batch,
            expiresAt: step.now + timing.lease)
        counters.speculativeRuns += 1
        step.report(.speculated(key, to: thief))
        return GrantedJob(record: record, isSpeculative: true)
    }

    /// Whether anybody is known to have jobs that nobody has started.
    func hasWaitingWork(at now: Instant) -> Bool { loads.values.contains { $0.expectedBacklog(at: now) > 0 } }
}
