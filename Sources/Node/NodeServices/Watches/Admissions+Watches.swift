// What watches submit (docs/guides/watch-folders.md).

import ClusterModel
import Ledger
import NodeSupport
import SystemSupport
import Wire

extension Admissions {
    /// Submits what a watch has found, through this node.
    func submit(_ entries: [Ocr_V1_SubmitEntry], of watch: Watch) async -> WatchSubmission {
        var outcome = WatchSubmission()
        do {
            let reader = own.reader
            let batches = try await own.reads.run { try reader.batches() }
            guard var batch = batches.first(where: { $0.id == watch.batch }) else {
                outcome.error = "batch \(watch.batch.name) has not reached this node yet"
                return outcome
            }
            batch.language = watch.language
            var header = Ocr_V1_SubmitHeader()
            header.priority = Int32(clamping: watch.priority)
            let progress = try await admit(entries, to: batch, header, submission: watch.id.bits.high)
            outcome.new = Int(clamping: progress.newCount)
            outcome.changed = Int(clamping: progress.changedCount)
            outcome.known = Int(clamping: progress.knownCount)
            outcome.skipped = progress.rejected.count
            if let last = progress.rejected.last {
                outcome.skippedReason = "\(SourceReference(bytes: Array(last.source)).text): \(last.reason)"
            }
            if progress.unanswered > 0 {
                outcome.error = "timed out waiting for confirmation of \(progress.unanswered) files; resubmitting them"
            }
        } catch let error as OperationError {
            outcome.error = error.hint.isEmpty ? error.message : "\(error.message); \(error.hint)"
        } catch {
            outcome.error = "\(error)"
        }
        return outcome
    }
}
