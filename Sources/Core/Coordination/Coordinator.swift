// The coordinator is the core that decides what this node does with jobs: admission, queueing, claims, results,
// retries, operators' changes, replication and work stealing (docs/internals/coordination.md).
//
// It is synchronous and has no clock, no I/O and no randomness except its seed, so that the shell, the tests and the
// simulator all run the same code.
//
// The caller drives it one step at a time:
//     ledger.begin(); coordinator.handle(input, …) for each input; coordinator.finishStep(…); ledger.commit()
// Only then are the effects performed, in list order (ARCHITECTURE.md#design, "durable before visible").
//
// The input handlers are in the `Coordinator+…` files. The state of each subject is a type in a file of its own, and
// the timers are in `Timers`.
//
// The states of a job at its primary:
//
//     (in the ledger, pending) ──read──▶ waiting ──claim──▶ claimed ──result────▶ done
//                                  ▲        ▲   │             │ ├─permanent──▶ failed
//                                  │        └───│──returned───┘ └─transient──▶ deferred ──due──▶ waiting
//                                  │            └─grant──▶ leased ──(result, failure, return, end of the lease)
//                                  └──────────────── retry (next epoch) ◀── failed, cancelled
//
// Invariants (checked by `violatedInvariant`):
// - A job is in one state: waiting, deferred, claimed or leased (a speculative run adds a lease to a claim or lease).
// - `attempts` was raised in the same transaction that released the `run` or `grant` of that attempt.
// - Memory is bounded by `Limits`, the slots and the cluster's size, not by the backlog.

import ClusterModel

