// The parts of a node in the order in which they are made: ledger and workers; what goes on beside them; answers about this
// node, questions to the cluster, commands; ports and certificates. Each is given those that are there.

import ClusterModel
import Coordination
import ImageSources
import Ledger
import Logging
import NodeCluster
import NodeCore
import NodeEngine
import NodeServices
import NodeSupport
import ServiceLifecycle
import SystemSupport
import WorkerPool

/// A node that runs, taken apart by `services` and `Node`.
struct NodeParts: Sendable {
    let ending: FatalErrorHandler
    let engine: NodeEngine
    let drainControl: DrainControl
    let notices: CloudNotices
    let indexes: LedgerIndexes
    let costs: CostTracker
    let waiting: WaitingMeter
    let sinks: SinkWriter
    let watches: WatchSupervisor
    let verifyWorkers: VerifyWorkers
    let service: AdminService
    /// Nil where no web page is wanted.
    let site: (any FrontEnd)?
    let cluster: Cluster

    /// - Parameter socketPath: where the commands will be served.
    static func start(
        _ options: NodeOptions, socketPath: String, _ logger: Logger, _ makeExecutor: SlotExecutorFactory?,
        _ frontEnd: FrontEndFactory?
    ) async throws -> NodeParts {
        let ending = FatalErrorHandler(options, logger)
        let reference = ClusterReference()
        let serviceState = LocalServiceState(reference)

        // The ledger, and what works on it.
        let engine = try await NodeEngine.start(
            NodeEngineParts(
                options: options, logger: logger, makeExecutor: makeExecutor,
                post: PeerSender { await reference.value?.deliver($0, to: $1) ?? .failed }, cluster: reference,
                serviceState: serviceState, ending: ending))
        let (loop, facts, reader, executor) = (engine.loop, engine.facts, engine.reader, engine.executor)

        // What goes on beside them.
        let idle = IdleExit(
            options.exitWhenIdle.map {
                IdlePolicy(idleTime: $0, firstWorkTime: options.waitForWork, stallTime: options.exitWhenStalled)
            }, node: facts.id,
            loop: loop, logger: logger)
        let drainControl = DrainControl(
            ending.departure, idle: idle, loop: loop, cluster: reference, serviceState: serviceState,
            files: engine.sources.spooling, logger: logger)
        let notices = CloudNotices(
            options.cloud, seed: facts.id.bits.low ^ facts.boot.rawValue, loop: loop, drainControl: drainControl,
            logger: logger)
        let indexes: LedgerIndexes
        do throws(LedgerError) {
            indexes = try LedgerIndexes(reader, facts)
        } catch {
            throw OperationError(ledger: error)
        }
        let costs = CostTracker(
            node: facts.id, perHour: MachineCost.micros(options.costPerHour), directory: options.dataDirectory,
            startedAt: facts.startedAt)
        let waiting = WaitingMeter()
        let sinks = SinkWriter(
            facts: facts, loop: loop, reader: reader, stores: options.stores, sourceTimeout: options.sourcePatience,
            departure: ending.departure,
            logger: logger, nodeName: { $0 == facts.id ? facts.name : reference.name(of: $0) })
        let watches = WatchSupervisor(node: facts.id, loop: loop, stores: options.stores, logger: logger)
        let verifyWorkers = VerifyWorkers(beside: options.workers, node: facts.id, resolver: engine.sources.resolver)

        // Answers about this node, questions to all of them, and commands.
        let (prefetcher, deduplicator) = (engine.sources.prefetcher, engine.sources.deduplicator)
        let answers = NodeAnswers(
            facts: facts, loop: loop, reader: reader, indexes: indexes,
            languages: InstalledLanguages(options.workers, store: engine.workerNote.faults.store),
            workers: WorkerMetrics(
                reports: { executor.reports() },
                slots: {
                    SlotMetrics(
                        times: loop.slotTimes(of: executor), waitingShare: waiting.share,
                        reused: deduplicator?.metrics.reused)
                },
                prefetch: { prefetcher.metrics() }, note: engine.workerNote,
                readers: { engine.fallbackEngines.status }, pagesPerSecond: { engine.gauges.pagesPerSecond }),
            notice: { notices.text }, departure: ending.departure, cluster: reference, watches: watches, sinks: sinks,
            costs: costs, verifyWorkers: verifyWorkers)
        let batchSinks = BatchSinks(
            questions: ClusterQuestions(own: answers), stores: options.stores,
            indexes: SinkIndexes(dataDirectory: options.dataDirectory, logger: logger),
            resolver: engine.sources.resolver, mayRead: { engine.fallbackEngines.mayRead($0, by: $1) })
        let service = AdminService(
            admissions: Admissions(sinks: batchSinks), drainControl: drainControl, resolver: engine.sources.resolver)

        // Ports and certificates; from here on others reach this node. A port that is taken ends the start.
        let reception = PeerCallGate()
        var site: (any FrontEnd)?
        let cluster: Cluster
        do {
            site = try await frontEnd?(
                HostNode(
                    options: options, socketPath: socketPath, engine: engine, service: service, logger: logger))
            cluster = try await Cluster.start(
                ClusterSettings(facts, options), logger: logger,
                parts: ClusterParts(
                    costs: costs, departure: ending.departure, tell: { loop.post($0) },
                    onTurn: { serviceState.review(loop, $0, at: $1) }, answers: reception.answers,
                    open: { reception.open($0, commands: service, sources: engine.sources) }),
                onFatal: { ending.clusterFailed($0) })
        } catch {
            await site?.stop()
            ending.departure.request(within: .zero)
            await engine.stop(ending.departure, logger)
            engine.directory.unlock()
            throw error
        }
        reference.set(cluster)
        var machine = MachineFacts.current(directory: options.dataDirectory)
        machine.endpoint = cluster.endpoint.description
        machine.zone = options.zone
        try ClusterFiles.write(machine: machine, directory: options.dataDirectory)
        return NodeParts(
            ending: ending, engine: engine, drainControl: drainControl, notices: notices, indexes: indexes,
            costs: costs, waiting: waiting, sinks: sinks, watches: watches, verifyWorkers: verifyWorkers,
            service: service, site: site, cluster: cluster)
    }

