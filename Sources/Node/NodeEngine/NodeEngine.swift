// The first stage of a node: its ledger, the step loop over it, and the workers (ARCHITECTURE.md#life-of-a-job). All
// others
// are made of it.

import ClusterModel
import Coordination
import Glibc
import ImageSources
import Ledger
import Logging
import NodeCluster
import NodeSupport
import OCR
import Synchronization
import SystemSupport
import Wire
import WorkerMain
import WorkerPool

/// What a step loop and its workers are made with.
package struct NodeEngineParts: Sendable {
    package let options: NodeOptions
    package let logger: Logger
    /// Takes the place of worker processes; for measurements.
    package let makeExecutor: SlotExecutorFactory?
    /// Sends the core's messages to other nodes.
    package let post: PeerSender
    package let cluster: ClusterReference
    /// Told when writes to the ledger or the workers fail, and when they recover.
    package let serviceState: LocalServiceState
    package let ending: FatalErrorHandler

    package init(
        options: NodeOptions, logger: Logger, makeExecutor: SlotExecutorFactory?, post: PeerSender,
        cluster: ClusterReference, serviceState: LocalServiceState, ending: FatalErrorHandler
    ) {
        self.options = options
        self.logger = logger
        self.makeExecutor = makeExecutor
        self.post = post
        self.cluster = cluster
        self.serviceState = serviceState
        self.ending = ending
    }
}

