// The one loop over the results of a batch, whether its nodes or its sink have them. `export` and `run` both use it.

import ClusterModel
import OCRClient
import Reports
import ResultDatabases
import Results

/// Takes the records of a batch from its nodes or its sink.
protocol RecordConsumer: NodeRecordConsumer {
    /// Takes the label of a sink before its segments are read. Throws to refuse it.
    func check(_ label: SinkLabel) throws
    /// Takes what the sink has, before its first record.
    func begin(_ results: SinkResults) throws
}

extension OperationContext {
    /// Passes every job of a batch to `consumer`, through a `StalePageFilter`. Returns only if the stream was whole.
    func readRecords(_ request: RecordQuery, from admin: AdminClient, into consumer: some RecordConsumer) async throws {
        guard let sinkHeader = try await admin.readRecords(request, into: consumer), let sink = sinkHeader.sink else {
            return
        }
        try await readRecords(
            fromSink: sink, batch: sinkHeader.counts.name, expected: sinkHeader.sinkInventory,
            isNatural: request.isNatural, into: consumer)
    }

    /// Passes every job that a sink has of a batch to `consumer`. The parameters are those of `SinkResults`.
    func readRecords(
        fromSink sink: String, batch: String?, expected: SinkInventory?, isNatural: Bool,
        into consumer: some RecordConsumer
    ) async throws {
        let results = try await SinkResults(
            at: sink, batch: batch, context: self, expected: expected, isNatural: isNatural, check: consumer.check)
        try consumer.begin(results)
        var staleFilter = StalePageFilter()
        while let record = try results.merge.next() { try await consumer.take(staleFilter.pass(record)) }
    }

    /// Passes the current parts of one file to `take`, with their texts wherever those are.
    func readFile(
        _ source: SourceReference, in batch: String, from admin: AdminClient,
        take: @escaping (ExportRecord) async throws -> Void
    ) async throws {
        // Other files of the batch may be in any state.
        var request = RecordQuery(batch: batch, acceptsPartial: true)
        request.file = source
        let visitor = RecordVisitor { record in
            if record.source > source { throw RecordVisitor.Passed() }
            if record.source == source, !record.part.isBeyondEnd { try await take(record) }
        }
        do { try await readRecords(request, from: admin, into: visitor) } catch is RecordVisitor.Passed {}
    }
}

/// Passes the records of a batch to a closure.
///
/// `@unchecked Sendable`: `readRecords` awaits each call before the next.
final class RecordVisitor: RecordConsumer, @unchecked Sendable {
    /// The records that are wanted have all come.
    struct Passed: Error {}

    private let forward: (ExportRecord) async throws -> Void
    /// Whether no node answered for some shards.
    private(set) var lacksShards: Bool = false

    init(_ forward: @escaping (ExportRecord) async throws -> Void) { self.forward = forward }

    func begin(_ header: ExportHeader) { lacksShards = header.unknownShards > 0 }
    func check(_ label: SinkLabel) {}
    func begin(_ results: SinkResults) {}
    func take(_ record: ExportRecord) async throws { try await forward(record) }
}
