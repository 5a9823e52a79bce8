// The images of this node's jobs and of others': puts the parts of `ImageSources` together.

import ClusterModel
import Coordination
import Dispatch
import ImageSources
import Ledger
import Logging
import Membership
import NodeCluster
import NodeSupport
import SystemSupport
import Wire
import WorkerPool

/// Made before the workers, which read through it; other nodes are reached once the cluster part has started.
package struct NodeSources: Sendable {
    package let spool: Spool
    package let resolver: SourceResolver
    package let prefetcher: SourcePrefetcher
    /// Finds the results of images that were recognised before; nil if deduplication is off.
    package let deduplicator: Deduplicator?
    private let reader: LedgerReader
    private let node: NodeID
    private let layout: ShardLayout
    private let loop: StepLoop
    private let peers: ReferencedSourcePeers

    init(
        _ options: NodeOptions, node: NodeID, loop: StepLoop, reader: LedgerReader, cluster: ClusterReference,
        models: ModelNames, logger: Logger
    ) throws(LedgerError) {
        do throws(SpoolRefusal) {
            spool = try Spool(
                dataDirectory: options.dataDirectory, limits: SpoolLimits(byteCount: options.spoolBytes))
        } catch {
            throw LedgerError(.ioError, "the spool: \(error.detail)", hint: "check the disk and the permissions")
        }
        let layout = options.layout
        peers = ReferencedSourcePeers(cluster: cluster)
        var neighbourhood = SourceResolver.Neighbourhood(
            replicas: { key in loop.snapshot.map { Array($0.placement.replicas(of: layout.shard(of: key))) } ?? [] },
            name: { cluster.name(of: $0) })
        neighbourhood.uploadHolders = {
            Uploads.holders(of: JobKeys.key(batch: $0.batch, source: $0.source, pages: .all), loop, layout)
        }
        var resolver = SourceResolver(
            node: node, maximumBytes: options.workers.limits.bytes, spool: spool, peers: peers,
            remotes: StoreSources(stores: options.stores), neighbourhood: neighbourhood)
        resolver.confinedRemotes = StoreSources(stores: options.stores, isConfined: true)
        resolver.overflowFolder = options.dataDirectory
        self.resolver = resolver
        let parts = DeduplicationParts(
            node: node, layout: layout, loop: loop, cluster: cluster, reader: reader, peers: peers, logger: logger)
        let deduplicator =
            options.reusesResults
            ? Deduplicator(parts.dependencies(names: models), journal: ContentJournal(in: options.dataDirectory)) : nil
        self.deduplicator = deduplicator
        prefetcher = SourcePrefetcher(resolver, budgetBytes: options.prefetchBytes, prepare: deduplicator?.preparation)
        self.reader = reader
        self.node = node
        self.layout = layout
        self.loop = loop
    }

    /// What a slot gets that takes up a job: its image, or its result. Blocks; for the slot's thread.
    package func open(_ assignment: Assignment) -> Result<OpenedSource, Failure> {
        prefetcher.open(assignment).flatMap { source in
            if assignment.profile.outputs.contains(.pdfLayer) {
                resolver.kept.keep(source, for: assignment.specification, key: assignment.key)
            }
            return switch deduplicator?.answer(assignment) ?? .recognise {
            case .recognise: .success(OpenedSource(descriptor: source.descriptor, of: source))
            case .reused(let result): .success(OpenedSource(answer: result))
            case .givenBack:
                .failure(Failure(.sourceUnreachable, "the job was released before it started"))
            }
        }
    }

    /// A slot has ended an assignment, or given it back.
    func ended(_ assignment: Assignment, _ outcome: WorkOutcome) {
        prefetcher.discard(assignment)
        resolver.kept.renew(assignment.key)
        deduplicator?.ended(assignment, outcome)
    }

    /// What stores the files of API callers.
    package var uploads: Uploads {
        Uploads(resolver: resolver, spool: spool, peers: peers, reader: reader, loop: loop, layout: layout)
    }

    /// What answers other nodes that ask for files.
    package var answers: SourcePeerAnswers {
        SourcePeerAnswers(
            server: SourceServer(
                resolver,
                jobs: SourceServer.Jobs(
                    isOrigin: { [node, reader] key in
                        if try reader.record(key)?.record.specification.origin == node { return true }
                        return try reader.isOrigin(of: key)
                    },
                    specification: { [reader] in try reader.record($0)?.record.specification })),
            receiver: SpoolReceiver(resolver, spool: spool),
            firstPass: { [reader] batch in try reader.batches().first { $0.id == batch }?.improves })
    }

    /// What copies files to others before this node goes.
    package var spooling: any DrainSpooling {
        NodeSpooling(
            reader: reader, node: node, spool: spool, uploads: uploads,
            peers: peers, targets: targets,
            sender: SpoolSender(resolver, peers: peers, targets: targets, name: resolver.nodeNameLookup))
    }

    /// What removes copies that nobody needs any more.
    package func sweeper(logger: Logger) -> SpoolSweeper {
        let needs = SpoolNeeds(
            record: { [reader] in try reader.record($0)?.record },
            isCurrent: { [layout, loop] in loop.snapshot?.syncedShards.contains(layout.shard(of: $0)) ?? false },
            holders: targets,
            lookup: { [peers] in peers.lookup($0, on: $1, cancellation: SourceCancellation()) })
        return SpoolSweeper(spool: spool, needs: needs, uploads: uploads, logger: logger)
    }

    /// Nodes that hold the record of a job and stay.
    private var targets: SpoolSender.Targets {
        { [node, layout, loop] key in
            guard let placement = loop.snapshot?.placement else { return [] }
            return placement.replicas(of: layout.shard(of: key))
                .filter { $0 != node && placement.alive.contains($0) }
        }
    }
}

