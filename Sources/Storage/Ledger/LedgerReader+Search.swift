// What the search index needs to know of results without reading them.

import ClusterModel
import SQLite

extension LedgerReader {
    /// Of some batches, the rows of those without a sink, and the results of the others that no sink has taken yet.
    func searchableResults(of batchRows: [Int64]) throws(LedgerError) -> (batchRows: [Int64], undelivered: [Int64]) {
        try read { snapshot, names in
            let query = try snapshot.cached(
                """
                SELECT r.result FROM unsunk u CROSS JOIN records r ON r.sequence = u.record
                WHERE u.batch IN (SELECT value FROM json_each(?)) AND r.result IS NOT NULL
                """)
            let undelivered: [Int64] = try query.with("\(batchRows)").rows { $0.integer(0) }
            return (batchRows.filter { names.batches[Int($0) - 1].batch.sink == nil }, undelivered)
        }
    }

    /// The first result whose ID is at least `id`.
    func result(from id: Int64) throws(LedgerError) -> (id: Int64, batchRow: Int64, key: JobKey)? {
        try read { snapshot, _ in
            let query = try snapshot.cached(
                """
                SELECT s.id, r.batch, r.key FROM results s CROSS JOIN records r ON r.sequence = s.sequence
                WHERE s.id >= ? ORDER BY s.id LIMIT 1
                """)
            query.bind(1, id)
            guard try query.step(), let key = query.bits(2) else { return nil }
            return (query.integer(0), query.integer(1), JobKey(key))
        }
    }
}
