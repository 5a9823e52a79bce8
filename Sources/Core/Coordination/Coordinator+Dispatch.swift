// Dispatches jobs from the queue to the slots. A claim records the attempt in the ledger (an *attempt mark*) before the
// job starts, so that a job which kills its node is detected (docs/internals/coordination.md#work-stealing-and-leases).

import ClusterModel

/// A job that this node has taken up.
struct Claim: Hashable, Sendable {
    /// Nil while its file is fetched, or waits for a slot.
    let slot: SlotIndex?
    let epoch: UInt32
    let attempt: UInt32
    /// Where it stands in this node's queue; nil for one that came from another node.
    let position: QueuePosition?
    let batch: BatchID
    /// Kept for a result whose record is no longer here when it arrives.
    var cohorts = CohortRange.any
    /// Whether its batch was removed meanwhile. A merge of clusters may have brought another of the same identity since.
    var wasRemoved: Bool = false
    /// The version of the file that its slot has found, if that is not the submitted one.
    var foundVersion: SourceFingerprint?
}

/// A committed attempt mark whose attempt never began.
struct UnusedMark: Hashable, Sendable {
    let epoch: UInt32
    let attempt: UInt32
}

/// A job taken from the queue that may be begun; with its attempt marked once `mark` has given it.
struct MarkedJob {
    var record: Record
    let batch: Batch
    let entry: QueueEntry
    let isSuspect: Bool
}

extension Coordinator {
    /// How long a suspect job waits that may not be begun now.
    private static let suspectWait = Duration.seconds(1)

    /// Whether a job may be what kills the nodes. Such jobs are run one at a time, with nothing behind them in their slot,
    /// and not given to thieves: those that only shared the fate of another one end well, and are not given up with it.
    func isSuspect(_ record: Record) -> Bool { record.openAttempts * 2 >= configuration.maximumInterruptions }

    /// Whether it was one before its latest attempt was marked.
    func wasSuspect(_ record: Record) -> Bool {
        record.openAttempts > 0 && (record.openAttempts - 1) * 2 >= configuration.maximumInterruptions
    }

    /// Gives work to slots, the emptiest first, until every slot has its depth or nothing is left.
    mutating func dispatch(in step: inout Step<some Ledger>) throws(LedgerError) {
        avoidClosedSlots(in: &step)
        let readAhead = configuration.readAhead
        // While a thief waits for a job that lies un-started in a slot, no slot gets another one to keep.
        let keepsOne = !parkedSteals.isEmpty
        var level = 0
        while true {
            // Whether a slot wants more than this level.
            var isHigher = false
            for index in slots.all.indices {
                guard !slots.all[index].isClosed else { continue }
                let depth = keepsOne ? 1 : slots.all[index].depth(readAhead: readAhead)
                if depth > level + 1 { isHigher = true }
                guard slots.all[index].assignments.count == level, level < depth else { continue }
                guard let claimed = try claimNext(for: SlotIndex(index), in: &step)
                else {
                    recallForIdleSlots(in: &step)
                    return
                }
                step.effects.append(.run(SlotIndex(index), claimed))
            }
            level += 1
            if level >= Limits.slotDepthCeiling || !isHigher { return }
            if try isLastWork(ledger: step.ledger) { return }
        }
    }

    /// Takes jobs back from slots whose workers cannot start.
    private mutating func avoidClosedSlots(in step: inout Step<some Ledger>) {
        let closed = configuration.abilities.closedSlots
        for slot in slots.close(closed) { step.effects.append(.recall(slot)) }
        guard closed.count >= slots.count else { return }
        giveBackFetches(in: &step)
        giveBackHeld(in: &step)
    }

    /// Whether so little is waiting that it is better kept for whoever is free first, here or elsewhere, than laid behind
    /// a job of which nobody knows how long it takes. Then a slot waits for a commit between two jobs.
    mutating func isLastWork(ledger: some Ledger) throws(LedgerError) -> Bool {
        guard hasPeers else { return false }
        return try countBacklog(ledger: ledger) + held.waitingCount < slots.count
    }

