// The table `earlier`: the results of jobs that are running again. Bodies stay in their rows, since they are short-lived.

import ClusterModel
import SQLite

extension SQLiteLedger {
    package func earlierResult(_ key: JobKey) throws(LedgerError) -> EarlierResult? {
        try reading { () throws(LedgerError) in
            let row = try connection.cached(EarlierResult.query)
            defer { row.reset() }
            return try EarlierResult(of: key, from: row, bodies: bodies)
        }
    }

    package func setEarlierResult(_ earlier: EarlierResult?, of key: JobKey) throws(LedgerError) {
        try writing { () throws(LedgerError) in
            guard let sequence = try row(key)?.sequence else { throw .invalid("job \(key) is not here") }
            guard let earlier else { return try deleteEarlierResult(sequence) }
            let (digest, body): (Bits128, [UInt8]) = (earlier.result.digest, earlier.result.body)
            let checksum = body.withUnsafeBytes { StoredResult.checksum(sequence: sequence, digest: digest, body: $0) }
            let insert = try connection.query(
                "INSERT OR REPLACE INTO earlier VALUES (?, ?, ?, ?, ?, ?, ?)",
                [sequence, Int64(earlier.epoch), earlier.language, digest.bytes, checksum, body])
            insert.bind(7, earlier.version.map(Int64.init(bitPattern:)))
            try insert.run()
        }
    }

    func deleteEarlierResult(_ sequence: Int64) throws(LedgerError) {
        try connection.query("DELETE FROM earlier WHERE record = ?", [sequence]).run()
    }
}

extension LedgerReader {
    /// As `Ledger.earlierResult`.
    package func earlierResult(_ key: JobKey) throws(LedgerError) -> EarlierResult? {
        try read { snapshot, _ in
            try EarlierResult(of: key, from: snapshot.cached(EarlierResult.query), bodies: bodies)
        }
    }
}

extension EarlierResult {
    /// Begins with the columns of a `StoredResult`.
    fileprivate static let query: String = """
        SELECT e.record, e.digest, e.checksum, e.body, NULL, e.epoch, e.language, e.version
        FROM records r JOIN earlier e ON e.record = r.sequence WHERE r.key = ?
        """

    fileprivate init?(of key: JobKey, from row: SQLStatement, bodies: BodyFiles) throws(LedgerError) {
        row.bind(1, key.bits)
        guard try row.step() else { return nil }
        self.init(
            epoch: UInt32(truncatingIfNeeded: row.integer(5)), language: row.text(6),
            version: row.optionalInteger(7).map(UInt64.init(bitPattern:)),
            result: try StoredResult(columnsOf: row, bodies: bodies))
    }
}
