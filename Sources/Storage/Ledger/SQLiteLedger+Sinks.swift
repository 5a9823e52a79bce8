// Tracks which records have not been delivered to their batch's sink (the table `unsunk`), and replaces delivered
// results with stubs.

import ClusterModel
import SQLite

extension SQLiteLedger {
    /// Up to `limit` records that their sinks do not have yet, in order of arrival and strictly after `afterSequence`.
    package func undelivered(afterSequence: Int64, limit: Int) throws(LedgerError) -> [(sequence: Int64, key: JobKey)] {
        try reading { () throws(LedgerError) in
            guard limit > 0, cache.undeliveredCount > 0 else { return [] }
            return try statements.listUndelivered.with(afterSequence, limit).rows { row throws(LedgerError) in
                guard let key = row.bits(1) else { throw .corrupt("record \(row.integer(0)) has no key") }
                return (row.integer(0), JobKey(key))
            }
        }
    }

    /// The number of records that their sinks do not have yet.
    package func undeliveredCount() throws(LedgerError) -> Int {
        try reading { () throws(LedgerError) in cache.undeliveredCount }
    }

    /// Whether a job's record is waiting for delivery to its batch's sink.
    package func isUndelivered(_ key: JobKey) throws(LedgerError) -> Bool {
        try reading { () throws(LedgerError) in
            guard cache.undeliveredCount > 0, let row = try row(key) else { return false }
            return try isUndelivered(row.sequence)
        }
    }

    private func isUndelivered(_ sequence: Int64) throws(LedgerError) -> Bool {
        try statements.isUndelivered.with(sequence).hasRow()
    }

    /// Records that the sink has a job's record, and replaces its result with `stub` unless that is nil. Returns
    /// whether the record was undelivered.
    @discardableResult
    package func markDelivered(_ key: JobKey, stub: StoredResult?) throws(LedgerError) -> Bool {
        try writing { () throws(LedgerError) in
            guard let row = try row(key), try isUndelivered(row.sequence) else { return false }
            try MergeDecision.check(stub: stub, of: row.record)
            try statements.deleteUndelivered.with(row.sequence).run()
            cache.undeliveredCount -= 1
            if let stub, let result = row.resultID { try replace(result, of: row.sequence, by: stub) }
            return true
        }
    }

    /// Replaces the body of a row of `results` with a stub, which is small enough to be stored in the row.
    private func replace(_ id: Int64, of sequence: Int64, by stub: StoredResult) throws(LedgerError) {
        try doomFile(ofResult: id)
        let statement = statements.replaceResult
        let outcome = stub.body.withUnsafeBytes { body in
            Result { () throws(LedgerError) in
                statement.bind(1, StoredResult.checksum(sequence: sequence, digest: stub.digest, body: body))
                statement.bindBorrowed(2, body)
                statement.bind(3, id)
                try statement.run()
            }
        }
        try outcome.get()
    }

    // MARK: Keeping up

    /// What a merge says of a record whose batch may have a sink.
    func note(_ decision: MergeDecision, _ row: RecordRow, batch: Int) throws(LedgerError) {
        guard let isUndelivered = decision.isUndelivered, cache.batches[batch].batch.sink != nil else { return }
        try setUndelivered(row, batch: batch, isUndelivered)
    }

    /// Adds a record to the table `unsunk` or removes it, and updates the cached count.
    func setUndelivered(_ row: RecordRow, batch: Int, _ isUndelivered: Bool) throws(LedgerError) {
        guard isUndelivered else {
            guard cache.undeliveredCount > 0 else { return }
            try statements.deleteUndelivered.with(row.sequence).run()
            cache.undeliveredCount -= connection.changeCount
            return
        }
        try statements.addUndelivered.with(row.sequence, batch + 1, layout.shard(of: row.record.key).rawValue).run()
        cache.undeliveredCount += connection.changeCount
    }

    /// Marks all ended records of a batch as undelivered after its sink has changed, or none if it has no sink now.
    /// This happens only if two nodes created the batch at the same moment, so there are few records yet.
    func resetUndelivered(batch: Int) throws(LedgerError) {
        try connection.query("DELETE FROM unsunk WHERE batch = ?", [batch + 1]).run()
        cache.undeliveredCount -= connection.changeCount
        guard cache.batches[batch].batch.sink != nil else { return }
        let query = try connection.query(
            "SELECT \(RecordRow.columns) FROM records WHERE sequence BETWEEN ? AND ? AND +batch = ? AND +outcome <> 0",
            [cache.batches[batch].firstSequence, cache.batches[batch].lastSequence, batch + 1])
        while try query.step() {
            try setUndelivered(try RecordRow(columnsOf: query, names: cache), batch: batch, true)
        }
    }
}
