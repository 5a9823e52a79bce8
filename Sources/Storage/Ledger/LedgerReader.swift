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
        _ body: @Sendable (ReadSnapshot, ReadNames) throws -> Value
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
        _ body: @Sendable (ReadSnapshot, ReadNames) throws -> Value
    ) throws(LedgerError) -> Value {
        try pool.read { connection throws(LedgerError) in
            let snapshot = ReadSnapshot(connection: connection)
            let names = Result { () throws(LedgerError) in try ReadNames(snapshot) }
            do {
                return try body(snapshot, names.mapError(\.structural).get())
            } catch {
                throw LedgerError(reading: error)
            }
        }
    }

    /// Counters of all batches.
    package func totals() throws(LedgerError) -> LedgerTotals {
        try read { snapshot, names in try Self.totals(snapshot, names) }
    }

    static func totals(_ snapshot: ReadSnapshot, _ names: ReadNames) throws(LedgerError) -> LedgerTotals {
        let query = try snapshot.prepare("SELECT value FROM meta WHERE name = 'divergent'")
        return LedgerTotals(
            batches: names.cachedBatches.map { BatchTotals(batch: $0.batch, counts: $0.counts, owed: $0.owed) }
                .sorted { $0.batch.id < $1.batch.id },
            divergentCount: try query.step() ? Int(query.integer(0)) : 0)
    }

    /// All batches, tombstones included, by id.
    package func batches() throws(LedgerError) -> [Batch] {
        try read { _, names in names.cachedBatches.map(\.batch).sorted { $0.id < $1.id } }
    }

    /// A job with its result, nil if it is not here.
    package func record(_ key: JobKey) throws(LedgerError) -> ReadRecord? {
        try records([key]).first
    }

    /// Those of the keys whose jobs are here. Decodes no record and no result.
    package func known(_ keys: [JobKey]) throws(LedgerError) -> [JobKey] {
        try read { snapshot, _ in
            let query = try snapshot.prepare("SELECT 1 FROM records WHERE key = ?")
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
            guard limit > 0, let index = names.index[batch] else { return [] }
            let listing = RecordListing(outcome)
            let statement = try snapshot.prepare(listing.walk.text)
            guard
                listing.bind(
                    statement, batchRow: Int64(index + 1), cachedBatch: names.cachedBatches[index],
                    afterSequence: afterSequence,
                    limit: shards == nil ? limit : .max)
            else { return [] }
            var found: [(sequence: Int64, record: Record)] = []
            while found.count < limit, try statement.step() {
                let row = try RecordRow(columnsOf: statement, names: names)
                if let shards, !shards.contains(row.record.key) { continue }
                found.append((row.sequence, row.record))
            }
            return found
        }
    }

    /// Results in the order in which they were stored, ids after the given one. Superseded ones are gone.
    ///
    /// - Parameter byteLimit: the last one is that whose body reaches it.
    package func resultsAfter(
        id: Int64, limit: Int, byteLimit: Int = .max
    ) throws(LedgerError) -> [ReadResult] {
        try read { snapshot, names in
            let query = try snapshot.prepare(Self.resultSelection + " WHERE s.id > ? ORDER BY s.id LIMIT ?")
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
            let query = try snapshot.prepare(Self.resultSelection + " AND r.result = s.id WHERE s.id = ?")
            return try ids.compactMap { id in
                defer { query.reset() }
                return try query.with(id).step() ? ReadResult(columnsOf: query, names: names, bodies: bodies) : nil
            }
        }
    }

    /// The id of the result that was stored last, of those that are there; 0 when there is none.
    func lastResultID() throws(LedgerError) -> Int64 {
        try read { snapshot, _ in
            let query = try snapshot.prepare("SELECT max(id) FROM results")
            return try query.step() ? query.integer(0) : 0
        }
    }

    /// `ReadResult.batchRow` of a batch, without removed ones. Nil: of all but second passes, whose pages are those of
    /// their first batches once more.
    func liveBatchRows(_ batch: BatchID?) throws(LedgerError) -> [Int64] {
        try read { _, names in
            names.cachedBatches.indices.filter { index in
                let found = names.cachedBatches[index].batch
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
            let query = try snapshot.prepare(Self.selection + " WHERE \(column) = ?")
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

/// One read transaction.
struct ReadSnapshot {
    fileprivate let connection: SQLConnection

    /// See `SQLConnection.cached`.
    func prepare(_ sql: String) throws(LedgerError) -> SQLStatement { try connection.cached(sql) }
}

/// The small tables as one read transaction sees them.
struct ReadNames: RowNames, Sendable {
    /// All batches, including removed ones. Element `i` is row `i + 1` of the table `batches`.
    let cachedBatches: [CachedBatch]
    let index: [BatchID: Int]
    let languages: [String]
    let nodes: [NodeID]

    init(_ snapshot: ReadSnapshot) throws(LedgerError) {
        cachedBatches = try snapshot.prepare("SELECT \(CachedBatch.columns) FROM batches ORDER BY id").rows(
            CachedBatch.init(columnsOf:))
        languages = try snapshot.prepare("SELECT specification FROM languages ORDER BY id").rows { $0.text(0) }
        nodes = try snapshot.prepare("SELECT node FROM nodes ORDER BY id").rows { row throws(LedgerError) in
            guard let bits = row.bits(0) else { throw .corrupt("a row of nodes is damaged") }
            return NodeID(bits)
        }
        index = Dictionary(
            zip(cachedBatches.map(\.batch.id), cachedBatches.indices), uniquingKeysWith: { first, _ in first })
    }

    func batchID(_ row: Int64) -> BatchID? {
        cachedBatches.indices.contains(Int(row - 1)) ? cachedBatches[Int(row - 1)].batch.id : nil
    }

    /// The row of `nodes` of a node; nil when nothing names it.
    func row(of node: NodeID) -> Int64? { nodes.firstIndex(of: node).map { Int64($0 + 1) } }
}

extension LedgerError {
    /// An error of a read.
    init(reading error: any Error) {
        self = error as? LedgerError ?? LedgerError(.other, "the ledger cannot be read: \(error)")
    }
}
