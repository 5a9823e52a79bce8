// Moves records between a batch and its sink, some at a time (docs/internals/completeness.md#the-life-of-a-sink): the
// cluster gets the jobs that only the sink has, and the journal gets the effect of job commands.

import ClusterModel
import Coordination
import ImageSources
import Logging
import NodeCore
import NodeEngine
import NodeSupport
import ResultDatabases
import Results
import SystemSupport
import Wire

extension BatchSinks {
    /// Rejected inputs that are restored from one list in memory.
    private static let rejectionLimit: Int = 200_000
    /// The most records of job commands in one journal file. Even with the longest names, the file stays below
    /// `SegmentSummary.byteLimit`.
    private static let commandChunkCount: Int = 5_000

    /// The results of those jobs that have them from a second pass. Running them again would give the worse text.
    func improvements(of records: [Record], in batch: BatchID) async throws -> [JobKey: StoredResult] {
        var kept: [JobKey: StoredResult] = [:]
        let passes: [Batch] = try await own.secondPasses(of: [batch])
        for record in records where record.outcome == .done && record.epoch > 0 && !passes.isEmpty {
            let job: JobSpecification = record.specification
            let keys: [JobKey] = passes.flatMap { pass in
                PageSplit.secondPasses(of: job.pages).map { JobKeys.key(batch: pass.id, source: job.source, pages: $0) }
            }
            let found: [Ocr_V1_JobDetail] = try await questions.answered(keys, withResult: true)
            guard let digest = record.resultDigest,
                let giver = found.first(where: { $0.hasResult && $0.resultDigest == digest.hex })
            else { continue }
            kept[record.key] = StoredResult(digest: digest, body: Array(giver.result))
        }
        return kept
    }

    // MARK: From the sink to the cluster

    /// Admits the jobs of some shards that the batch's sink has and the cluster lacks.
    ///
    /// - Parameters:
    ///   - listed: the sink's index, if the caller has listed it for closing. The jobs that the cluster has are then compared
    ///     with the journal too.
    ///   - isWanted: may leave a source out, by the newest state of its first job.
    ///   - restored: gets the keys and pages of the jobs that the cluster lacked, once it has them.
    func restoreFromSink(
        _ batch: Batch, in shards: ShardSet, listed: SinkIndex? = nil,
        where isWanted: @escaping @Sendable (Record) -> Bool = { _ in true },
        restored: ([(key: JobKey, pages: PageRange)]) -> Void
    ) async throws {
        guard let sink = batch.sink else { return }
        let storage = try Sink.storage(sink, stores).child(batch.id.name)
        let index: SinkIndex =
            if let listed { listed } else { try await indexes.contents(of: storage, isFresh: true).index }
        var last: SourceReference?
        while true {
            let page = try await indexes.queue.run { [last] in
                try index.sources(after: last, limit: Limits.lookupCount)
            }
            guard let end = page.last else { return }
            last = end.source
            let jobs = page.map { found in
                found.pages.map { (key: JobKeys.key(batch: batch.id, source: found.source, pages: $0), pages: $0) }
                    .filter { shards.contains($0.key) }
            }
            let absent = try await questions.absent(jobs.joined().map(\.key))
            let wanted = zip(page, jobs).filter { found, jobs in
                listed != nil && found.isJournalled || jobs.contains { absent.contains($0.key) }
            }
            let admitted = try await restore(wanted.map(\.0.source), of: batch, from: index, where: isWanted)
            restored(wanted.filter { admitted.contains($0.0.source) }.flatMap(\.1).filter { absent.contains($0.key) })
        }
    }

    /// Admits the inputs that the sink knows as rejected by one submission, so that a new run of it can withdraw them.
    func restoreRejections(labelled label: String, in id: BatchID) async throws {
        guard let batch = try await own.batch(id), let sink = batch.sink else { return }
        let index = try await indexes.contents(of: try Sink.storage(sink, stores).child(id.name), isFresh: false)
            .index
        let sources = try await indexes.queue.run { try index.rejectedSources(limit: Self.rejectionLimit) }
        try await restore(sources, of: batch, from: index) {
            $0.reason.flatMap { RejectedInput.label(in: $0.detail) } == label
        }
    }

    /// Admits sources as the sink knows them. Returns those that it admitted.
    @discardableResult
    func restore(
        _ sources: [SourceReference], of batch: Batch, from index: SinkIndex,
        where isWanted: @escaping @Sendable (Record) -> Bool = { _ in true }
    ) async throws -> Set<SourceReference> {
        let entries = try await indexes.queue.run {
            try sources.compactMap { source -> Submission? in
                let jobs = try index.jobs(of: source)
                guard let first = jobs.first, isWanted(first.record) else { return nil }
                return Adoption.entry(restoring: jobs, to: batch.id, formats: .standard, origin: servingOrigin)
            }
        }
        try await changes.admitAll(try await adopt(entries, of: batch, isDryRun: false).entries)
        return Set(entries.map(\.specification.source))
    }

