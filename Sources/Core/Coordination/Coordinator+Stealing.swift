// The thief's side of work stealing: when to ask for jobs, which victim to ask, and how to accept and renew a grant
// (docs/internals/coordination.md#work-stealing-and-leases).

import ClusterModel

extension Coordinator {
    /// A thief samples this many victims, and asks one of the two busiest.
    private static let sampleCount = 8
    private static let busiestCount = 2
    /// Refusals in a row after which a thief takes its time although it knows others that may have work.
    private static let hurriedTries = 8
    /// While nobody is known to have waiting work, idle nodes together ask as often as this many would.
    private static let askingNodeCount: Int = 25
    /// A thief wants no more jobs waiting than this part of its share of the cluster's backlog.
    private static let reserveDivisor: Double = 8
    /// After this long without any sign of work, a thief stops asking and waits for new load reports.
    private static let workMemory = Duration.seconds(60)

    /// What waits here, in nanoseconds of work of one slot.
    private var waitingWork: Int64 {
        Int64(ownBacklog + heldBacklog) * (slots.typicalDuration ?? .seconds(1)).nanoseconds
    }

    /// Jobs of this node's shards that it can begin itself, as far as it has seen them.
    private var ownBacklog: Int {
        setAside.isEmpty || !queue.isExhausted && !queue.isEmpty ? backlog : min(backlog, queue.count)
    }

    /// Stolen jobs that wait for nothing but a slot.
    private var heldBacklog: Int { held.waitingCount - held.waitingCount(of: fullReaders(fetching: false)) }

    private var wantsWork: Bool {
        if timers[.claiming] != nil { return heldBacklog < slots.count }
        let waiting = ownBacklog + heldBacklog
        // Whoever can fill every slot to the brim lacks nothing, however short the jobs are.
        guard waiting < slots.count * Limits.slotDepthCeiling else { return false }
        guard waiting >= slots.count else { return true }
        // Nobody can steal what is held here, so the reserve shrinks towards the end of a run.
        return waitingWork < timing.lowWater.nanoseconds * Int64(slots.count)
            && Double(waiting) < backlogPerSlot * Double(slots.count) / Self.reserveDivisor
    }

    /// What is held already, and a grant that is on its way, is still run; what this node has can still be stolen from it.
    mutating func setStealing(_ isStealing: Bool, at now: Instant) {
        guard isStealing != self.isStealing else { return }
        self.isStealing = isStealing
        timers[.stealing] = now
    }

    /// Takes new load reports. A thief that had found no victim tries again when one of them shows a backlog.
    mutating func hear(of reports: some Sequence<LoadMetrics>, at now: Instant) {
        if reports.contains(where: { $0.backlog > 0 || $0.busy > 0 }) { thief.lastWork = now }
        if thief.asked == nil, reports.contains(where: { $0.backlog > 0 }) { timers.start(.stealing, at: now) }
    }

    /// Asks a victim when the own work runs out.
    mutating func steal(in step: inout Step<some Ledger>) throws(LedgerError) {
        if let asked = thief.asked {
            guard step.now >= asked.until else { return timers[.stealing] = asked.until }
            thief.asked = nil
            refused(at: step.now)
        }
        guard wantsWork else {
            timers[.stealing] = nil
            return
        }
        if timers.isAhead(.stealing, at: step.now) { return }
        guard let victim = chooseVictim(at: step.now) else {
            timers[.stealing] = nil
            return
        }
        let request = StealRequest(
            number: takeNumber(), boot: boot,
            workMilliseconds: UInt64(max(0, waitingWork / 1_000_000)), workers: UInt32(clamping: slots.count),
            idle: UInt32(clamping: slots.idleCount), languages: loadedLanguages,
            lacked: try lackedNeeds(in: &step))
        thief.asked = Thief.Asked(number: request.number, victim: victim, until: step.now + timing.stealTimeout)
        timers[.stealing] = step.now + timing.stealTimeout
        send(.steal(request), to: victim, in: &step)
    }

