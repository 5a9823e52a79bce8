// Changes to whole batches: second passes, accepting a loss, and removal.

import AdminCodec
import ClusterModel
import GRPCCore
import Reports
import Results
internal import Wire

/// The counts of the second pass of one batch.
package struct RedoProgress: Sendable {
    private let reply: Ocr_V1_RedoProgress

    init(_ reply: Ocr_V1_RedoProgress) { self.reply = reply }

    package var batch: String { reply.batch }
    package var secondBatch: String { reply.secondBatch }
    package var found: UInt64 { reply.found }
    /// Jobs that would only be recognised in the same way again.
    package var same: UInt64 { reply.same }
    package var newCount: UInt64 { reply.newCount }
    package var knownCount: UInt64 { reply.knownCount }
    package var unanswered: UInt64 { reply.unanswered }
    package var copies: Int { Int(reply.copies) }
    package var wantedCopies: Int { Int(reply.wantedCopies) }
    package var skipped: UInt64 { reply.skipped }
    package var skippedReason: String { reply.skippedReason }
}

extension [RedoProgress] {
    /// Throws if some jobs may not have been queued.
    package func requireConfirmed() throws {
        let unanswered: UInt64 = reduce(0) { $0 + $1.unanswered }
        guard unanswered > 0 else { return }
        throw OperationError(
            "timed out waiting for confirmation of \(HumanText.count(unanswered, "job"))",
            hint: "try again: nothing is duplicated")
    }
}

/// The unfinished submissions and lost jobs of a batch.
package struct BatchGaps: Sendable {
    private let reply: Ocr_V1_AcceptBatchResponse

    init(_ reply: Ocr_V1_AcceptBatchResponse) { self.reply = reply }

    package var submissions: [SubmissionStatus] { reply.submissions.map { SubmissionStatus($0) } }
    package var missing: UInt64 { reply.missing }
    package var repairing: Bool { reply.repairing }
    /// Some shards are unavailable or moving, so further losses may show later.
    package var unsettled: Bool { reply.unsettled }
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
