// The images of this node's jobs and of others': puts the parts of `ImageSources` together.

import ClusterModel
import Coordination
import Dispatch
import ImageSources
import Ledger
import Logging
import NodeCluster
import NodeCore
import NodeSupport
import PageFormats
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
    private let loop: StepLoop
    private let peers: SourcePeerCalls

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
        peers = SourcePeerCalls(location: cluster.location)
        var neighbourhood = SourceResolver.Neighbourhood(
            replicas: { key in loop.snapshot.map { Array($0.placement.replicas(of: layout.shard(of: key))) } ?? [] },
            name: { cluster.name(of: $0) })
        // A ledger that cannot be read costs only the shortcut: the job's own key and the other nodes are still tried.
        @Sendable func firstKey(_ job: JobSpecification) -> JobKey {
            JobKeys.key(batch: (try? reader.firstPass(of: job.batch)) ?? job.batch, source: job.source, pages: .all)
        }
        neighbourhood.holders = { job in
            guard let placement = loop.snapshot?.placement else { return [] }
            let holders: [NodeID] = placement.holders(of: firstKey(job))
            // A member that is down keeps its copies for as long as its shards.
            return holders + placement.table.members.map(\.id).filter { !holders.contains($0) }
        }
        neighbourhood.firstJob = { job in
            let key: JobKey = firstKey(job)
            return (try? reader.isOrigin(of: key)).map { (key, $0) }
        }
        var resolver = SourceResolver(
            node: node, maximumBytes: options.workers.limits.maximumBytes, spool: spool, peers: peers,
            remotes: StoreSources(stores: options.stores), neighbourhood: neighbourhood)
        resolver.confinedRemotes = StoreSources(stores: options.stores, isConfined: true)
        resolver.overflowFolder = options.dataDirectory
        self.resolver = resolver
        let parts = DeduplicationParts(
            node: node, loop: loop, cluster: cluster, reader: reader, peers: peers, logger: logger)
        let deduplicator =
            options.reusesResults
            ? Deduplicator(parts.dependencies(names: models), journal: ContentJournal(in: options.dataDirectory)) : nil
        self.deduplicator = deduplicator
        prefetcher = SourcePrefetcher(resolver, budgetBytes: options.prefetchBytes, prepare: deduplicator?.prepare)
        self.reader = reader
        self.node = node
        self.loop = loop
    }

    /// What a slot gets that takes up a job: its image, or its result. Blocks; for the slot's thread.
    package func open(_ assignment: Assignment) -> Result<OpenedSource, Failure> {
        prefetcher.open(assignment).flatMap { source in
            if assignment.profile.outputs.contains(.pdfLayer) {
                resolver.kept.keep(source, for: assignment.specification, key: assignment.key)
            }
            let version: SourceFingerprint? = source.otherVersion(than: assignment.specification)
            if let version { loop.post(.found(assignment, version: version)) }
            let hasChanged: Bool = source.hasChanged(for: assignment)
            let opened = source.opened(for: assignment, hasChanged: hasChanged)
            return switch deduplicator?.answer(assignment) ?? .recognise {
            case .recognise: .success(opened)
            case .reused where hasChanged || version != nil && !source.file.isUnchanged: .success(opened)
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
        Uploads(resolver: resolver, spool: spool, peers: peers, loop: loop)
    }

    /// What answers other nodes that ask for files.
    package var answers: SourcePeerAnswers {
        var jobs = SourceServer.Jobs(
            isOrigin: { [node, reader] in try reader.servesFile(of: $0, as: node) },
            specification: { [reader] in try reader.record($0)?.record.specification })
        jobs.find = { key in try needs(SourceCancellation()).find([key], false).jobs[key]?.specification }
        return SourcePeerAnswers(
            server: SourceServer(resolver, jobs: jobs),
            receiver: SpoolReceiver(resolver, spool: spool),
            firstPass: { [reader] in try reader.firstPass(of: $0) },
            isLeaving: { [loop] in loop.latestDrain?.mode == .leave },
            takeOver: { [loop] keys, batch in
                if case .done? = try? await loop.ask({ .takeOverFiles($0, keys, batch) }) { true } else { false }
            })
    }

    /// What removes copies that nobody needs any more.
    package func sweeper(logger: Logger) -> SpoolSweeper {
        SpoolSweeper(spool: spool, needs: { needs(SourceCancellation()) }, uploads: uploads, logger: logger)
    }

    /// For one pass over files.
    @Sendable private func needs(_ cancellation: SourceCancellation) -> OriginalNeeds {
        let finder = JobFinder(node: node, reader: reader, snapshot: { loop.snapshot }) {
            peers.lookup($0, on: $1, withResult: $2, cancellation: cancellation)
        }
        return OriginalNeeds(find: finder.find, batches: { try reader.batches() })
    }

}

extension ResolvedSource {
    /// What a slot hands to its worker.
    func opened(for assignment: Assignment, hasChanged: Bool = false) -> OpenedSource {
        func name(_ source: SourceReference?) -> String {
            String(decoding: source?.bytes.split(separator: UInt8(ascii: "/")).last?.suffix(255) ?? [], as: UTF8.self)
        }
        let job: JobSpecification = assignment.specification
        let existing: ExistingOCR? = companion(for: assignment).map {
            ExistingOCR(name: name(Companion(stored: job.companion)?.source), imageName: name(job.source), $0)
        }
        return OpenedSource(descriptor: descriptor, of: self, hasChanged: hasChanged, existingOCR: existing)
    }
}

extension LedgerReader {
    /// The batch of which another one is a second pass.
    fileprivate func firstPass(of batch: BatchID) throws -> BatchID? {
        try batches().first { $0.id == batch }?.improves
    }

    /// Whether a job was submitted through `node`, whose ledger this is, or that node has taken its file over.
    func servesFile(of key: JobKey, as node: NodeID) throws -> Bool {
        try isOrigin(of: key) || record(key)?.record.specification.origin == node
    }
}

extension NodeSources {
    /// Makes one pass of a drain over the files that only this machine can read, and copies those that are still needed to
    /// other nodes. Returns when all have their replicas or are refused, or at the deadline.
    ///
    /// - Parameters:
    ///   - copies: false only finds the files that no other node has or can read.
    ///   - finishedBatches: those that are proven to need no file. It is called only if there are many files.
    package func handOver(
        within deadline: Duration, copies: Bool, finishedBatches: @escaping @Sendable () async -> Set<BatchID>,
        progress: @escaping @Sendable (SpoolingProgress) -> Void
    ) async -> SpoolingProgress {
        let targets: SpoolSender.Targets = { loop.snapshot?.placement.successors(of: node, for: $0) ?? [] }
        let sender = SpoolSender(resolver, peers: peers, targets: targets, name: resolver.nodeNameLookup)
        let cancellation = SourceCancellation()
        let end = DispatchTime.now() + .nanoseconds(Int(clamping: deadline.nanoseconds))
        DispatchQueue.global().asyncAfter(deadline: end) { cancellation.cancel() }
        return await BlockingQueue("spool").run {
            func pass(replicas: Int, _ report: (SpoolReport) -> Void) throws -> SpoolingProgress {
                var pages = SpoolCandidates(
                    reader: reader, node: node, spool: spool, needs: needs(cancellation),
                    serving: Set(loop.snapshot?.servingNodes ?? []),
                    finishedBatches: { BlockingCall.wait(cancellation, finishedBatches) })
                let last: SpoolReport = try sender.run(
                    until: end, cancellation: cancellation, copies: copies, replicas: replicas,
                    page: { try pages.next(isLate: { cancellation.isCancelled }) }, progress: report)
                return SpoolingProgress(last, uncounted: pages.uncounted)
            }
            do {
                // A further replica of one file must not take the time of the only copy of another.
                var first = try pass(replicas: 1) {
                    progress(SpoolingProgress($0, uncounted: SpoolingProgress.unfinished))
                }
                let replicas: Int = loop.snapshot?.placement.replicaCount ?? 1
                guard copies, replicas > 1, first.sharedCount > 0, first.finding.state == .proved else { return first }
                let second: SpoolingProgress = try pass(replicas: replicas) { _ in }
                (first.shortCount, first.uncounted) = (second.filesLeft, second.uncounted)
                return first
            } catch {
                return SpoolingProgress(uncounted: "the ledger cannot be read: \(error)")
            }
        }
    }
}

extension SpoolingProgress {
    init(_ report: SpoolReport, uncounted: String?) {
        self.init(
            filesLeft: report.left, examples: report.examples.map(\.source),
            sharedCount: report.stored + report.present + report.readable, uncounted: uncounted)
        missingCount = report.missing
    }
}
