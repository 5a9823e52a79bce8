// The victim's side of work stealing: grants, leases, renewals and returns
// (docs/internals/coordination.md#work-stealing-and-leases). A lease is a hint in memory, not a lock: if it is lost, at
// worst a job runs twice.

import ClusterModel

extension Coordinator {
    private static let leaseCheckInterval = Duration.seconds(1)
    private static let parkedStealCount = 1_024
    /// A grant is at most this part of the thief's share of the cluster's backlog.
    private static let grantDivisor: Double = 4

    // MARK: Granting

    mutating func handleSteal(_ request: StealRequest, from thief: NodeID, at now: Instant) {
        // Numbers of one process rise: one that is not newer has arrived twice, or too late.
        guard parkedSteals.count < Self.parkedStealCount, request.number > peers[thief]?.lastSteal ?? 0 else { return }
        var peer = peers[thief] ?? PeerState()
        peer.lastSteal = request.number
        peers[thief] = peer
        parkedSteals.removeAll { $0.thief == thief }
        parkedSteals.append(ParkedSteal(thief: thief, request: request, until: now + timing.stealParking))
    }

    /// Answers the thieves that have asked, after the own slots have got theirs.
    mutating func grant(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard !parkedSteals.isEmpty else { return }
        var parked: [ParkedSteal] = []
        for steal in parkedSteals {
            guard mayHoldJobs(steal.thief), members[steal.thief]?.boot == steal.request.boot else {
                continue
            }
            if backlog == 0 { freeFetches(for: steal.request, in: &step) }
            var jobs = try grantable(steal, in: &step)
            if jobs.isEmpty, step.now < steal.until, !isPausedForAll {
                // What lies un-started in a slot is better run elsewhere: the thief waits a moment for it.
                let wanted = Int(steal.request.idle) - slots.recalledCount
                if recall(wanted, in: &step) > 0 || slots.recalledCount > 0 {
                    parked.append(steal)
                    continue
                }
            }
            if jobs.isEmpty, let speculativeRun = try speculativeRun(for: steal.thief, in: &step) {
                jobs = [speculativeRun]
            }
            try sendGrant(jobs, number: steal.request.number, to: steal.thief, in: &step)
        }
        parkedSteals = parked
    }

    /// After a merge, the nodes of a lineage that is not paused must be able to take the jobs of this node's shards.
    var isPausedForAll: Bool { catalogue.isPaused && catalogue.pauses.values.allSatisfy { $0.value == "yes" } }