/// A ledger that is open, and what works on it.
package struct NodeEngine: Sendable {
    package let loop: StepLoop
    package let facts: NodeFacts
    /// Stays locked when the ledger is closed.
    package let directory: DataDirectory
    package let reader: LedgerReader
    package let executor: any SlotExecutor
    package let sources: NodeSources
    package let workerNote: WorkerNote
    package let fallbackEngines: FallbackEngines
    package let gauges: MachineGauges

    /// Opens the ledger on the loop's thread and starts the workers; returns after the first commit.
    package static func start(_ parts: NodeEngineParts) async throws -> NodeEngine {
        let (options, logger) = (parts.options, parts.logger)
        let loop = StepLoop(
            send: { [post = parts.post] in post.post($1, to: $0) },
            onEvent: { logger.note($0) },
            onStep: { [departure = parts.ending.departure] in departure.note($0.drain) },
            onFailing: { [serviceState = parts.serviceState] error in
                if let error {
                    logger.critical("the ledger cannot be written, the node is not accepting work: \(error)")
                } else {
                    logger.notice("the ledger is writable again")
                }
                serviceState.note(isFailing: error != nil)
            },
            onFailure: { [ending = parts.ending] in ending.ledgerFailed($0) })
        let opened = Mutex<NodeEngine?>(nil)
        // One that may find others waits for them before it claims what they may be running.
        let isAlone = options.seeds.isEmpty && ClusterFiles.members(directory: options.dataDirectory).isEmpty
        do {
            try await loop.start { () throws(LedgerError) in
                let ledger = try LedgerRenewal.open(options, logger)
                let boot = try boot(ledger, options.dataDirectory)
                for event in ledger.opening.events { logger.warning("ledger: \(event)") }
                let engine = try NodeEngine(parts, loop, ledger, boot)
                engine.executor.start()
                opened.withLock { $0 = engine }
                return StepLoop.Parts(
                    ledger: ledger,
                    coordinator: Coordinator(
                        configuration: configuration(
                            parts, ledger, boot, engine.fallbackEngines, isAlone: isAlone)),
                    executor: engine.executor, close: { () throws(LedgerError) in try ledger.close(unlocks: false) },
                    hasRoom: { FreeSpaceProbe.hasRoom(in: options.dataDirectory) },
                    abilities: { parts.makeExecutor == nil ? engine.abilities : NodeAbilities() })
            }
        } catch {
            throw OperationError(ledger: error)
        }
        guard let engine = opened.withLock({ $0 }) else { throw OperationError("the ledger was not opened") }
        return engine
    }

    private init(
        _ parts: NodeEngineParts, _ loop: StepLoop, _ ledger: SQLiteLedger, _ boot: Boot
    ) throws(LedgerError) {
        let options = parts.options
        self.loop = loop
        directory = ledger.dataDirectory
        reader = try LedgerReader(directory: options.dataDirectory) { [ending = parts.ending] in ending.sawDamage($0) }
        let faults = MachineFaults(options.workers, logger: parts.logger) {
            [serviceState = parts.serviceState] hasNoWorker in
            serviceState.note(symptom: hasNoWorker ? .failingWorkers : nil)
            // Any input makes the core check its slots.
            loop.post(.loads([]))
        }
        workerNote = WorkerNote(parts.logger, faults: faults)
        gauges = MachineGauges { loop.commits.value }
        sources = try NodeSources(
            options, node: ledger.nodeID, loop: loop, reader: reader, cluster: parts.cluster,
            models: faults.usedModels.names, logger: parts.logger)
        fallbackEngines = FallbackEngines(
            options.readers, conditions: options.readerConditions, dataDirectory: options.dataDirectory)
        executor =
            parts.makeExecutor?(options.workers.slots) { loop.post(.finished($0, $1, $2)) }
            ?? PrefetchingExecutor(
                pool: Self.pool(
                    options, node: ledger.nodeID, loop, sources, workerNote, gauges, fallbackEngines, parts.logger),
                prefetcher: sources.prefetcher, deduplicator: sources.deduplicator, fallbackEngines: fallbackEngines,
                faults: faults,
                fetchCount: PrefetchingExecutor.fetchCount(slots: options.workers.slots),
                onFetched: { loop.post(.fetched($0, $1)) })
        var facts = NodeFacts(
            id: ledger.nodeID, boot: boot, name: options.name, clusterName: options.clusterName,
            dataDirectory: options.dataDirectory, layout: options.layout,
            slotCount: options.workers.slots, defaultLanguage: options.defaultLanguage,
            defaultProfile: options.defaultProfile, engine: Recogniser.engineVersion,
            instructionSet: Recogniser.instructionSet,
            processID: getpid(), startedAt: .now, stopDeadline: options.stopDeadline,
            replicas: options.replicas)
        (facts.webAddress, facts.isTemporary) = (options.webAddress, options.workers.startsOnDemand)
        self.facts = facts
    }

    /// Claims no more, lets slots and requests finish until the stop's deadline, and closes the ledger.
    ///
    /// - Parameter beforeClosing: runs when the slots have stopped.
    package func stop(_ departure: Departure, _ logger: Logger, beforeClosing: () async -> Void = {}) async {
        loop.post(.stop)
        let deadline = departure.finishingTime
        await BlockingQueue("stop").run { executor.stop(deadline: deadline) }
        await departure.waitForRequests()
        await beforeClosing()
        await loop.stop()
        departure.advance(to: .leaving)
    }

    // MARK: Parts

    private var abilities: NodeAbilities {
        var abilities = workerNote.faults.abilities
        abilities.readerTurns = fallbackEngines.turns
        return abilities
    }

    private static func boot(_ ledger: SQLiteLedger, _ directory: String) throws(LedgerError) -> Boot {
        do throws(OperationError) {
            return try ClusterFiles.boot(ledger: ledger.boot, directory: directory)
        } catch {
            throw LedgerError(.ioError, error.message, hint: error.hint)
        }
    }

    private static func configuration(
        _ parts: NodeEngineParts, _ ledger: SQLiteLedger, _ boot: Boot, _ fallbackEngines: FallbackEngines,
        isAlone: Bool
    ) -> CoordinatorConfiguration {
        let options = parts.options
        var configuration = CoordinatorConfiguration(
            node: ledger.nodeID, boot: boot, zone: options.zone, slotCount: options.workers.slots,
            layout: options.layout, replicas: options.replicas, isAlone: isAlone,
            maximumFailures: options.maximumFailures, maximumInterruptions: options.maximumInterruptions,
            backoffBase: options.backoffBase, backoffCeiling: options.backoffCeiling,
            seed: ledger.nodeID.bits.low ^ ledger.boot.rawValue)
        configuration.sourcePatience = options.sourcePatience
        if parts.makeExecutor == nil {
            configuration.fetchCount = PrefetchingExecutor.fetchCount(slots: options.workers.slots)
            configuration.unavailableFolder = { VanishedFolders.folder(blamedBy: $0, above: $1) }
            configuration.needsFallback = { result, language, reader in
                fallbackEngines.mayRead(language, by: reader)
                    && (try? ResultCodec.decode(result.body, withOutputs: false))?.needsFallback ?? false
            }
        }
        configuration.makeKey = JobKeys.key
        configuration.makeStub = { ResultCodec.stub(of: $0) }
        configuration.locateStub = { ResultCodec.locating($0, in: $1) }
        configuration.segmentOfStub = { ResultCodec.segment(of: $0.body) }
        configuration.betterQuality = { ResultCodec.quality(of: $0, betterThan: $1, at: $2) }
        configuration.addReadings = { ResultCodec.adding(readingsOf: $0, to: $1) }
        configuration.damage = ResultCodec.damage
        configuration.decodeSummary = ResultCodec.summary
        configuration.keepResult = ResultCodec.keeping
        configuration.correct = { $0.showingCorrections(of: $1) }
        return configuration
    }

    /// The pages that a worker has recognised; nil for a failure or a deduplicated result.
    private static func pageCount(of outcome: WorkOutcome) -> Int? {
        guard let result = (outcome.recognition?.result).flatMap(ResultCodec.summary), result.reused == nil else {
            return nil
        }
        return result.pages.count
    }

    private static func pool(
        _ options: NodeOptions, node: NodeID, _ loop: StepLoop, _ sources: NodeSources,
        _ workerNote: WorkerNote, _ gauges: MachineGauges, _ fallbackEngines: FallbackEngines, _ logger: Logger
    ) -> WorkerPool {
        var configuration = options.workers
        configuration.arguments = ["worker", node.description]
        let cases = EngineMismatchStore(dataDirectory: options.dataDirectory)
        configuration.fastEngineOff = configuration.fastEngineOff ?? cases.reason
        return WorkerPool(
            configuration,
            openSource: { sources.open($0) },
            validate: { stored in
                guard let result = try? ResultCodec.decode(stored.body) else { return false }
                // A result becomes a stub only through delivery to a sink, never in a worker.
                return result.isWhole && ResultCodec.digest(of: result) == stored.digest
            },
            onOutcome: { slot, assignment, reported, milliseconds in
                let outcome = workerNote.faults.judge(reported, of: assignment)
                if let pages = Self.pageCount(of: outcome) {
                    gauges.note(milliseconds: milliseconds, pageCount: pages)
                }
                sources.ended(assignment, outcome)
                loop.post(.finished(slot, assignment, outcome))
            },
            onPageCount: { _, assignment, count in loop.post(.counted(assignment, pageCount: count)) },
            onEvent: { event in
                workerNote.note(event)
                logger.note(event)
            },
            onDifference: { assignment, image, detail in
                do {
                    try cases.keep(
                        assignment, image: image, engine: workerNote.engine ?? "", detail: detail)
                } catch {
                    logger.error("the page that the engine read differently cannot be saved: \(error)")
                }
            },
            onPicture: { fallbackEngines.take($0, page: $1, $2) }, complete: { fallbackEngines.complete($0, $1) })
    }
}
