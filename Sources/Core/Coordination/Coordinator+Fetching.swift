// Checks job requirements and prefetches source files, so that a job goes only to a node that can run it, and to a slot
// only once its file has arrived. Jobs for which this node lacks something, such as a language or a responsive origin,
// wait in lanes beside the queue. Fetches share a fixed number of connections, of which a quiet (unresponsive) origin
// gets only a small share.
//
//     (queue, lane, held) ──fetch──▶ under way ──arrived──▶ here ──claim──▶ (a slot's)
//                             ▲          │ └─failed──▶ put off, or failed
//                             └─abandon──┴───────────── here
//
// A fetch marks no attempt: a job that no slot has is pending for all nodes, and a crash leaves nothing behind.

import ClusterModel

extension Coordinator {
    /// How often the coordinator checks whether a missing language has been installed.
    private static let languagePollInterval = Duration.seconds(5)
    /// The longest that new jobs wait for an origin whose earlier jobs were already failed.
    private static let secondChance = Duration.seconds(3_600)

    // MARK: What a job needs

    /// The origin from which this node fetches a job's file before a slot gets the job; nil if the slot opens the file.
    func fetchOrigin(of specification: JobSpecification) -> SourceOrigin? {
        guard fetches.connectionCount > 0, !isBroken(by: .waitForFilesInSlots) else { return nil }
        return specification.fetchOrigin(for: node)
    }

    mutating func entry(
        of record: Record, at position: QueuePosition, ledger: some Ledger
    ) throws(LedgerError) -> QueueEntry {
        let profile = try catalogue.jobProfile(of: record.specification.batch, ledger: ledger)
        return QueueEntry(
            key: record.key, position: position, language: record.specification.language, models: profile.models,
            origin: fetchOrigin(of: record.specification), reader: profile.reader,
            support: JobRequirement.support(for: profile, language: record.specification.language),
            source: record.specification.source)
    }

    /// What keeps this node from beginning a job now; nil when nothing does.
    func lacking(_ entry: QueueEntry) -> JobRequirement? {
        if !configuration.abilities.canRead(entry.language, entry.models), !isBroken(by: .takeWhatCannotBeRead) {
            return .language(entry.language, entry.models)
        }
        if let need = entry.support.first(where: { !canMeet($0) }) { return need }
        if let folder = fetches.folder(of: entry.source) { return .origin(folder) }
        if let reader = entry.reader, !hasTurn(at: reader, fetching: entry.origin != nil) { return .reader(reader) }
        if let origin = entry.origin, fetches.isQuiet(origin, at: latest) { return .origin(origin) }
        return nil
    }

    /// Whether this node meets a job requirement now. An origin counts as met unless it is quiet.
    func canMeet(_ need: JobRequirement) -> Bool {
        switch need {
        case .language(let language, let models): configuration.abilities.canRead(language, models)
        case .reader(let name): configuration.hasReader(name)
        case .option(let pair): configuration.abilities.supports(pair)
        case .origin(let origin): !fetches.isQuiet(origin, at: latest)
        }
    }

    /// What this node has not got for a job that another one has let it have; nil when it has all.
    func lack(of record: Record, _ profile: Profile) -> JobRequirement? {
        isBroken(by: .takeWhatCannotBeRead) ? nil : unmetRequirement(of: record, profile)
    }

    /// The first of a job's models, options and reader that this node lacks.
    func unmetRequirement(of record: Record, _ profile: Profile) -> JobRequirement? {
        let language = JobRequirement.language(record.specification.language, profile.models)
        if !canMeet(language) { return language }
        let support: [JobRequirement] = JobRequirement.support(for: profile, language: record.specification.language)
        if let need = support.first(where: { !canMeet($0) }) { return need }
        return profile.reader.map(JobRequirement.reader).flatMap { canMeet($0) ? nil : $0 }
    }

    /// Puts a job into the queue, or into the lane of what this node lacks for it.
    mutating func queueUp(_ entry: QueueEntry) { if !putAside(entry) { queue.insert(entry) } }

    /// Puts a job aside that cannot be begun here now. Returns false for one that can.
    mutating func putAside(_ entry: QueueEntry) -> Bool {
        guard let need = lacking(entry) else { return false }
        // It may have come into the window while it could be begun.
        queue.remove(entry.key)
        if setAside.insert(entry, lacking: need, at: latest) { return true }
        deferred.insert(entry, due: latest + configuration.unreachableWait)
        return true
    }

