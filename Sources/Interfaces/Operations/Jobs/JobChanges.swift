// Retrying and cancelling jobs, and removing batches.

import ClusterModel
import FoundationEssentials
import GRPCCore
import OCRClient
import Results
import Wire

/// The jobs that a change applies to: those that are named, or without any, all of the batch or of the cluster.
package struct JobSelection: Sendable {
    package var batch: String?
    package var ids: [String]
    /// Each stands for all parts of its file.
    package var sources: [[UInt8]]

    package init(batch: String? = nil, ids: [String] = [], sources: [[UInt8]] = []) {
        (self.batch, self.ids, self.sources) = (batch, ids, sources)
    }
}

extension Ocr_V1_CountResponse {
    /// Why the change may not have reached every job, or may not last; nil if it has and will.
    package var gap: OperationError? {
        guard unknownShards > 0 else {
            guard unrecorded else { return nil }
            return OperationError(
                "a sink has not recorded the change", hint: "fix the sink and repeat the command", kind: .incomplete)
        }
        return OperationError(
            "\(HumanText.count(unknownShards)) shards did not respond: their jobs were not changed",
            hint: "try again when `node status` shows the work as complete", kind: .incomplete)
    }
}

extension AdminClient {
    /// Queues the failed and cancelled jobs again, and has missing PDFs made.
    package func retry(_ selection: JobSelection, onlyFailed: Bool = false, options: CallOptions = .defaults)
        async throws -> Ocr_V1_CountResponse
    {
        var request = Ocr_V1_RetryRequest()
        if let batch = selection.batch { request.batch = batch }
        (request.jobs, request.sources) = (selection.ids, selection.sources.map { Data($0) })
        request.onlyFailed = onlyFailed
        return try await retry(request, options: options)
    }

    /// Cancels the pending jobs.
    package func cancel(_ selection: JobSelection, options: CallOptions = .defaults) async throws
        -> Ocr_V1_CountResponse
    {
        var request = Ocr_V1_CancelRequest()
        if let batch = selection.batch { request.batch = batch }
        (request.jobs, request.sources) = (selection.ids, selection.sources.map { Data($0) })
        return try await cancel(request, options: options)
    }

    /// Cancels the failed jobs, so that they no longer fail their batch. They keep their reasons.
    ///
    /// - Parameter reason: only failures with this code.
    package func dismiss(_ selection: JobSelection, reason: String? = nil) async throws -> Ocr_V1_CountResponse {
        let targets: [JobTarget] =
            selection.ids.map { JobTarget(id: $0) } + selection.sources.map { JobTarget(source: $0) }
        var named: Set<String> = []
        for target in targets {
            named.formUnion(try await jobs(of: target, in: selection.batch, withResults: false).map(\.line.job))
        }
        let isChosen: @Sendable (Ocr_V1_JobLine) -> Bool = { [named] in
            (named.isEmpty || named.contains($0.job)) && (reason == nil || $0.failure.code == reason)
        }
        let failed: [String] = try await ids(of: .failed, in: selection.batch, where: isChosen)
        // Repeating the command has a sink record what it could not before.
        let all: [String] =
            try await failed + ids(of: .cancelled, in: selection.batch) { isChosen($0) && $0.part.isWithdrawn }
        var total = Ocr_V1_CountResponse()
        for start in stride(from: 0, to: all.count, by: Limits.lookupCount) where total.gap == nil {
            var request = Ocr_V1_CancelRequest()
            (request.jobs, request.dismiss) = (Array(all[start...].prefix(Limits.lookupCount)), true)
            let earlier: UInt64 = total.count
            total = try await cancel(request)
            total.count += earlier
        }
        guard total.gap != nil || total.count >= failed.count else {
            throw OperationError(
                "only \(total.count) of \(failed.count) failures were dismissed",
                hint: "upgrade every node, and repeat the command", kind: .incomplete)
        }
        return total
    }

    /// The IDs of the jobs with an outcome that pass a test, in one batch or in all (nil).
    package func ids(of outcome: Outcome, in batch: String?, where test: @escaping @Sendable (Ocr_V1_JobLine) -> Bool)
        async throws -> [String]
    {
        var request = Ocr_V1_JobsRequest()
        if let batch { request.batch = batch }
        request.outcome = outcome.name
        return try await jobs(request) { try await $0.messages.reduce(into: []) { if test($1) { $0.append($1.job) } } }
    }

    /// Removes a batch and returns its number of jobs. Nodes that are away remove their part when they return.
    @discardableResult
    package func remove(batch: String, options: CallOptions = .defaults) async throws -> UInt64 {
        var request = Ocr_V1_RemoveBatchRequest()
        request.name = batch
        return try await removeBatch(request, options: options).count
    }
}
