// Exports for a browser.

import ClusterModel
import Dashboard
import NodeEngine
import Operations
import WorkerPool

private let partialHint: String = "add partial=true to the URL to download what is there"

extension AdminAnswers {
    func download(_ batch: String, as format: Download.Format, isPartial: Bool, isForExcel: Bool)
        async throws(OperationError) -> Download
    {
        if !isPartial, !format.listsFailures {
            let jobs: JobCounts = try await self.batch(batch).batch.jobs
            let damaged = try await Self.asking {
                try await DamagedJobs.counted(in: batch, client, options: Self.options)
            }
            let lacking: UInt64 = jobs.failed + jobs.cancelled + damaged.incomplete
            guard lacking == 0 else {
                throw OperationError(
                    "\(lacking) jobs have no text or lack pages, and \(format.rawValue) would omit that",
                    hint: partialHint, kind: .refused)
            }
        }
        let request = DownloadProcess.Request(
            batch: batch, format: format.rawValue, isPartial: isPartial, dataDirectory: machine.directory,
            configurationFile: configurationFile, isForExcel: isForExcel)
        do throws(OperationError) {
            return try await Self.asking { try await DownloadProcess.start(request, try downloads.take()) }
        } catch {
            throw error.kind == .incomplete ? OperationError(error.message, hint: partialHint, kind: .refused) : error
        }
    }
}
