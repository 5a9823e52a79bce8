// The rows of `holdings` and `inventories`, as the writer and the readers share them.
//
// `holdings` is derived from `records` and is recounted after a crash. `inventories` has one row for each cell of a batch
// and one for its submissions, so that a small submission rewrites little. `inventory_versions` rises with every change
// to either, which lets readers reuse what they computed.

import ClusterModel
import SQLite

/// Reads and writes the inventory tables. Batches are named by their index in `LedgerCache.batches`.
enum InventoryRows {
    /// The `cell` of the row that holds a batch's submissions.
    static let submissionsCell: Int = -1
    /// SQLite has no XOR operator.
    private static let addHoldings: String = """
        INSERT INTO holdings(batch, cell, cohorts, count, keys) VALUES (?, ?, ?, ?, ?)
        ON CONFLICT(batch, cell, cohorts) DO UPDATE SET count = count + excluded.count,
            keys = (keys | excluded.keys) & ~(keys & excluded.keys)
        """

    /// A row that makes no sense is skipped, which shows as a shortfall.
    static func holdings(_ connection: SQLConnection, batch: Int) throws(LedgerError) -> Holdings {
        var holdings = Holdings()
        let query = try connection.query("SELECT cell, cohorts, count, keys FROM holdings WHERE batch = ?", [batch + 1])
        while try query.step() {
            guard let cohorts = CohortRange(packed: UInt64(bitPattern: query.integer(1))) else { continue }
            let tally = KeyTally(
                count: Int(Int32(clamping: query.integer(2))), checksum: UInt64(bitPattern: query.integer(3)))
            holdings.add(tally, to: cohorts, in: InventoryCell(rawValue: Int(query.integer(0))))
        }
        return holdings
    }

    /// Throws `corrupt` for a row that does not match its checksum.
    static func inventory(_ connection: SQLConnection, batch: Int, layout: ShardLayout, withMarks: Bool = true)
        throws(LedgerError) -> Inventory
    {
        var inventory = Inventory()
        let cells: String = withMarks ? "" : " AND cell = \(submissionsCell)"
        let query = try connection.query(
            "SELECT cell, checksum, body FROM inventories WHERE batch = ?" + cells, [batch + 1])
        while try query.step() {
            let body = query.bytes(2)
            guard checksum(batch: batch, body: body) == query.integer(1),
                let part = Inventory(bytes: body, layout: layout)
            else { throw .corrupt("the inventory of batch \(batch + 1) does not match its checksum") }
            inventory.merge(part)
        }
        return inventory
    }

    static func checksum(batch: Int, body: [UInt8]) -> Int64 {
        var sum = Checksum()
        sum.combine(Int64(batch))
        sum.combine(body)
        return sum.value
    }

    /// Adds changes in the order of the table, and deletes the rows that then count nothing.
    static func add(_ changes: Holdings, batch: Int, to connection: SQLConnection) throws(LedgerError) {
        let insert = try connection.cached(addHoldings)
        let prune = try connection.cached(
            "DELETE FROM holdings WHERE batch = ? AND cell = ? AND cohorts = ? AND count = 0")
        for (cell, held) in changes.cells.sorted(by: { $0.key < $1.key }) {
            for group in held.groups {
                let (cohorts, keys) = (Int64(bitPattern: group.cohorts.packed), Int64(bitPattern: group.tally.checksum))
                try insert.with(batch + 1, cell.rawValue, cohorts, group.tally.count, keys).run()
                if group.tally.count < 0 { try prune.with(batch + 1, cell.rawValue, cohorts).run() }
            }
        }
    }

    /// Fills the empty table `holdings` from the records of a file whose jobs have no cohorts. Call inside a transaction.
    static func recount(_ connection: SQLConnection, layout: ShardLayout) throws(LedgerError) {
        var counted: [Int: Holdings] = [:]
        let rows = try connection.prepare("SELECT batch, key, first_page FROM records")
        while try rows.step() {
            let key = try rows.jobKey(1)
            let pages: PageRange = rows.isNull(2) ? .all : .pages(first: 1, last: 1)
            counted[Int(rows.integer(0)) - 1, default: Holdings()].add(
                KeyTally(key), to: .any, in: InventoryCell(key: key, pages: pages, layout: layout))
        }
        for (batch, holdings) in counted { try add(holdings, batch: batch, to: connection) }
    }

    /// Replaces the rows of `holdings` that differ from what was counted. Returns the number of such batches. Call inside
    /// a transaction.
    static func correct(_ counted: [Holdings], _ connection: SQLConnection) throws(LedgerError) -> Int {
        var count = 0
        for (batch, expected) in counted.enumerated() where try holdings(connection, batch: batch) != expected {
            try connection.execute("DELETE FROM holdings WHERE batch = \(batch + 1)")
            try add(expected, batch: batch, to: connection)
            count += 1
        }
        return count
    }
}
