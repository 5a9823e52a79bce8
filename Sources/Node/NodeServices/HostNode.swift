// What a front end may use of its own process. It asks everything else through the admin socket, as a command does.

import ClusterModel
import Logging
import NodeCluster
import NodeEngine
import NodeSupport
import ObjectStorage
import Reports
import Results
import Wire
import WorkerPool

/// The node in which a front end runs.
package struct HostNode: Sendable {
    /// The admin socket, which opens later than the front end.
    package let socketPath: String
    let service: AdminService

    package init(_ service: AdminService, socketPath: String) {
        self.service = service
        self.socketPath = socketPath
    }

    private var engine: NodeEngine { service.own.engine }
    package var options: NodeOptions { engine.options }
    package var logger: Logger { engine.logger }

    package var facts: NodeFacts { service.facts }
    package var gauges: MachineGauges { engine.gauges }
    package var departure: Departure { service.departure }
    package var uploads: Uploads { engine.sources.uploads }
    /// The uploads that this node is receiving.
    package var incomingUploads: OpenStreams { service.own.watches.uploads }
    package var webhooks: Webhooks { Webhooks(changes: service.changes) }
    package var storeClient: StoreClient { service.stores.client }

    /// Why the node cannot take work, as a clause; nil if it can.
    package var problem: String? {
        if service.loop.failing != nil { return "its ledger cannot be written" }
        return service.cluster.value?.joinProblem == nil ? nil : "it has not joined its cluster"
    }

    /// The status of this node, without its jobs in the ledger. Asks no other node.
    package func status() async throws -> NodeStatus { try await service.own.ownStatus() }

    /// A batch with its generation and profile, which job keys and workers need.
    package func batch(named name: String) async throws -> Batch { try await service.own.batch(named: name) }

    /// Whether a batch must have a PDF of a file in its sink, and this node cannot read one there.
    package func lacksPDF(of source: SourceReference, in batch: Batch) async -> Bool {
        guard let sink = batch.sink, batch.profile.outputs.contains(.pdfLayer) else { return false }
        let name: [[UInt8]] = SinkName.pdf(of: source, job: JobKeys.key(batch: batch.id, source: source, pages: .all))
        let storage: (any SinkStorage)? = try? Sink.storage(sink, service.stores).child(batch.id.name)
        return (try? await storage?.canRead(Array(name.joined(separator: "/".utf8)))) != true
    }

    /// What a submission through this node may ask for.
    package func installedChoices() async throws -> (languages: [String], qualities: [Profile.Quality]) {
        try await service.admissions.installedChoices()
    }

    /// Workers that run before those of the queue.
    package func makePriorityWorkers() -> VerifyWorkers {
        VerifyWorkers(aheadOf: engine)
    }

    /// A few workers beside those of the queue.
    package func makeWorkers(_ pool: WorkerPoolConfiguration, for product: SampleWorkers.Product) -> VerifyWorkers {
        VerifyWorkers(beside: pool, of: engine, product: product)
    }
}
