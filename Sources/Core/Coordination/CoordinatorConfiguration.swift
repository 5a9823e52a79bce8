// The settings of a `Coordinator`, the functions through which it inspects results without knowing their encoding, and
// the faults that tests inject into it.

import ClusterModel

package struct CoordinatorConfiguration: Sendable {
    package var node: NodeID
    package var boot: Boot
    package var zone: String
    package var slotCount: Int
    package var layout: ShardLayout
    /// Copies of each record, 1 or more.
    package var replicas: Int
    /// Whether the node claims work before it has heard of members: one that is no part of a cluster.
    package var isAlone: Bool
    /// The ledger can be read and not written: the node takes nothing in, and hands over what it holds. Its transactions
    /// are rolled back; of its effects only those count that `CoordinatorEffect.isSafeWithoutCommit` allows.
    package var isReadOnly = false
    /// Transient failures after which a job is failed; 1 or more.
    package var maximumFailures: UInt32
    /// Starts without any end (node died) after which a job is failed.
    package var maximumInterruptions: UInt32
    /// Backoff after the first transient failure; doubles with each.
    package var backoffBase: Duration
    package var backoffCeiling: Duration
    /// Work that a slot should have ahead of it, so that it never waits for a commit.
    package var readAhead: Duration
    /// Work whose files are here, or on their way, where they come from other machines: a job that is much shorter than the
    /// others must not end before the next file is here.
    package var fetchAhead = Duration.seconds(1)
    /// Files that are fetched at the same time; 0: slots open all files themselves.
    package var fetchCount = 0
    /// What the node can run at its start; `CoordinatorInput.abilities` changes it.
    package var abilities = NodeAbilities()
    /// The path of the folder that a failure to read this source blames; nil if it blames none.
    package var unavailableFolder: @Sendable (Failure, SourceReference) -> String? = { _, _ in nil }
    /// Whether a first-pass result has low-confidence pages that a fallback engine should recognise again. The
    /// arguments are the result, the job's language and the engine's name.
    package var needsFallback: @Sendable (StoredResult, String, String) -> Bool = { _, _, _ in false }
    /// How long a job waits whose source nobody can read now.
    package var unreachableWait = Duration.seconds(15)
    /// How long an origin may keep failing before the jobs whose files it holds are failed. With nil they wait forever.
    package var sourcePatience: Duration?
    package var timing = CoordinatorTiming()
    package var seed: UInt64
    /// Makes placement tables; a simulator shares them between its nodes.
    package var makeTable: @Sendable ([PlacementMember], Int, ShardLayout) -> PlacementTable = {
        PlacementTable(members: $0, wantedReplicas: $1, layout: $2)
    }
    /// Makes the key of a part of a file. The default is good enough where no other program makes keys.
    package var makeKey: @Sendable (BatchID, SourceReference, PageRange) -> JobKey = { batch, source, pages in
        var seed = UInt64(batch.generation) ^ 0xCBF2_9CE4_8422_2325
        for byte in Array(batch.name.utf8) + [0] + source.bytes { seed = (seed ^ UInt64(byte)) &* 0x100_0000_01B3 }
        seed = (seed ^ UInt64(pages == .all ? 0 : pages.firstPage)) &* 0x100_0000_01B3
        var generator = SeededGenerator(seed: seed)
        return JobKey(Bits128(high: generator.next(), low: generator.next()))
    }
    /// Reduces a result to the stub that the ledger keeps, under the same digest, once the batch's sink has the result.
    /// Returns nil to keep the whole result.
    package var makeStub: @Sendable (StoredResult) -> StoredResult? = { StoredResult(digest: $0.digest, body: []) }
    /// Adds to a stub the name of the segment that has its text.
    package var locateStub: @Sendable (StoredResult, _ segment: String) -> StoredResult = { stub, _ in stub }
    /// The name that `locateStub` has added; nil if there is none.
    package var segmentOfStub: @Sendable (StoredResult) -> String? = { _ in nil }
    /// The quality, 0...1,000, of the result of a second pass (given first) where it is better than that of the first one, as
    /// whoever decodes results knows; nil where it is not. The default is for results that are no texts.
    package var betterQuality: @Sendable (StoredResult, StoredResult, SourceReference) -> Int? = { second, first, _ in
        second.digest > first.digest ? Int(second.digest.high >> 55) : nil
    }
    /// Copies the fallback engines' readings from the first argument into the second, keeping its digest. Both are
    /// results of one job. Returns nil if that adds nothing.
    package var addReadings: @Sendable (StoredResult, StoredResult) -> StoredResult? = { _, _ in nil }
    /// What of the pages of a result is damaged, as whoever decodes results knows; nil where nothing is.
    package var damage: @Sendable (StoredResult, PageRange) -> String? = { _, _ in nil }
    /// Decodes a result, not necessarily with its outputs.
    package var decodeSummary: @Sendable (StoredResult) -> JobResult? = { _ in nil }
    /// The earlier result after `JobResult.keep`, under the same digest. With nil, the job returns to its earlier language.
    package var keepResult: @Sendable (EarlierResult, _ rerun: Record) -> StoredResult? = { _, _ in nil }
    /// The result with the corrections of its record. Nil if it shows them already, and for a stub.
    package var correct: @Sendable (StoredResult, Record) -> StoredResult? = { _, _ in nil }
    /// Faults that are built in on purpose, to show that the checkers see them. Empty in a real node.
    package var sabotage: Set<Sabotage> = []

    package init(
        node: NodeID, boot: Boot = Boot(1), zone: String = "", slotCount: Int, layout: ShardLayout = .standard,
        replicas: Int = 1, isAlone: Bool = true, maximumFailures: UInt32 = 3,
        maximumInterruptions: UInt32 = UInt32(Limits.interruptionCount), backoffBase: Duration = .seconds(1),
        backoffCeiling: Duration = .seconds(60), readAhead: Duration = .milliseconds(50), seed: UInt64
    ) {
        precondition((1...Limits.workerCount).contains(slotCount), "slots out of range")
        precondition(maximumFailures >= 1 && maximumInterruptions >= 1, "attempt limits out of range")
        precondition(replicas >= 1, "a record has at least one copy")
        self.node = node
        self.boot = boot
        self.zone = zone
        self.slotCount = slotCount
        self.layout = layout
        self.replicas = replicas
        self.isAlone = isAlone
        self.maximumFailures = maximumFailures
        self.maximumInterruptions = maximumInterruptions
        self.backoffBase = backoffBase
        self.backoffCeiling = backoffCeiling
        self.readAhead = readAhead
        self.seed = seed
    }

    /// Whether the named fallback engine can take pages on this node, now or as soon as it has a free turn.
    func hasReader(_ name: String) -> Bool { abilities.turns(at: name) > 0 }
}

