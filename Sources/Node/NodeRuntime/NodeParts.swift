// The parts of a node in the order in which they are made: ledger and workers; what goes on beside them; answers about this
// node, questions to the cluster, commands; ports and certificates. Each is given those that are there.

import ClusterModel
import Ledger
import Logging
import NodeCluster
import NodeEngine
import NodeServices
import NodeSupport
import ServiceLifecycle
import SystemSupport

/// A node that runs, taken apart by `services` and `Node`.
struct NodeParts: Sendable {
    let engine: NodeEngine
    let service: AdminService
    /// Nil where no web page is wanted.
    let site: (any FrontEnd)?
    let cluster: Cluster

    var ending: FatalErrorHandler { engine.ending }
    var drainControl: DrainControl { service.drainControl }

    /// - Parameter socketPath: where the commands will be served.
    static func start(
        _ options: NodeOptions, socketPath: String, _ logger: Logger, _ makeExecutor: SlotExecutorFactory?,
        _ frontEnd: FrontEndFactory?
    ) async throws -> NodeParts {
        // The ledger, and what works on it.
        let engine = try await NodeEngine.start(options, logger, makeExecutor: makeExecutor)

        // What goes on beside them; answers about this node, questions to all of them, and commands.
        let service = try AdminService(engine)

        // Ports and certificates; from here on others reach this node. A port that is taken ends the start.
        let peers = PeerService(service)
        var site: (any FrontEnd)?
        let cluster: Cluster
        do {
            site = try await frontEnd?(HostNode(service, socketPath: socketPath))
            cluster = try await Cluster(
                engine.facts, options, logger: logger, costs: service.own.costs, departure: engine.departure,
                tell: { engine.loop.post($0) }, onTurn: { engine.serviceState.review(engine.loop, $0, at: $1) },
                answers: peers.answers, open: peers.open, onFatal: { engine.ending.clusterFailed($0) })
        } catch {
            await site?.stop()
            engine.departure.request(within: .zero)
            await engine.stop()
            engine.directory.unlock()
            throw error
        }
        engine.cluster.set(cluster)
        var machine = MachineFacts.current(directory: options.dataDirectory)
        machine.endpoint = cluster.endpoint.description
        machine.zone = options.zone
        try ClusterFiles.write(machine: machine, directory: options.dataDirectory)
        return NodeParts(engine: engine, service: service, site: site, cluster: cluster)
    }

    /// What goes on beside the commands; stopped from the last to the first.
    /// The workers, the ledger and the web page, which run already, have their place in it for
    /// the end: what stands above the ledger reads it after it was closed for writing, what stands below gives the workers work.
    func services(_ options: NodeOptions, _ logger: Logger) -> [any Service] {
        let (loop, own) = (engine.loop, service.own)
        let indexers = own.indexes.services(
            indexesResults: options.indexesResults,
            mayWork: { loop.failing == nil && !ending.departure.isUnderWay }, logger)
        let pdfWriter = SinkPDFWriter(sinks: service.sinks, workers: options.workers)
        return indexers + [
            // After the workers, so that an open page shows how they end.
            ShutdownStep { await site?.closePort() },
            engine.sources.sweeper(logger: logger),
            ShutdownStep { await BlockingQueue("costs").run { own.costs.keep(isLast: true, logger) } },
            LoadReporter(engine, gossip: cluster.loop, costs: own.costs),
            // Flushes once more after the ledger is closed, for what other nodes have sent meanwhile.
            ClosureService { await own.sinks.run(pdfWriter) },
            ShutdownStep { await engine.stop { await own.sinks.flush() } },
            ShutdownStep { await BlockingQueue("stop-verify").run { own.verifyWorkers.stop() } },
            ClosureService { await service.sinks.keeper.run(service.sinks) },
            ClosureService { await service.sinks.models.run() },
            ClosureService { await own.watches.run(service.admissions) },
            ClosureService { await own.notices.run(drainControl) },
            ClosureService { await drainControl.idle.run(service) },
        ]
    }
}
