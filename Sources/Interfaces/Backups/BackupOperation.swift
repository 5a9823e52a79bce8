// Backing up a cluster: an export of each batch with whole records, merged from all nodes, into one file.

import AdminCodec
import ClusterModel
import GRPCCore
import OCRClient
import Operations
import Reports
import Results
import SystemSupport
internal import Wire

extension OperationContext {
    /// Writes a backup. After an error there is no new file, and an earlier one of that name is unchanged.
    ///
    /// - Parameters:
    ///   - path: nil for standard output.
    ///   - batches: empty for all.
    ///   - acceptsPartial: whether to write a backup that may lack jobs.
    package func backup(to path: [UInt8]?, batches: [String], acceptsPartial: Bool) async throws -> [BackupSummary] {
        try await withNode { admin in
            let known: BatchList = try await admin.batches()
            let chosen = try BatchSelection.ordered(
                known.batches, named: batches, in: "the cluster"
            ) { ($0.counts.name, $0.improves) }
            let status: StatusReport = try await admin.status()
            let queue = BlockingQueue("backup")
            let replaced = try await queue.run {
                try ReplacedBackup(
                    path: acceptsPartial ? nil : path, members: Set(status.nodes.map(\.id)))
            }
            let writer = try await queue.run { try BackupWriter(path: path) }
            var run = BackupRun(
                isOfAll: batches.isEmpty, acceptsPartial: acceptsPartial, admin: admin, writer: writer,
                replaced: replaced, queue: queue, report: report)
            defer { report(.phaseEnded) }
            do {
                // A node that has just started, or is cut off, may not know every batch. Named ones need no such proof.
                let completeness: CompletenessReport = status.work.completeness
                var claim = BackupClaim(
                    completeness: batches.isEmpty ? completeness.value : .complete, batchCount: chosen.count,
                    replacesBatches: replaced.hasBatches, lostBatches: [],
                    models: .proved("no batch has been copied yet"), sinks: .proved("no text has been left to them yet")
                )
                try Self.require(claim, completeness)
                var summaries: [BackupSummary] = []
                // Second passes first: a job of one is done only after it has improved the result of the first pass.
                for batch in chosen.reversed() {
                    if let summary = try await run.copy(batch.counts) { summaries.append(summary) }
                }
                claim.models = try await run.copyModels(of: &summaries)
                // A batch may be left out if the cluster has all its text, but not for the sake of an empty backup.
                run.writer = nil
                for batch in known.batches
                where !chosen.contains(where: { $0.counts.label == batch.counts.label })
                    && replaced.hasUnmatchedJobs(of: batch.counts.name)
                    && chosen.contains(where: { $0.counts.total > 0 })
                {
                    _ = try await run.copy(batch.counts)
                }
                claim.lostBatches = try replaced.lostBatches(known).map { HumanText.printable($0) }
                claim.sinks = await replaced.checkSinks(admin)
                try Self.require(claim, completeness)
                try await queue.run { try writer.finish() }
                return summaries.reversed()
            } catch {
                await queue.run { writer.abandon() }
                let failure = OperationError(from: error)
                throw OperationError(
                    "\(failure.message): no backup was written", hint: failure.hint, kind: failure.kind)
            }
        }
    }

    /// Throws unless a backup may be written, and replace the file of its name.
    private static func require(_ claim: BackupClaim, _ completeness: CompletenessReport) throws {
        let verdict = Verdict(claim)
        guard verdict.success == nil else { return }
        throw OperationError(
            "\(verdict.reason)\(completeness.problem.map { ", because \($0)" } ?? "")",
            hint: verdict[.models].state != .proved
                ? "install it on any node; --partial backs up what is available"
                : verdict[.membership].state == .proved
                    ? "choose another file, see `node restore`, or replace this one with --partial"
                    : "try again, or name the batches with --batch",
            kind: .incomplete)
    }
}

/// Copies batches from the nodes to a file.
private struct BackupRun: Sendable {
    /// How long a backup waits for a batch to become complete, as when a submission is about to end.
    private static let timeout: Duration = .seconds(15)
    private static let retryInterval: Duration = .milliseconds(500)

    /// The batch may soon be complete; nothing of it was written.
    private struct NotYet: Error {}

    /// Whether no batches were named.
    let isOfAll: Bool
    let acceptsPartial: Bool
    let admin: AdminClient
    /// Nil while batches are only compared with the replaced file.
    var writer: BackupWriter?
    let replaced: ReplacedBackup
    let queue: BlockingQueue
    let report: @Sendable (OperationEvent) -> Void

