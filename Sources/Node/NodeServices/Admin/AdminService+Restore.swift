// Admission of one batch of a backup (docs/operating/backup.md). Jobs that had ended are adopted, like those of a sink.
//
// Invariant: a submission record is open before the first job is admitted, and finishes only if the backup had every job of the
// batch and all were admitted. Until then no command calls the batch complete.

import ClusterModel
import Coordination
import ImageSources
import Ledger
import Membership
import NodeCluster
import NodeCore
import NodeEngine
import NodeSupport
import Reports
import ResultDatabases
import Results
import enum Submission.FolderFacts
import SystemSupport
import Wire

extension AdminService {
    /// A job of the backup, and its state in the cluster.
    private typealias RestoredJob = (saved: Ocr_V1_CopyMessage, held: SavedResult.State?)
    /// The jobs whose results the sink has lost, and those of `SavedResult.Decision.conflict`.
    private typealias Shortfall = (requeued: UInt64, unused: UInt64)

    /// Restores a batch, block by block. Each answer counts its jobs as known, as changed those that must run again, and as new
    /// those whose text is needed but does not fit. It rejects the files whose versions conflict. The last has `recordsSubmissions`.
    ///
    /// - Parameter next: the blocks after `header`.
    func restore(
        _ header: Ocr_V1_BackupBatch, next: () async throws -> Ocr_V1_BackupBlock?,
        answer: (Ocr_V1_SubmitProgress) async throws -> Void
    ) async throws {
        try await requireOneVersion()
        let saved: Batch = try Self.validated(BackupCodec.batch(header))
        let sink: SinkContents? = try await sinkContents(of: saved)
        let mayHaveJobs: Bool = try await own.batches(named: nil).contains { $0.id.name == saved.id.name }
        let batch: Batch = try await openRestored(saved, sink: sink)
        let id: UInt64 = Ocr_V1_SubmitRecipe.id(header.backupID)
        var record = changes.nextRun(
            id, after: try await changes.inventory(of: batch.id).submissions[id], kind: .client)
        // Restoring an incomplete backup again would not complete the batch.
        if header.problem.isEmpty {
            let file: String = SourceReference(bytes: Array(header.file)).text
            record.command = "node restore \(ShellWord.quoted(file))"
        }
        var progress = Ocr_V1_SubmitProgress()
        progress.batch = batch.id.selector
        var hasConflicts: Bool = false
        do {
            try await admissions.announce(record, in: batch.id)
            // A partial backup may lack a model, and its finished jobs need none.
            let models = AdaptedModel.all(in: batch.language).filter(sinks.models.store.held.contains)
            try await admissions.secure(models, for: batch.id.name, sink: nil)
            try await recordWatches(of: header, in: batch.id)
            var block: Ocr_V1_BackupBlock? = try await next()
            while case .jobs(let jobs) = block?.kind {
                var wanted: [RestoredJob] = jobs.jobs.map { ($0, nil) }
                if mayHaveJobs { (wanted, progress.rejected) = try await withoutConflicts(jobs.jobs, in: batch.id) }
                if !progress.rejected.isEmpty { hasConflicts = true }
                let shortfall = try await admit(wanted, to: batch, sink: sink, wasRunning: header.wasRunning)
                record.count += UInt64(jobs.jobs.count)
                (progress.knownCount, progress.changedCount) = (UInt64(jobs.jobs.count), shortfall.requeued)
                progress.newCount = shortfall.unused
                try await answer(progress)
                block = try await next()
            }
            guard case .end(let end) = block?.kind,
                record.count == end.pending &+ end.done &+ end.failed &+ end.cancelled
            else {
                throw OperationError("the backup ends after \(HumanText.count(record.count, "job"))", kind: .incomplete)
            }
        } catch {
            record.state = .interrupted
            // In a task of its own: this one may be cancelled.
            await Task { [record] in try? await admissions.announce(record, in: batch.id) }.value
            throw error
        }
        record.state = header.problem.isEmpty && !hasConflicts ? .finished : .interrupted
        try await admissions.announce(record, in: batch.id)
        _ = try await questions.rescan(sinks.watches(of: batch.id), within: .zero)
        (progress.knownCount, progress.changedCount, progress.recordsSubmissions) = (0, 0, true)
        (progress.rejected, progress.newCount) = ([], 0)
        try await answer(progress)
    }

    /// Records the backup's watches as interrupted, until the client has started them.
    private func recordWatches(of header: Ocr_V1_BackupBatch, in batch: BatchID) async throws {
        let known: [SourceReference] = (loop.snapshot?.watches ?? []).filter { $0.batch == batch }.map(\.source)
        let stored: [UInt64: SubmissionRecord] = try await changes.inventory(of: batch).submissions
        for watch in try Self.validated(BackupCodec.watches(header)) where !known.contains(watch.source) {
            let records = WatchRecords(watch, among: [])
            var record: SubmissionRecord = records.nextRun(after: stored[records.id], owner: facts.id, boot: facts.boot)
            (record.state, record.recipe) = (.interrupted, Ocr_V1_SubmitRecipe(watch).bytes)
            try await changes.announce(record, in: batch)
        }
    }