    /// Puts everything aside that cannot be begun now and stands in the queue's window. Returns whether there was something.
    mutating func sweepQueue(at now: Instant) -> Bool {
        // Most steps come here, because their jobs are all local or all fetched.
        let isKindStuck: Bool = queue.kinds.contains { lacking($0) != nil }
        guard isKindStuck || !fetches.folders.isEmpty else { return false }
        let stuck = queue.entries.filter { lacking($0) != nil }
        queue.remove(Set(stuck.map(\.key)))
        if isKindStuck { queue.forgetFormerKinds() }
        for entry in stuck { _ = putAside(entry) }
        return !stuck.isEmpty
    }

    /// The folder that a failure to read this source blames.
    private func blamedFolder(_ failure: Failure, _ source: SourceReference) -> SourceOrigin? {
        guard failure.code == .sourceUnreachable, let path = configuration.unavailableFolder(failure, source) else {
            return nil
        }
        return .host(path)
    }

    /// Learns from the end of a job whether the folder of its file is available.
    mutating func noteFolder(of source: SourceReference, _ outcome: WorkOutcome, at now: Instant) {
        if case .failed(let failure) = outcome, failure.code == .sourceUnreachable {
            if let folder = blamedFolder(failure, source) { fetches.noteUnavailable(folder, failure, at: now) }
        } else if outcome != .returned {
            fetches.noteAvailable(source)
        }
    }

    // MARK: Lanes

    /// Brings back what can be begun again, and reads more of what others take.
    mutating func updateLanes(in step: inout Step<some Ledger>) throws(LedgerError) {
        fetches.forgetUntriedFolders(at: step.now)
        guard !setAside.isEmpty else {
            timers[.languages] = nil
            return
        }
        let checksLanguages = !timers.isAhead(.languages, at: step.now)
        if checksLanguages { timers[.languages] = step.now + Self.languagePollInterval }
        for need in setAside.lanes.keys.sorted() {
            switch need {
            case .language, .option:
                guard checksLanguages, canMeet(need) else { continue }
            // Its jobs leave it one by one, each for a turn.
            case .reader: continue
            case .origin(let origin):
                guard !fetches.isQuiet(origin, at: step.now) else {
                    try giveUpIfGone(origin, in: &step)
                    continue
                }
            }
            let (entries, isCut) = setAside.release(need)
            for entry in entries { queueUp(entry) }
            if isCut { queue.rescan() }
        }
        guard let (need, after) = setAside.wantsRefill else { return }
        let limit = Limits.queueWindowCount
        let read = try step.ledger.pending(after: after, limit: limit)
        var entries: [QueueEntry] = []
        for queued in read where isQueueable(queued.record.key) && !queue.contains(queued.record.key) {
            let entry = try entry(of: queued.record, at: queued.position, ledger: step.ledger)
            if entry.has(need) { entries.append(entry) }
        }
        setAside.refill(need, entries, last: read.count < limit ? nil : read.last?.position)
    }

    /// Fails the jobs in an origin's lane once it has been failing for longer than `[work] source_patience`.
    private mutating func giveUpIfGone(_ origin: SourceOrigin, in step: inout Step<some Ledger>) throws(LedgerError) {
        guard let timeout = configuration.sourcePatience, let state = fetches.origins[origin],
            let since = state.failingSince, let reason = state.failure
        else { return }
        // Whoever tries it once more finds out whether it has come back.
        let limit = state.isGivenUp ? min(timeout, Self.secondChance) : timeout
        guard step.now - since >= limit else { return }
        let failure = Failure(
            .sourceUnreachable,
            "gave up after \(limit.nanoseconds / 3_600_000_000_000) h ([work] source_patience): \(reason.detail)")
        let (entries, isCut) = setAside.release(.origin(origin))
        for entry in entries {
            guard let record = try step.ledger.record(entry.key), record.outcome == .pending else { continue }
            try giveUp(record, AttemptFailure(attempt: record.attempts, failure: failure), in: &step)
        }
        if isCut { queue.rescan() } else { fetches.noteGivenUp(origin) }
    }

