// Changes to whole batches: second passes, accepting a loss, and removal.

import AdminCodec
import ClusterModel
import GRPCCore
import Reports
import Results
internal import Wire

/// The counts of the second pass of one batch.
package struct RedoProgress: Sendable {
    package let batch: String
    package let secondBatch: String
    package let found: UInt64
    /// Jobs that would only be recognised in the same way again.
    package let same: UInt64
    package let newCount: UInt64
    package let knownCount: UInt64
    package let unanswered: UInt64
    package let copies: Int
    package let wantedCopies: Int
    package let skipped: UInt64
    package let skippedReason: String

    init(_ message: Ocr_V1_RedoProgress) {
        batch = message.batch
        secondBatch = message.secondBatch
        found = message.found
        same = message.same
        newCount = message.newCount
        knownCount = message.knownCount
        unanswered = message.unanswered
        copies = Int(message.copies)
        wantedCopies = Int(message.wantedCopies)
        skipped = message.skipped
        skippedReason = message.skippedReason
    }
}

extension [RedoProgress] {
    /// Throws if some jobs may not have been queued.
    package func requireConfirmed() throws {
        let unanswered: UInt64 = reduce(0) { $0 + $1.unanswered }
        guard unanswered > 0 else { return }
        throw OperationError(
            "timed out waiting for confirmation of \(HumanText.count(unanswered)) jobs",
            hint: "try again: nothing is duplicated")
    }
}

/// The unfinished submissions and lost jobs of a batch.
package struct BatchGaps: Sendable {
    package let submissions: [SubmissionStatus]
    package let missing: UInt64
    package let repairing: Bool
    /// Some shards are unavailable or moving, so further losses may show later.
    package let unsettled: Bool

    init(_ message: Ocr_V1_AcceptBatchResponse) {
        submissions = message.submissions.map { SubmissionStatus($0) }
        missing = message.missing
        repairing = message.repairing
        unsettled = message.unsettled
    }
}

extension AdminClient {
    /// Starts a second pass for the jobs below a threshold, or for those with `ids`. Returns the counts of each batch.
    ///
    /// - Parameter asked: the recognition options that change.
    package func redo(
        batch: String?, below: PageThreshold?, ids: [String] = [], language: String?, asked: [String: String],
        isDryRun: Bool = false, show: @escaping @Sendable (RedoProgress) -> Void = { _ in }
    ) async throws -> [RedoProgress] {
        var request = Ocr_V1_RedoRequest()
        if let batch { request.batch = batch }
        if let language { request.language = language }
        if let below { request.threshold = below }
        (request.jobs, request.dryRun) = (ids, isDryRun)
        request.options = .init(asked)
        return try await stub.redo(request, options: options) { response in
            var passes: [RedoProgress] = []
            for try await progress in response.messages {
                if progress.finished { passes.append(RedoProgress(progress)) } else { show(RedoProgress(progress)) }
            }
            return passes
        }
    }

    /// Accepts the gaps of a batch, unless `confirm` throws or they change meanwhile.
    package func accept(batch: String, confirm: (BatchGaps) throws -> Void) async throws -> BatchGaps {
        var request = Ocr_V1_AcceptBatchRequest()
        request.name = batch
        let gaps = try await stub.acceptBatch(request, options: options)
        guard gaps.missing > 0 || !gaps.submissions.isEmpty else { return BatchGaps(gaps) }
        try confirm(BatchGaps(gaps))
        request.token = gaps.token
        return BatchGaps(try await stub.acceptBatch(request, options: options))
    }

    /// Removes a batch and returns its number of jobs. Nodes that are away remove their part when they return.
    @discardableResult
    package func remove(batch: String) async throws -> UInt64 {
        var request = Ocr_V1_RemoveBatchRequest()
        request.name = batch
        return try await stub.removeBatch(request, options: options).count
    }

}
