// Restoring a backup: its batches are submitted to a running cluster, each job with the state that it had.

import ClusterModel
import FoundationEssentials
import GRPCCore
import OCRClient
import Operations
import Reports
import Results
import Submission
import Synchronization
import SystemSupport
internal import Wire

extension OperationContext {
    /// Restores batches. Changes nothing unless the whole file is undamaged; repeating it resumes an interrupted restore.
    ///
    /// - Parameters:
    ///   - batches: empty for all.
    ///   - isCheck: whether only to verify the file; no node is needed then.
    package func restore(from path: [UInt8], batches: [String], isCheck: Bool) async throws -> [BackupSummary] {
        let queue = BlockingQueue("restore")
        let reader = try await queue.run { try BackupReader(path: path) }
        let name: String = HumanText.printable(SourceReference(bytes: path).text)
        let sections = try BatchSelection.ordered(reader.sections, named: batches, in: name) {
            ($0.header.batch.name, $0.header.batch.hasImproves ? $0.header.batch.improves : nil)
        }
        if isCheck { return sections.map { BackupSummary($0.header, $0.counts) } }
        let file = Data(try SourceFeed.absolute(path))
        return try await withNode { admin in
            let run = RestoreRun(reader: reader, file: file, admin: admin, queue: queue, report: report)
            try await run.checkCluster(for: sections)
            for name in reader.models.keys {
                let saved = try await queue.run { try reader.model(name) }
                try await admin.putModel(named: saved.model.name, saved.bytes)
            }
            defer { report(.phaseEnded) }
            var summaries: [BackupSummary] = []
            for section in sections {
                do {
                    summaries.append(try await run.restore(section))
                } catch {
                    let failure = OperationError(from: error)
                    let rerun = "rerun the command to resume"
                    throw OperationError(
                        "batch \(HumanText.printable(section.header.batch.name)) was not restored: \(failure.message)",
                        hint: failure.hint.isEmpty ? rerun : "\(failure.hint); \(rerun)",
                        kind: failure.kind == .refused && !summaries.isEmpty ? .failed : failure.kind)
                }
            }
            let held: [BatchDetail] = try await admin.batches().batches
            for (index, section) in sections.enumerated() where summaries[index].problems.isEmpty {
                summaries[index].problems = RestoreRun.shortfall(of: section, in: held).map { [$0] } ?? []
            }
            return summaries
        }
    }
}

/// Sends batches from a file to a node.
private struct RestoreRun: Sendable {
    let reader: BackupReader
    /// Its absolute path.
    let file: Data
    let admin: AdminClient
    let queue: BlockingQueue
    let report: @Sendable (OperationEvent) -> Void

    /// Refuses a cluster in which another batch has the name of one in the backup.
    func checkCluster(for sections: [BackupReader.Section]) async throws {
        let names = Set(sections.map(\.header.batch.name))
        for live in try await admin.batches().batches where names.contains(live.counts.name) {
            guard !sections.contains(where: { $0.isOf(live) }) else { continue }
            let label: String = HumanText.printable(live.counts.label)
            throw OperationError(
                "the cluster has another batch named \(label): nothing was restored",
                hint: "remove it with `node batch rm \(ShellWord.quoted(label))`, or choose other batches with --batch",
                kind: .refused)
        }
    }

    /// Why the cluster cannot confirm that it has the jobs of a section; nil if it does.
    static func shortfall(of section: BackupReader.Section, in held: [BatchDetail]) -> String? {
        guard let counts = held.first(where: section.isOf)?.counts else { return "it was removed meanwhile" }
        if counts.completeness.value?.isFinal == true { return counts.completeness.problem }
        guard counts.total < section.counts.total else { return nil }
        return "the cluster reports only \(counts.total) of its \(section.counts.total) jobs; see `node status`"
    }

