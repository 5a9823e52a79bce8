// Looking up a job or a file.

import AdminCodec
import ClusterModel
import FoundationEssentials
import GRPCCore
import Reports
import Results
internal import Wire

/// A job by its id, or a file by its source. With both, the source is tried if there is no such job.
package struct JobTarget: Sendable {
    package let id: String?
    package let source: [UInt8]?

    package init(id: String? = nil, source: [UInt8]? = nil) { (self.id, self.source) = (id, source) }
}

/// Everything about one job.
package struct JobDetail: Sendable {
    package let line: JobLine
    /// A failure if its result is damaged.
    package let record: Result<ExportRecord, any Error>
    private let submitted: JobSpecification
    /// Without the result, which is in `record`.
    private var reply: Ocr_V1_JobDetail

    init(_ message: Ocr_V1_JobDetail) {
        line = JobLine(message.line)
        record = Result { try ExportRecord(checking: Ocr_V1_ExportRow(message)) }
        submitted = JobSpecification(message, batch: BatchID(name: message.line.batch))
        reply = message
        reply.clearResult()
    }

    package var shard: UInt64? { reply.hasShard ? reply.shard : nil }
    /// The nodes that have a replica.
    package var copies: [String] { reply.copies }
    package var wantedCopies: UInt64? { reply.hasWantedCopies ? reply.wantedCopies : nil }
    package var node: String? { reply.hasNode ? reply.node : nil }
    package var failedAttempt: Int? { reply.hasFailedAttempt ? Int(reply.failedAttempt) : nil }
    package var lastFailure: FailureReport? { reply.hasLastFailure ? FailureReport(reply.lastFailure) : nil }
    package var retrySeconds: Double? { reply.hasRetrySeconds ? reply.retrySeconds : nil }
    package var reused: String? { reply.hasReused ? reply.reused : nil }
    /// The second pass that gave its result.
    package var secondBatch: String? { reply.hasSecondBatch ? reply.secondBatch : nil }

    /// The file as it was submitted, if that is known.
    package var fingerprint: SourceFingerprint? { submitted.fingerprint }

    /// - Parameter batch: the one that the job names, with its generation.
    package func specification(in batch: BatchID) -> JobSpecification {
        var specification: JobSpecification = submitted
        specification.batch = batch
        return specification
    }
}

/// The current version of a file.
package struct FileDetail: Sendable {
    /// NAME#GENERATION.
    package let batch: String
    /// The job that was submitted, then the further parts in page order; without results.
    package let jobs: [JobDetail]
    package let result: FileResult
}

extension AdminClient {
    /// The jobs of a target, by batch and in page order. Throws if there is none.
    package func jobs(of target: JobTarget, in batch: String? = nil, withResults: Bool) async throws -> [JobDetail] {
        var request = Ocr_V1_ShowRequest(target, in: batch)
        request.withResult = withResults
        let jobs: [JobDetail] = try await stub.show(request, options: options).jobs.map(JobDetail.init)
        guard !jobs.isEmpty else { throw OperationError.notFound("there is no such job", hint: "see `node jobs`") }
        return jobs
    }

    /// The file of a job, or of a source in a batch; nil if the batch has no such source.
    package func file(of target: JobTarget, in batch: String? = nil) async throws -> FileDetail? {
        var request = Ocr_V1_ShowRequest(target, in: batch)
        request.currentFile = true
        let response = try await stub.show(request, options: options)
        let jobs: [JobDetail] = response.jobs.map(JobDetail.init)
        guard !jobs.isEmpty else { return nil }
        return FileDetail(batch: response.batch, jobs: jobs, result: FileResult(jobs.map(\.line.part)))
    }

    /// Passes on the bytes of a job's file, from wherever the cluster can get them.
    package func original(of job: String, to take: @escaping @Sendable ([UInt8]) async throws -> Void) async throws {
        var request = Ocr_V1_OriginalRequest()
        request.job = job
        try await stub.original(request, options: options) { response in
            for try await piece in response.messages { try await take(Array(piece.data)) }
        }
    }
}

extension Ocr_V1_ShowRequest {
    fileprivate init(_ target: JobTarget, in batch: String?) {
        self.init()
        if let id = target.id { job = id }
        if let source = target.source { self.source = Data(source) }
        if let batch { self.batch = batch }
    }
}
