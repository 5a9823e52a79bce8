// Workers for images of this machine and of stores, without a node.

import ClusterModel
import ImageSources
import ObjectStorage
import Readers
import WorkerPool

extension SampleWorkers {
    /// - Parameters:
    ///   - configuration: of the workers, with the models' directory.
    ///   - prefetchBytes: memory for images on their way.
    ///   - reader: the fallback engine that requests may name.
    ///   - directory: where the reader keeps what it needs while it reads.
    package convenience init(
        alone configuration: WorkerPoolConfiguration, stores: RemoteStores, prefetchBytes: Int,
        product: Product = .texts, reader: ReaderDefinition? = nil,
        conditions: EndpointConditions = EndpointConditions(), directory: String = ""
    ) {
        var configuration: WorkerPoolConfiguration = configuration
        // A sample's keys are not random, so its first image would always be read by the slow engine too.
        configuration.comparedJobInterval = 0
        let node = NodeID(Bits128(high: 0, low: 0))
        let resolver = SourceResolver(
            node: node, maximumBytes: configuration.limits.maximumBytes, spool: nil, peers: NoPeers(),
            remotes: StoreSources(stores: stores),
            neighbourhood: SourceResolver.Neighbourhood(replicas: { _ in [] }, name: { $0.description }))
        self.init(
            configuration, node: node, resolver: resolver, prefetchBytes: prefetchBytes, product: product,
            fallbackEngines: reader.map { FallbackEngines([$0], conditions: conditions, dataDirectory: directory) })
    }
}

private struct NoPeers: SourcePeers {
    func readSource(
        _ request: SourceRequest, from node: NodeID, cancellation: SourceCancellation, into consumer: any SourceConsumer
    ) -> SourceReadEnd { .unreachable("this is the only node") }
}