    func restore(_ section: BackupReader.Section) async throws -> BackupSummary {
        // gRPC reports an error of the sending side as a lost connection.
        let readFailure = Mutex<(any Error)?>(nil)
        let (label, problems): (String, [String])
        do {
            (label, problems) = try await admin.messages.submit { writer in
                try await send(section, to: writer) { error in readFailure.withLock { $0 = error } }
            } onResponse: { response in
                try await follow(response.messages, total: section.counts.total)
            }
        } catch {
            throw readFailure.withLock { $0 } ?? error
        }
        var summary = BackupSummary(section.header, section.counts)
        summary.problems += problems
        // A partial backup, or one that an earlier release has written, may lack them.
        for model in AdaptedModel.all(in: section.header.batch.language) where reader.models["\(model)"] == nil {
            do { _ = try await admin.model(model) } catch {
                summary.problems.append(OperationError(from: error).message)
            }
        }
        summary.problems += try await startWatches(section.header.watches, in: label)
        return summary
    }

    private func send(
        _ section: BackupReader.Section, to writer: RPCWriter<Ocr_V1_SubmitMessage>, failed: (any Error) -> Void
    ) async throws {
        var message = Ocr_V1_SubmitMessage()
        message.restore.batch = section.header
        (message.restore.batch.backupID, message.restore.batch.file) = (reader.id, file)
        try await writer.write(message)
        var offset: Int = section.offset
        while true {
            do {
                (message.restore, offset) = try await queue.run { [reader, offset] in try reader.block(at: offset) }
            } catch {
                return failed(error)
            }
            try await writer.write(message)
            if case .end = message.restore.kind { return }
        }
    }

    /// Returns how commands name the batch, and what was not restored.
    private func follow(
        _ answers: RPCAsyncSequence<Ocr_V1_SubmitProgress, any Error>, total: UInt64
    ) async throws -> (label: String, problems: [String]) {
        var (count, requeued, label): (UInt64, Int, String?) = (0, 0, nil)
        var unused: UInt64 = 0
        var conflicts: (count: Int, example: Data?) = (0, nil)
        for try await progress in answers {
            count += progress.knownCount
            unused += progress.newCount
            requeued += Int(clamping: progress.changedCount)
            conflicts = (
                conflicts.count + progress.rejected.count, conflicts.example ?? progress.rejected.first?.source
            )
            if progress.recordsSubmissions { label = progress.batch }
            report(.exporting(rows: count, total: total))
        }
        guard let label else { throw OperationError("the node did not confirm it", kind: .incomplete) }
        var problems: [String] = []
        if requeued > 0 {
            problems.append(
                "\(HumanText.count(requeued, "result is", "results are")) missing from its sink; their "
                    + "jobs will run again"
            )
        }
        if unused > 0 {
            problems.append(
                "texts might not be restored (\(unused)), because their jobs have restarted "
                    + "and have no later text yet; keep the backup, and repeat this after `node wait` or on a new cluster"
            )
        }
        if let example = conflicts.example.map({ SourceReference(bytes: Array($0)).text }) {
            problems.append(
                "the cluster keeps another version of \(conflicts.count) of its files, such as \(example), "
                    + "which may be the earlier one; submit the sources again, then run `node batch accept`")
        }
        return (label, problems)
    }

    /// Starts the watches that the batch does not have yet. Returns why some could not be started.
    private func startWatches(_ watches: [Ocr_V1_WatchMessage], in batch: String) async throws -> [String] {
        guard !watches.isEmpty else { return [] }
        let known = Set(try await admin.watches(of: batch).map { Data($0.source.bytes) })
        var problems: [String] = []
        for watch in watches where !known.contains(watch.source) {
            var request = Ocr_V1_StartWatchesRequest()
            (request.header.batch, request.header.language) = (batch, watch.language)
            (request.header.priority, request.sources) = (watch.priority, [watch.source])
            (request.languageRules, request.intervalSeconds) = (watch.languageRules, watch.intervalSeconds)
            request.queueURL = watch.queueURL
            do {
                _ = try await admin.messages.startWatches(request)
            } catch {
                problems.append("a watch was not restarted: \(OperationError(from: error).message)")
            }
        }
        return problems
    }
}
