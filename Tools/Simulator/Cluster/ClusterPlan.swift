// The fate of a simulated cluster, drawn from its seed: phase one injects faults and checks after every step, phase two
// heals all and demands that everything finishes within a bound (docs/internals/simulation.md#faults).

internal import ClusterModel
package import Coordination

package struct ClusterPlan: Sendable {
    package var seed: UInt64
    package var nodes: ClosedRange<Int> = 1...9
    /// The kinds of faults to draw from; nil for a set that the seed draws.
    package var kinds: [Fault]?
    package var sabotage: Set<Sabotage> = []
    /// Clients begin and stop watches too. Not by default: it would change the fate of every seed.
    package var startsWatches = false
    /// Results leave the cluster for a sink. Not by default, for the same reason.
    package var writesToSinks = false
    /// Whether clients also request second passes. Off by default, for the same reason.
    package var requestsSecondPasses = false
    /// Whether people also correct results, in a run without sinks. Off by default, for the same reason.
    package var makesCorrections: Bool = false
    /// See `ClusterSettings.excusesMoves`.
    package var excusesMoves = true
    /// Whether the run also injects `Fault.operatorErrors`, and has files on web servers. Off by default, because it
    /// would change the run of every seed.
    package var hasOperatorErrors = false
    /// Whether the cluster is watched, when all is at rest, until everybody who is gone must have been replaced.
    package var outlastsAbsences = false
    /// The fleet grows and shrinks tenfold and loses any number of disks, and every answer is checked (FleetDriver).
    package var isFleet = false
    /// Whether degradations start and end among the other faults of `kinds`, instead of being a run's only fault.
    private var hasTransientDegradation: Bool = false
    /// Plays the life of one sink instead (`SinkScriptDriver`), with random faults unless `kinds` is empty.
    package var sinkScript: SinkScript?
    /// For `SinkMatrix`.
    var plannedFault: SinkMatrix.Fault?
    var recordsMoments: Bool = false
    /// Phase two is over by then.
    package var healingBound = Duration.seconds(400)

    package init(seed: UInt64) { self.seed = seed }

    /// Turns on every mode and every kind of fault. Three cannot share a world with the others, because they need
    /// checkers of their own: of 20 seeds, two are fleets with a faulty store, one is a merge, and four are scripts.
    package mutating func enableEverything() {
        guard seed % 20 != 1 else { return kinds = [.merge] }
        guard seed % 5 != 2 else { return playSinkScript() }
        (writesToSinks, isFleet) = (true, seed % 10 == 0)
        guard !isFleet else { return }
        (startsWatches, requestsSecondPasses, hasOperatorErrors, hasTransientDegradation) = (true, true, true, true)
        kinds = Fault.allCases.filter { $0 != .merge }
    }

    /// Chooses the script by the seed.
    package mutating func playSinkScript() {
        sinkScript = SinkScript.allCases[Int(seed / 5 % UInt64(SinkScript.allCases.count))]
    }

    package enum Fault: String, CaseIterable, Hashable, Sendable {
        case crash, crashInStep, pause, partition, oneWay, isolation, loss, latency
        case slowDisk, fullDisk, diskLoss, oldImage
        case join, leave, restart, cancelDrain
        case slowNode, workerDeaths, sources
        case retry, cancel, relabel, pauseCluster, pauseNode, removal, resubmission
        case copiedDisk, tightDisk, silentHost, farHost, lackedLanguage, proof
        case tcpDown, udpDown, largeMessages, oneWayCut, pairCut, badLinks
        case stalledDisk, changedAddress, brokenMachine, failingMachine, overload, merge
        case storeDown, refusedNode, refusedPDFs, lostSegment, lostOriginal, damagedObject

        /// Faults that come from misconfiguration or unusual operation, such as a cloned disk or a missing language.
        package static let operatorErrors: [Fault] = [
            .copiedDisk, .tightDisk, .silentHost, .farHost, .lackedLanguage, .proof,
        ]
        /// Partial failures, and the merge of two clusters. Unless every mode is enabled, a run has only one of these
        /// and no other fault (`DegradationDriver`, `MergeDriver`).
        package static let degradations: [Fault] = [
            .tcpDown, .udpDown, .largeMessages, .oneWayCut, .pairCut, .badLinks, .stalledDisk, .changedAddress,
            .brokenMachine, .failingMachine, .overload, .merge,
        ]
        /// These need sinks.
        package static let storeFaults: [Fault] = [
            .storeDown, .refusedNode, .refusedPDFs, .lostSegment, .lostOriginal, .damagedObject,
        ]
        static let usual = allCases.filter { !(operatorErrors + degradations + storeFaults).contains($0) }
    }

    package struct Outcome: Sendable {
        package var violations: [ClusterViolation] = []
        package var faults: [String] = []
        /// From healing until the cluster is at rest.
        package var secondsToRest: Double?
        /// The time from the start of a degradation until every healthy node passed over the degraded one.
        package var secondsToPassOver: Double?
        package var hash: UInt64 = 0
        package var stepCount = 0
        package var jobCount = 0
        /// Watches that the first node has at the end.
        package var watchCount = 0
        /// Jobs that have the result of a second pass at the end.
        package var improvedCount = 0
        /// Corrections that were confirmed.
        package var correctionCount: Int = 0
        /// Of a fleet: answers that were checked, those of them that reported a loss, and those that were complete.
        package var answerCount = 0
        package var shortCount = 0
        package var completeCount = 0
        package var duplicates = 0
        package var duplicatesAllowed = 0
        /// Proved verdicts that the oracle of sinks has checked.
        package var proofCount: Int = 0
        var moments: [SinkMatrix.Moment] = []
    }

    /// Ten times what a plan usually takes: nodes that answer each other without end are a violation.
    static let stepLimit = 150_000
    static let eventLimit = 1_000_000

    package func run(trace: ((ClusterWorld, ClusterNode, String) -> Void)? = nil) -> Outcome {
        var chance = Chance(seed: seed)
        let degradation = drawDegradation()
        let settings = degradation.map { drawSettings(for: $0, &chance) } ?? drawSettings(&chance)
        let world = ClusterWorld(seed: seed, settings: settings)
        defer { world.world.close() }
        world.onTrace = trace
        world.world.eventLimit = Self.eventLimit
        world.store.plannedFault = plannedFault
        if recordsMoments { world.store.moments = [] }
        if settings.writesToSinks, sinkScript == nil || kinds != [] {
            world.store.faultShare = ClusterWorld.storeFaultShare
            world.keepAsking()
        }
        var outcome =
            switch degradation {
            case .merge?: MergeDriver(world: world, chance: chance).run(healingBound)
            case let kind?: DegradationDriver(world: world, chance: chance, kind: kind).run(healingBound)
            case nil: isFleet ? FleetDriver(world: world, chance: chance).run(healingBound) : drive(world, chance)
            }
        if world.stepCount >= Self.stepLimit || world.world.eventCount >= Self.eventLimit {
            world.violate(.rest, "\(world.stepCount) steps: nodes answer each other without end")
        }
        if plannedFault != nil, !world.store.hasInjectedFault { world.violate(.sink, "the fault was not reached") }
        (outcome.proofCount, outcome.moments) = (world.checker.proofCount, world.store.moments ?? [])
        outcome.violations = world.violations
        var hash = world.hash
        hash.add(world.world.hash.value)
        outcome.hash = hash.value
        outcome.stepCount = world.stepCount
        outcome.jobCount = world.jobs.jobs.count
        outcome.watchCount = world.running.first?.core?.watches.count ?? 0
        outcome.improvedCount = world.improvedCount()
        outcome.duplicates = world.jobs.jobs.reduce(0) { $0 + $1.duplicates }
        outcome.duplicatesAllowed = world.checker.duplicatesAllowed
        return outcome
    }

    private func drive(_ world: ClusterWorld, _ chance: Chance) -> Outcome {
        if let sinkScript {
            return SinkScriptDriver(world: world, script: sinkScript, faultCount: kinds == [] ? 0 : 6).run()
        }
        var driver = FaultDriver(world: world, chance: chance, kinds: kinds, hasOperatorErrors: hasOperatorErrors)
        driver.prepare()
        driver.injectAll()
        driver.heal()
        var outcome = Outcome()
        outcome.secondsToRest = driver.settle(within: healingBound)?.inSeconds
        if outcome.secondsToRest == nil {
            world.violate(
                .rest, world.reasonNotQuiescent() ?? "unproved: \(world.client.unprovedSinks.values.sorted())")
        } else {
            if outlastsAbsences { driver.run(for: world.settings.timing.replaceAfter + .seconds(8)) }
            world.checkRest()
        }
        (outcome.faults, outcome.correctionCount) = (driver.log, world.checker.corrections.count)
        return outcome
    }

    /// Chooses the run's only fault; nil if this is not such a run. The kinds rotate with the seed, so that a seed
    /// gives the same run when its kind is named alone.
    private func drawDegradation() -> Fault? {
        guard !hasTransientDegradation, let named = kinds?.filter(Fault.degradations.contains), !named.isEmpty else {
            return nil
        }
        return named[Int(seed % UInt64(named.count))]
    }

    /// A small cluster with the timing of a real one.
    private func drawSettings(for degradation: Fault, _ chance: inout Chance) -> ClusterSettings {
        var settings = ClusterSettings()
        let least = max(nodes.lowerBound, degradation == .merge ? 2 : degradation == .badLinks ? 4 : 3)
        let span = max(1, nodes.upperBound - least + 1)
        settings.nodeCount = least + chance.number(below: min(span, chance.happens(0.9) ? 3 : 7))
        settings.replicas = chance.happens(0.7) ? 3 : 2
        settings.layout = ShardLayout(exponent: 3 + chance.number(below: 2))
        settings.zoneCount = chance.happens(0.3) ? 3 : 0
        settings.clockDriftPartsPerMillion = chance.happens(0.3) ? 200 : 0
        settings.commitMean = chance.uniform(.microseconds(200), .milliseconds(8))
        settings.timing = CoordinatorTiming()
        settings.sabotage = sabotage
        settings.deliversInCalls = degradation != .merge
        if degradation == .merge { settings.foreignNodeCount = 1 + chance.number(below: settings.nodeCount - 1) }
        return settings
    }

    private func drawSettings(_ chance: inout Chance) -> ClusterSettings {
        var settings = ClusterSettings()
        // Small clusters have the most corners.
        let span = chance.happens(0.7) ? min(nodes.count, 5) : nodes.count
        settings.nodeCount = nodes.lowerBound + chance.number(below: span)
        settings.replicas = 1 + chance.number(below: 3)
        if chance.happens(0.5) { settings.replicas = 3 }
        settings.layout = ShardLayout(exponent: 2 + chance.number(below: 4))
        settings.zoneCount = chance.happens(0.3) ? 3 : 0
        settings.engineCount = chance.happens(0.05) ? 2 : 1
        settings.clockDriftPartsPerMillion = chance.happens(0.3) ? 200 : 0
        settings.messageLoss = chance.happens(0.2) ? 0.05 * chance.fraction() : 0
        settings.messageDuplication = chance.happens(0.3) ? 0.1 : 0
        settings.commitMean = chance.uniform(.microseconds(200), .milliseconds(8))
        settings.timing.replaceAfter = chance.uniform(.seconds(12), .seconds(60))
        settings.sabotage = sabotage
        settings.startsWatches = startsWatches
        settings.writesToSinks = writesToSinks || kinds?.contains(where: Fault.storeFaults.contains) == true
        settings.deliversPDFs = settings.writesToSinks && seed % 3 != 0
        (settings.hasTransientDegradation, settings.deliversInCalls) = (
            hasTransientDegradation, hasTransientDegradation && seed % 2 == 0
        )
        settings.requestsSecondPasses = requestsSecondPasses
        (settings.excusesMoves, settings.makesCorrections) = (excusesMoves, makesCorrections && !settings.writesToSinks)
        if isFleet {
            settings.isFleet = true
            settings.nodeCount = 2 + chance.number(below: 2)
            settings.layout = ShardLayout(exponent: 1 + chance.number(below: 4))
            settings.timing.replaceAfter = chance.uniform(.seconds(8), .seconds(16))
        }
        if let sinkScript {
            settings = ClusterSettings()
            settings.nodeCount = nodes.lowerBound + chance.number(below: min(nodes.count, 3))
            (settings.layout, settings.slots, settings.sabotage) = (ShardLayout(exponent: 1), 2...2, sabotage)
            (settings.writesToSinks, settings.deliversPDFs, settings.sinkScript) = (
                true, sinkScript.deliversPDFs, sinkScript
            )
        }
        if hasOperatorErrors || kinds?.contains(where: Fault.operatorErrors.contains) == true {
            settings.fetchCount = 2 + chance.number(below: 7)
            settings.hostCount = 1 + chance.number(below: 3)
        }
        return settings
    }
}