/// Ways to break the core on purpose (see `CoordinatorConfiguration.sabotage`).
package enum Sabotage: String, CaseIterable, Hashable, Sendable {
    /// Effects are released before the commit. Carried out by the shell of the simulator.
    case acknowledgeBeforeCommit
    /// A result is stored but owed to nobody.
    case dropOutbox
    /// A late result of an older epoch is taken for the current one.
    case ignoreEpoch
    /// A dead thief's lease is kept for ever.
    case keepLeaseOfDead
    /// A lease never expires.
    case keepLeaseForever
    /// Records of a shard that is not this node's any more are dropped before all replicas have them.
    case dropShardEarly
    /// A receipt removes whatever is owed for that job, though it has changed since.
    case acknowledgeNewer
    /// A copy that arrives replaces what is here instead of being merged. Carried out by the simulator's ledger.
    case overwriteInsteadOfMerge
    /// A drained node says that it is safe without having compared.
    case drainWithoutProof
    /// A submission is confirmed when only this node has it.
    case confirmWithoutCopies
    /// A new primary claims at once what another node may be running.
    case claimWithoutGrace
    /// Anti-entropy sends nothing.
    case compareOnly
    /// A thief throws the results of jobs away whose lease was lost.
    case dropLateResults
    /// The core hears that a sink has something before it is durable there. Carried out by the shell of the simulator.
    case sinkBeforeDurable
    /// A tombstone does not keep copies of the batch's records out.
    case forgetTombstones
    /// Whatever a second pass gives replaces the first result.
    case keepWorseResult
    /// A second pass ends without waiting for the primary of the first job.
    case forgetBetterResult
    /// A better result raises the epoch by one, however good it is.
    case ignoreQuality
    /// A node takes jobs whose language it cannot read.
    case takeWhatCannotBeRead
    /// Slots get jobs whose files are not here yet.
    case waitForFilesInSlots
    /// A member's absence is counted from this node's own start.
    case forgetAbsence
    /// What a node knew earlier counts as a proof that its records are elsewhere.
    case proveFromMemory
    /// A raised boot makes the node give up its ledger. Carried out by the shell of the simulator.
    case renewOnRaisedBoot
    /// A node returns as soon as its disk takes a small write. Carried out by the shell of the simulator.
    case returnAfterProbe
    /// Accepted jobs are not recorded in the inventory: the cluster only counts the records that it has.
    case admitWithoutMarks
    /// All jobs of a cell are counted together, so that later ones can stand in for lost ones.
    case admitWithoutCohorts
    /// A removal applies to every batch of that name and generation. Carried out by the simulator's ledger.
    case removeByName
    /// All clusters have one lineage, so the later pause or resume wins when they merge.
    case shareLineage
    /// A degraded node stays primary for as long as it gossips. The simulator's shell injects this fault.
    case keepDegradedPrimaries = "keepSickPrimaries"
    /// A node steps aside whenever a peer is silent. Carried out by the shell of the simulator.
    case blameOwnLinks
    /// A node advertises the address with which it started. Carried out by the shell of the simulator.
    case keepOldAddress
    /// A fault of the machine is reported as a failure of the job. Carried out by the shell of the simulator.
    case blameJobs
    /// One node can use all attempts of a job.
    case retryAnywhere
    /// A submission leaves a closed sink closed. Carried out by the shell of the simulator.
    case admitWithoutOpening
    /// A closed sink is not listed again. Carried out by the shell of the simulator.
    case trustClosedSink
    /// The objects of a removed batch count for its successor. Carried out by the shell of the simulator.
    case readRemovedBatch
    /// Results never show the corrections of their records. Carried out by the shell of the simulator.
    case hideCorrections
}
