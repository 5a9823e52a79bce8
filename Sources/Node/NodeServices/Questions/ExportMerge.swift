// Merges the sorted streams of several nodes into one, every job once.

import Algorithms
import ClusterModel
import SystemSupport
import Wire

/// The rows of one node on their way.
struct ExportStream: Sendable {
    let name: String
    let rows: BoundedChannel<Ocr_V1_ExportRow>
}

/// The first row of each stream, in order.
struct ExportMerge {
    private struct Head {
        let sortKey: ExportSortKey
        let row: Ocr_V1_ExportRow
        let stream: ExportStream
    }

    /// In descending order: the next row is the last.
    private var heads: [Head] = []
    private var last: ExportSortKey?
    private let order: SourceOrder

    /// - Parameter order: in which the streams have their sources.
    init(_ order: SourceOrder = .bytes) { self.order = order }

    /// Takes the next row of a stream in.
    mutating func advance(_ stream: ExportStream) async throws {
        guard let row = try await stream.rows.next() else { return }
        let sortKey = ExportSortKey(row, order)
        let index: Int = heads.partitioningIndex { $0.sortKey <= sortKey }
        heads.insert(Head(sortKey: sortKey, row: row, stream: stream), at: index)
    }

    /// The next row and the stream that it came from; nil at the end.
    ///
    /// Throws when a stream is not in order, or two nodes gave the same job: then it cannot be said that every job is
    /// there once.
    mutating func takeFirst() throws -> (row: Ocr_V1_ExportRow, stream: ExportStream)? {
        guard let head = heads.popLast() else { return nil }
        if let last, !(last < head.sortKey) {
            throw OperationError(
                "the export of node \(head.stream.name) is out of order",
                hint: "rerun the command; `node status` shows whether shards are being moved", code: "export-order")
        }
        last = head.sortKey
        return (head.row, head.stream)
    }
}

/// The key by which export rows are merged: source, page range and job. It is a row's form of `ExportPosition`.
struct ExportSortKey: Comparable {
    /// As it is sorted.
    let source: SourceReference
    let first: UInt32
    let last: UInt32
    let job: String

    init(_ row: Ocr_V1_ExportRow, _ order: SourceOrder) {
        source = SourceReference(bytes: order.key(of: Array(row.source)))
        first = row.hasFirstPage ? row.firstPage : 0
        last = row.hasLastPage ? row.lastPage : 0
        job = row.job
    }

    static func < (left: ExportSortKey, right: ExportSortKey) -> Bool {
        if left.source != right.source { return left.source < right.source }
        return (left.first, left.last, left.job) < (right.first, right.last, right.job)
    }
}
