// Reading jobs and their results from a node.

import ClusterModel
import FoundationEssentials
import GRPCCore
import Results
import Wire

/// A job by its id, or a file by its source. With both, the source is tried if there is no such job.
package struct JobTarget: Sendable {
    package let id: String?
    package let source: [UInt8]?

    package init(id: String? = nil, source: [UInt8]? = nil) { (self.id, self.source) = (id, source) }
}

/// Takes the records of a batch in source order. Used by one task at a time.
package protocol NodeRecordConsumer: AnyObject, Sendable {
    /// Takes the cluster's account of the batch, first of all. Throws to refuse it.
    func begin(_ header: Ocr_V1_ExportHeader) throws
    func take(_ record: ExportRecord) async throws
}

extension AdminClient {
    /// The jobs of a target, by batch and in page order. Throws if there is none.
    package func jobs(
        of target: JobTarget, in batch: String? = nil, withResults: Bool, options: CallOptions = .defaults
    ) async throws -> [Ocr_V1_JobDetail] {
        var request = Ocr_V1_ShowRequest()
        if let id = target.id { request.job = id }
        if let source = target.source { request.source = Data(source) }
        if let batch { request.batch = batch }
        request.withResult = withResults
        let jobs: [Ocr_V1_JobDetail] = try await show(request, options: options).jobs
        guard !jobs.isEmpty else { throw OperationError.notFound("there is no such job", hint: "see `node jobs`") }
        return jobs
    }

    /// The job that was submitted for a source, with the result that the cluster has; nil if there is none.
    private func firstPart(of source: Data, in batch: String) async throws -> ExportRecord? {
        do {
            let parts = try await jobs(of: JobTarget(source: Array(source)), in: batch, withResults: false)
            guard let first = parts.first(where: { !$0.line.hasFirstPage }) else { return nil }
            let job = try await jobs(of: JobTarget(id: first.line.job), withResults: true)[0]
            return try ExportRecord(checking: Ocr_V1_ExportRow(job))
        } catch  where OperationError(from: error).kind == .notFound {
            return nil
        }
    }

    /// Whether a part is known to belong to an earlier version of its file.
    package func isSuperseded(_ part: FilePart, of source: Data, in batch: String) async throws -> Bool {
        guard part.pages != .all, let first = try await firstPart(of: source, in: batch) else { return false }
        return FileResult([first.part, part]).parts.count == 1
    }

    /// Passes every job of a batch to `consumer`, through a `StalePageFilter`. Throws if the stream breaks off.
    ///
    /// - Returns: the header, if it names a sink from which the caller must read the jobs instead.
    package func readRecords(_ request: Ocr_V1_ExportRequest, into consumer: some NodeRecordConsumer) async throws
        -> Ocr_V1_ExportHeader?
    {
        let first: ExportRecord? =
            request.after.firstPage > 0 || !request.after.job.isEmpty
            ? try await firstPart(of: request.after.source, in: request.batch) : nil
        return try await export(request) { response in
            var staleFilter = StalePageFilter()
            // A stream that resumes within a file does not repeat the part that tells its version.
            if let first { _ = staleFilter.pass(first) }
            var rows: UInt64 = 0
            var (hasBegun, isComplete) = (false, false)
            for try await message in response.messages {
                switch message.kind {
                case .header(let header):
                    try consumer.begin(header)
                    if header.hasSink { return header }
                    hasBegun = true
                case .row(let row):
                    guard hasBegun, !isComplete else { throw OperationError("the node's export is out of order") }
                    try await consumer.take(staleFilter.pass(try ExportRecord(checking: row)))
                    rows += 1
                case .summary(let summary):
                    guard summary.rows == rows else {
                        throw OperationError("the export was interrupted: received \(rows) of \(summary.rows) jobs")
                    }
                    isComplete = true
                case nil: break
                }
            }
            guard hasBegun, isComplete else {
                throw OperationError("the export was interrupted after \(rows) jobs", hint: "rerun the command")
            }
            return nil
        }
    }
}

extension ExportRecord {
    /// Throws an error for the user if the result is damaged.
    package init(checking row: Ocr_V1_ExportRow) throws {
        do { try self.init(row) } catch {
            throw OperationError("the result of job \(row.job) is damaged: \(error)")
        }
    }
}