    /// What this node lacks, as it tells those from which it wants work: known from the batches that there are, and from the
    /// jobs that it had to leave.
    mutating func lackedNeeds(in step: inout Step<some Ledger>) throws(LedgerError) -> [String] {
        if step.now >= thief.lackedUntil {
            thief.lackedUntil = step.now + Self.languagePollInterval
            thief.lacked = thief.lacked.filter { !canMeet($0) }
            for batch in try step.ledger.batches() where !batch.isRemoved {
                let profile = batch.jobProfile
                let needs: [JobRequirement] =
                    [.language(batch.language, profile.models)] + (profile.reader.map { [.reader($0)] } ?? [])
                for need in needs + JobRequirement.support(for: profile, language: batch.language) where !canMeet(need)
                {
                    thief.lacked.insert(need)
                }
            }
        }
        // An origin that may be retried is not listed: only a job from there shows whether it responds.
        let closed = fetches.origins.keys.filter { !fetches.hasRoom($0, at: step.now) }
        let tools = thief.lacked.union(setAside.lanes.keys).filter { !$0.isOrigin }
        let needs = tools.union(closed.map { .origin($0) }).union(suppliedReaders.map { .reader($0) })
        return Array(
            needs.sorted().lazy.map(\.text).filter { $0.utf8.count <= Limits.stealNeedByteCount }
                .prefix(Limits.stealNeedCount))
    }

    // MARK: Fetching

    /// Files that are wanted here ahead of the slots, those on their way included.
    private var wantedFetchCount: Int {
        let typical = slots.typicalDuration?.nanoseconds ?? 0
        let more = typical > 0 ? 1 + (configuration.fetchAhead.nanoseconds - 1) / typical : 0
        return min(slots.count * (Limits.slotDepth + Int(clamping: more)), Limits.prefetchedSourceCount)
    }

    /// Begins to fetch files, as many as slots will want soon.
    mutating func startFetches(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard fetches.connectionCount > 0 else { return }
        try returnStuck(in: &step)
        let wanted = wantedFetchCount
        while fetches.promisingCount(at: step.now) < wanted {
            if fetches.promisingCount(at: step.now) >= slots.count, try isLastWork(ledger: step.ledger) { return }
            let isFull = fetches.underWayCount >= fetches.connectionCount
            if isFull {
                guard hasPromisingWork(at: step.now), let worst = fetches.leastPromising(at: step.now) else { return }
                try putBack(worst, in: &step)
            }
            guard
                let next = try takeForFetch(isPromising: isFull, in: &step)
            else { return }
            fetches.begin(next)
            claims[next.assignment.key] = Claim(
                slot: nil, epoch: next.assignment.epoch, attempt: next.assignment.attempt,
                position: held[next.assignment.key] == nil ? next.entry.position : nil,
                batch: next.assignment.specification.batch)
            // What was given up before may be the same file.
            endAbandoned(in: &step)
            step.effects.append(.fetch(next.assignment))
        }
    }

    /// Whether a waiting job needs a file from a responsive origin that has a connection to spare.
    private func hasPromisingWork(at now: Instant) -> Bool {
        func isPromising(_ origin: SourceOrigin?) -> Bool {
            origin.map { !fetches.isQuiet($0, at: now) && fetches.hasRoom($0, at: now) } ?? false
        }
        return queue.entries.contains { isPromising($0.origin) }
            || held.waitingKeys.contains { isPromising(held[$0].flatMap { fetchOrigin(of: $0.record.specification) }) }
    }