    private var loadedLanguages: [String] {
        var counts: [String: Int] = [:]
        for slot in slots.all { if let language = slot.language { counts[language, default: 0] += 1 } }
        return counts.sorted { ($0.value, $1.key) > ($1.value, $0.key) }.prefix(Limits.stealLanguageCount).map(\.key)
    }

    /// Chooses by this node's own reports alone, which every answer corrects. Nodes that a victim recommended would be the
    /// same few for all thieves, and the first to be emptied.
    private mutating func chooseVictim(at now: Instant) -> NodeID? {
        var sample: [Candidate] = []
        for (id, load) in loads where isWorthAsking(id) {
            guard load.expectedBacklog(at: now) > 0 else { continue }
            sample.append(Candidate(id: id, isDraining: load.metrics.isDraining, promise: load.promise(at: now)))
        }
        guard !sample.isEmpty else {
            // Loads are old in large clusters: while there is work at all, somebody is asked.
            guard let lastWork = thief.lastWork, now - lastWork < Self.workMemory else { return nil }
            let drawn = members.alivePeers.randomElement(using: &generator)
            if let drawn, isWorthAsking(drawn) { return drawn }
            return members.alivePeers.filter(isWorthAsking).randomElement(using: &generator)
        }
        let previous = sample.first { $0.id == thief.lastVictim }
        // One that drains is the most welcome victim.
        sample.sort { $0.id < $1.id }
        while sample.count > Self.sampleCount {
            sample.remove(at: Int.random(in: 0..<sample.count, using: &generator))
        }
        sample.sort {
            ($0.isDraining ? 1 : 0, $0.promise, $0.id) > ($1.isDraining ? 1 : 0, $1.promise, $1.id)
        }
        // A new victim costs connections to it and to its replicas, so the last one is kept while it is about as busy.
        if let previous, let best = sample.first, !best.isDraining, 2 * previous.promise >= best.promise {
            return previous.id
        }
        return sample.prefix(Self.busiestCount).randomElement(using: &generator)?.id
    }

    /// Somebody who may have work.
    private struct Candidate {
        let id: NodeID
        let isDraining: Bool
        /// See `KnownLoad.promise`.
        let promise: Double
    }

    private mutating func refused(at now: Instant) {
        thief.refusals = min(thief.refusals + 1, Self.hurriedTries + 16)
        let doubled = timing.stealBackoffBase * Int(1 << max(0, thief.refusals - 1 - Self.hurriedTries))
        let isWorkLeft = loads.contains { $0.value.metrics.backlog > 0 && members.isAlive($0.key) }
        let crowd = isWorkLeft ? 1 : max(1, members.alivePeers.count / Self.askingNodeCount)
        let ceiling = timing.stealBackoffCeiling * crowd
        // One that still has work need not ask again before half of it is done.
        let spare = min(Duration.nanoseconds(waitingWork / Int64(2 * slots.count)), timing.lowWater / 2)
        timers[.stealing] = now + jittered(max(min(doubled, ceiling), spare, timing.stealPause))
        thief.lastVictim = nil
    }