/// The coordination core of one node.
package struct Coordinator: Sendable {
    package private(set) var configuration: CoordinatorConfiguration
    var generator: SeededGenerator
    var timers = Timers()

    // MARK: Cluster
    var members: KnownMembers
    package internal(set) var placement: Placement
    /// Follows `placement`.
    var ownShards: OwnShards
    /// Nodes that are there and stay, sorted; none before this node has heard of members.
    var servingNodes: [NodeID]
    /// Before it has heard of members, a node of a cluster claims nothing.
    var isSettled: Bool
    /// The ledger had pending jobs when the node started: others may have ended them meanwhile.
    var startedWithJobs = false
    var loads: [NodeID: KnownLoad] = [:]
    /// Follows `loads`: the waiting jobs per slot of the peers, and the number of their slots.
    var peerBacklog: (perSlot: Double, slotCount: Double) = (0, 0)
    var links = LinkWatch()
    /// Those for which `isPassedOver` held at the latest list of members.
    var passedOverMembers: Set<NodeID> = []

    // MARK: Work
    var queue = WorkQueue()
    /// Jobs that this node cannot begin now.
    var setAside = SetAsideJobs()
    /// Jobs whose files come from elsewhere, until a slot has them.
    var fetches: Fetches
    /// Jobs that could not be done at one node, and are left to the others.
    var unsuited = UnsuitedJobs()
    /// Suspends claiming when this machine fails jobs that other nodes then finish.
    var circuitBreaker = MachineCircuitBreaker()
    var slots: Slots
    var claims: [JobKey: Claim] = [:]
    /// Attempts that were marked but never begun; the next claim of the job uses the mark instead of a new one.
    var unusedMarks: [JobKey: UnusedMark] = [:]
    var deferred = DeferredJobs()
    var leases = Leases()
    var held = HeldJobs()
    var thief = Thief()
    var parkedSteals: [ParkedSteal] = []
    /// Jobs of this node's shards that nobody has started, at the end of the latest step.
    package internal(set) var backlog = 0
    /// Pending records of the shards of which this node is primary; nil when they have to be counted.
    var pendingCount: Int?

    // MARK: Data
    var peers = PeerStates()
    var replicationBatch = ReplicationBatch()
    var comparisons = Comparisons()
    var handOver: HandOver
    var retargeting: Retargeting?
    var catalogue = CatalogueState()
    var inventories: Inventories
    var proofs: [RequestID: CopyProof] = [:]
    var submissions = Submissions()
    var operations = Operations()
    var nextNumber: UInt64 = 1
    var splits = Splits()
    /// Results that are held back until the fallback jobs for their low-confidence pages are admitted.
    var pendingFallbacks: [JobKey: PendingFallback] = [:]
    var improvements = Improvements()
    /// Whether records of a removed batch are still to be dropped.
    var isDroppingRemoved = true

    // MARK: Node state
    /// The time of the latest input.
    var latest = Instant.origin
    /// Rises above that of the start where another process was found to have had this one.
    var boot: Boot
    var isNodePaused = false
    package internal(set) var isStopping = false
    var drain: Drain?
    /// Whether the node asks others for work: one whose machine may soon be taken away works off what it has.
    package internal(set) var isStealing = true
    /// A drain was called off: the node takes its shards again at the end of the step.
    var isReturning = false
    package internal(set) var counters = CoordinatorCounters()
    /// The numbers that the snapshot needs from the ledger, read at the end of a step.
    var outboxCount = 0
    /// The count of records here that are not known to be in their sinks, and the progress of asking peers about them.
    var undelivered = UndeliveredRecords()

    /// Starts with nothing claimed: whatever an earlier process was running is pending in the ledger, with its attempt
    /// mark. `restore` must be called before the first `handle`.
    package init(configuration: CoordinatorConfiguration) {
        self.configuration = configuration
        placement = Placement(
            only: configuration.node, layout: configuration.layout, wantedReplicas: configuration.replicas)
        generator = SeededGenerator(seed: configuration.seed)
        fetches = Fetches(connectionCount: configuration.fetchCount)
        boot = configuration.boot
        slots = Slots(count: configuration.slotCount)
        ownShards = OwnShards(layout: configuration.layout)
        handOver = HandOver(layout: configuration.layout)
        inventories = Inventories(layout: configuration.layout)
        members = KnownMembers(
            only: configuration.node,
            KnownMember(boot: configuration.boot, isAlive: true, serviceState: .serving, zone: configuration.zone))
        isSettled = configuration.isAlone
        servingNodes = configuration.isAlone ? [configuration.node] : []
        timers[.comparison] = .origin
        timers[.handOver] = .origin
    }

    /// Reads what survives a restart (what is paused, the catalogue). Call inside a transaction.
    package mutating func restore(from ledger: some Ledger) throws(LedgerError) {
        isNodePaused = try ledger.setting(Self.pausedSetting) == "yes"
        try readCatalogue(ledger: ledger)
        for shard in layout.shards where try ledger.counts(shard).pending > 0 { startedWithJobs = true }
    }

    static let pausedSetting = "paused"

    package var isPaused: Bool { isNodePaused || catalogue.isPaused }
    /// Whether the node claims and steals.
    var takesWork: Bool {
        isSettled && !isPaused && !isStopping && drain == nil && !configuration.isReadOnly
            && !passedOverMembers.contains(node) && timers[.rest] == nil
    }
    /// Whether there is another node to talk to.
    var hasPeers: Bool { members.hasPeers }
    var node: NodeID { configuration.node }
    var layout: ShardLayout { configuration.layout }

    /// Above 1 while this node is starved (docs/internals/membership.md#overload).
    private var stretch: Int = 1
    /// The times that hold now: longer ones on a starved node, except during a drain, which cannot wait.
    var timing: CoordinatorTiming { configuration.timing.stretched(by: drain == nil ? stretch : 1) }

    func isBroken(by sabotage: Sabotage) -> Bool { configuration.sabotage.contains(sabotage) }

    mutating func takeNumber() -> UInt64 {
        defer { nextNumber += 1 }
        // Numbers of two boots must not meet: an answer to the earlier one would be taken for the later one's.
        return boot.rawValue << 40 | nextNumber
    }

    /// Takes one input. Writes go to `ledger`, inside the caller's transaction; what is to happen after its commit is
    /// appended to `effects`.
    ///
    /// Throws only errors of the ledger; then this value must be thrown away together with the transaction.
    package mutating func handle(
        _ input: CoordinatorInput, at now: Instant, ledger: some Ledger, into effects: inout [CoordinatorEffect]
    ) throws(LedgerError) {
        var step = Step(now: now, ledger: ledger, taking: &effects)
        defer { step.giveBack(&effects) }
        try handle(input, in: &step)
    }

    private mutating func handle(_ input: CoordinatorInput, in step: inout Step<some Ledger>) throws(LedgerError) {
        latest = step.now
        if !input.mayOvertakeReceipts { try applyReceipts(in: &step) }
        switch input {
        case .openBatch(let request, let draft):
            step.reply(.batch(try open(draft, in: &step)), to: request)
        case .submit(let request, let entries):
            try submit(entries, request: request, in: &step)
        case .operate(let request, let operation):
            try begin(operation, request: request, in: &step)
        case .pause(let request):
            isNodePaused = true
            try step.ledger.setSetting(Self.pausedSetting, to: "yes")
            step.reply(.done, to: request)
        case .resume(let request):
            isNodePaused = false
            try step.ledger.setSetting(Self.pausedSetting, to: "no")
            step.reply(.done, to: request)
        case .setClusterPaused(let request, let isPaused):
            try set(.paused, to: isPaused ? "yes" : "no", in: &step)
            step.reply(.done, to: request)
        case .removeBatch(let request, let name, let generation, let removal):
            step.reply(try remove(name, generation: generation, removal, in: &step), to: request)
        case .announce(let request, let batch, let update): try announce(update, of: batch, request: request, in: &step)
        case .synchronise(let peers): synchronise(with: peers, in: &step)
        case .startWatches(let request, let watches):
            step.reply(try start(watches, in: &step), to: request)
        case .stopWatches(let request, let selection):
            step.reply(try stop(selection, in: &step), to: request)
        case .claimWatch(let watch, let folder): try claim(watch, folder, in: &step)
        case .delivered(let request, let stamps, let segment):
            try markDelivered(stamps, segment: segment, in: &step)
            step.reply(.done, to: request)
        case .takeOverFiles(let request, let keys, let batch):
            step.reply(try takeOverFiles(of: keys, in: batch, ledger: step.ledger), to: request)
        case .drain(let directive): beginDrain(directive, in: &step)
        case .cancelDrain: cancelDrain(in: &step)
        case .abilities(let abilities): configuration.abilities = abilities
        case .setStealing(let isStealing): setStealing(isStealing, at: step.now)
        case .found(let assignment, let version):
            if claims[assignment.key]?.epoch == assignment.epoch { claims[assignment.key]?.foundVersion = version }
        case .counted(let assignment, let pageCount):
            try split(assignment, pageCount: pageCount, in: &step)
        case .finished(let slot, let assignment, let outcome):
            if try holdBack(slot, assignment, outcome, in: &step) { break }
            if try holdForFirst(slot, assignment, outcome, in: &step) { break }
            if try holdForFallback(slot, assignment, outcome, in: &step) { break }
            try finish(slot, assignment, outcome, in: &step)
        case .fetched(let assignment, let failure):
            try handleFetched(assignment, failure, in: &step)
        case .prove(let request): try beginProof(request, in: &step)
        case .stop: isStopping = true
        case .members(let list):
            try handleMembers(list, in: &step)
            noteHealth(of: list, in: &step)
        case .loads(let list, let stretch):
            self.stretch = stretch
            handleLoads(list, at: step.now)
        case .message(let message, let sender):
            try handle(message, from: sender, in: &step)
        }
    }

    private mutating func handle(
        _ message: CoordinationMessage, from sender: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        guard sender != node, !configuration.isReadOnly || message.changesNothing else { return }
        watchLink(receiving: message, from: sender)
        switch message {
        case .linkProbe(let probe): handleProbe(probe, from: sender, in: &step)
        case .copies(let batch): try handleCopies(batch, from: sender, in: &step)
        case .receipts(let receipts): try receive(receipts, from: sender, in: &step)
        case .digests(let offer): try handleDigests(offer, from: sender, in: &step)
        case .comparison(let answer): try handleComparison(answer, from: sender, in: &step)
        case .keys(let list): try handleKeys(list, from: sender, in: &step)
        case .keyAnswer(let answer): handleKeyAnswer(answer, from: sender)
        case .catalogueDigest(let digest):
            try handleCatalogueDigest(digest, of: sender, in: &step)
        case .catalogueConfirmation(let digest): handleCatalogueConfirmation(digest, by: sender)
        case .catalogue(let incoming, let wantsAnswer):
            try mergePauses(of: incoming, ledger: step.ledger)
            try merge(incoming, in: &step)
            if wantsAnswer {
                // The end of all that the sender has.
                catalogue.isCompared = true
                try sendCatalogue(to: sender, wantsAnswer: false, in: &step)
            }
        case .inventory(let message): try handleInventory(message, from: sender, in: &step)
        case .admit(let request): try handleAdmit(request, from: sender, in: &step)
        case .admitted(let answer): try handleAdmitted(answer, from: sender, in: &step)
        case .steal(let request): handleSteal(request, from: sender, at: step.now)
        case .grant(let grant): try handleGrant(grant, from: sender, in: &step)
        case .renew(let jobs): try handleRenew(jobs, by: sender, in: &step)
        case .lost(let jobs): handleLost(jobs, to: sender)
        case .giveBack(let jobs): try handleGiveBack(jobs, from: sender, in: &step)
        case .delivered(let stamps, let segment): try handleDelivered(stamps, segment: segment, in: &step)
        case .undelivered(let stamps): try handleUndelivered(stamps, to: sender, in: &step)
        case .operate(let request): handleOperate(request, from: sender)
        case .operated(let answer): handleOperated(answer, in: &step)
        case .improve(let request): try handleImprove(request, of: sender, in: &step)
        case .improved(let number): try endImprovement(number, in: &step)
        }
    }

    /// Ends a step: brings deferred jobs back, goes on with operators' bulk changes, hands work to slots and thieves and
    /// records to replicas. Call once after the inputs of a step, in the same transaction.
    package mutating func finishStep(
        at now: Instant, ledger: some Ledger, into effects: inout [CoordinatorEffect]
    ) throws(LedgerError) {
        var step = Step(now: now, ledger: ledger, taking: &effects)
        defer { step.giveBack(&effects) }
        try finish(&step)
        counters.fetchWait.note(waiting: fetches.isEmpty ? 0 : min(slots.readyCount, fetches.underWayCount), at: now)
        outboxCount = try ledger.outboxCount(nil)
    }

    private mutating func finish(_ step: inout Step<some Ledger>) throws(LedgerError) {
        latest = step.now
        for entry in deferred.takeDue(at: step.now) where claims[entry.key] == nil && leases[entry.key] == nil {
            queueUp(entry)
        }
        unsuited.expire(at: step.now)
        queue.isCut = false
        if timers.isDue(.claiming, at: step.now) { timers[.claiming] = nil }
        if !configuration.isReadOnly { try continueBulkOperations(in: &step) }
        if isDroppingRemoved, !configuration.isReadOnly {
            isDroppingRemoved = try step.ledger.dropRemoved(limit: Limits.submissionChunkCount) > 0
            pendingCount = nil
        }
        try expire(in: &step)
        guard !configuration.isReadOnly else { return try finishReadOnlyStep(in: &step) }
        probeLinks(in: &step)
        try retarget(ledger: step.ledger)
        // The other nodes may have left meanwhile: what they have not answered for is admitted here, and begun.
        try resendSubmissions(in: &step)
        try continueSplits(in: &step)
        try advancePendingFallbacks(in: &step)
        try continueImprovements(in: &step)
        try updateLanes(in: &step)
        restIfFaulty(in: &step)
        if takesWork {
            endAbandoned(in: &step)
            try startFetches(in: &step)
            try dispatch(in: &step)
        } else if !fetches.isEmpty {
            giveBackFetches(in: &step)
        }
        if hasPeers {
            try referJobs(in: &step)
            backlog = try countBacklog(ledger: step.ledger)
            try grant(in: &step)
            if takesWork, isStealing { try steal(in: &step) }
            renewHeld(in: &step)
            try compareWithPeers(in: &step)
            try handOverStrays(in: &step)
            try compareCatalogue(in: &step)
        } else {
            // The last node owns what it was keeping for the others.
            for shard in handOver.shards.keys where ownShards.replica.contains(shard) { handOver.end(shard) }
        }
        endAbandoned(in: &step)
        try continueProofs(in: &step)
        try requestDeliveryStatus(in: &step)
        // What is owed by anything above leaves in this step: nothing else would wake the core for it.
        try releaseBatch(in: &step)
        if hasPeers { try replicate(in: &step) }
        try settleAdmissions(in: &step)
        expireOperations(in: &step)
        try continueAudits(in: &step)
        if drain != nil { try handOverInventories(in: &step) }
        try continueAnnouncements(in: &step)
        try continueDrain(in: &step)
    }

    /// What a node still does that cannot write: compares, hands over, sends what it owes.
    private mutating func finishReadOnlyStep(in step: inout Step<some Ledger>) throws(LedgerError) {
        try continueProofs(in: &step)
        retargeting = nil
        if hasPeers {
            renewHeld(in: &step)
            try compareWithPeers(in: &step)
            try handOverStrays(in: &step)
            try replicate(in: &step)
        }
        // What others hold is proven by what they say: that needs no commit here.
        try continueDrain(in: &step)
    }

    /// When `finishStep` wants to be called again without an input; nil when nothing is waiting for time.
    package var nextDeadline: Instant? {
        if !configuration.isReadOnly, !operations.underWay.isEmpty || isDroppingRemoved || retargeting != nil {
            return .origin
        }
        // The next step makes the first check of a lane that this step has created.
        if takesWork, queue.isCut || setAside.hasSpentReader || !setAside.isEmpty && timers[.languages] == nil {
            return .origin
        }
        if !configuration.isReadOnly, splits.hasReady || pendingFallbacks.hasReady || improvements.hasDecided {
            return .origin
        }
        var deadlines: [Instant?] = [
            timers.earliest(where: isWaited), takesWork ? deferred.nextDue : nil,
            takesWork ? fetches.nextChange(after: latest) : nil,
            proofs.values.map(\.deadline).min(), unsuited.nextEnd, submissions.nextCheck, inventories.nextCheck,
            operations.asked.values.map(\.deadline).min(),
            configuration.isReadOnly ? nil : improvements.nextCheck, links.nextRound,
        ]
        if hasPeers { deadlines += [parkedSteals.map(\.until).min(), peers.nextResend] }
        return deadlines.compactMap(\.self).min()
    }

    /// Whether a step is wanted when the time of a timer comes.
    private func isWaited(for timer: Timer) -> Bool {
        switch timer {
        case .claiming, .retargeting, .batching: true
        case .languages: takesWork && !setAside.isEmpty
        case .stealing: hasPeers && takesWork && isStealing
        case .replacement, .leases, .renewal, .comparison, .handOver, .catalogue, .sinks: hasPeers
        case .referrals: hasPeers && !configuration.isReadOnly
        case .rest: !configuration.isReadOnly
        case .drain: drain != nil
        case .audit: isSettled && !configuration.isReadOnly && !isBroken(by: .admitWithoutMarks)
        // Each poll of the drain checks these timers.
        case .drainCatalogue, .drainCount: false
        }
    }

    /// Sends a message after the commit.
    mutating func send(_ message: CoordinationMessage, to peer: NodeID, in step: inout Step<some Ledger>) {
        watchLink(sending: message, to: peer, at: step.now)
        step.effects.append(.send(peer, message))
    }
}