    /// - Parameter isPromising: whether to take only a job whose origin is responsive.
    private mutating func takeForFetch(
        isPromising: Bool, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> Fetches.Fetch? {
        let (fetchState, node, now) = (fetches, node, step.now)
        func isFetchable(_ origin: SourceOrigin?) -> Bool {
            origin.map { fetchState.hasRoom($0, at: now) && !(isPromising && fetchState.isQuiet($0, at: now)) } ?? false
        }
        if let isWaited = waitedTurn(fetching: true),
            let own = try takeOwnForFetch(where: { isFetchable($0.origin) && isWaited($0) }, in: &step)
        {
            return own
        }
        let full = fullReaders(fetching: true)
        if let job = held.takeNext(
            preferring: nil,
            where: { isFetchable($0.record.specification.fetchOrigin(for: node)) && !$0.isRead(by: full) }),
            let origin = fetchOrigin(of: job.record.specification)
        {
            let record = job.record
            // A stolen job stands in no queue of this node's.
            let entry = QueueEntry(
                key: record.key, position: QueuePosition(priority: 0, sequence: 0),
                language: record.specification.language, models: job.profile.models, origin: origin,
                reader: job.profile.reader)
            return Fetches.Fetch(
                assignment: Assignment(
                    key: record.key, epoch: record.epoch, attempt: record.attempts, failures: record.failures,
                    specification: record.specification, profile: job.profile),
                entry: entry, origin: origin, since: step.now, isSuspect: wasSuspect(record))
        }
        return try takeOwnForFetch(where: { isFetchable($0.origin) }, in: &step)
    }

    /// The next job of this node's own shards whose file is to be fetched.
    private mutating func takeOwnForFetch(
        where isSuitable: (QueueEntry) -> Bool, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> Fetches.Fetch? {
        guard
            let next = try takeNext(
                for: node, preferring: nil,
                allowsSuspect: !fetches.hasSuspect && !slots.hasSuspect,
                where: isSuitable, in: &step),
            let origin = next.entry.origin
        else { return nil }
        return Fetches.Fetch(
            assignment: Assignment(
                key: next.record.key, epoch: next.record.epoch, attempt: nextAttempt(of: next.record),
                failures: next.record.failures, specification: next.record.specification, profile: next.batch.jobProfile
            ),
            entry: next.entry, origin: origin, since: step.now, isSuspect: next.isSuspect)
    }

    /// The end of a fetch: the file is here, or why it is not.
    mutating func handleFetched(
        _ assignment: Assignment, _ failure: Failure?, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        guard let failure else { return fetches.arrive(assignment, at: step.now) }
        let isOfFolder = blamedFolder(failure, assignment.specification.source) != nil
        guard fetches.fail(assignment, failure, isOfFolder: isOfFolder, at: step.now) else { return }
        try finish(nil, assignment, .failed(failure), in: &step)
    }

    /// Claims a job for a slot whose file is here. Nil when none is.
    mutating func claimFetched(
        for slot: SlotIndex, allowsSuspect: Bool, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> Assignment? {
        let full = fullReaders(fetching: false)
        let readersFirst = leavesSlot
        while let fetch = fetches.takeHere(
            readersFirst: readersFirst,
            where: { (allowsSuspect || !$0.isSuspect) && !($0.entry.reader.map(full.contains) ?? false) })
        {
            let key = fetch.assignment.key
            let position = claims.removeValue(forKey: key)?.position
            guard configuration.abilities.canRead(fetch.entry.language, fetch.entry.models),
                fetch.entry.support.allSatisfy(canMeet), fetch.entry.reader.map(configuration.hasReader) ?? true
            else {
                // Somebody has removed the language meanwhile, or the reader does not answer any more.
                step.effects.append(.abandon(fetch.assignment))
                if let job = held.remove(key) { giveBack([job], in: &step) } else { queueUp(fetch.entry) }
                continue
            }
            if let job = held[key] {
                return assign(
                    job.record, job.profile, isSuspect: fetch.isSuspect, to: slot, position: nil, at: step.now)
            }
            guard let record = try step.ledger.record(key), record.outcome == .pending,
                record.epoch == fetch.assignment.epoch,
                let batch = try step.ledger.batch(record.specification.batch),
                !batch.isRemoved
            else {
                step.effects.append(.abandon(fetch.assignment))
                // The job may have restarted meanwhile.
                try requeue(key, ledger: step.ledger)
                continue
            }
            let marked = try mark(
                MarkedJob(record: record, batch: batch, entry: fetch.entry, isSuspect: fetch.isSuspect), for: node,
                in: &step)
            return assign(
                marked.record, batch.jobProfile, isSuspect: fetch.isSuspect, to: slot, position: position, at: step.now)
        }
        return nil
    }

    // MARK: Giving up

    /// Ends the fetch of a job that nobody here will run.
    mutating func giveUpFetch(_ key: JobKey) {
        guard fetches.abandon(key) != nil else { return }
        claims[key] = nil
        held.remove(key)
    }

    /// Puts a job back whose file is not worth waiting for now: into its lane, or to its primary.
    private mutating func putBack(_ key: JobKey, in step: inout Step<some Ledger>) throws(LedgerError) {
        guard let fetch = fetches.abandon(key) else { return }
        fetches.noteSilence(of: fetch.origin, at: step.now)
        claims[key] = nil
        guard let job = held.remove(key) else { return queueUp(fetch.entry) }
        giveBack([job], in: &step)
    }

    /// Gives all jobs back that no slot has: the node takes no work now.
    mutating func giveBackFetches(in step: inout Step<some Ledger>) {
        var back: [HeldJobs.Job] = []
        for key in fetches.byKey.keys.sorted() {
            guard let fetch = fetches.abandon(key) else { continue }
            claims[key] = nil
            if let job = held.remove(key) { back.append(job) } else { queueUp(fetch.entry) }
        }
        giveBack(back, in: &step)
    }

    /// Lets a thief have jobs whose files are fetched here and for which no slot is free soon.
    mutating func freeFetches(for request: StealRequest, in step: inout Step<some Ledger>) {
        let spare = min(fetches.count - slots.idleCount, Int(clamping: request.idle))
        guard spare > 0 else { return }
        let lacked = Set(request.lacked)
        let youngest = fetches.byKey.values.filter { held[$0.assignment.key] == nil && $0.entry.suits(lacking: lacked) }
            .sorted { ($0.since, $0.assignment.key) > ($1.since, $1.assignment.key) }
        for fetch in youngest.prefix(spare) {
            giveUpFetch(fetch.assignment.key)
            queueUp(fetch.entry)
            backlog += 1
        }
    }

    /// Gives stolen jobs back that this node cannot run after all.
    private mutating func returnStuck(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard held.waitingCount > 0, fetches.origins.keys.contains(where: { fetches.isQuiet($0, at: step.now) }) else {
            return
        }
        let (fetchState, node) = (fetches, node)
        let stuck = held.removeAll { job in
            guard fetchState.mayTry(job.record.specification.source, at: step.now) else { return true }
            guard let origin = job.record.specification.fetchOrigin(for: node) else { return false }
            return fetchState.isQuiet(origin, at: step.now) && !fetchState.hasRoom(origin, at: step.now)
        }
        giveBack(stuck, in: &step)
    }

    /// Gives un-started jobs to their primaries.
    mutating func giveBack(_ jobs: [HeldJobs.Job], in step: inout Step<some Ledger>) {
        var byPrimary: [NodeID: [HeldJob]] = [:]
        for job in jobs where !job.isLost {
            guard let primary = placement.primary(of: job.record.key) else { continue }
            guard primary != node else {
                // Its victim has gone, and this node has become the primary.
                unusedMarks[job.record.key] = UnusedMark(epoch: job.record.epoch, attempt: job.record.attempts)
                queue.rescan()
                continue
            }
            byPrimary[primary, default: []].append(HeldJob(unstarted: job.record))
        }
        for (primary, jobs) in byPrimary.inOrder {
            for chunk in jobs.chunked(by: Limits.heldJobCount) { send(.giveBack(chunk), to: primary, in: &step) }
        }
    }

    /// Tells whoever fetches what is not wanted any more.
    mutating func endAbandoned(in step: inout Step<some Ledger>) {
        for assignment in fetches.takeAbandoned() { step.effects.append(.abandon(assignment)) }
    }

    /// Jobs that wait for something that this node lacks, for people.
    var waits: [WaitingJobs] {
        var waits: [WaitingJobs] = []
        let failing = fetches.origins.filter { $0.value.failure != nil }
        let needs = Set(setAside.lanes.keys).union(failing.keys.map { .origin($0) })
        for need in needs.sorted() {
            let lane = setAside.lanes[need]
            var wait = WaitingJobs(
                need: need, count: lane?.entries.count ?? 0, hasMore: lane?.readTo != nil,
                waited: lane.map { latest - $0.since } ?? .zero)
            if case .origin(let origin) = need, let state = failing[origin] {
                // One that is tried again leaves the lane for a while.
                wait.count += state.underWay + (deferred.unreachable[origin] ?? 0)
                wait.waited = max(wait.waited, latest - (state.failingSince ?? latest))
                wait.failure = state.failure
            }
            if wait.count > 0 || wait.hasMore { waits.append(wait) }
        }
        return waits
    }
}
