// Drains this node, so that it can stop without losing data (docs/internals/coordination.md#drain). The node takes no
// new work and lets running jobs finish. It sends its records to their new replicas, and counts those that are
// not confirmed until none is left.

import ClusterModel

extension Coordinator {
    /// How often a drain checks its progress.
    private static let pollInterval = Duration.milliseconds(200)
    private static let catalogueInterval = Duration.milliseconds(500)
    /// How often what is left is counted: it is a walk over all digests.
    private static let countInterval = Duration.milliseconds(100)
    /// Records that are looked up one by one to tell jobs from results.
    private static let exactCount = 500

    mutating func beginDrain(_ directive: DrainDirective, in step: inout Step<some Ledger>) {
        guard drain == nil else {
            drain?.directive.deadline = directive.deadline
            drain?.deadline = step.now + directive.deadline
            return
        }
        drain = Drain(directive: directive, deadline: step.now + directive.deadline, phase: .finishing)
        timers[.drainCatalogue] = step.now
        timers[.drainCount] = step.now
        thief.asked = nil
        step.report(.drainPhase(.finishing))
    }

    mutating func cancelDrain(in step: inout Step<some Ledger>) {
        guard drain != nil else { return }
        drain = nil
        isReturning = true
        step.report(.drainPhase(.cancelled))
    }

    mutating func continueDrain(in step: inout Step<some Ledger>) throws(LedgerError) {
        if isReturning {
            isReturning = false
            members.setOwnServiceState(.serving)
            try replacePlacement(in: &step)
        }
        guard var drain else { return }
        if !drain.isAnnounced {
            drain.isAnnounced = true
            if drain.directive.mode == .leave, hasOtherHolders {
                members.setOwnServiceState(.draining)
                self.drain = drain
                try replacePlacement(in: &step)
            }
            giveBackHeld(in: &step)
            parkedSteals = []
        }
        try recallAll(drain, in: &step)
        let isIdle = claims.isEmpty
        if isIdle, drain.phase == .finishing {
            drain.phase = .pushing
            drain.pushingSince = step.now
            timers[.handOver] = step.now
            timers[.comparison] = step.now
            step.report(.drainPhase(.pushing))
        }
        confirmCatalogue(&drain, in: &step)
        // One that is safe shows at once what has come meanwhile.
        let isDue = drain.phase == .safe || timers.isDue(.drainCount, at: step.now)
        if isDue {
            timers[.drainCount] = step.now + Self.countInterval
            try countWhatIsLeft(&drain, ledger: step.ledger)
        }
        if isDue, drain.phase == .pushing,
            try isSafeByAnswers(&drain, in: &step)
        {
            drain.phase = .safe
            step.report(.drainPhase(.safe))
        }
        if drain.phase == .safe, !isIdle || drain.jobsLeft + drain.resultsLeft + drain.shortCount > 0 {
            // Somebody who did not know yet has sent something.
            drain.phase = .pushing
            timers[.handOver] = step.now
        }
        timers[.drain] = step.now + (isDue ? Self.pollInterval : Self.countInterval)
        self.drain = drain
    }

    /// Whether a submission names a file of this node after its drain has listed the files to hand over for the last time.
    func wouldStrandFiles(_ entries: [Submission]) -> Bool {
        guard let drain, drain.directive.mode == .leave, drain.phase == .safe else { return false }
        return entries.contains {
            $0.specification.origin == node && $0.specification.source.isPath && $0.sinkEntry == nil && !$0.isBeyondEnd
                && !$0.holdsDrain
        }
    }

    /// Makes this node serve the files of some jobs as their origin does, and hand them over when it leaves in turn.
    func takeOverFiles(of keys: [JobKey], in batch: BatchID, ledger: some Ledger) throws(LedgerError)
        -> CoordinatorReply
    {
        guard try ledger.batch(batch) != nil else { return .refused("the batch \(batch.name) is not known yet") }
        try ledger.noteOrigin(of: keys, batch: batch)
        return .done
    }