    /// The node that reads a source which the sink knows as submitted through `origin`.
    func servingOrigin(_ origin: NodeID?) -> NodeID? {
        JobSpecification.origin(origin, movedTo: loop.snapshot?.servingNodes.first { $0 == origin } ?? facts.id)
    }

    /// Whether the sink of a batch has segments of another cluster or of an earlier release. The next admission lists it again.
    func hasOtherWriters(_ id: BatchID) async throws -> Bool {
        guard let batch = try await state(of: id)?.batch, let sink = batch.sink else { return false }
        let storage = try Sink.storage(sink, stores).child(id.name)
        await indexes.expire(storage)
        return try await !storage.jobFiles(storage.label()).writers.isSubset(of: [batch.identity])
    }

    // MARK: From the cluster to the journal

    /// See `SinkLifecycle.needsReopening`.
    func needsReopening(_ batch: Batch, mayHaveRestarted: Bool) async throws -> Bool {
        guard let sink = batch.sink else { return false }
        return try await SinkShell.run(self, batch.id, in: sink) {
            $0.needsReopening(mayHaveRestarted: mayHaveRestarted)
        }
    }

    /// Adds the effect of `cancel`, `retry` or `relabel` to the sinks' journals, so that it outlives the jobs'
    /// replicas. The command takes effect even if this fails, because an operator must be able to cancel jobs while
    /// their sink is down.
    ///
    /// - Parameter hasRestarted: whether the command has restarted any job.
    /// - Returns: a warning for each sink that has not recorded it.
    func journalJobCommands(for selection: ClusterModel.Operation.Selection, hasRestarted: Bool)
        async throws -> [String]
    {
        let batches: [Batch] = try await own.batches(named: nil).filter { $0.sink != nil }
        var named: [JobKey: Ocr_V1_JobDetail] = [:]
        if case .jobs(let keys) = selection, !batches.isEmpty { named = try await questions.details(of: keys).found }
        var warnings: [String] = []
        for batch in batches {
            guard let sink = batch.sink else { continue }
            var isReopened = false
            func append(_ records: [Record]) async throws {
                let commanded = records.filter(SinkReconciler.isCommanded)
                guard !commanded.isEmpty else { return }
                if !isReopened, commanded.contains(where: { $0.outcome == .pending }) {
                    isReopened = true
                    try await reopenSink(of: batch.id)
                }
                let storage = try Sink.storage(sink, stores).child(batch.id.name)
                try await indexes.append(
                    commanded, of: batch, to: SinkJournal(of: try await storage.label()), in: storage, index: nil)
            }
            do {
                switch selection {
                case .batch(let id) where id != batch.id: continue
                case .batch, .allBatches: try await records(of: batch, outcomes: [.pending, .cancelled], append)
                case .jobs:
                    let records: [Record] = named.compactMap { Record(command: $1, key: $0, in: batch.id) }
                    if records.isEmpty { continue }
                    for chunk in records.chunked(by: Self.commandChunkCount) { try await append(chunk) }
                }
                // The restarted jobs may all have ended by now.
                if !isReopened, try await needsReopening(batch, mayHaveRestarted: hasRestarted) {
                    try await reopenSink(of: batch.id)
                }
            } catch {
                let warning =
                    "this cancel, retry or relabel was not recorded in the sink of batch \(batch.id), so a repair or a new cluster may undo it: \(error)"
                indexes.logger.warning("\(warning)", metadata: ["batch": "\(batch.id.name)"])
                warnings.append(warning)
            }
        }
        return warnings
    }

    /// Gives the records of a batch, some at a time.
    ///
    /// - Parameter outcomes: empty for all.
    func records(of batch: Batch, outcomes: [Outcome], _ body: ([Record]) async throws -> Void) async throws {
        var request = Ocr_V1_PeerExportRequest(batch.id)
        (request.outcomes, request.records) = (outcomes.map(\.name), true)
        var records: [Record] = []
        try await questions.merged(request, questions.chosenNodes(try await questions.survey())) { row in
            records.append(try BackupCodec.record(row.record))
            guard records.count >= Self.commandChunkCount else { return }
            try await body(records)
            records = []
        }
        try await body(records)
    }
}

extension Record {
    /// What a journal needs of a job that is not done; nil for a job of another batch.
    fileprivate init?(command detail: Ocr_V1_JobDetail, key: JobKey, in batch: BatchID) {
        let (line, specification) = (detail.line, JobSpecification(detail, batch: batch))
        guard let outcome = Outcome(name: line.outcome), key == specification.key else { return nil }
        self.init(key: key, specification: specification, epoch: line.epoch, outcome: outcome)
        if outcome == .cancelled, let code = Failure.Code(name: line.failure.code) {
            lastFailure = AttemptFailure(attempt: 0, failure: Failure(code, line.failure.detail))
        }
    }
}

extension ClusterQuestions {
    /// Those of the keys that have no job. Throws if a shard does not answer.
    func absent(_ keys: [JobKey]) async throws -> Set<JobKey> {
        let (found, missing) = try await known(keys)
        guard missing.isEmpty else {
            throw OperationError("\(HumanText.count(missing.count, "shard")) did not answer", code: "incomplete")
        }
        return Set(keys).subtracting(found)
    }
}
