// The ledger for everybody but its writer: listings, totals, exports, search. It sees what is committed.
//
// Every call is one short read transaction of a pool , so that the writer can always empty its log soon.

import ClusterModel
import CSQLite
import SQLite

/// A batch with its counters.
package struct BatchTotals: Hashable, Sendable {
    package let batch: Batch
    package let counts: OutcomeCounts
    /// Outbox entries of the batch's records.
    package let owed: Int
}

/// What the counters say; read in time that does not depend on the number of records.
package struct LedgerTotals: Hashable, Sendable {
    /// By batch id, tombstones included.
    package let batches: [BatchTotals]
    /// Records that have seen two different results in their epoch.
    package let divergentCount: Int
}

/// A record with its sequence number and, where asked for and done, its result.
package struct ReadRecord: Hashable, Sendable {
    package let sequence: Int64
    package let record: Record
    package let result: StoredResult?
}

/// A result in the order in which results were stored.
package struct ReadResult: Hashable, Sendable {
    /// Rises with each stored result, never used twice.
    package let id: Int64
    package let sequence: Int64
    /// Of the record's batch; never used for another one.
    let batchRow: Int64
    package let record: Record
    package let result: StoredResult
}

/// Read access to the ledger of a data directory, from any thread. Calls block: not for the cooperative pool.
package final class LedgerReader: Sendable {
    private static let connectionCount: Int = 3
    private static let scanPageCount: Int = 4_000

    let directory: String
    let bodies: BodyFiles
    let accountCache = AccountCache()
    private let pool: SQLReadPool
    private let onDamage: @Sendable (LedgerError) -> Void

    /// Opens a ledger that a `SQLiteLedger` has made. Throws `ioError`, `corrupt`.
    ///
    /// - Parameter onDamage: takes structural damage that any call meets. The writer may never come to those pages.
    package init(
        directory: String, onDamage: @escaping @Sendable (LedgerError) -> Void = { _ in }
    ) throws(LedgerError) {
        self.onDamage = onDamage
        self.directory = directory
        bodies = BodyFiles(dataDirectory: directory)
        pool = try SQLReadPool(path: DataDirectory.ledgerPath(in: directory), limit: Self.connectionCount)
    }

    /// Runs `body` in one read transaction.
    ///
    /// A row of the past may name a file that the writer has removed meanwhile. So what seems damaged is read once more, as
    /// it is then: damage stays.
    func read<Value: Sendable>(
        _ body: @Sendable (SQLConnection, ReadNames) throws -> Value
    ) throws(LedgerError) -> Value {
        do throws(LedgerError) {
            return try readOnce(body)
        } catch {
            guard error.kind == .corrupt else { throw error }
        }
        do throws(LedgerError) {
            return try readOnce(body)
        } catch {
            if error.isStructural { onDamage(error) }
            throw error
        }
    }

    private func readOnce<Value: Sendable>(
        _ body: @Sendable (SQLConnection, ReadNames) throws -> Value
    ) throws(LedgerError) -> Value {
        try pool.read { connection throws(LedgerError) in
            let names = Result { () throws(LedgerError) in try ReadNames(connection) }
            do {
                return try body(connection, names.mapError(\.structural).get())
            } catch {
                throw error as? LedgerError ?? LedgerError(.other, "the ledger cannot be read: \(error)")
            }
        }
    }

    /// Counters of all batches.
    package func totals() throws(LedgerError) -> LedgerTotals {
        try read { snapshot, names in try Self.totals(snapshot, names, counts: names.batches.map(\.counts)) }
    }

    /// - Parameter counts: those to report for each batch, by its index.
    static func totals(_ snapshot: SQLConnection, _ names: ReadNames, counts: [OutcomeCounts]) throws(LedgerError)
        -> LedgerTotals
    {
        LedgerTotals(
            batches: zip(names.batches, counts).map { BatchTotals(batch: $0.batch, counts: $1, owed: $0.owed) }
                .sorted { $0.batch.id < $1.batch.id },
            divergentCount: Int(try snapshot.meta("divergent")))
    }

    /// All batches, tombstones included, by id.
    package func batches() throws(LedgerError) -> [Batch] {
        try read { _, names in names.batches.map(\.batch).sorted { $0.id < $1.id } }
    }

    /// A job with its result, nil if it is not here.
    package func record(_ key: JobKey) throws(LedgerError) -> ReadRecord? {
        try records([key]).first
    }

    /// Those of the keys whose jobs are here. Decodes no record and no result.
    package func known(_ keys: [JobKey]) throws(LedgerError) -> [JobKey] {
        try read { snapshot, _ in
            let query = try snapshot.cached("SELECT 1 FROM records WHERE key = ?")
            return try keys.filter { try query.with($0.bits).hasRow() }
        }
    }

    /// Jobs with their results, in the order of their keys here; those that are not here are left out.
    package func records(_ keys: [JobKey]) throws(LedgerError) -> [ReadRecord] {
        try records(where: "r.key", isAmong: keys.map(\.bits))
    }

    /// Jobs of a batch with an outcome (nil: any) in order of arrival, `sequence` after the given one; without results.
    ///
    /// - Parameter shards: only jobs of these; nil for all that are here.
    package func records(
        batch: BatchID, outcome: Outcome?, afterSequence: Int64, limit: Int, shards: ShardSet? = nil
    ) throws(LedgerError) -> [(sequence: Int64, record: Record)] {
        try read { snapshot, names in
            try names.records(
                of: batch, outcome: outcome, after: afterSequence, limit: limit, shards: shards, in: snapshot)
        }
    }

    /// Reads some columns of all records of a batch in some shards (nil: all), in order of arrival and in short read
    /// transactions.
    ///
    /// - Parameters:
    ///   - columns: follow the sequence and the key in each row.
    ///   - select: returns nil to leave a record out.
    ///   - take: gets what was selected of each page.
    func scan<Row: Sendable>(
        _ batch: BatchID, shards: ShardSet?, columns: String, select: @Sendable (JobKey, SQLStatement) -> Row?,
        take: ([Row]) throws(LedgerError) -> Void
    ) throws(LedgerError) {
        var position: Int64? = 0
        while let after = position {
            let page: (rows: [Row], last: Int64?) = try read { snapshot, names in
                guard let index = names.batchIndex[batch] else { return ([], nil) }
                let query = try snapshot.cached(
                    """
                    SELECT sequence, key, \(columns) FROM records
                    WHERE sequence > ? AND sequence <= ? AND +batch = ? ORDER BY sequence LIMIT \(Self.scanPageCount)
                    """)
                query.with(
                    max(after, names.batches[index].firstSequence - 1), names.batches[index].lastSequence, index + 1)
                var page: (rows: [Row], last: Int64?) = ([], nil)
                while try query.step() {
                    page.last = query.integer(0)
                    let key = try query.jobKey(1)
                    if shards?.contains(key) ?? true, let row = select(key, query) { page.rows.append(row) }
                }
                return page
            }
            try take(page.rows)
            position = page.last
        }
    }

    /// Results in the order in which they were stored, ids after the given one. Superseded ones are gone.
    ///
    /// - Parameter byteLimit: the last one is that whose body reaches it.
    package func resultsAfter(
        id: Int64, limit: Int, byteLimit: Int = .max
    ) throws(LedgerError) -> [ReadResult] {
        try read { snapshot, names in
            let query = try snapshot.cached(Self.resultSelection + " WHERE s.id > ? ORDER BY s.id LIMIT ?")
            query.with(id, limit)
            var found: [ReadResult] = []
            var byteCount = 0
            while byteCount < byteLimit, try query.step() {
                let result = try ReadResult(columnsOf: query, names: names, bodies: bodies)
                byteCount += result.result.body.count
                found.append(result)
            }
            return found
        }
    }

    /// The results with these ids, in the given order; those that were superseded or are gone are left out.
    func results(ids: [Int64]) throws(LedgerError) -> [ReadResult] {
        try read { snapshot, names in
            let query = try snapshot.cached(Self.resultSelection + " AND r.result = s.id WHERE s.id = ?")
            return try ids.compactMap { id in
                defer { query.reset() }
                return try query.with(id).step() ? ReadResult(columnsOf: query, names: names, bodies: bodies) : nil
            }
        }
    }

    /// The id of the result that was stored last, of those that are there; 0 when there is none.
    func lastResultID() throws(LedgerError) -> Int64 {
        try read { snapshot, _ in
            let query = try snapshot.cached("SELECT max(id) FROM results")
            return try query.step() ? query.integer(0) : 0
        }
    }

    /// `ReadResult.batchRow` of a batch, without removed ones. Nil: of all but second passes, whose pages are those of
    /// their first batches once more.
    func liveBatchRows(_ batch: BatchID?) throws(LedgerError) -> [Int64] {
        try read { _, names in
            names.batches.indices.filter { index in
                let found = names.batches[index].batch
                return !found.isRemoved && (batch == nil ? found.improves == nil : found.id == batch)
            }.map { Int64($0 + 1) }
        }
    }

    /// Jobs by their sequence numbers, in the given order; those that are gone are left out.
    package func records(at sequences: [Int64]) throws(LedgerError) -> [ReadRecord] {
        try records(where: "r.sequence", isAmong: sequences)
    }

    /// The record that has each value in a unique column, if there is one.
    private func records(where column: String, isAmong values: [some SQLValue & Sendable]) throws(LedgerError)
        -> [ReadRecord]
    {
        try read { snapshot, names in
            let query = try snapshot.cached(Self.selection + " WHERE \(column) = ?")
            return try values.compactMap { value in
                defer { query.reset() }
                return try query.with(value).step() ? ReadRecord(columnsOf: query, names: names, bodies: bodies) : nil
            }
        }
    }

    private static let selection = """
        SELECT \(RecordRow.columns(of: "r")), s.sequence, r.digest, s.checksum, s.body, s.file
        FROM records r LEFT JOIN results s ON s.id = r.result
        """

    private static let resultSelection = """
        SELECT \(RecordRow.columns(of: "r")), s.sequence, r.digest, s.checksum, s.body, s.file, s.id, r.batch
        FROM results s CROSS JOIN records r ON r.sequence = s.sequence
        """
}

extension ReadResult {
    fileprivate init(columnsOf row: SQLStatement, names: ReadNames, bodies: BodyFiles) throws(LedgerError) {
        let stored = try RecordRow(columnsOf: row, names: names)
        id = row.integer(RecordRow.columnCount + 5)
        sequence = stored.sequence
        batchRow = row.integer(RecordRow.columnCount + 6)
        record = stored.record
        result = try StoredResult(columnsOf: row, from: RecordRow.columnCount, bodies: bodies)
    }
}

extension ReadRecord {
    init(columnsOf row: SQLStatement, names: ReadNames, bodies: BodyFiles) throws(LedgerError) {
        let stored = try RecordRow(columnsOf: row, names: names)
        sequence = stored.sequence
        record = stored.record
        guard stored.resultID != nil else {
            result = nil
            return
        }
        guard !row.isNull(RecordRow.columnCount) else { throw .corrupt("job \(record.key) is done without a result") }
        result = try StoredResult(columnsOf: row, from: RecordRow.columnCount, bodies: bodies)
    }
}