/// Asks other nodes once they can be reached.
struct ReferencedSourcePeers: SourcePeers, SpoolPeers {
    let cluster: ClusterReference

    private var calls: SourcePeerCalls? {
        guard let cluster = cluster.value else { return nil }
        return SourcePeerCalls(cluster.clients) { [feed = cluster.feed] in feed.location(of: $0) }
    }

    private static let starting = "this node is starting"

    func readSource(
        _ request: SourceRequest, from node: NodeID, cancellation: SourceCancellation, into consumer: any SourceConsumer
    ) -> SourceReadEnd {
        calls?.readSource(request, from: node, cancellation: cancellation, into: consumer)
            ?? .unreachable(Self.starting)
    }

    func offerSpool(
        _ offers: [SpoolOffer], to node: NodeID, cancellation: SourceCancellation
    ) -> Result<[SpoolAnswer], SpoolUnreachable> {
        calls?.offerSpool(offers, to: node, cancellation: cancellation)
            ?? .failure(SpoolUnreachable(Self.starting))
    }

    func writeSpool(
        _ offer: SpoolOffer, to node: NodeID, cancellation: SourceCancellation,
        next: @escaping @Sendable () -> Result<[UInt8]?, Failure>
    ) -> SpoolWriteEnd {
        calls?.writeSpool(offer, to: node, cancellation: cancellation, next: next) ?? .unreachable(Self.starting)
    }

    /// What a node knows of some jobs, blocking; nil when it does not answer.
    func lookup(
        _ keys: [JobKey], on node: NodeID, withResult: Bool = false, timeout: Duration = SourcePeerCalls.silence,
        cancellation: SourceCancellation
    ) -> [Ocr_V1_JobDetail]? {
        calls?.lookup(keys, on: node, withResult: withResult, timeout: timeout, cancellation: cancellation)
    }
}

/// Copies the files of pending jobs that other nodes read from here.
private struct NodeSpooling: DrainSpooling {
    let reader: LedgerReader
    let node: NodeID
    let spool: Spool
    let uploads: Uploads
    let peers: ReferencedSourcePeers
    let targets: SpoolSender.Targets
    let sender: SpoolSender

    private static let pageCount = 256

    func check(within deadline: Duration) async throws -> SpoolingProgress {
        try await run(within: deadline, copies: false) { _ in }
    }

    func spool(
        within deadline: Duration, progress: @escaping @Sendable (SpoolingProgress) -> Void
    ) async throws -> SpoolingProgress {
        try await run(within: deadline, copies: true, progress: progress)
    }

    private func run(
        within deadline: Duration, copies: Bool, progress: @escaping @Sendable (SpoolingProgress) -> Void
    ) async throws -> SpoolingProgress {
        let cancellation = SourceCancellation()
        let end = DispatchTime.now() + .nanoseconds(Int(clamping: deadline.nanoseconds))
        let queue = BlockingQueue("spool")
        let sender = sender
        let pages = SpoolCandidates(
            reader: reader, node: node, spool: spool, targets: targets,
            lookup: { [peers] in peers.lookup($0, on: $1, cancellation: cancellation) },
            pendingUpload: { [uploads] in try uploads.pending($0) })
        DispatchQueue.global().asyncAfter(deadline: end) { cancellation.cancel() }
        return try await queue.run {
            let report = try sender.run(
                until: end, cancellation: cancellation, copies: copies, page: { try pages.next(limit: Self.pageCount) },
                progress: { progress(SpoolingProgress($0)) })
            var progress = SpoolingProgress(report)
            // Nobody has said that these are not pending.
            progress.filesLeft += pages.unansweredCount
            return progress
        }
    }
}

extension SpoolingProgress {
    init(_ report: SpoolReport) {
        self.init(filesLeft: report.left, examples: report.examples.map(\.source))
    }
}
