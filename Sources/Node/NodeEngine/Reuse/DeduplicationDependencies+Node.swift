// Connects the `Deduplicator` to a running node: its ledger, its models and its calls to other nodes.

import ClusterModel
import Coordination
import ImageSources
import Ledger
import Logging
import NodeCluster
import OCR
import Transport
import Wire

/// The parts of a running node from which its `DeduplicationDependencies` are built.
struct DeduplicationParts: Sendable {
    let node: NodeID
    let loop: StepLoop
    let cluster: ClusterReference
    let reader: LedgerReader
    let peers: SourcePeerCalls
    let logger: Logger

    /// How long one call with notes and questions may take; a question is given up much earlier.
    private static let callTimeout = Duration.seconds(2)
    /// How long reading a result from another node may take, and how many are asked.
    private static let resultTimeout = Duration.milliseconds(500)
    private static let holderCount = 2

    /// Builds the closures through which a `Deduplicator` uses this node's ledger, models and peers.
    func dependencies(names: ModelNames) -> DeduplicationDependencies {
        let sender = ContentSender { await call($0, $1) }
        return DeduplicationDependencies(
            node: node, engine: Recogniser.engineVersion, models: { names.models(of: $0, profile: $1) },
            learn: { names.learn($0, of: $1, profile: $2) }, home: { home(of: $0) },
            ask: { sender.ask($0, at: $1, cancellation: $2) }, tell: { sender.note($0, to: $1) },
            // A job that cannot be read is one that is not here.
            own: { (try? reader.record($0)).flatMap { KnownResult($0) } },
            others: { others($0, $1) },
            onRefusal: { job in
                logger.notice("the result of job \(job) belongs to a different image: recognising again")
            })
    }

    private func home(of content: ContentKey) -> NodeID? {
        loop.snapshot.flatMap { content.home(among: $0.placement.alive) }
    }

    private func call(_ message: ContentMessage, _ peer: NodeID) async -> [ContentNote]? {
        guard let cluster = cluster.value, let endpoint = cluster.feed.endpoint(of: peer) else { return nil }
        let answer = await cluster.clients.ask(
            PeerMethod.Contents.self, ContentCodec.encode(message), at: endpoint, member: peer,
            timeout: Self.callTimeout
        )
        return (try? answer.get()).map { ContentCodec.decode($0, wanted: message.wanted) }
    }

    private func others(_ job: JobKey, _ cancellation: SourceCancellation) -> KnownResult? {
        guard let placement = loop.snapshot?.placement else { return nil }
        let holders = placement.replicas(of: placement.layout.shard(of: job)).filter {
            $0 != node && placement.alive.contains($0)
        }
        for holder in holders.prefix(Self.holderCount) where !cancellation.isCancelled {
            let details = peers.lookup(
                [job], on: holder, withResult: true, timeout: Self.resultTimeout, cancellation: cancellation)
            if let detail = details?.first, let known = KnownResult(detail, job: job) { return known }
        }
        return nil
    }
}
