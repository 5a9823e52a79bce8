// Records the outcomes that slots report: results, retries with backoff and permanent failures
// (ARCHITECTURE.md#life-of-a-job). Own and stolen jobs take the same path: the record is merged here and added to the
// outbox for all replicas.

import ClusterModel

extension Coordinator {
    /// Takes the end of an assignment. An assignment that this core does not know any more (a batch was removed, the
    /// epoch was raised, the lease was lost) is merged all the same: a late result is never refused.
    mutating func finish(
        _ slot: SlotIndex?, _ assignment: Assignment, _ outcome: WorkOutcome, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        let wasRecalled = outcome == .returned && claims[assignment.key]?.slot.map { slots[$0].recallPending } == true
        let claim = release(slot, assignment, didRun: outcome != .returned, at: step.now)
        let job = held.remove(assignment.key)
        if wasRecalled, takesWork, claim != nil, let job, !job.isLost, job.record.failures > 0 {
            // Its primary would take a return for a refusal, and the thief that asks may be the node on which it failed.
            return held.add(job)
        }
        noteFolder(of: assignment.specification.source, outcome, at: step.now)
        guard let batch = try step.ledger.batch(assignment.specification.batch), !batch.isRemoved else {
            return
        }
        // A job that was stolen has no record here, or one that is not newer than what was granted.
        let own = try step.ledger.record(assignment.key)
        if own == nil, claim?.wasRemoved == true { return }
        var granted = Record(
            key: assignment.key, specification: assignment.specification, epoch: assignment.epoch,
            attempts: assignment.attempt, runner: node, cohorts: (own ?? job?.record)?.cohorts ?? claim?.cohorts ?? .any
        )
        // Earlier failures count here, too: one that only thieves run would be tried for ever.
        if let job, job.record.epoch == assignment.epoch { granted.failures = job.record.failures }
        // A result is taken also from an assignment that this core does not know: it is new since a failure of the ledger.
        guard var current = own.map({ Record.merge($0, granted) }) ?? (outcome.isResult || job != nil ? granted : nil)
        else { return }
        if current.epoch != assignment.epoch {
            guard isBroken(by: .ignoreEpoch), outcome.isResult else {
                return try requeue(assignment.key, ledger: step.ledger)
            }
        }
        if own == nil, job?.isLost == true, isBroken(by: .dropLateResults) { return }

        switch outcome {
        case .recognised(let result), .recognisedFirstPart(let result, _):
            if current.outcome == .done { counters.duplicates += 1 }
            circuitBreaker.noteSuccess()
            let before = current
            current.end(with: result, damage: configuration.damage(result, current.specification.pages))
            if Record.diverges(before, current) {
                step.report(.diverged(current.key, current.specification.source))
            }
            if let version = claim?.foundVersion, claim?.epoch == current.epoch, batch.improves == nil,
                try !mayReturnToEarlierResult(current, own: own, ledger: step.ledger)
            {
                // Otherwise the submitted file would pass for recognised if it were put back.
                current.specification.fingerprint = version
                current.epoch = NextEpoch.sameResult(after: current.epoch)
            }
            try store(current, result: result, inBatch: true, in: &step)
            counters.done += 1
            leases[current.key] = nil
        case .failed(let failure):
            try fail(current, assignment, failure, claim: claim, in: &step)
        case .returned:
            try takeBackUnstarted(current, assignment, claim: claim, job: job, in: &step)
        }
    }

    /// Takes the assignment out of its slot and learns how long jobs take.
    private mutating func release(
        _ slot: SlotIndex?, _ assignment: Assignment, didRun: Bool, at now: Instant
    ) -> Claim? {
        let claim = claims[assignment.key].flatMap { $0.slot == slot ? $0 : nil }
        if claim != nil { claims[assignment.key] = nil }
        if let slot { slots.remove(assignment, from: slot, didRun: didRun, at: now) }
        return claim
    }

    /// Queues a job again if it is pending in the ledger and the coordinator holds it nowhere else.
    mutating func requeue(_ key: JobKey, ledger: some Ledger) throws(LedgerError) {
        guard let record = try ledger.record(key), record.outcome == .pending else { return }
        try enqueue(try merge(record, result: nil, ledger: ledger), ledger: ledger)
    }

    /// A job that did not begin, or was interrupted on purpose: back to the queue of its primary.
    private mutating func takeBackUnstarted(
        _ current: Record, _ assignment: Assignment, claim: Claim?, job: HeldJobs.Job?, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        guard current.outcome == .pending else { return }
        let shard = layout.shard(of: assignment.key)
        if ownShards.primary.contains(shard) {
            unusedMarks[assignment.key] = UnusedMark(epoch: assignment.epoch, attempt: assignment.attempt)
            if let position = claim?.position {
                if isQueueable(assignment.key) {
                    queueUp(try entry(of: current, at: position, ledger: step.ledger))
                }
            } else {
                try requeue(assignment.key, ledger: step.ledger)
            }
        } else if let primary = placement.primary(of: shard), job?.isLost != true {
            let back = HeldJob(
                key: assignment.key, epoch: assignment.epoch, attempt: assignment.attempt, isRunning: false)
            send(.giveBack([back]), to: primary, in: &step)
        }
    }

