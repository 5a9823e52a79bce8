// The one loop over the results of a batch, whether its nodes or its sink have them. `export` and `run` both use it.

import ClusterModel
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
    /// Passes every job of a batch to `consumer`. Returns only if the stream was whole.
    func readRecords(_ request: Ocr_V1_ExportRequest, from admin: AdminClient, into consumer: some RecordConsumer)
        async throws
    {
        let sunk: Ocr_V1_ExportHeader? = try await admin.export(request) { response in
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
                    try await consumer.take(try Self.record(row))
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
        guard let sunk else { return }
        try await readRecords(
            fromSink: sunk.sink, batch: sunk.counts.name, expected: Int(clamping: sunk.counts.total),
            isNatural: request.natural, into: consumer)
    }

    /// Passes every job that a sink has of a batch to `consumer`. The parameters are those of `SinkResults`.
    func readRecords(
        fromSink sink: String, batch: String?, expected: Int?, isNatural: Bool, into consumer: some RecordConsumer
    ) async throws {
        let results = try await SinkResults(
            at: sink, batch: batch, context: self, expected: expected, isNatural: isNatural, check: consumer.check)
        try consumer.begin(results)
        while let record = try results.merge.next() { try await consumer.take(record) }
    }

    private static func record(_ row: Ocr_V1_ExportRow) throws -> ExportRecord {
        do { return try ExportRecord(row) } catch {
            throw OperationError("the result of job \(row.job) is damaged: \(error)")
        }
    }
}