    /// What goes on beside the commands; stopped from the last to the first.
    /// The workers, the ledger and the web page, which run already, have their place in it for
    /// the end: what stands above the ledger reads it after it was closed for writing, what stands below gives the workers work.
    func services(_ options: NodeOptions, _ logger: Logger) -> [any Service] {
        let parts = self
        let (loop, executor) = (engine.loop, engine.executor)
        let heap = HeapTrimmer()
        let load = LoadReporter(loop: loop, departure: ending.departure, gossip: cluster.loop, costs: costs) {
            parts.costs.keep(isLast: false, logger)
            if let times = loop.slotTimes(of: executor) { parts.waiting.note(times, at: loop.now) }
            heap.trimIfDue(at: loop.now)
        }
        let indexers = indexes.services(
            indexesResults: options.indexesResults,
            mayWork: { loop.failing == nil && !parts.ending.departure.isUnderWay }, logger)
        let pdfWriter = SinkPDFWriter(
            sinks: service.sinks, workers: options.workers, logger: logger)
        return indexers + [
            // After the workers, so that an open page shows how they end.
            ShutdownStep { await parts.site?.closePort() },
            engine.sources.sweeper(logger: logger),
            ShutdownStep { await BlockingQueue("costs").run { parts.costs.keep(isLast: true, logger) } },
            load,
            // Flushes once more after the ledger is closed, for what other nodes have sent meanwhile.
            ClosureService { await parts.sinks.run(pdfWriter) },
            ShutdownStep { await parts.engine.stop(parts.ending.departure, logger) { await parts.sinks.flush() } },
            ShutdownStep { await BlockingQueue("stop-verify").run { parts.verifyWorkers.stop() } },
            ClosureService { await parts.service.sinks.keeper.run(parts.service.sinks, logger) },
            ClosureService { await parts.service.sinks.models.run(logger) },
            ClosureService { await parts.watches.run(parts.service.admissions) },
            notices,
            ClosureService { await parts.drainControl.idle.run(parts.service) },
        ]
    }
}
