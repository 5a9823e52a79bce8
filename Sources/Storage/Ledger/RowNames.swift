// The small tables to which the numbers in rows refer, and the queries that the writer and the readers share.

import ClusterModel
import SQLite

/// Names behind the small numbers in rows: the same for the writer and for readers. Element `i` of each list is row `i + 1`.
protocol RowNames {
    /// All batches, including removed ones.
    var batches: [CachedBatch] { get }
    var batchIndex: [BatchID: Int] { get }
    var languages: [String] { get }
    var nodes: [NodeID] { get }
}

/// The small tables as one transaction sees them.
struct ReadNames: RowNames, Sendable {
    let batches: [CachedBatch]
    let batchIndex: [BatchID: Int]
    let languages: [String]
    let nodes: [NodeID]

    init(_ connection: SQLConnection) throws(LedgerError) {
        batches = try connection.cached("SELECT \(CachedBatch.columns) FROM batches ORDER BY id")
            .rows(CachedBatch.init(columnsOf:))
        languages = try connection.cached("SELECT specification FROM languages ORDER BY id").rows { $0.text(0) }
        nodes = try connection.cached("SELECT node FROM nodes ORDER BY id").rows { row throws(LedgerError) in
            guard let bits = row.bits(0) else { throw .corrupt("a row of nodes is damaged") }
            return NodeID(bits)
        }
        batchIndex = Dictionary(zip(batches.map(\.batch.id), batches.indices), uniquingKeysWith: { first, _ in first })
    }
}

extension RowNames {
    func index(ofBatchRow row: Int64) -> Int? { batches.indices.contains(Int(row - 1)) ? Int(row - 1) : nil }
    func batch(_ row: Int64) -> Batch? { index(ofBatchRow: row).map { batches[$0].batch } }
    func batchID(_ row: Int64) -> BatchID? { index(ofBatchRow: row).map { batches[$0].batch.id } }

    func language(_ row: Int64) -> String? {
        languages.indices.contains(Int(row - 1)) ? languages[Int(row - 1)] : nil
    }

    func node(_ row: Int64) -> NodeID? { nodes.indices.contains(Int(row - 1)) ? nodes[Int(row - 1)] : nil }

    /// The rows of a bound statement that selects `RecordRow.columns`, without those outside of `shards`.
    func records(of query: SQLStatement, in shards: ShardSet? = nil, limit: Int = .max) throws(LedgerError)
        -> [(sequence: Int64, record: Record)]
    {
        defer { query.reset() }
        var found: [(sequence: Int64, record: Record)] = []
        while found.count < limit, try query.step() {
            let row = try RecordRow(columnsOf: query, names: self)
            if shards?.contains(row.record.key) ?? true { found.append((row.sequence, row.record)) }
        }
        return found
    }

    /// See `LedgerReader.records(batch:outcome:afterSequence:limit:shards:)`.
    func records(
        of batch: BatchID, outcome: Outcome?, after sequence: Int64, limit: Int, shards: ShardSet?,
        in connection: SQLConnection
    ) throws(LedgerError) -> [(sequence: Int64, record: Record)] {
        guard limit > 0, let index = batchIndex[batch], case let known = batches[index],
            (outcome.map { known.counts[$0] } ?? known.counts.total) > 0
        else { return [] }
        // `+batch` keeps the planner from sorting the index `ended`: the other two walk the table in order of arrival.
        let selection: String =
            switch outcome {
            case nil: "WHERE +batch = ?3"
            case .pending, .done: "WHERE +batch = ?3 AND +outcome = ?5"
            case .failed, .cancelled: "INDEXED BY ended WHERE outcome IN (1, 2) AND batch = ?3 AND outcome = ?5"
            }
        let query = try connection.cached(
            """
            SELECT \(RecordRow.columns) FROM records \(selection) AND sequence > ?1 AND sequence <= ?2
            ORDER BY sequence LIMIT ?4
            """)
        query.with(max(sequence, known.firstSequence - 1), known.lastSequence, index + 1, shards == nil ? limit : .max)
        if let outcome { query.bind(5, Int64(outcome.rawValue)) }
        return try records(of: query, in: shards, limit: limit)
    }

    /// See `LedgerReader.isOrigin`.
    func isOrigin(of key: JobKey, in connection: SQLConnection) throws(LedgerError) -> Bool {
        let query = try connection.cached("SELECT batch FROM origins WHERE key = ?").with(key.bits)
        guard let row = try query.rows({ $0.integer(0) }).first else { return false }
        guard let batch = batch(row) else { throw .corrupt("the origin of \(key) has no batch") }
        return !batch.isRemoved
    }
}