    /// An older primary would admit restored jobs as new ones, and drop corrections.
    func requireOneVersion() async throws {
        let others = await questions.otherNodes().map(\.member.facts).filter { $0.version != NodeFacts.version }
        guard let other = others.first else { return }
        throw OperationError.refused(
            "versions-differ", "node \(other.name) runs version \(other.version), and this one \(NodeFacts.version)",
            hint: "finish the upgrade first")
    }

    private static func validated<Value>(_ decode: @autoclosure () throws -> Value) throws(OperationError) -> Value {
        do { return try decode() } catch { throw OperationError("the backup is invalid: \(error)") }
    }

    /// What the sink of a batch has; nil if it has no sink. Throws if the sink does not know the batch.
    private func sinkContents(of batch: Batch) async throws -> SinkContents? {
        guard let sink = batch.sink else { return nil }
        return try await sinks.using(sink) { root in
            let storage = try root.child(batch.id.name)
            guard try await storage.label()?.differences(from: batch.profile, language: batch.language).isEmpty == true
            else {
                throw OperationError.refused(
                    "sink", "its results are in the sink \(storage.text), which is missing or holds another batch",
                    hint: "make the sink available on all nodes, or choose other batches with --batch")
            }
            return try await sinks.indexes.contents(of: storage, isFresh: true)
        }
    }

    /// Finds the batch that a backup was taken of, or creates it.
    private func openRestored(_ saved: Batch, sink: SinkContents?) async throws -> Batch {
        var draft = BatchDraft(
            name: saved.id.name, profile: saved.profile, language: saved.language,
            createdSeconds: saved.createdSeconds, sink: saved.sink)
        draft.restoredGeneration = saved.id.generation
        if let sink {
            let reader: LedgerReader = own.reader
            // Only a successor sets a removed batch's objects apart, and then the label says so.
            draft.predecessor = try await own.reads.run { try reader.batches() }
                .removed(named: draft.name, sink: draft.sink).filter { $0.profile == saved.profile }
                .compactMap(\.allCreations.first).first { !sink.journal.excludes(identity: $0.identity) }
        }
        if let first = saved.improves {
            let live: [Batch] = try await own.batches(named: nil)
            let named: [BatchID] = live.map(\.id).filter { $0.name == first.name }
            draft.improves = named.contains(first) ? first : named.max() ?? first
            if let pass = live.last(where: { $0.id.name == draft.name && $0.improves == draft.improves }) {
                return pass
            }
            for owner in live where owner.id == draft.improves {
                try await sinks.models.requireUnique(saved.language, in: owner)
            }
        }
        guard case .batch(.opened(let batch, _)) = try await changes.reply({ [draft] in .openBatch($0, draft) }) else {
            throw OperationError("the node did not accept the batch", code: "internal")
        }
        return batch
    }

    /// Leaves out the jobs of files that the cluster has in another version, unless it is certain which is the later one.
    private func withoutConflicts(_ jobs: [Ocr_V1_CopyMessage], in batch: BatchID) async throws
        -> (wanted: [RestoredJob], conflicts: [Ocr_V1_SubmitRejection])
    {
        let records: [Record] = try jobs.map { try Self.validated(BackupCodec.record($0.record)) }
        let files: [JobKey] = records.map { JobKeys.key(batch: batch, source: $0.specification.source, pages: .all) }
        let keys: [JobKey] = records.map(\.specification).map {
            JobKeys.key(batch: batch, source: $0.source, pages: $0.pages)
        }
        let asked: [JobKey] = Array(Set(files + keys))
        let (found, missing) = try await questions.details(of: asked)
        guard !asked.contains(where: { found[$0] == nil && missing.contains(facts.layout.shard(of: $0)) }) else {
            throw OperationError("some shards have not answered", hint: "see `node status`", kind: .incomplete)
        }
        var (wanted, conflicts): ([RestoredJob], [Ocr_V1_SubmitRejection]) = ([], [])
        for ((job, key), (record, file)) in zip(zip(jobs, keys), zip(records, files)) {
            let saved = FileVersion(record.specification.fingerprint, epoch: record.epoch)
            let held: FileVersion = found[file].map { FileVersion($0.fingerprint, epoch: $0.line.epoch) } ?? saved
            let isPart: Bool = record.specification.pages != .all
            var current: JobSpecification = record.specification
            current.fingerprint = found[file]?.fingerprint
            // The file itself shows that the backup's version is obsolete.
            if saved.hash != held.hash, !held.follows(saved),
                found[file]?.line.outcome == Outcome.done.name,
                await admissions.tasks.files.run({ [current] in FolderFacts.hasFile(of: current) })
            {
                continue
            }
            // The file has lost these pages since.
            if found[key]?.line.part.isBeyondEnd == true, held.follows(saved) { continue }
            if !saved.conflicts(with: held) || isPart && saved.epoch < held.epoch {
                wanted.append((job, found[key].map { SavedResult.State($0, in: batch) }))
            } else if !isPart {
                conflicts.append(Ocr_V1_SubmitRejection(record.specification.source, "the cluster has another version"))
            }
        }
        return (wanted, conflicts)
    }

