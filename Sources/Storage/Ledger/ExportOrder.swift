// All jobs of a batch in the order of their sources, with memory that does not depend on their number.
//
// The sort keys of the jobs are copied to a file of its own in short read transactions and sorted there by SQLite's
// external sort; the file has no name any more once it is open, so nothing is left of it when the process dies.

import ClusterModel
import Glibc
import SQLite

extension LedgerReader {
    /// Sorts the jobs of a batch by `ExportPosition`. Takes about 10 s for a million jobs.
    ///
    /// - Parameters:
    ///   - shards: only jobs of these; nil for all that are here.
    ///   - after: only jobs after this position, which need not be that of a job; nil for all. The others are neither
    ///     sorted nor read.
    ///   - order: of the sources.
    ///
    /// Throws `invalid` for an unknown batch, `diskFull`, `ioError`.
    package func makeExportOrder(
        _ batch: BatchID, shards: ShardSet? = nil, after: ExportPosition? = nil, order: SourceOrder = .bytes
    ) throws(LedgerError) -> ExportOrder {
        try ExportOrder(self, batch, shards, after, order)
    }

    /// The sort keys of those of the batch's next `limit` records that are in `shards` and sort after `after`. Returns
    /// nil when there are no more records.
    fileprivate func sortKeys(
        _ batch: BatchID, _ shards: ShardSet?, _ after: ExportPosition?, _ order: SourceOrder, afterSequence: Int64,
        limit: Int
    ) throws(LedgerError) -> (sortKeys: [ExportSortKey], lastSequence: Int64)? {
        try read { snapshot, names in
            guard let index = names.index[batch] else { throw LedgerError.invalid("batch \(batch) is not known") }
            // A whole file sorts as pages 0 to 0, as it does in `PageRange`.
            let query = try snapshot.prepare(
                """
                SELECT source, coalesce(first_page, 0), coalesce(last_page, 0), key, sequence FROM records
                WHERE sequence > ? AND sequence <= ? AND +batch = ? ORDER BY sequence LIMIT ?
                """)
            query.with(
                max(afterSequence, names.cachedBatches[index].firstSequence - 1),
                names.cachedBatches[index].lastSequence, index + 1, limit)
            var sortKeys: [ExportSortKey] = []
            var last: Int64?
            while try query.step() {
                last = query.integer(4)
                guard let key = query.bits(3) else { throw LedgerError.corrupt("a record has a damaged key") }
                if let shards, !shards.contains(JobKey(key)) { continue }
                let sortKey = ExportSortKey(
                    source: order.key(of: query.bytes(0)), firstPage: query.integer(1), lastPage: query.integer(2),
                    key: key,
                    sequence: query.integer(4))
                if let after, !(after < sortKey.position) { continue }
                sortKeys.append(sortKey)
            }
            return last.map { (sortKeys, $0) }
        }
    }
}

/// The fields by which an export sorts a job, and the sequence number of its record.
private struct ExportSortKey: Sendable {
    /// As it is sorted.
    let source: [UInt8]
    let firstPage: Int64
    let lastPage: Int64
    let key: Bits128
    let sequence: Int64

    var position: ExportPosition {
        let pages: PageRange = firstPage == 0 ? .all : .pages(first: Int(firstPage), last: Int(lastPage))
        return ExportPosition(source: SourceReference(bytes: source), pages: pages, key: JobKey(key))
    }
}

/// The jobs (after a position) that a batch had when the order was made, each exactly once; as they are when they are
/// read. For one thread at a time.
package final class ExportOrder {
    /// Jobs in the order; those of a batch removed meanwhile are not delivered.
    package let count: Int
    private let reader: LedgerReader
    private let connection: SQLConnection
    private let sorted: SQLStatement
    private var isAtEnd = false

    private static let pageCount = 4_000

    fileprivate init(
        _ reader: LedgerReader, _ batch: BatchID, _ shards: ShardSet?, _ after: ExportPosition?, _ order: SourceOrder
    ) throws(LedgerError) {
        var random = SystemRandomNumberGenerator()
        let path = "\(reader.directory)/\(DataDirectory.exportPrefix)\(String(random.next() as UInt64, radix: 16))"
        try DataDirectory.makePrivateFile(path)
        defer { unlink(path) }
        let connection = try SQLConnection(path: path)
        try connection.execute(
            """
            PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA locking_mode = EXCLUSIVE;
            PRAGMA cache_size = -2048; PRAGMA temp_store = FILE;
            CREATE TABLE places(source BLOB, first_page INTEGER, last_page INTEGER, key BLOB, sequence INTEGER);
            """)
        let insert = try connection.prepare("INSERT INTO places VALUES (?, ?, ?, ?, ?)")
        let after = after.map {
            ExportPosition(
                source: SourceReference(bytes: order.key(of: $0.source.bytes)), pages: $0.pages, key: $0.key)
        }
        var count = 0
        var last: Int64 = 0
        while let page = try reader.sortKeys(batch, shards, after, order, afterSequence: last, limit: Self.pageCount) {
            try connection.transaction { () throws(LedgerError) in
                for sortKey in page.sortKeys {
                    try insert.with(sortKey.source, sortKey.firstPage, sortKey.lastPage, sortKey.key, sortKey.sequence)
                        .run()
                }
            }
            count += page.sortKeys.count
            last = page.lastSequence
        }
        let columns = "source, first_page, last_page, key"
        try connection.execute("CREATE INDEX sorted ON places(\(columns), sequence)")
        sorted = try connection.prepare("SELECT sequence FROM places INDEXED BY sorted ORDER BY \(columns)")
        self.connection = connection
        self.reader = reader
        self.count = count
    }

    /// The next jobs with their results, at most `limit`; empty at the end.
    package func next(limit: Int) throws(LedgerError) -> [ReadRecord] {
        while !isAtEnd {
            var sequences: [Int64] = []
            while sequences.count < max(1, limit) {
                guard try sorted.step() else {
                    isAtEnd = true
                    break
                }
                sequences.append(sorted.integer(0))
            }
            let records = try reader.records(at: sequences)
            if !records.isEmpty { return records }
        }
        return []
    }
}
