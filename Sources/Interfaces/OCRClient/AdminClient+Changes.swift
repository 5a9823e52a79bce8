// Retrying, cancelling and relabelling jobs.

import ClusterModel
import FoundationEssentials
import GRPCCore
import Reports
import Results
internal import Wire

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

/// How many jobs a change has reached.
package struct ChangeResult: Sendable {
    fileprivate var reply = Ocr_V1_CountResponse()

    package var count: UInt64 { reply.count }
    package var notFound: [String] { reply.notFound }
    package var unknownShards: UInt64 { reply.unknownShards }
    package var warnings: [String] { reply.warnings }

    /// Why the change may not have reached every job, or may not last; nil if it has and will.
    package var gap: OperationError? {
        guard unknownShards > 0 else {
            guard reply.unrecorded else { return nil }
            return OperationError(
                "a sink has not recorded the change", hint: "fix the sink and repeat the command", kind: .incomplete)
        }
        return OperationError(
            "\(HumanText.count(unknownShards, "shard")) did not respond: their jobs were not changed",
            hint: "try again when `node status` shows the work as complete", kind: .incomplete)
    }
}

extension AdminClient {
    /// Queues the failed and cancelled jobs again, and has missing PDFs made.
    package func retry(_ selection: JobSelection, onlyFailed: Bool = false) async throws -> ChangeResult {
        var request = Ocr_V1_RetryRequest()
        if let batch = selection.batch { request.batch = batch }
        (request.jobs, request.sources) = (selection.ids, selection.sources.map { Data($0) })
        request.onlyFailed = onlyFailed
        return ChangeResult(reply: try await stub.retry(request, options: options))
    }

    /// Cancels the pending jobs.
    package func cancel(_ selection: JobSelection) async throws -> ChangeResult {
        var request = Ocr_V1_CancelRequest()
        if let batch = selection.batch { request.batch = batch }
        (request.jobs, request.sources) = (selection.ids, selection.sources.map { Data($0) })
        return ChangeResult(reply: try await stub.cancel(request, options: options))
    }

    /// Cancels the failed jobs, so that they no longer fail their batch. They keep their reasons.
    ///
    /// - Parameter reason: only failures with this code.
    package func dismiss(_ selection: JobSelection, reason: String? = nil) async throws -> ChangeResult {
        let targets: [JobTarget] =
            selection.ids.map { JobTarget(id: $0) } + selection.sources.map { JobTarget(source: $0) }
        var named: Set<String> = []
        for target in targets {
            named.formUnion(try await jobs(of: target, in: selection.batch, withResults: false).map(\.line.job))
        }
        let isChosen: @Sendable (JobLine) -> Bool = { [named] in
            (named.isEmpty || named.contains($0.job)) && (reason == nil || $0.failure?.code == reason)
        }
        let failed: [String] = try await collect(JobQuery(batch: selection.batch, state: .failed)) {
            isChosen($0) ? $0.job : nil
        }
        // Repeating the command has a sink record what it could not before.
        let dismissed: [String] = try await collect(JobQuery(batch: selection.batch, state: .cancelled)) {
            isChosen($0) && $0.part.isWithdrawn ? $0.job : nil
        }
        var total = ChangeResult()
        for jobs in (failed + dismissed).chunked(by: Limits.lookupCount) where total.gap == nil {
            var request = Ocr_V1_CancelRequest()
            (request.jobs, request.dismiss) = (jobs, true)
            let earlier: UInt64 = total.count
            total = ChangeResult(reply: try await stub.cancel(request, options: options))
            total.reply.count += earlier
        }
        guard total.gap != nil || total.count >= failed.count else {
            throw OperationError(
                "only \(total.count) of \(failed.count) failures were dismissed",
                hint: "another command may have changed them; repeat this one", kind: .incomplete)
        }
        return total
    }

    /// Gives another language to the jobs whose source matches a pattern; with `redo`, to finished ones too.
    package func relabel(_ pattern: [UInt8], in batch: String?, as language: String, redo: Bool) async throws
        -> ChangeResult
    {
        var request = Ocr_V1_RelabelRequest()
        if let batch { request.batch = batch }
        (request.language, request.pattern, request.redo) = (language, Data(pattern), redo)
        return ChangeResult(reply: try await stub.relabel(request, options: options))
    }
}