    /// Returns when all jobs of a block are committed.
    private func admit(
        _ jobs: [RestoredJob], to batch: Batch, sink: SinkContents?, wasRunning: Bool
    ) async throws -> Shortfall {
        let members: [MemberView] = await cluster.members()
        let others: Set<NodeID?> = Set(members.filter { $0.status != .left }.map(\.identity.id))
        // A member keeps its file, or this node's file of the same path would pass for a new version.
        let origin: @Sendable (JobSpecification) -> NodeID? = { [ownID = facts.id] job in
            others.contains(job.origin) && job.source.isPath && !FolderFacts.hasFile(of: job)
                ? job.origin : JobSpecification.origin(job.origin, movedTo: ownID)
        }
        let (entries, unread, shortfall, superseded, delivered) = try await sinks.indexes.queue.run {
            var (entries, unread, shortfall): ([Submission], [JobSpecification], Shortfall) = ([], [], (0, 0))
            var delivered: [SinkEntry] = []
            var superseded: Set<SourceReference> = []
            for (job, state) in jobs {
                var copy: RecordCopy = try Self.validated(BackupCodec.copy(job))
                copy = Self.moved(copy, to: batch.id, origin: origin)
                let source: SourceReference = copy.record.specification.source
                let held: [SinkEntry] = try sink?.index.jobs(of: source) ?? []
                if held.contains(where: { $0.supersedes(copy.record) || $0.kind == .pdfPending }) {
                    superseded.insert(source)
                }
                let isLost: Bool = try batch.sink != nil && Self.isLost(copy, held)
                if isLost { shortfall.requeued += 1 }
                // The restarted job then displaces it again.
                let earlier: RecordCopy? = try Self.validated(BackupCodec.earlier(of: job))
                    .map { Self.moved($0, to: batch.id, origin: origin) }
                if let text = try [copy, earlier].compactMap(\.self).first(where: Self.hasText) {
                    let lines: [SinkEntry]? = try sink.map { try held + $0.index.earlierLines(of: source) }
                    switch SavedResult(text).decide(state, delivered: lines) {
                    case .replace(let later) where later.record.epoch > copy.record.epoch: copy = later
                    case .conflict: shortfall.unused += 1
                    case .merge, .replace:
                        delivered += (lines ?? []).filter {
                            $0.record.specification.pages == text.record.specification.pages
                        }
                    }
                }
                let hasEnded: Bool = copy.record.outcome != .pending && !isLost
                entries.append(
                    Submission(
                        key: copy.record.key, specification: copy.record.specification,
                        fileEpoch: hasEnded ? 0 : copy.record.epoch, sinkEntry: hasEnded ? copy : earlier,
                        isRestored: true)
                )
                entries[entries.count - 1].corrections = copy.record.corrections
                if hasEnded, wasRunning, batch.improves == nil, batch.profile.reader != nil {
                    unread += [Adoption.unread(copy, formats: .standard)].compactMap(\.self)
                }
            }
            return (entries, unread, shortfall, superseded, delivered)
        }
        // The index does not show damage within a segment.
        try await sinks.requireTexts(of: delivered, in: batch)
        // First, so that no job runs that has ended since the backup was taken.
        if let sink { try await sinks.restore(Array(superseded), of: batch, from: sink.index) }
        var awaited: [Submission] = entries
        for index in awaited.indices { awaited[index].holdsDrain = departure.end == nil }
        try await changes.admitAll(awaited)
        try await sinks.admitToReader(unread, of: batch)
        return shortfall
    }

    /// A record as one of this cluster.
    private static func moved(_ copy: RecordCopy, to batch: BatchID, origin: (JobSpecification) -> NodeID?)
        -> RecordCopy
    {
        let old: Record = copy.record
        var specification: JobSpecification = old.specification
        specification.batch = batch
        specification.origin = origin(specification)
        var record = Record(
            key: specification.key,
            specification: specification, epoch: old.epoch, outcome: old.outcome, attempts: old.attempts,
            failures: old.failures, lastFailure: old.lastFailure, resultDigest: old.resultDigest)
        record.corrections = old.corrections
        return RecordCopy(sequence: 0, record: record, result: copy.result)
    }

    /// Whether the text of a done job is neither in the backup nor among the jobs that the sink has of its source.
    private static func isLost(_ copy: RecordCopy, _ held: [SinkEntry]) throws -> Bool {
        try copy.result != nil && !hasText(copy) && SinkReconciler.isLost(copy.record, among: held)
    }

    private static func hasText(_ copy: RecordCopy) throws -> Bool {
        try copy.result.map { try ResultCodec.decode($0.body, withOutputs: false).isWhole } == true
    }
}

extension SavedResult.State {
    fileprivate init(_ job: Ocr_V1_JobDetail, in batch: BatchID) {
        self.init(
            JobSpecification(job, batch: batch), job.line.part, epoch: job.line.epoch,
            digest: Bits128(hex: job.resultDigest))
    }
}
