// This node's part of an export: the jobs of the shards that fall to it, in order and with flat memory.

import ClusterModel
import FoundationEssentials
import Ledger
import SwiftProtobuf
import SystemSupport
import Transport
import Wire

extension NodeAnswers {
    /// Rows, with their results, that are in memory at once.
    private static let exportPageCount = 64
    private static let quietPageCount = 256

    /// This node's jobs of the named shards: rows in order, small ones together, and the summary.
    func exportHere(
        _ request: Ocr_V1_PeerExportRequest, _ write: @Sendable (Ocr_V1_ExportMessage) async throws -> Void
    ) async throws {
        let shards = try shards(request.shards)
        let wanted = Set(try request.outcomes.map { try Self.outcome(named: $0) })
        let batch = try await batchID(of: request)
        let after = request.hasAfter ? try Self.position(request.after) : nil
        let below = request.hasBelowConfidence ? request.threshold : nil
        var rows: UInt64 = 0
        var message = Ocr_V1_ExportMessage()
        var byteCount = 0
        // One that has not heard of the batch yet has no jobs of it.
        if try await reads.run({ try reader.batches() }).contains(where: { $0.id == batch }) {
            // Sorting a large batch takes a while: on a queue of its own, so that `status` does not wait for it.
            let queue = BlockingQueue("ledger-export")
            let order = try await queue.run {
                try ExportCursor(
                    reader.makeExportOrder(
                        batch, shards: shards, after: after, order: request.natural ? .natural : .bytes))
            }
            var pages = 0
            while true {
                let page = try await queue.run { try order.next(limit: Self.exportPageCount) }
                if page.isEmpty { break }
                if below != nil || request.splitFiles || request.splitParts {
                    pages += 1
                    // Where few jobs are wanted, the other node is told now and then that there is somebody.
                    if pages % Self.quietPageCount == 0 {
                        try await write(Ocr_V1_ExportMessage.with { $0.header = .init() })
                    }
                }
                for entry in page where wanted.isEmpty || wanted.contains(entry.record.outcome) {
                    var row: Ocr_V1_ExportRow
                    if let below {
                        guard let result = entry.summary, !result.pageIndices(below: below).isEmpty else { continue }
                        row = jobRow(entry.record, filePageCount: result.filePageCount)
                    } else if request.splitFiles {
                        guard entry.record.specification.pages == .all, let stored = entry.result,
                            let pages = try ResultCodec.decode(stored.body, withOutputs: false).filePageCount,
                            PageSplit.isSplit(pageCount: pages)
                        else { continue }
                        row = jobRow(entry.record, filePageCount: pages)
                    } else if request.splitParts {
                        guard let stored = entry.result,
                            try ResultCodec.decode(stored.body, withOutputs: false).filePageCount != nil
                        else { continue }
                        row = self.row(entry.record, ResultCodec.stub(of: stored) ?? stored)
                    } else {
                        row = self.row(entry.record, entry.result)
                        if request.records { row.record = BackupCodec.message(of: entry.record) }
                        if request.records, entry.record.outcome == .pending, entry.record.epoch > 0,
                            let earlier = try await queue.run({ try reader.earlierResult(entry.record.key) }),
                            earlier.isDisplaced(by: entry.record)
                        {
                            row.earlier = Data(try BackupCodec.bytes(of: earlier, of: entry.record))
                        }
                    }
                    if byteCount + row.weight > TransportLimits.writeAheadByteCount, !message.rows.isEmpty {
                        try await write(message)
                        message.rows = []
                        byteCount = 0
                    }
                    message.rows.append(row)
                    byteCount += row.weight
                    rows += 1
                }
            }
            if !message.rows.isEmpty { try await write(message) }
        }
        try await write(Ocr_V1_ExportMessage.with { $0.summary.rows = rows })
    }

    /// Decodes the position after which an export resumes. Throws a usage error if it is invalid.
    static func position(_ after: Ocr_V1_ExportAfter) throws -> ExportPosition {
        let key = after.job.isEmpty ? JobKey(Bits128(high: 0, low: 0)) : Bits128(hex: after.job).map(JobKey.init)
        guard let key, after.source.count <= Limits.sourceByteCount, (after.firstPage == 0) == (after.lastPage == 0)
        else { throw OperationError.badUsage("the position from which to resume the export is invalid") }
        let pages: PageRange =
            after.firstPage == 0 ? .all : .pages(first: Int(after.firstPage), last: Int(after.lastPage))
        return ExportPosition(source: SourceReference(bytes: Array(after.source)), pages: pages, key: key)
    }

    func row(_ record: Record, _ result: StoredResult?) -> Ocr_V1_ExportRow {
        var row = Ocr_V1_ExportRow(Self.line(record))
        if let result {
            row.result = Data(result.body)
            if let origin = ResultCodec.origin(of: result.body) { row.node = origin.name ?? nodeName(origin.node) }
        }
        return row
    }

    /// A done job from which other jobs are derived: a second pass, or in a repair the further parts of its file.
    private func jobRow(_ record: Record, filePageCount: Int?) -> Ocr_V1_ExportRow {
        var row = row(record, nil)
        row.specification = CoordinationCodec.encode(record.specification)
        if let filePageCount { row.filePages = UInt32(clamping: filePageCount) }
        return row
    }
}

extension ReadRecord {
    /// Its result without the outputs; nil if it has none that can be read.
    var summary: JobResult? { result.flatMap { try? ResultCodec.decode($0.body, withOutputs: false) } }
}

/// An export's position in its batch.
///
/// `@unchecked Sendable`: used only by the blocks of one serial `BlockingQueue`, one after the other.
private final class ExportCursor: @unchecked Sendable {
    private let order: ExportOrder

    init(_ order: ExportOrder) { self.order = order }

    func next(limit: Int) throws -> [ReadRecord] { try order.next(limit: limit) }
}