    /// A batch that was opened or removed through this node must be known to somebody who stays.
    private mutating func confirmCatalogue(_ drain: inout Drain, in step: inout Step<some Ledger>) {
        guard drain.directive.mode == .leave, drain.confirmedCatalogue != catalogue.digest,
            timers.isDue(.drainCatalogue, at: step.now)
        else { return }
        timers[.drainCatalogue] = step.now + Self.catalogueInterval
        guard let peer = members.staying.randomElement(using: &generator) else { return }
        send(.catalogueDigest(catalogue.digest), to: peer, in: &step)
    }

    /// A member has this catalogue. Who differs gets this node's; who drains is told of an equal one, for it has to know.
    mutating func handleCatalogueDigest(
        _ digest: UInt64, of peer: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        guard digest == catalogue.digest else {
            return try sendCatalogue(to: peer, wantsAnswer: true, in: &step)
        }
        catalogue.isCompared = true
        if members.isServing(peer) {
            drain?.confirmedCatalogue = digest
        } else if drain == nil {
            // Not with another digest: two that take each other for nodes that go would answer each other without end.
            send(.catalogueConfirmation(digest), to: peer, in: &step)
        }
    }

    /// A member has the catalogue with this digest.
    mutating func handleCatalogueConfirmation(_ digest: UInt64, by peer: NodeID) {
        if members.isServing(peer) { drain?.confirmedCatalogue = digest }
    }

    /// Whether there are other nodes that hold data.
    private var hasOtherHolders: Bool { !members.staying.isEmpty }

    /// Un-started jobs go back at once, running ones when the deadline is near: what they leave has to be pushed too.
    private mutating func recallAll(_ drain: Drain, in step: inout Step<some Ledger>) throws(LedgerError) {
        _ = recall(slots.count, in: &step)
        let reserve = min(timing.drainExtra, drain.directive.deadline / 4)
        guard step.now >= drain.deadline - reserve else { return }
        try giveBackSplits(in: &step)
        try giveBackImprovements(in: &step)
        try giveBackPendingFallbacks(in: &step)
        step.effects += slots.interruptAll().map { .interrupt($0) }
    }

