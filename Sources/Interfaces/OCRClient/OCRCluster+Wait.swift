// Waiting for jobs, and deciding whether they succeeded.

import AdminCodec
import ClusterModel
import GRPCCore
import Reports
import Results
internal import Wire

/// The state of a batch whose files have all finished.
public struct WaitResult: Sendable {
    package let progress: WaitProgress
    package let files: BatchVerdict

    /// The worst verdict on any file.
    public var verdict: FileVerdict { files.verdict }
}

extension OCRCluster {
    /// Waits until the files of a batch, or of all batches (nil), have finished and their results are replicated.
    ///
    /// Throws an error of kind `incomplete` after `timeout`, if jobs are lost, or if a submission was interrupted.
    public func wait(batch: String?, timeout: Duration? = nil) async throws -> WaitResult {
        try await call { connected in
            let admin: AdminClient = connected.within(timeout)
            do {
                let (last, files) = try await follow(batch, admin)
                report(.phaseEnded)
                if let last, last.stalled { throw last.stall(of: batch) }
                guard let last, last.finished, let files else {
                    throw OperationError("the node stopped before everything was finished", kind: .incomplete)
                }
                return WaitResult(progress: last, files: files)
            } catch let error as RPCError where error.code == .deadlineExceeded && timeout != nil {
                throw OperationError("timed out before everything was finished", kind: .incomplete)
            }
        }
    }

    private func follow(_ batch: String?, _ admin: AdminClient) async throws
        -> (last: WaitProgress?, files: BatchVerdict?)
    {
        var request = Ocr_V1_WaitRequest()
        if let batch { request.batch = batch }
        request.wantsFiles = true
        return try await admin.stub.wait(request, options: admin.options) { response in
            var last: WaitProgress?
            var files: BatchVerdict?
            for try await message in response.messages {
                guard !message.hasFiles else {
                    files = BatchVerdict(message.files)
                    continue
                }
                let progress = WaitProgress(message)
                // At once, and whole: nothing may change after it, and a progress bar has no room for it.
                if let obstacle = progress.obstacle, last?.obstacle == nil {
                    report(.waiting(HumanText.printable(obstacle)))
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
