// Waiting for jobs, and deciding whether they succeeded.

import ClusterModel
import GRPCCore
import Reports
import Results
import Wire

/// The state of a batch whose files have all finished.
public struct WaitResult: Sendable {
    package let progress: Ocr_V1_WaitProgress
    package let files: BatchVerdict

    /// The worst verdict on any file.
    public var verdict: FileVerdict { files.verdict }
}

extension OCRCluster {
    /// Waits until the files of a batch, or of all batches (nil), have finished and their results are replicated.
    ///
    /// Throws an error of kind `incomplete` after `timeout`, if jobs are lost, or if a submission was interrupted.
    public func wait(batch: String?, timeout: Duration? = nil) async throws -> WaitResult {
        var options = CallOptions.defaults
        options.timeout = timeout
        return try await call { [options] admin in
            do {
                let (last, files) = try await follow(batch, admin, options)
                report(.phaseEnded)
                if let last, last.stalled { throw last.stall(of: batch) }
                guard let last, last.finished else {
                    throw OperationError("the node stopped before everything was finished", kind: .incomplete)
                }
                if let files { return WaitResult(progress: last, files: files) }
                let node = OlderNode(admin: admin, options: options)
                return WaitResult(progress: last, files: try await .of(batch, after: last, asking: node))
            } catch let error as RPCError where error.code == .deadlineExceeded && timeout != nil {
                throw OperationError("timed out before everything was finished", kind: .incomplete)
            }
        }
    }

    private func follow(_ batch: String?, _ admin: AdminClient, _ options: CallOptions) async throws
        -> (last: Ocr_V1_WaitProgress?, files: BatchVerdict?)
    {
        var request = Ocr_V1_WaitRequest()
        if let batch { request.batch = batch }
        request.wantsFiles = true
        return try await admin.wait(request, options: options) { response in
            var last: Ocr_V1_WaitProgress?
            var files: BatchVerdict?
            for try await progress in response.messages {
                guard !progress.hasFiles else {
                    files = BatchVerdict(progress.files)
                    continue
                }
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
            return (last, files)
        }
    }
}

/// A node up to 0.3, which sends no verdict.
private struct OlderNode: JobQueries {
    let admin: AdminClient
    let options: CallOptions

    func allBatches() async throws -> Ocr_V1_BatchesResponse { try await admin.batches(.init(), options: options) }

    func list(_ request: Ocr_V1_JobsRequest, to send: @escaping @Sendable (Ocr_V1_JobLine) async throws -> Void)
        async throws
    {
        try await admin.jobs(request, options: options) { for try await line in $0.messages { try await send(line) } }
    }

    func isSuperseded(_ line: Ocr_V1_JobLine, in batch: String) async throws -> Bool {
        try await admin.isSuperseded(line.part, of: line.source, in: batch)
    }
}

extension Ocr_V1_WaitProgress {
    /// The error for a wait that cannot finish without an operator.
    package func stall(of batch: String?) -> OperationError {
        let hint: String = hasUnproved ? "`node status --why` shows the evidence" : completeness.remedy(batch: batch)
        return OperationError(summary, hint: hint, kind: .incomplete)
    }
}
