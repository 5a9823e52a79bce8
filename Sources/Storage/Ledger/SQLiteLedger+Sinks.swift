// Which records the sinks of their batches do not have yet, and what stays of the results that they have.

import ClusterModel
import SQLite

extension SQLiteLedger {
    package func unsunk(afterSequence: Int64, limit: Int) throws(LedgerError) -> [(sequence: Int64, key: JobKey)] {
        try reading { () throws(LedgerError) in
            guard limit > 0, books.unsunkCount > 0 else { return [] }
            let statement = statements.listUnsunk
            statement.bind(1, afterSequence)
            statement.bind(2, limit)
            defer { statement.reset() }
            var found: [(sequence: Int64, key: JobKey)] = []
            while try statement.step() {
                guard let key = statement.bits(1) else { throw .corrupt("record \(statement.integer(0)) has no key") }
                found.append((statement.integer(0), JobKey(key)))
            }
            return found
        }
    }

    package func unsunkCount() throws(LedgerError) -> Int {
        try reading { () throws(LedgerError) in books.unsunkCount }
    }

    package func isUnsunk(_ key: JobKey) throws(LedgerError) -> Bool {
        try reading { () throws(LedgerError) in
            guard books.unsunkCount > 0, let row = try row(key) else { return false }
            return try isUnsunk(row.sequence)
        }
    }

    private func isUnsunk(_ sequence: Int64) throws(LedgerError) -> Bool {
        statements.isUnsunk.bind(1, sequence)
        defer { statements.isUnsunk.reset() }
        return try statements.isUnsunk.step()
    }

    @discardableResult
    package func noteSunk(_ key: JobKey, remainder: StoredResult?) throws(LedgerError) -> Bool {
        try writing { () throws(LedgerError) in
            guard let row = try row(key), try isUnsunk(row.sequence) else { return false }
            try MergeDecision.check(remainder: remainder, of: row.record)
            statements.deleteUnsunk.bind(1, row.sequence)
            try statements.deleteUnsunk.run()
            books.unsunkCount -= 1
            if let remainder, let result = row.resultID { try replace(result, of: row.sequence, by: remainder) }
            return true
        }
    }

    /// Puts another body in place of that of a row of `results`. It is small: it goes into the row.
    private func replace(_ id: Int64, of sequence: Int64, by remainder: StoredResult) throws(LedgerError) {
        try doomFile(ofResult: id)
        let statement = statements.replaceResult
        let outcome = remainder.body.withUnsafeBytes { body in
            Result { () throws(LedgerError) in
                statement.bind(1, StoredResult.checksum(sequence: sequence, digest: remainder.digest, body: body))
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
        guard let isUnsunk = decision.isUnsunk, books.batches[batch].batch.sink != nil else { return }
        try setUnsunk(row, batch: batch, isUnsunk)
    }

    func setUnsunk(_ row: RecordRow, batch: Int, _ isUnsunk: Bool) throws(LedgerError) {
        guard isUnsunk else {
            guard books.unsunkCount > 0 else { return }
            statements.deleteUnsunk.bind(1, row.sequence)
            try statements.deleteUnsunk.run()
            books.unsunkCount -= connection.changeCount
            return
        }
        statements.addUnsunk.bind(1, row.sequence)
        statements.addUnsunk.bind(2, batch + 1)
        statements.addUnsunk.bind(3, layout.shard(of: row.record.key).rawValue)
        try statements.addUnsunk.run()
        books.unsunkCount += connection.changeCount
    }

    /// The batch has another sink than before, which has nothing of it. Only where two nodes made it at the same moment:
    /// there are few records yet.
    func resetUnsunk(batch: Int) throws(LedgerError) {
        statements.deleteUnsunkOfBatch.bind(1, batch + 1)
        try statements.deleteUnsunkOfBatch.run()
        books.unsunkCount -= connection.changeCount
        guard books.batches[batch].batch.sink != nil else { return }
        let query = statements.endedOfBatch
        query.bind(1, books.batches[batch].firstSequence)
        query.bind(2, books.batches[batch].lastSequence)
        query.bind(3, batch + 1)
        defer { query.reset() }
        while try query.step() {
            try setUnsunk(try RecordRow(columnsOf: query, names: books), batch: batch, true)
        }
    }
}
