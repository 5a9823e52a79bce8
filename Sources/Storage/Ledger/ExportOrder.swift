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
        guard try read({ _, names in names.batchIndex[batch] != nil }) else {
            throw .invalid("batch \(batch) is not known")
        }
        return try ExportOrder(self, batch, shards, after, order)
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
        try reader.scan(batch, shards: shards, columns: "source, first_page, last_page") { key, row in
            let position = ExportPosition(
                source: SourceReference(bytes: order.key(of: row.bytes(2))),
                pages: row.isNull(3) ? .all : .pages(first: Int(row.integer(3)), last: Int(row.integer(4))), key: key)
            if let after, !(after < position) { return nil }
            // A whole file sorts as pages 0 to 0, as it does in `PageRange`.
            return (position.source.bytes, row.integer(3), row.integer(4), key.bits, row.integer(0))
        } take: { (page: [([UInt8], Int64, Int64, Bits128, Int64)]) throws(LedgerError) in
            try connection.transaction { () throws(LedgerError) in
                for (source, first, last, key, sequence) in page {
                    try insert.with(source, first, last, key, sequence).run()
                }
            }
            count += page.count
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
