// Where a node stores uploads, and for how long (docs/internals/sources.md#uploads).

import ClusterModel
import Coordination
import ImageSources
import Ledger
import Wire

/// The uploads of one node. Every call blocks.
package struct Uploads: Sendable {
    /// What the cluster knows of one job.
    struct Job {
        let specification: JobSpecification
        let outcome: Outcome
        /// Of a job that is done and covers a part of its file.
        let filePageCount: Int?
        /// Whether it is done, and its text or its PDF is not in a sink.
        let isUndelivered: Bool

        init(_ specification: JobSpecification, _ part: FilePart, result body: [UInt8]?) {
            let result: JobResult? = body.flatMap { try? ResultCodec.decode($0, withOutputs: false) }
            (self.specification, outcome, filePageCount) = (specification, part.outcome, result?.filePageCount)
            isUndelivered = part.lacksPDF || result?.isWhole == true
        }
    }

    /// No replica of a job's shard has answered.
    struct Unanswered: Error {}

    let resolver: SourceResolver
    let spool: Spool
    let peers: ReferencedSourcePeers
    let reader: LedgerReader
    let loop: StepLoop
    let layout: ShardLayout

    /// Begins the names of the files that come by `POST /v1/jobs`.
    package static let folder: String = "/uploads/"

    /// Replicas without which an upload is not acknowledged, if the cluster has as many nodes.
    private static let requiredReplicas: Int = 2

    /// The replicas of a job's shard, and then every other live node.
    static func holders(of key: JobKey, _ loop: StepLoop, _ layout: ShardLayout) -> [NodeID] {
        guard let placement = loop.snapshot?.placement else { return [] }
        let replicas = Array(placement.replicas(of: layout.shard(of: key)))
        return replicas + placement.alive.filter { !replicas.contains($0) }.sorted()
    }

    /// Stores a file for a job that is about to be submitted, and returns the number of its replicas.
    package func store(_ file: OpenFile, as source: SourceReference, _ fingerprint: SourceFingerprint, in batch: Batch)
        throws(OperationError) -> Int
    {
        let specification = JobSpecification(
            batch: batch.id, source: source, language: batch.language, fingerprint: fingerprint, origin: .remoteCaller)
        let key = JobKeys.key(batch: batch.id, source: source, pages: .all)
        let (placed, wanted) = replicate(file, SpoolCandidate(key: key, specification: specification))
        guard placed.replicas >= max(1, min(wanted, Self.requiredReplicas)) else {
            throw OperationError(
                "the upload could be stored on only \(placed.replicas) of \(wanted) nodes; \(placed.problem)",
                hint: "try again later, or raise [storage] spool_bytes", kind: .unavailable, code: "not-replicated")
        }
        return placed.replicas
    }

    private func replicate(_ file: OpenFile, _ job: SpoolCandidate) -> (placed: UploadPlacement, wanted: Int) {
        guard let placement = loop.snapshot?.placement else { return (UploadPlacement(), 1) }
        let targets: [NodeID] = Self.holders(of: job.key, loop, layout).filter { placement.alive.contains($0) }
        let wanted: Int = min(placement.replicaCount, targets.count)
        return (resolver.replicate(file, as: job, to: targets, count: wanted, peers: peers), wanted)
    }

    /// Whether a copy may go. That of a finished file stays while there is room, for `redo` and the dashboard.
    func need(_ key: JobKey, _ fingerprint: SourceFingerprint?) throws -> Spool.Need {
        do {
            guard let job = try job(key), job.specification.fingerprint == fingerprint else { return .stale }
            guard job.outcome == .done, spool.isCrowded, try !isOriginal(job) else { return .pending }
            return try hasPart(of: job) { $0.outcome != .done } ? .pending : .ended
        } catch is Unanswered {
            return .unknown
        }
    }

    /// Whether a searchable PDF is still to be made of the upload: by a node for a sink, or for a caller who has no copy here.
    private func isOriginal(_ job: Job) throws -> Bool {
        guard let batch = try reader.batches().first(where: { $0.id == job.specification.batch }),
            batch.profile.outputs.contains(.pdfLayer)
        else { return false }
        return batch.sink != nil || job.specification.source.bytes.starts(with: Self.folder.utf8)
    }

    /// The job of a copy, if some page of its file is pending or its PDF is owed. Throws `Unanswered`.
    func pending(_ copy: SpooledCopy) throws -> SpoolCandidate? { try candidate(copy) { $0 == .pending } }

    /// Brings every unfinished upload of this spool to its current replicas. Returns false if it should be repeated.
    func repair() throws -> Bool {
        var isComplete: Bool = true
        for copy in spool.copies where copy.fingerprint?.isUpload == true {
            do {
                guard let job = try candidate(copy, where: { $0 != .done }),
                    let file = spool.open(copy.key, copy.fingerprint)
                else { continue }
                let (placed, wanted) = replicate(file, job)
                if placed.replicas < wanted { isComplete = false }
            } catch is Unanswered {
                isComplete = false
            }
        }
        return isComplete
    }

    private func candidate(_ copy: SpooledCopy, where matches: (Outcome) -> Bool) throws -> SpoolCandidate? {
        guard let job = try job(copy.key), job.specification.fingerprint == copy.fingerprint else { return nil }
        let batch: Batch? = try reader.batches().first { $0.id == job.specification.batch }
        let deliversPDFs: Bool = batch?.sink != nil && batch?.profile.outputs.contains(.pdfLayer) == true
        guard try hasPart(of: job, where: { matches($0.outcome) || deliversPDFs && $0.isUndelivered }) else {
            return nil
        }
        return SpoolCandidate(key: copy.key, specification: job.specification)
    }

    /// Whether the first job of a file, or one of its further parts, matches.
    private func hasPart(of first: Job, where matches: (Job) -> Bool) throws -> Bool {
        if matches(first) { return true }
        let (batch, source) = (first.specification.batch, first.specification.source)
        return try PageSplit.furtherParts(pageCount: first.filePageCount ?? 0).contains { pages in
            // A lost part comes back with the repair of its batch.
            try job(JobKeys.key(batch: batch, source: source, pages: pages)).map(matches) ?? true
        }
    }

    /// Nil if there is no such job. Throws `Unanswered`.
    private func job(_ key: JobKey) throws -> Job? {
        let shard: ShardIndex = layout.shard(of: key)
        guard let snapshot = loop.snapshot else { throw Unanswered() }
        let isCurrent: Bool = snapshot.syncedShards.contains(shard)
        if isCurrent, let entry = try reader.record(key) {
            return Job(entry.record.specification, entry.record.part, result: entry.result?.body)
        }
        var isAnswered: Bool = isCurrent
        for replica in snapshot.placement.replicas(of: shard) where replica != resolver.node {
            guard let details = peers.lookup([key], on: replica, withResult: true, cancellation: SourceCancellation())
            else { continue }
            isAnswered = true
            guard let detail = details.first else { continue }
            let named: [JobSpecification] = try reader.batches().filter {
                !$0.isRemoved && $0.id.name == detail.line.batch
            }
            .map { JobSpecification(detail, batch: $0.id) }
            return named.first { JobKeys.key(batch: $0.batch, source: $0.source, pages: $0.pages) == key }.map {
                Job($0, detail.line.part, result: Array(detail.result))
            }
        }
        guard isAnswered else { throw Unanswered() }
        return nil
    }
}