    private mutating func fail(
        _ current: Record, _ assignment: Assignment, _ failure: Failure, claim: Claim?, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        guard current.outcome == .pending else { return }
        var record = current
        let attempted = AttemptFailure(attempt: assignment.attempt, failure: failure)
        record.lastFailure = attempted
        // Who cannot be reached says nothing about the job, nor does a language or reader that is missing here: it waits, and
        // no attempt is counted. It may be here again by now; twice in a row it is something else.
        let isLacking =
            failure.code == .languageUnavailable
            && (unmetRequirement(of: current, assignment.profile) != nil
                || current.lastFailure?.failure.code != .languageUnavailable)
        let isCounted = failure.code != .sourceUnreachable && !isLacking
        if isCounted {
            record.failures = min(record.failures + 1, record.attempts)
            // A fetch that fails has used its number although no slot has marked it. Reusing it would count no further failure.
            unusedMarks[record.key] = nil
        }
        let mayHelp = failure.code.isTransient || failure.code.maySucceedElsewhere
        if failure.code.mayBeMachineFault { circuitBreaker.noteFailure(record.key, failure) }
        let needsSecondNode = failure.code.mayBeMachineFault && record.failures <= 1 && hasOtherRunner
        guard needsSecondNode || mayHelp && record.failures < configuration.maximumFailures else {
            try giveUp(record, attempted, in: &step)
            leases[record.key] = nil
            return
        }
        try store(record, result: nil, in: &step)
        counters.retried += 1
        guard ownShards.isPrimary(of: record.key) else { return }
        let wait = try postpone(record, position: claim?.position, in: &step)
        step.report(
            .attemptFailed(
                record.key, record.specification.source, attempt: assignment.attempt, failure, retryIn: wait))
    }

    /// Ends a job that is not tried again unless somebody asks for it.
    mutating func giveUp(
        _ record: Record, _ reason: AttemptFailure, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        var failed = record
        failed.outcome = .failed
        failed.lastFailure = reason
        try store(failed, result: nil, in: &step)
        counters.failed += 1
        step.report(.jobFailed(record.key, record.specification.source, reason.failure))
    }

    /// An attempt has ended without an outcome: the primary tries again later.
    @discardableResult
    mutating func postpone(
        _ record: Record, position: QueuePosition?, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> Duration {
        let wait: Duration
        let isUnreachable = record.lastFailure?.failure.code == .sourceUnreachable
        if record.failures == 0 || isUnreachable {
            // The same attempt is begun again.
            unusedMarks[record.key] = UnusedMark(epoch: record.epoch, attempt: record.attempts)
            wait = jittered(configuration.unreachableWait)
        } else {
            wait = backoff(afterFailures: record.failures)
        }
        noteUnsuited(record, at: step.now)
        queue.remove(record.key)
        guard claims[record.key] == nil, leases[record.key] == nil else { return wait }
        let queuePosition: QueuePosition
        if let position {
            queuePosition = position
        } else {
            queuePosition = try merge(record, result: nil, ledger: step.ledger).position
        }
        // Without room it is not remembered here: the ledger is read again for it.
        let entry = try entry(of: record, at: queuePosition, ledger: step.ledger)
        deferred.insert(
            entry, due: step.now + wait, isUnreachable: isUnreachable, folder: fetches.folder(of: entry.source))
        return wait
    }

    /// Doubles with each failure up to the ceiling; ± 25 % of chance keeps jobs that failed together from coming back
    /// together.
    mutating func backoff(afterFailures failures: UInt32) -> Duration {
        let doubled = configuration.backoffBase * Int(1 << min(max(failures, 1) - 1, 20))
        return jittered(min(doubled, configuration.backoffCeiling))
    }

    /// Merges a record into the ledger. The only way by which the core changes one.
    mutating func merge(
        _ record: Record, result: StoredResult?, ledger: some Ledger
    ) throws(LedgerError) -> MergeEffect {
        let merged: MergeEffect = try mergeKeepingResult(record, result: result, ledger: ledger)
        let effect: MergeEffect = try showCorrections(after: merged, offered: result, ledger: ledger)
        if effect.new.outcome != .pending { unsuited.forgetTried(record.key) }
        // A result without a runner was restored, and says nothing about this machine.
        if effect.new.outcome == .done, effect.new.runner != nil { circuitBreaker.noteDone(record.key, at: latest) }
        if let pendingCount, ownShards.isPrimary(of: record.key) {
            let before = effect.old?.outcome == .pending ? 1 : 0
            let after = effect.new.outcome == .pending ? 1 : 0
            self.pendingCount = pendingCount + after - before
        }
        return effect
    }

    /// Merges a record of this node's making, and notes to whom it is owed.
    ///
    /// - Parameter inBatch: nobody waits for the copies, so they may leave with the next batch.
    @discardableResult
    mutating func store(
        _ record: Record, result: StoredResult?, inBatch: Bool = false, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> MergeEffect {
        let effect = try merge(record, result: result, ledger: step.ledger)
        if effect.changed, !(isBroken(by: .dropOutbox) && record.outcome == .done) {
            if inBatch { try oweInBatch(record.key, in: &step) } else { try owe(record.key, ledger: step.ledger) }
        }
        return effect
    }
}
