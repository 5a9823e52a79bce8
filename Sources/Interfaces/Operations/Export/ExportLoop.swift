// The one loop over the results of a batch, whether its nodes or its sink have them. `export` and `run` both use it.

import ClusterModel
import FoundationEssentials
import GRPCCore
import Results
import Wire

/// Takes the records of a batch in source order. Used by one task at a time.
protocol RecordConsumer: AnyObject, Sendable {
    /// Takes the cluster's account of the batch, first of all. Throws to refuse it.
    func begin(_ header: Ocr_V1_ExportHeader) throws
    /// Takes the label of a sink before its segments are read. Throws to refuse it.
    func check(_ label: SinkLabel) throws
    /// Takes what the sink has, before its first record.
    func begin(_ results: SinkResults) throws
    func take(_ record: ExportRecord) async throws
}

extension OperationContext {
    /// Passes every job of a batch to `consumer`, through a `StalePageFilter`. Returns only if the stream was whole.
    func readRecords(_ request: Ocr_V1_ExportRequest, from admin: AdminClient, into consumer: some RecordConsumer)
        async throws
    {
        let first: ExportRecord? =
            request.after.firstPage > 0 || !request.after.job.isEmpty
            ? try await admin.firstPart(of: request.after.source, in: request.batch) : nil
        let sinkHeader: Ocr_V1_ExportHeader? = try await admin.export(request) { response in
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
        guard let sinkHeader else { return }
        try await readRecords(
            fromSink: sinkHeader.sink, batch: sinkHeader.counts.name, expected: Int(clamping: sinkHeader.counts.total),
            isNatural: request.natural, into: consumer)
    }

    /// Passes every job that a sink has of a batch to `consumer`. The parameters are those of `SinkResults`.
    func readRecords(
        fromSink sink: String, batch: String?, expected: Int?, isNatural: Bool, into consumer: some RecordConsumer
    ) async throws {
        let results = try await SinkResults(
            at: sink, batch: batch, context: self, expected: expected, isNatural: isNatural, check: consumer.check)
        try consumer.begin(results)
        var staleFilter = StalePageFilter()
        while let record = try results.merge.next() { try await consumer.take(staleFilter.pass(record)) }
    }

    /// Passes the current parts of one file to `take`, with their texts wherever those are.
    ///
    /// - Parameter check: may refuse the batch.
    func readFile(
        _ source: SourceReference, in batch: String, from admin: AdminClient,
        check: @escaping (Ocr_V1_ExportHeader) throws -> Void = { _ in },
        take: @escaping (ExportRecord) async throws -> Void
    ) async throws {
        var request = Ocr_V1_ExportRequest()
        // Other files of the batch may be in any state.
        (request.batch, request.partial, request.file) = (batch, true, Data(source.bytes))
        // A node before 0.3 sends the rest of the batch instead.
        request.after.source = request.file
        do {
            try await readRecords(request, from: admin, into: FileSelection(source, check, take))
        } catch is FileSelection.Passed {}
    }
}

/// Picks one file out of the records of a batch.
///
/// `@unchecked Sendable`: `readRecords` awaits each call before the next.
private final class FileSelection: RecordConsumer, @unchecked Sendable {
    /// The records of the file have all come.
    struct Passed: Error {}

    private let source: SourceReference
    private let checkHeader: (Ocr_V1_ExportHeader) throws -> Void
    private let forward: (ExportRecord) async throws -> Void

    init(
        _ source: SourceReference, _ check: @escaping (Ocr_V1_ExportHeader) throws -> Void,
        _ forward: @escaping (ExportRecord) async throws -> Void
    ) {
        (self.source, checkHeader, self.forward) = (source, check, forward)
    }

    func begin(_ header: Ocr_V1_ExportHeader) throws { try checkHeader(header) }
    func check(_ label: SinkLabel) {}
    func begin(_ results: SinkResults) {}

    func take(_ record: ExportRecord) async throws {
        if record.source > source { throw Passed() }
        if record.source == source, !record.part.isBeyondEnd { try await forward(record) }
    }
}

extension ExportRecord {
    /// Throws an error for the user if the result is damaged.
    init(checking row: Ocr_V1_ExportRow) throws {
        do { try self.init(row) } catch {
            throw OperationError("the result of job \(row.job) is damaged: \(error)")
        }
    }
}