    /// Whether nothing is left to wait for, by what those hold who stay and are there now.
    private mutating func isSafeByAnswers(
        _ drain: inout Drain, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> Bool {
        let isSafe = isSafe(drain, at: step.now)
        guard drain.directive.mode == .leave, hasRecords, !isBroken(by: .drainWithoutProof) else { return isSafe }
        // A replica that does not confirm may be gone, and then what it has confirmed earlier does not count either.
        let isOverdue: Bool = drain.pushingSince.map { step.now - $0 >= timing.drainExtra } ?? false
        guard isSafe || !drain.silent.isEmpty || isOverdue && drain.jobsLeft + drain.resultsLeft == 0 else {
            drain.finalConfirmation = nil
            return false
        }
        guard let call = drain.finalConfirmation else {
            drain.finalConfirmation = beginFinalConfirmation(in: &step)
            return false
        }
        // Those who have answered may be enough: nobody waits for one that is away.
        var answered = drain
        answered.finalConfirmation = nil
        answered.silent = Set(call.asked.values).subtracting(call.answered)
        try countWhatIsLeft(&answered, ledger: step.ledger)
        let isProven = self.isSafe(answered, at: step.now)
        if isProven || call.isComplete || step.now >= call.end { drain = answered }
        return isProven
    }

    private mutating func beginFinalConfirmation(in step: inout Step<some Ledger>) -> FinalConfirmation {
        var call = FinalConfirmation(end: step.now + timing.proof)
        for peer in members.staying {
            let number = takeNumber()
            call.asked[number] = peer
            // A comparison of nothing, which nodes of every version answer.
            send(.digests(DigestOffer(number: number, shards: [])), to: peer, in: &step)
        }
        return call
    }

    /// Takes an answer to a drain's last question. Returns false for any other.
    mutating func noteFinalConfirmation(_ answer: DigestComparison, from peer: NodeID, at now: Instant) -> Bool {
        guard drain?.finalConfirmation?.asked[answer.number] == peer else { return false }
        drain?.finalConfirmation?.answered.insert(peer)
        if drain?.finalConfirmation?.isComplete == true { timers[.drainCount] = now }
        return true
    }

    private func isSafe(_ drain: Drain, at now: Instant) -> Bool {
        if isBroken(by: .drainWithoutProof) { return true }
        guard claims.isEmpty, drain.jobsLeft == 0, drain.resultsLeft == 0, drain.shortCount == 0, submissions.isEmpty,
            inventories.announcements.isEmpty
        else { return false }
        if drain.directive.mode == .restart { return drain.outboxLeft == 0 }
        guard hasOtherHolders || !hasRecords else { return false }
        // One that has found nobody since its start may be the only one that knows of a batch, or of its removal.
        guard drain.confirmedCatalogue == catalogue.digest || (catalogue.isEmpty && !hasPeers) else { return false }
        // The replicas that stay have everything. Debts to other nodes are worth some seconds.
        return drain.outboxLeft == 0 || drain.pushingSince.map { now - $0 >= timing.drainExtra } ?? false
    }

    private var hasRecords: Bool { handOver.strays.count > 0 || outboxCount > 0 }

    /// Counts records of which there is no proof that somebody who stays holds them, and those that lack a replica.
    private func countWhatIsLeft(_ drain: inout Drain, ledger: some Ledger) throws(LedgerError) {
        drain.jobsLeft = 0
        drain.resultsLeft = 0
        drain.outboxLeft = 0
        drain.shortCount = 0
        for (target, count) in try ledger.outboxTargets() where members.isAlive(target) {
            drain.outboxLeft += count
        }
        guard drain.directive.mode == .leave, !isBroken(by: .drainWithoutProof) else { return }
        var counted = 0
        for index in 0..<layout.count {
            let shard = ShardIndex(index)
            let counts = try ledger.counts(shard)
            guard counts.total > 0 else { continue }
            let alive = receivers(of: shard)
            let wanted = max(1, alive.count(where: members.isServing))
            let holders = alive.filter { !drain.silent.contains($0) }
            let digests = try ledger.digests(shard)
            var unproven: [Int] = []
            for bucket in digests.indices where digests[bucket].count > 0 {
                let copies = holders.count { handOver.isConfirmed(shard, bucket, digests[bucket], by: $0) }
                if copies == 0 { unproven.append(bucket) }
                if copies < wanted { drain.shortCount += Int(digests[bucket].count) }
            }
            guard !unproven.isEmpty else { continue }
            let records = unproven.reduce(0) { $0 + Int(digests[$1].count) }
            if records == counts.total || counted + records > Self.exactCount {
                let pending = min(counts.pending, records)
                drain.jobsLeft += pending
                drain.resultsLeft += records - pending
            } else {
                counted += records
                for bucket in unproven {
                    for stamp in try ledger.stamps(in: layout.keyRange(shard: shard, bucket: bucket), limit: .max) {
                        let isPending = try ledger.record(stamp.key)?.outcome == .pending
                        if isPending { drain.jobsLeft += 1 } else { drain.resultsLeft += 1 }
                    }
                }
            }
        }
    }

    /// The drain for the snapshot.
    var drainProgress: DrainProgress? {
        drain.map { drain in
            DrainProgress(
                phase: drain.phase, mode: drain.directive.mode, deadline: drain.deadline,
                running: busySlots, jobsLeft: drain.jobsLeft,
                resultsLeft: drain.resultsLeft, outboxLeft: drain.outboxLeft + drain.shortCount,
                remainingNodes: members.staying.count)
        }
    }
}
