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

/// A ledger that is open, and what works on it.
package final class NodeEngine: Sendable {
    package let options: NodeOptions
    package let logger: Logger
    package let ending: FatalErrorHandler
    /// Told when writes to the ledger or the workers fail, and when they recover.
    package let serviceState: LocalServiceState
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
    package let waiting = WaitingMeter()

    package var departure: Departure { ending.departure }
    /// Set once the node's ports are open.
    package var cluster: ClusterReference { serviceState.cluster }

    /// The label of a node, as far as this one knows it.
    package func nodeName(_ id: NodeID) -> String { id == facts.id ? facts.name : cluster.name(of: id) }

    /// Opens the ledger on the loop's thread and starts the workers; returns after the first commit.
    ///
    /// - Parameter makeExecutor: takes the place of worker processes; for measurements.
    package static func start(_ options: NodeOptions, _ logger: Logger, makeExecutor: SlotExecutorFactory?) async throws
        -> NodeEngine
    {
        let (ending, serviceState) = (FatalErrorHandler(options, logger), LocalServiceState())
        let sender = PeerSender { await serviceState.cluster.value?.deliver($0, to: $1) ?? .failed }
        let loop = StepLoop(
            send: { sender.post($1, to: $0) },
            onEvent: { logger.note($0) },
            onStep: { ending.departure.note($0.drain) },
            onFailing: { error in
                if let error {
                    logger.critical("the ledger cannot be written, the node is not accepting work: \(error)")
                } else {
                    logger.notice("the ledger is writable again")
                }
                serviceState.note(isFailing: error != nil)
            },
            onFailure: { ending.ledgerFailed($0) })
        let opened = Mutex<NodeEngine?>(nil)
        // One that may find others waits for them before it claims what they may be running.
        let isAlone = options.seeds.isEmpty && ClusterFiles.members(directory: options.dataDirectory).isEmpty
        do {
            try await loop.start { () throws(LedgerError) in
                let (ledger, boot) = try LedgerRenewal.open(options, logger)
                for event in ledger.opening.events { logger.warning("ledger: \(event)") }
                let engine = try NodeEngine(options, logger, ending, serviceState, loop, ledger, boot, makeExecutor)
                engine.executor.start()
                opened.withLock { $0 = engine }
                return StepLoop.Parts(
                    ledger: ledger,
                    coordinator: Coordinator(
                        configuration: engine.configuration(ledger, isAlone: isAlone, hasWorkers: makeExecutor == nil)),
                    executor: engine.executor, close: { () throws(LedgerError) in try ledger.close(unlocks: false) },
                    hasRoom: { FreeSpaceProbe.hasRoom(in: options.dataDirectory) },
                    abilities: { makeExecutor == nil ? engine.abilities : NodeAbilities() })
            }
        } catch {
            throw OperationError(ledger: error)
        }
        guard let engine = opened.withLock({ $0 }) else { throw OperationError("the ledger was not opened") }
        return engine
    }

    private init(
        _ options: NodeOptions, _ logger: Logger, _ ending: FatalErrorHandler, _ serviceState: LocalServiceState,
        _ loop: StepLoop, _ ledger: SQLiteLedger, _ boot: Boot, _ makeExecutor: SlotExecutorFactory?
    ) throws(LedgerError) {
        self.options = options
        self.logger = logger
        self.ending = ending
        self.serviceState = serviceState
        self.loop = loop
        directory = ledger.dataDirectory
        reader = try LedgerReader(directory: options.dataDirectory) { ending.sawDamage($0) }
        let faults = MachineFaults(options.workers, logger: logger) { hasNoWorker in
            serviceState.note(symptom: hasNoWorker ? .failingWorkers : nil)
            // Any input makes the core check its slots.
            loop.post(.loads([]))
        }
        workerNote = WorkerNote(logger, faults: faults)
        gauges = MachineGauges { loop.commits.value }
        sources = try NodeSources(
            options, node: ledger.nodeID, loop: loop, reader: reader, cluster: serviceState.cluster,
            models: faults.names, logger: logger)
        fallbackEngines = FallbackEngines(
            options.readers, conditions: options.readerConditions, dataDirectory: options.dataDirectory)
        executor =
            makeExecutor?(options.workers.slots) { loop.post(.finished($0, $1, $2)) }
            ?? PrefetchingExecutor(
                pool: Self.pool(
                    options, node: ledger.nodeID, loop, sources, workerNote, gauges, fallbackEngines, logger),
                prefetcher: sources.prefetcher, deduplicator: sources.deduplicator, fallbackEngines: fallbackEngines,
                faults: faults,
                fetchCount: PrefetchingExecutor.fetchCount(slots: options.workers.slots),
                onFetched: { loop.post(.fetched($0, $1)) })
        facts = NodeFacts(
            options, id: ledger.nodeID, boot: boot, engine: Recogniser.engineVersion,
            instructionSet: Recogniser.instructionSet)
    }

    /// Claims no more, lets slots and requests finish until the stop's deadline, and closes the ledger.
    ///
    /// - Parameter beforeClosing: runs when the slots have stopped.
    package func stop(beforeClosing: () async -> Void = {}) async {
        loop.post(.stop)
        let deadline = departure.finishingTime
        await BlockingQueue("stop").run { [executor] in executor.stop(deadline: deadline) }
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

    private func configuration(_ ledger: SQLiteLedger, isAlone: Bool, hasWorkers: Bool) -> CoordinatorConfiguration {
        var configuration = CoordinatorConfiguration(
            node: ledger.nodeID, boot: facts.boot, zone: options.zone, slotCount: options.workers.slots,
            layout: options.layout, replicas: options.replicas, isAlone: isAlone,
            maximumFailures: options.maximumFailures, maximumInterruptions: options.maximumInterruptions,
            backoffBase: options.backoffBase, backoffCeiling: options.backoffCeiling,
            seed: ledger.nodeID.bits.low ^ ledger.boot.rawValue)
        configuration.sourcePatience = options.sourcePatience
        if hasWorkers {
            configuration.fetchCount = PrefetchingExecutor.fetchCount(slots: options.workers.slots)
            configuration.unavailableFolder = { VanishedFolders.folder(blamedBy: $0, above: $1) }
            configuration.needsFallback = { [fallbackEngines] result, language, reader in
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