    /// A victim's answer. Jobs that came too late, or to a node that takes none any more, go back.
    mutating func handleGrant(_ grant: StealGrant, from victim: NodeID, in step: inout Step<some Ledger>)
        throws(LedgerError)
    {
        guard thief.note(grant.number) else { return }
        if thief.asked?.number == grant.number { thief.asked = nil }
        if var load = loads[victim] {
            load.metrics.backlog = grant.backlog
            let (work, overflow) = grant.backlog.multipliedReportingOverflow(by: grant.typicalMilliseconds)
            let seconds = work / 1_000 / UInt64(max(1, load.metrics.workers))
            if grant.typicalMilliseconds > 0, !overflow { load.metrics.secondsToDrain = UInt32(clamping: seconds) }
            load.since = step.now
            loads[victim] = load
            estimateBacklog(at: step.now)
        }
        try merge(Catalogue(batches: grant.batches), in: &step)
        guard !grant.jobs.isEmpty else {
            refused(at: step.now)
            // Somebody else is worth a try at once.
            let isHurried = thief.refusals <= Self.hurriedTries && ownBacklog + heldBacklog < slots.count
            if isHurried, hasWaitingWork(at: step.now) { timers[.stealing] = step.now + jittered(timing.stealPause) }
            return
        }
        thief.lastWork = step.now
        var back: [HeldJob] = []
        var taken = 0
        for job in grant.jobs.prefix(Limits.grantCount) {
            let record = job.record
            let isHeld =
                held[record.key].map { $0.record.epoch == record.epoch && $0.record.attempts == record.attempts }
            if isHeld == true { continue }
            // One that only its file was fetched for has not begun.
            if held[record.key] == nil { giveUpFetch(record.key) }
            guard takesWork, let batch = try step.ledger.batch(record.specification.batch), !batch.isRemoved,
                claims[record.key] == nil, held[record.key] == nil, leases[record.key] == nil
            else {
                back.append(HeldJob(unstarted: record))
                continue
            }
            // A request names only the needs that this node has met so far.
            if let need = lack(of: record, batch.jobProfile) {
                thief.lacked.insert(need)
                back.append(HeldJob(unstarted: record))
                continue
            }
            // While views differ, this node may hold itself for the primary too.
            takeOut(record.key, of: .queue)
            held.add(HeldJobs.Job(record: record, profile: batch.jobProfile))
            taken += 1
        }
        if taken == 0 {
            refused(at: step.now)
        } else {
            thief.refusals = 0
            thief.lastVictim = victim
            timers[.stealing] = step.now
            counters.stolenIn += taken
            step.report(.stole(taken, from: victim))
            timers.bringForward(.renewal, to: step.now + timing.renewal)
        }
        if !back.isEmpty { send(.giveBack(back), to: victim, in: &step) }
    }

    mutating func handleLost(_ jobs: [HeldJob], to primary: NodeID) {
        for job in jobs where placement.primary(of: job.key) == primary {
            held.lose(job.key)
            giveUpFetch(job.key)
        }
    }

    /// Tells the primaries of jobs that are held here, or that slots run, that they still are.
    mutating func renewHeld(in step: inout Step<some Ledger>) {
        guard timers.isDue(.renewal, at: step.now) else { return }
        var byPrimary: [NodeID: [HeldJob]] = [:]
        func add(_ key: JobKey, _ epoch: UInt32, _ attempt: UInt32, isRunning: Bool) {
            let shard = layout.shard(of: key)
            guard !ownShards.primary.contains(shard), let primary = placement.primary(of: shard) else { return }
            byPrimary[primary, default: []].append(
                HeldJob(key: key, epoch: epoch, attempt: attempt, isRunning: isRunning))
        }
        for (key, claim) in claims.inOrder where held[key]?.isLost != true {
            // Its own jobs are marked when a slot gets them: nobody knows of them before.
            guard claim.slot != nil || held[key] != nil else { continue }
            let isRunning = claim.slot.map { slots[$0].assignments.first == key } ?? false
            add(key, claim.epoch, claim.attempt, isRunning: isRunning)
        }
        for key in held.waitingKeys {
            if let job = held[key] { add(key, job.record.epoch, job.record.attempts, isRunning: false) }
        }
        for (primary, jobs) in byPrimary.inOrder {
            send(.renew(Array(jobs.prefix(Limits.heldJobCount))), to: primary, in: &step)
        }
        timers[.renewal] = byPrimary.isEmpty ? nil : step.now + timing.renewal
    }

    /// Gives all un-started jobs of other primaries back.
    mutating func giveBackHeld(in step: inout Step<some Ledger>) {
        giveBack(held.removeAll { _ in true }, in: &step)
    }
}
