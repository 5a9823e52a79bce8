// The file of a job, for whoever adds its text layer to it.

import ClusterModel
import FoundationEssentials
import GRPCCore
import ImageSources
import SwiftProtobuf
import SystemSupport
import Wire

extension AdminService {
    package func original(
        request: Ocr_V1_OriginalRequest, response: GRPCCore.RPCWriter<Ocr_V1_OriginalPiece>,
        context: GRPCCore.ServerContext
    ) async throws {
        try await whileCallerWaits { try await send(original: request, to: response) }
    }

    private func send(original request: Ocr_V1_OriginalRequest, to response: RPCWriter<Ocr_V1_OriginalPiece>)
        async throws
    {
        guard let key = Bits128(hex: request.job).map(JobKey.init) else {
            throw OperationError.badUsage("not a job ID")
        }
        let file: FileJobs = try await questions.file(ofJob: key)
        // Only what has been recognised: this is no way to download any file that a node can read.
        guard let first = file.jobs.first,
            file.result.parts.contains(where: { $0.outcome == .done })
        else { throw OperationError.notFound("job \(key) has no text layer") }
        let job = JobSpecification(first, batch: file.batch.id)
        let (queue, cancellation) = (BlockingQueue("original"), SourceCancellation())
        let fetched: Result<ResolvedSource, Failure> = await withTaskCancellationHandler {
            await queue.run { [resolver] in
                resolver.original(of: job.fileKey, job, cancellation: cancellation)
            }
        } onCancel: {
            cancellation.cancel()
        }
        do {
            let source: ResolvedSource = try fetched.get()
            defer { withExtendedLifetime(source) {} }
            let served = ServedSource(source.file, of: job.source)
            while let bytes = try await queue.run({ served.next() }).get() {
                try await response.write(Ocr_V1_OriginalPiece.with { $0.data = Data(bytes) })
            }
        } catch let failure as Failure {
            throw OperationError(failure)
        }
    }
}
