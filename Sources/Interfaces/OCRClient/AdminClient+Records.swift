// Reading jobs and their results from a node.

import AdminCodec
import ClusterModel
import FoundationEssentials
import GRPCCore
import Reports
import Results
internal import Wire

/// Selects the records of a batch.
package struct RecordQuery: Sendable {
    let batch: String
    let acceptsPartial: Bool
    /// Sorts sources by the numbers in their names.
    package var isNatural: Bool = false
    /// The checkpoint of an interrupted export, after which it resumes.
    package var after: ExportState?
    /// Only this file, with its texts wherever those are.
    package var file: SourceReference?
    /// The node reads the sink, instead of naming it in the header.
    var readsSink: Bool = false

    package init(batch: String, acceptsPartial: Bool) { (self.batch, self.acceptsPartial) = (batch, acceptsPartial) }

    fileprivate var message: Ocr_V1_ExportRequest {
        var request = Ocr_V1_ExportRequest()
        (request.batch, request.partial) = (batch, acceptsPartial)
        (request.natural, request.readsSink) = (isNatural, readsSink)
        if let file { (request.file, request.after.source) = (Data(file.bytes), Data(file.bytes)) }
        if let after {
            (request.after.source, request.after.job) = (Data(after.source), after.job)
            request.after.firstPage = UInt32(clamping: after.firstPage)
            request.after.lastPage = UInt32(clamping: after.lastPage)
        }
        return request
    }
}

/// A batch at the start of its export.
package struct ExportHeader: Sendable {
    private let reply: Ocr_V1_ExportHeader

    init(_ reply: Ocr_V1_ExportHeader) { self.reply = reply }

    package var counts: BatchStatus { BatchStatus(reply.counts) }
    package var unknownShards: UInt64 { reply.unknownShards }
    package var generation: UInt32 { reply.generation }
    package var createdSeconds: Int64 { reply.createdSeconds }
    /// See `ExportFacts.epochSum`. Nil from a node of release 0.4.
    package var epochSum: UInt64? { reply.hasEpochs ? reply.epochs : nil }
    /// Where the records are, if none follow.
    package var sink: String? { reply.hasSink ? reply.sink : nil }
    package var undelivered: UInt64 { reply.unsunk }
    /// Why the sink is not proved to have every result; empty if it is.
    package var sinkLoss: String { reply.sinkLoss }
    /// What the sink must hold at least. Without an inventory, that is the number of jobs.
    package var sinkInventory: SinkInventory {
        SinkInventory.decoded(Array(reply.sinkInventory))
            ?? SinkInventory(
                token: "", generation: 0, jobs: Int(clamping: reply.counts.total), checksum: nil, submissions: [])
    }
}

/// Takes the records of a batch in source order. Used by one task at a time.
package protocol NodeRecordConsumer: AnyObject, Sendable {
    /// Takes the cluster's account of the batch, first of all. Throws to refuse it.
    func begin(_ header: ExportHeader) throws
    func take(_ record: ExportRecord) async throws
}

extension AdminClient {
    /// Passes every job of a batch to `consumer`, through a `StalePageFilter`. Throws if the stream breaks off.
    ///
    /// - Returns: the header, if it names a sink from which the caller must read the jobs instead.
    package func readRecords(_ query: RecordQuery, into consumer: some NodeRecordConsumer) async throws
        -> ExportHeader?
    {
        let request: Ocr_V1_ExportRequest = query.message
        let start: StalePageFilter =
            request.after.firstPage > 0 || !request.after.job.isEmpty
            ? try await filter(within: SourceReference(bytes: Array(request.after.source)), in: request.batch)
            : StalePageFilter()
        return try await stub.export(request, options: options) { response in
            var staleFilter: StalePageFilter = start
            var rows: UInt64 = 0
            var (hasBegun, isComplete) = (false, false)
            for try await message in response.messages {
                switch message.kind {
                case .header(let sent):
                    let header = ExportHeader(sent)
                    try consumer.begin(header)
                    if header.sink != nil { return header }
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
                throw OperationError(
                    "the export was interrupted after \(HumanText.count(rows, "job"))", hint: "rerun the command")
            }
            return nil
        }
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