    /// Nothing is waiting: a slot with more than one assignment gives one up for each slot that has none.
    private mutating func recallForIdleSlots(in step: inout Step<some Ledger>) {
        _ = recall(slots.readyCount - slots.recalledCount, in: &step)
    }

    /// Asks slots with more than one assignment to give one back. Returns how many were asked.
    mutating func recall(_ count: Int, in step: inout Step<some Ledger>) -> Int {
        let asked = slots.recall(count)
        step.effects += asked.map { .recall($0) }
        return asked.count
    }

    /// Claims the next job for a slot: one that has waited for a turn at its reader, one whose file has come, one that was
    /// stolen, else the next of the queue. Nil when nothing is waiting that could be begun now.
    private mutating func claimNext(
        for slot: SlotIndex, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> Assignment? {
        let allowsSuspect = slots[slot].assignments.isEmpty && !slots.hasSuspect
        if let isWaited = waitedTurn(fetching: false),
            let claimed = try claimQueued(for: slot, allowsSuspect: allowsSuspect, where: isWaited, in: &step)
        {
            return claimed
        }
        if let claimed = try claimFetched(for: slot, allowsSuspect: allowsSuspect, in: &step) {
            return claimed
        }
        let language = slots[slot].language
        let (node, fetches, full) = (node, fetches.connectionCount > 0, fullReaders(fetching: false))
        while let job = held.takeNext(
            preferring: language,
            where: { !$0.isRead(by: full) && (!fetches || $0.record.specification.fetchOrigin(for: node) == nil) })
        {
            let record = job.record
            if let need = lack(of: record, job.profile) {
                // Somebody has removed the language since the job came, or the reader does not answer any more.
                thief.lacked.insert(need)
                held.remove(record.key)
                giveBack([job], in: &step)
                continue
            }
            return assign(
                record, job.profile, isSuspect: wasSuspect(record), to: slot, position: nil, at: step.now)
        }
        return try claimQueued(for: slot, allowsSuspect: allowsSuspect, where: { _ in true }, in: &step)
    }

    /// Claims the next suitable job of this node's own shards that needs no fetching.
    private mutating func claimQueued(
        for slot: SlotIndex, allowsSuspect: Bool, where isSuitable: (QueueEntry) -> Bool,
        in step: inout Step<some Ledger>
    ) throws(LedgerError) -> Assignment? {
        guard
            let next = try takeNext(
                for: node, preferring: slots[slot].language, allowsSuspect: allowsSuspect,
                where: { $0.origin == nil && isSuitable($0) }, in: &step)
        else { return nil }
        let marked = try mark(next, for: node, in: &step)
        return assign(
            marked.record, marked.batch.jobProfile, isSuspect: marked.isSuspect, to: slot,
            position: marked.entry.position, at: step.now)
    }

    /// Lays a job whose attempt is marked into a slot.
    mutating func assign(
        _ record: Record, _ profile: Profile, isSuspect: Bool, to slot: SlotIndex, position: QueuePosition?,
        at now: Instant
    ) -> Assignment {
        claims[record.key] = Claim(
            slot: slot, epoch: record.epoch, attempt: record.attempts, position: position,
            batch: record.specification.batch, cohorts: record.cohorts)
        unsuited.removeLack(record.key)
        counters.claims += 1
        slots.add(record, reader: profile.reader, isSuspect: isSuspect, to: slot, at: now)
        return Assignment(
            key: record.key, epoch: record.epoch, attempt: record.attempts, failures: record.failures,
            specification: record.specification, profile: profile,
            canRetryElsewhere: record.failures == 0 && hasOtherRunner)
    }

    /// Takes the next suitable job out of the queue, or out of the lanes beside it for another node. Nil when nothing of
    /// that kind is waiting.
    ///
    /// - Parameters:
    ///   - allowsSuspect: whether it may be one that may kill its node; else those wait.
    ///   - allowsStuckSuspect: the same for one that cannot be run here.
    ///   - isSuitable: whether the node can run it now.
    mutating func takeNext(
        for runner: NodeID, preferring language: String?, allowsSuspect: Bool, allowsStuckSuspect: Bool = false,
        where isSuitable: (QueueEntry) -> Bool, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> MarkedJob? {
        guard !isHoldingBack(at: step.now) else { return nil }
        let (isLeft, now) = (jobsLeft(by: runner, at: step.now), step.now)
        let folders: Fetches? = fetches.folders.isEmpty ? nil : fetches
        func isWanted(_ entry: QueueEntry) -> Bool {
            isSuitable(entry) && !isLeft(entry.key) && (folders?.mayTry(entry.source, at: now) ?? true)
        }
        var hasSwept = false
        while true {
            try refillQueue(ledger: step.ledger)
            // A quiet origin is retried now and then, even while other jobs are waiting.
            var taken = runner == node ? setAside.take(from: \.isOrigin, where: isWanted) : nil
            if taken == nil, runner == node { taken = takeForTurn(isLast: false, where: isWanted) }
            if taken == nil { taken = queue.take(preferring: language, where: isWanted) }
            if taken == nil {
                taken =
                    runner == node
                    ? takeForTurn(isLast: true, where: isWanted) : setAside.take(where: isWanted)
            }
            guard let entry = taken else {
                // What cannot be begun here may fill the window, with others behind it.
                guard !hasSwept, sweepQueue(at: step.now) else { return nil }
                hasSwept = true
                continue
            }
            // The window may be older than the ledger: only the ledger says whether the job is still to be done.
            guard let record = try step.ledger.record(entry.key), record.outcome == .pending, claims[entry.key] == nil,
                leases[entry.key] == nil, held[entry.key] == nil,
                let batch = try step.ledger.batch(record.specification.batch), !batch.isRemoved
            else { continue }
            let shard = layout.shard(of: entry.key)
            guard ownShards.primary.contains(shard) else { continue }
            // It could be read when it came into the window.
            if runner == node, let need = lacking(entry), !need.isOrigin, putAside(entry) { continue }
            if record.specification.language != entry.language {
                // The job has restarted in another language since it was queued.
                queueUp(try self.entry(of: record, at: entry.position, ledger: step.ledger))
                continue
            }
            if mustLeave(record, entry, by: runner) {
                noteUnsuited(record, at: step.now)
                deferred.insert(entry, due: step.now + Self.referralInterval)
                continue
            }
            let isReturned = hasUnusedMark(record)
            if let until = waitsForTakeOver(record, shard, isReturned: isReturned, at: step.now) {
                deferred.insert(entry, due: until)
                continue
            }
            let isSuspect = isSuspect(record)
            if isSuspect, !allowsSuspect, record.openAttempts < configuration.maximumInterruptions,
                !allowsStuckSuspect || lacking(entry) == nil
            {
                deferred.insert(entry, due: step.now + Self.suspectWait)
                continue
            }
            if !isReturned, record.openAttempts >= configuration.maximumInterruptions {
                try giveUpInterrupted(record, in: &step)
                continue
            }
            fetches.noteTry(entry.source, at: step.now)
            return MarkedJob(record: record, batch: batch, entry: entry, isSuspect: isSuspect)
        }
    }

    /// Whether the latest attempt of a job was marked and never began.
    private func hasUnusedMark(_ record: Record) -> Bool {
        unusedMarks[record.key] == UnusedMark(epoch: record.epoch, attempt: record.attempts)
    }

    /// Whether the next start of a job uses a mark that was made before: that of this node for itself, or any mark of a node
    /// without others.
    private func usesMark(_ record: Record, for runner: NodeID) -> Bool {
        hasUnusedMark(record) && (record.runner == runner && runner == node || !hasPeers)
    }

    /// The number that the next attempt of a job gets when `mark` marks it for this node.
    func nextAttempt(of record: Record) -> UInt32 {
        usesMark(record, for: node) ? record.attempts : record.attempts + 1
    }

    /// Marks an attempt by `runner` in the ledger.
    mutating func mark(
        _ job: MarkedJob, for runner: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> MarkedJob {
        var marked = job
        let isReturned = hasUnusedMark(job.record)
        let isUsed = usesMark(job.record, for: runner)
        unusedMarks[job.record.key] = nil
        guard !isUsed else { return marked }
        // A thief gets another number even for the same job: what it gave back may arrive a second time.
        if isReturned, job.record.hasOpenAttempt {
            // Its end is noted, so that it does not count as one in which a node died.
            marked.record.lastFailure = AttemptFailure(
                attempt: job.record.attempts, failure: Failure(.interrupted, "released before it finished"))
        }
        marked.record.attempts += 1
        marked.record.runner = runner
        try store(marked.record, result: nil, inBatch: mayBatchMark(marked.record), in: &step)
        return marked
    }

    /// Whether the node has started so lately that it does not know yet what has become of its jobs: until it has compared
    /// all its shards with their other replicas and its catalogue with somebody, at most for the grace of a new primary.
    mutating func isHoldingBack(at now: Instant) -> Bool {
        guard timers[.claiming] != nil else { return false }
        // One that hands its records over is no replica to compare with, and may be the only one to have what is new.
        let isToldMore = startedWithJobs && members.byID.values.contains { $0.isAlive && $0.serviceState != .serving }
        let isReady = comparisons.unsynced.isEmpty && catalogue.isCompared && !isToldMore
        if timers.isDue(.claiming, at: now) || isReady || isBroken(by: .claimWithoutGrace) {
            timers[.claiming] = nil
            return false
        }
        return true
    }

    /// Until when a new primary leaves a job alone; nil when it may be claimed.
    private mutating func waitsForTakeOver(
        _ record: Record, _ shard: ShardIndex, isReturned: Bool, at now: Instant
    ) -> Instant? {
        guard let takeOver = ownShards.takeOvers[shard], !isBroken(by: .claimWithoutGrace) else { return nil }
        if now >= takeOver.inheritsFrom, now >= takeOver.claimsFrom {
            ownShards.takeOvers[shard] = nil
            return nil
        }
        if now < takeOver.claimsFrom { return takeOver.claimsFrom }
        return mayRunElsewhere(record) && !isReturned ? takeOver.inheritsFrom : nil
    }

    /// Too many starts without any end: the job is taken to be what kills the nodes.
    private mutating func giveUpInterrupted(_ record: Record, in step: inout Step<some Ledger>) throws(LedgerError) {
        let failure = Failure(
            .interrupted,
            "started \(record.attempts) times and never finished: its node died or was stopped each time")
        try giveUp(record, AttemptFailure(attempt: record.attempts, failure: failure), in: &step)
    }

    /// Pages of the ledger that one step reads for the queue: where most of what is pending is not this node's to run,
    /// the rest is left to the next step.
    private static let refillPageCount = 4

    func isQueueable(_ key: JobKey) -> Bool {
        claims[key] == nil && leases[key] == nil && !deferred.contains(key) && held[key] == nil
            && !setAside.contains(key) && ownShards.isPrimary(of: key)
    }

    private mutating func refillQueue(ledger: some Ledger) throws(LedgerError) {
        var pages = 0
        while queue.wantsRefill, pages < Self.refillPageCount || !hasPeers && setAside.isEmpty {
            pages += 1
            let limit = Limits.queueWindowCount
            let read = try ledger.pending(after: queue.cursor, limit: limit)
            var entries: [QueueEntry] = []
            for queued in read where isQueueable(queued.record.key) {
                let entry = try entry(of: queued.record, at: queued.position, ledger: ledger)
                if !putAside(entry) { entries.append(entry) }
            }
            queue.refill(entries, lastPosition: read.last?.position, reachedEnd: read.count < limit)
        }
        queue.isCut = queue.wantsMore
        if queue.isEmpty, queue.isExhausted, deferred.hasForgotten, deferred.count < Limits.deferredCount / 2 {
            deferred.hasForgotten = false
            queue.rescan()
            try refillQueue(ledger: ledger)
        }
    }

    /// Jobs of this node's shards that nobody has started. Counts shards only after the set of them has changed: it is
    /// called in each step.
    mutating func countBacklog(ledger: some Ledger) throws(LedgerError) -> Int {
        var pending = 0
        if let pendingCount {
            pending = pendingCount
        } else {
            for shard in ownShards.primary.shards { pending += try ledger.counts(shard).pending }
            pendingCount = pending
        }
        let ownClaims = claims.keys.count { ownShards.isPrimary(of: $0) }
        return max(0, pending - ownClaims - leases.count)
    }
}