    /// Returns nil for a batch that was removed since it was listed.
    func copy(_ listed: BatchStatus) async throws -> BackupSummary? {
        var question = Ocr_V1_ExportRequest()
        (question.batch, question.partial, question.records) = (listed.label, true, true)
        let deadline: ContinuousClock.Instant = .now + Self.timeout
        while true {
            let mayWait: Bool = .now < deadline
            do {
                return try await admin.messages.export(question) {
                    try await receive($0.messages, listed, mayWait: mayWait)
                }
            } catch is NotYet {
                try await Task.sleep(for: Self.retryInterval)
            }
        }
    }

    /// Appends the adapted models of some batches, and notes in their summaries those that the cluster lacks.
    func copyModels(of summaries: inout [BackupSummary]) async throws -> Finding {
        for model in Set(summaries.flatMap(\.models)).sorted() {
            do {
                for chunk in try await admin.model(model).chunks {
                    var block = Ocr_V1_BackupBlock()
                    block.model = chunk
                    try await write([block])
                }
            } catch  where OperationError(from: error).code == "model-missing" {
                guard acceptsPartial else { return .refuted(OperationError(from: error).message) }
                for index in summaries.indices where summaries[index].models.contains(model) {
                    summaries[index].problems.append("the backup lacks the model \(model)")
                }
            }
        }
        return .proved("every adapted model was copied or reported")
    }

    private func receive(
        _ messages: RPCAsyncSequence<Ocr_V1_ExportMessage, any Error>, _ listed: BatchStatus, mayWait: Bool
    ) async throws -> BackupSummary? {
        var stream = messages.makeAsyncIterator()
        let header: Ocr_V1_ExportHeader
        do {
            header = try await stream.next()?.header ?? Ocr_V1_ExportHeader()
        } catch  where isOfAll && OperationError(from: error).code == "not-found" {
            report(.note("batch \(HumanText.printable(listed.label)) was removed during the backup"))
            return nil
        }
        let batch = try checked(header, listed, mayWait: mayWait)
        var block = Ocr_V1_BackupBlock()
        block.batch = batch
        try await write([block])
        var blocks = BackupBlocks()
        var languages: Set<String> = [batch.batch.language]
        var (rows, sent): (UInt64, UInt64?) = (0, nil)
        while let message = try await stream.next() {
            if case .summary(let summary) = message.kind { sent = summary.rows }
            guard case .row(let row) = message.kind else { continue }
            rows += 1
            let job: Ocr_V1_CopyMessage = BackupCodec.job(of: row)
            languages.insert(job.record.specification.language)
            try await replaced.match(job, of: listed, queue: queue)
            let full = try blocks.add(job)
            guard !full.isEmpty else { continue }
            try await write(full)
            report(.exporting(rows: rows, total: header.counts.total))
        }
        // A shard may be handed over, and dropped by the node that was asked, between the count and the rows.
        guard sent == rows, rows >= header.counts.total else {
            throw OperationError(
                "only \(rows) of \(header.counts.total) jobs of batch \(HumanText.printable(listed.label)) arrived",
                hint: "run the backup again; `node status` shows whether shards are being moved", kind: .incomplete)
        }
        try await write(blocks.finish())
        var summary = BackupSummary(batch, blocks.counts)
        summary.models = Set(languages.flatMap(AdaptedModel.all))
        return summary
    }

    /// The entry of a batch in the file. Throws if the batch may lack jobs and that is not accepted.
    private func checked(
        _ header: Ocr_V1_ExportHeader, _ listed: BatchStatus, mayWait: Bool
    ) throws -> Ocr_V1_BackupBatch {
        var batch: Ocr_V1_BackupBatch = header.backup
        batch.wasRunning = listed.pending + listed.running > 0 || listed.total != header.counts.total
        let completeness = CompletenessReport(header.counts.completeness)
        guard let problem = completeness.problem else { return batch }
        guard acceptsPartial else {
            if mayWait, completeness.value?.isFinal != true { throw NotYet() }
            throw OperationError(
                "batch \(HumanText.printable(listed.label)) is incomplete, because \(problem)",
                hint: completeness.remedy(batch: listed.label) + "; --partial backs up what is available",
                kind: .incomplete)
        }
        batch.problem = problem
        return batch
    }

    private func write(_ blocks: [Ocr_V1_BackupBlock]) async throws {
        try await queue.run { [writer] in for block in blocks { try writer?.write(block) } }
    }
}
