// What watches submit (docs/guides/watch-folders.md).

import ClusterModel
import FoundationEssentials
import Ledger
import Results
import Wire

extension Admissions {
    /// Submits what a watch has found, through this node.
    func submit(_ entries: [Ocr_V1_SubmitEntry], of watch: Watch, isDryRun: Bool) async -> WatchSubmission {
        var outcome = WatchSubmission()
        do {
            let batches = try await own.read { try $0.batches() }
            guard var batch = batches.first(where: { $0.id == watch.batch }) else {
                outcome.error = "batch \(watch.batch.name) has not reached this node yet"
                return outcome
            }
            batch.language = watch.language
            var header = Ocr_V1_SubmitHeader()
            header.priority = Int32(clamping: watch.priority)
            (header.sources, header.dryRun) = ([Data(watch.source.bytes)], isDryRun)
            let progress = try await admit(entries, to: batch, header, submission: watch.id.bits.high)
            outcome.new = Int(clamping: progress.newCount)
            outcome.changed = Int(clamping: progress.changedCount)
            outcome.known = Int(clamping: progress.knownCount)
            outcome.skipped = progress.rejected.count
            outcome.sinkOutputs = progress.rejected.count(where: \.isSinkOutput)
            if let last = progress.rejected.last {
                outcome.skippedReason = "\(SourceReference(bytes: Array(last.source)).text): \(last.reason)"
            }
            if progress.unanswered > 0 {
                outcome.error =
                    "timed out waiting for confirmation of "
                    + "\(HumanText.count(progress.unanswered, "file")); resubmitting them"
            }
        } catch {
            return WatchSubmission(failure: error)
        }
        return outcome
    }

    /// Ends the record of a watch that was stopped while its sink was down. Its last scan suffices unless another cluster
    /// has written there. Throws while the sink is still down.
    func checkSink(forStopped start: SubmissionRecord, in batch: BatchID) async throws {
        let isShared: Bool = try await sinks.hasOtherWriters(batch)
        guard try await changes.inventory(of: batch).submissions[start.id]?.state == .open else { return }
        var record: SubmissionRecord = start
        (record.state, record.kind, record.cursor) = (isShared ? .interrupted : .finished, .client, [])
        try await changes.announce(record, in: batch)
    }
}

extension WatchSubmission {
    /// A chunk that an error has kept from being submitted.
    init(failure: any Error) {
        let parts: [String] = (failure as? OperationError).map { [$0.message, $0.hint] } ?? ["\(failure)"]
        self.init(error: parts.filter { !$0.isEmpty }.joined(separator: "; "))
    }
}