    /// Takes as many jobs out of the queue as make both sides drain in equal time:
    /// g = (v·Wt − t·Wv) / (Wv + Wt), at most `grantCeiling` for each slot of the thief, at least one job. What a thief holds
    /// cannot be stolen from it, so grants shrink with the cluster's backlog (guided self-scheduling; Polychronopoulos and
    /// Kuck, 1987).
    private mutating func grantable(
        _ steal: ParkedSteal, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> [GrantedJob] {
        guard isSettled, !isPausedForAll, backlog > 0 else { return [] }
        let typical = max(1, (slots.typicalDuration ?? .seconds(1)).nanoseconds / 1_000_000)
        let ownWorkers = takesWork ? Int64(slots.count) : 0
        let thiefWorkers = Int64(max(1, steal.request.workers))
        let victimWork = Int64(backlog) * typical
        let thiefWork = Int64(clamping: steal.request.workMilliseconds)
        let balance =
            (victimWork * thiefWorkers - min(thiefWork, 1 << 40) * ownWorkers) / max(1, ownWorkers + thiefWorkers)
        let ceiling = timing.grantCeiling.nanoseconds / 1_000_000 * thiefWorkers
        let share = max(1, backlogPerSlot / Self.grantDivisor) * Double(thiefWorkers)
        var count = Int(min(Double(min(max(0, balance), ceiling) / typical), share))
        if count == 0, steal.request.idle > 0 { count = 1 }
        // One at a time for a thief as well: what waits there beside one that kills its node shares its fate unstarted.
        let hasSuspect = leases.byKey.values.contains { $0.isSuspect && $0.thief == steal.thief }
        var lacked = Set(steal.request.lacked)
        let loaded = steal.request.languages
        var readings: [String: Int64] = [:]
        var jobs: [GrantedJob] = []
        while jobs.count < min(count, Limits.grantCount) {
            let language = loaded.isEmpty ? nil : loaded[jobs.count % loaded.count]
            guard
                let next = try takeNext(
                    for: steal.thief, preferring: language, allowsSuspect: !takesWork && !hasSuspect && jobs.isEmpty,
                    allowsStuckSuspect: !hasSuspect && jobs.isEmpty, where: { $0.suits(lacking: lacked) }, in: &step)
            else { break }
            let marked = try lease(next, to: steal.thief, in: &step)
            jobs.append(GrantedJob(record: marked.record, isSpeculative: false))
            if marked.isSuspect { break }
            if let reader = next.entry.reader {
                // How many its reader takes at once is known there alone; never more than there are slots.
                readings[reader, default: 0] += 1
                if readings[reader, default: 0] >= thiefWorkers { lacked.insert(JobRequirement.reader(reader).text) }
            }
        }
        backlog = max(0, backlog - jobs.count)
        return jobs
    }

    /// Marks an attempt by a thief and notes its lease.
    mutating func lease(
        _ job: MarkedJob, to thief: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> MarkedJob {
        let marked = try mark(job, for: thief, in: &step)
        leases[marked.record.key] = Lease(
            thief: thief, epoch: marked.record.epoch, attempt: marked.record.attempts, batch: marked.batch.id,
            expiresAt: step.now + timing.lease, isSuspect: marked.isSuspect)
        return marked
    }

    /// Sends leased jobs to a thief, or a refusal if there are none.
    mutating func sendGrant(
        _ jobs: [GrantedJob], number: UInt64, to thief: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        let batches = try step.ledger.batches(of: jobs.map(\.record))
        if !jobs.isEmpty {
            counters.stolenOut += jobs.count
            step.report(.granted(jobs.count, to: thief))
            timers.start(.leases, at: step.now + Self.leaseCheckInterval)
        }
        let typical = slots.typicalDuration.map { UInt64(max(1, $0.nanoseconds / 1_000_000)) } ?? 0
        send(
            .grant(
                StealGrant(
                    number: number, jobs: jobs, batches: batches,
                    leaseMilliseconds: UInt64(timing.lease.nanoseconds / 1_000_000), typicalMilliseconds: typical,
                    backlog: UInt64(unstarted))),
            to: thief, in: &step)
    }

    // MARK: Renewals and returns

    /// A node says what it holds of this node's jobs. What is not known here (a new primary) becomes a lease.
    mutating func handleRenew(_ jobs: [HeldJob], by thief: NodeID, in step: inout Step<some Ledger>) throws(LedgerError)
    {
        guard mayHoldJobs(thief) else { return }
        var lost: [HeldJob] = []
        let expiresAt = step.now + timing.lease
        for job in jobs.prefix(Limits.heldJobCount) where ownShards.isPrimary(of: job.key) {
            guard let record = try step.ledger.record(job.key) else { continue }
            guard record.outcome == .pending, record.epoch == job.epoch else {
                if record.epoch >= job.epoch { lost.append(job) }
                continue
            }
            if leases.speculativeRuns[job.key]?.thief == thief {
                leases.speculativeRuns[job.key]?.expiresAt = expiresAt
            } else if let lease = leases[job.key] {
                guard lease.thief == thief else {
                    lost.append(job)
                    continue
                }
                leases[job.key]?.expiresAt = expiresAt
                if job.isRunning, lease.runningSince == nil { leases[job.key]?.runningSince = step.now }
            } else if claims[job.key]?.slot != nil || (record.lastFailure?.attempt ?? 0) >= job.attempt {
                lost.append(job)
            } else {
                takeOut(job.key, of: [.queue, .mark])
                // An earlier primary may have given it to this node as well, for an earlier attempt.
                held.remove(job.key)
                leases[job.key] = Lease(
                    thief: thief, epoch: job.epoch, attempt: job.attempt, batch: record.specification.batch,
                    expiresAt: expiresAt, runningSince: job.isRunning ? step.now : nil)
                timers.start(.leases, at: step.now + Self.leaseCheckInterval)
            }
        }
        if !lost.isEmpty { send(.lost(lost), to: thief, in: &step) }
    }

    /// Un-started jobs come back.
    mutating func handleGiveBack(
        _ jobs: [HeldJob], from thief: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        for job in jobs.prefix(Limits.heldJobCount) {
            if let run = leases.speculativeRuns[job.key], run.thief == thief {
                // Who does not want it now would not want it at once again.
                let end = min(run.expiresAt, step.now + timing.renewal)
                leases.speculativeRuns[job.key]?.expiresAt = end
            }
            if let lease = leases[job.key], lease.thief != thief || lease.epoch != job.epoch { continue }
            guard ownShards.isPrimary(of: job.key), claims[job.key] == nil,
                let record = try step.ledger.record(job.key), record.outcome == .pending, record.epoch == job.epoch,
                record.attempts == job.attempt, record.runner == thief
            else { continue }
            // A new primary may have put it off until it would hear of it.
            takeOut(job.key, of: [.queue, .lease])
            if isSuspect(record) {
                // The next primary does not know which marks were never used, and would take the job for one that kills nodes.
                try endAttempt(of: record, because: "released before it started", in: &step)
            } else {
                unusedMarks[job.key] = UnusedMark(epoch: job.epoch, attempt: job.attempt)
            }
            try requeue(job.key, ledger: step.ledger)
        }
    }

    /// The lease of a job whose record has changed by what its thief sent: a result, a failure.
    mutating func noteProgress(_ effect: MergeEffect, in step: inout Step<some Ledger>) throws(LedgerError) {
        let record = effect.new
        if record.outcome != .pending || effect.old.map({ $0.epoch < record.epoch }) ?? false {
            takeOut(record.key, of: [.queue, .lease, .speculativeRun, .mark])
            if record.outcome == .pending { try enqueue(effect, ledger: step.ledger) }
            return
        }
        if let lease = leases[record.key], let failure = record.lastFailure, failure.attempt >= lease.attempt {
            leases[record.key] = nil
            try postpone(record, position: effect.position, in: &step)
            return
        }
        try enqueue(effect, ledger: step.ledger)
    }

    // MARK: The end of a lease

    mutating func expireLeases(in step: inout Step<some Ledger>) throws(LedgerError) {
        if timers.isDue(.leases, at: step.now), !isBroken(by: .keepLeaseForever) {
            for (key, lease) in leases.end(where: { $0.expiresAt <= step.now }) {
                counters.leasesExpired += 1
                step.report(.leaseExpired(key, lease.thief))
            }
            timers[.leases] = leases.isEmpty ? nil : step.now + Self.leaseCheckInterval
        }
        for (key, lease) in leases.takeEnded() {
            if lease.runningSince == nil { try endUnbegun(key, lease, in: &step) }
            try requeue(key, ledger: step.ledger)
        }
    }

    /// A node that held a job has gone, and never said that it had begun it: its file may have been slow to come, and others may
    /// go while they wait for it. Such an attempt does not speak against the job, but only among its first ones: what kills
    /// a node at once is given up a little later.
    private mutating func endUnbegun(
        _ key: JobKey, _ lease: Lease, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        guard let record = try step.ledger.record(key), record.outcome == .pending, record.epoch == lease.epoch,
            record.attempts == lease.attempt, isSuspect(record), record.attempts < configuration.maximumInterruptions
        else { return }
        try endAttempt(of: record, because: "its node went away before the job was seen to start", in: &step)
    }

    /// Notes an end of a job's latest attempt, so that it does not count as one in which its node died.
    mutating func endAttempt(
        of record: Record, because reason: String, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        var ended = record
        ended.lastFailure = AttemptFailure(attempt: record.attempts, failure: Failure(.interrupted, reason))
        try store(ended, result: nil, in: &step)
    }

    /// This node is not the primary of a shard any more: its leases are the new primary's business.
    mutating func dropForeignLeases() {
        for key in fetches.byKey.keys where held[key] == nil && !ownShards.isPrimary(of: key) {
            giveUpFetch(key)
        }
        for key in leases.byKey.keys where !ownShards.isPrimary(of: key) { leases[key] = nil }
        leases.speculativeRuns = leases.speculativeRuns.filter { ownShards.isPrimary(of: $0.key) }
        unusedMarks = unusedMarks.filter { ownShards.isPrimary(of: $0.key) }
    }
}
