// Waiting for jobs, and deciding whether they succeeded.

import ClusterModel
import GRPCCore
import Reports
import Results
import Wire

/// How the jobs stand that have all finished.
package struct WaitResult: Sendable {
    package let progress: Ocr_V1_WaitProgress
    package let damaged: DamagedJobs
    /// Nil if every page has its text.
    package let shortfall: OperationError.Kind?
}

extension OperationContext {
    /// Waits until the jobs of a batch, or of all batches (nil), have finished and are replicated. Throws if they do not.
    package func wait(batch: String?, timeout: Duration? = nil) async throws -> WaitResult {
        var options = CallOptions.defaults
        options.timeout = timeout
        do {
            return try await withNode { [options] admin in
                let last = try await follow(batch, admin, options)
                report(.phaseEnded)
                if let last, last.stalled { throw last.stall(of: batch) }
                guard let last, last.finished else {
                    throw OperationError("the node stopped before everything was finished", kind: .incomplete)
                }
                let damaged = try await DamagedJobs.counted(in: batch, admin, options: options)
                var isWhole: Bool = last.failed + damaged.incomplete == 0
                if isWhole, last.cancelled > 0 {
                    isWhole = try await withdrawnCount(in: batch, admin) >= last.cancelled
                }
                return WaitResult(progress: last, damaged: damaged, shortfall: isWhole ? nil : .failed)
            }
        } catch let error as RPCError where error.code == .deadlineExceeded && timeout != nil {
            throw OperationError("timed out before everything was finished", kind: .incomplete)
        }
    }

    private func follow(_ batch: String?, _ admin: AdminClient, _ options: CallOptions) async throws
        -> Ocr_V1_WaitProgress?
    {
        var request = Ocr_V1_WaitRequest()
        if let batch { request.batch = batch }
        return try await admin.wait(request, options: options) { response in
            var last: Ocr_V1_WaitProgress?
            for try await progress in response.messages {
                // At once, and whole: nothing may change after it, and a progress bar has no room for it.
                if !progress.obstacle.isEmpty, last?.obstacle.isEmpty ?? true {
                    report(.waiting(HumanText.printable(progress.obstacle)))
                }
                for problem in progress.nodeProblems where last?.nodeProblems.contains(problem) != true {
                    report(.warning(problem))
                }
                last = progress
                report(.progress(progress))
            }
            return last
        }
    }

    /// The cancelled jobs that are withdrawn failures of rejected inputs; 0 if any other job was cancelled.
    private func withdrawnCount(in batch: String?, _ admin: AdminClient) async throws -> UInt64 {
        var request = Ocr_V1_JobsRequest()
        if let batch { request.batch = batch }
        request.outcome = "cancelled"
        return try await admin.jobs(request) { response in
            var count: UInt64 = 0
            for try await line in response.messages {
                guard line.isWithdrawn else { return 0 }
                count += 1
            }
            return count
        }
    }
}

extension Ocr_V1_WaitProgress {
    /// The error for a wait that cannot finish without an operator.
    func stall(of batch: String?) -> OperationError {
        OperationError(summary, hint: completeness.remedy(batch: batch), kind: .incomplete)
    }
}
