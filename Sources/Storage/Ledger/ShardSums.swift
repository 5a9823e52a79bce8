// The tables `parts` and `epochs`, which sum a number of each record by batch and shard.

import ClusterModel
import SQLite

/// The sums of one table, or a change of them.
struct ShardSums: Equatable {
    enum Table: String {
        /// A split file is one job for its first pages and one for each further part, so the number of files is that of the
        /// jobs minus that of the further parts.
        case parts
        /// Epochs only rise, so their sum tells whether any job has run again.
        case epochs

        /// Selects the batch, shard and sum of each row.
        var query: String { "SELECT batch, shard, count FROM \(rawValue)" }
    }

    private let table: Table
    /// By the index of the batch; no cell for zero.
    private var cells: [ShardCell: Int] = [:]

    init(_ table: Table) { self.table = table }

    /// Sums the records themselves.
    init(_ table: Table, countedIn connection: SQLConnection, layout: ShardLayout) throws(LedgerError) {
        self.table = table
        let (term, condition) = table == .parts ? ("1", "first_page > 1") : ("epoch", "epoch > 0")
        let rows = try connection.prepare("SELECT batch, key, \(term) FROM records WHERE \(condition)")
        while try rows.step() {
            let shard = layout.shard(of: try rows.jobKey(1))
            change(ShardCell(batch: Int(rows.integer(0)) - 1, shard: shard.rawValue), by: Int(rows.integer(2)))
        }
    }

    /// Reads the table.
    init(_ table: Table, storedIn connection: SQLConnection) throws(LedgerError) {
        self.table = table
        let rows = try connection.prepare(table.query)
        while try rows.step() {
            change(ShardCell(batch: Int(rows.integer(0)) - 1, shard: Int(rows.integer(1))), by: Int(rows.integer(2)))
        }
    }

    /// Corrects `epochs`, which earlier releases do not keep up. Takes time with the number of records beyond epoch 0.
    static func correctEpochs(_ connection: SQLConnection, layout: ShardLayout) throws(LedgerError) {
        let counted = try ShardSums(.epochs, countedIn: connection, layout: layout)
        guard try counted != ShardSums(.epochs, storedIn: connection) else { return }
        try connection.transaction { () throws(LedgerError) in
            try connection.execute("DELETE FROM epochs")
            try counted.add(to: connection)
        }
    }

    /// Puts one record in the place of another of the same job; nil is "not there".
    mutating func replace(_ old: Record?, with new: Record?, in cell: ShardCell) {
        let step = term(of: new) - term(of: old)
        if step != 0 { change(cell, by: step) }
    }

    private func term(of record: Record?) -> Int {
        guard let record else { return 0 }
        switch table {
        case .parts: if case .pages(2..., _) = record.specification.pages { return 1 } else { return 0 }
        case .epochs: return Int(record.epoch)
        }
    }

    mutating func remove(batch: Int) { cells = cells.filter { $0.key.batch != batch } }

    private mutating func change(_ cell: ShardCell, by step: Int) {
        let count = cells[cell, default: 0] &+ step
        cells[cell] = count == 0 ? nil : count
    }

    /// Indexes of the batches whose numbers differ.
    func batches(differingFrom other: ShardSums) -> Set<Int> {
        Set(Set(cells.keys).union(other.cells.keys).filter { cells[$0] != other.cells[$0] }.map(\.batch))
    }

    /// Sums of the rows of `Table.query` over some shards, by the index of the batch.
    static func sums(_ rows: SQLStatement, in shards: ShardSet) throws(LedgerError) -> [Int: Int] {
        var sums: [Int: Int] = [:]
        while try rows.step() {
            let shard = Int(rows.integer(1))
            guard (0..<shards.layout.count).contains(shard), shards.contains(ShardIndex(shard)) else { continue }
            sums[Int(rows.integer(0)) - 1, default: 0] &+= Int(rows.integer(2))
        }
        return sums
    }

    /// Adds these numbers to the table. To be called in a transaction.
    func add(to connection: SQLConnection) throws(LedgerError) {
        guard !cells.isEmpty else { return }
        let statement = try connection.prepare(
            "INSERT INTO \(table.rawValue) VALUES (?, ?, ?) "
                + "ON CONFLICT(batch, shard) DO UPDATE SET count = count + excluded.count")
        for (cell, count) in cells.sorted(by: { $0.key < $1.key }) {
            try statement.with(cell.batch + 1, cell.shard, count).run()
        }
    }
}
