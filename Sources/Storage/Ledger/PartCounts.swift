// The table `parts`. A split file is one job for its first pages and one for each further part, so the number of files is
// that of the jobs minus that of the further parts.

import ClusterModel
import SQLite

/// Further parts by batch and shard, or a change of those numbers.
struct PartCounts: Equatable {
    /// By the index of the batch; no cell for zero.
    private var cells: [ShardCell: Int] = [:]

    init() {}

    /// Counts the records themselves.
    init(countedIn connection: SQLConnection, layout: ShardLayout) throws(LedgerError) {
        let rows = try connection.prepare("SELECT batch, key FROM records WHERE first_page > 1")
        while try rows.step() {
            guard let key = rows.bits(1) else { throw .corrupt("a record has a damaged key") }
            change(ShardCell(batch: Int(rows.integer(0)) - 1, shard: layout.shard(of: JobKey(key)).rawValue), by: 1)
        }
    }

    /// Reads the table.
    init(_ rows: SQLStatement) throws(LedgerError) {
        while try rows.step() {
            change(ShardCell(batch: Int(rows.integer(0)) - 1, shard: Int(rows.integer(1))), by: Int(rows.integer(2)))
        }
    }

    /// What `init(_:)` reads.
    static let query = "SELECT batch, shard, count FROM parts"

    /// Counts a record in (1) or out (-1) if it is a further part.
    mutating func count(_ record: Record, batch: Int, layout: ShardLayout, by step: Int) {
        guard case .pages(let first, _) = record.specification.pages, first > 1 else { return }
        change(ShardCell(batch: batch, shard: layout.shard(of: record.key).rawValue), by: step)
    }

    mutating func remove(batch: Int) { cells = cells.filter { $0.key.batch != batch } }

    private mutating func change(_ cell: ShardCell, by step: Int) {
        let count = cells[cell, default: 0] &+ step
        cells[cell] = count == 0 ? nil : count
    }

    /// Indexes of the batches whose numbers differ.
    func batches(differingFrom other: PartCounts) -> Set<Int> {
        Set(Set(cells.keys).union(other.cells.keys).filter { cells[$0] != other.cells[$0] }.map(\.batch))
    }

    /// Sums of the rows of `query` over some shards, by the index of the batch.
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
            "INSERT INTO parts VALUES (?, ?, ?) ON CONFLICT(batch, shard) DO UPDATE SET count = count + excluded.count")
        for (cell, count) in cells.sorted(by: { ($0.key.batch, $0.key.shard) < ($1.key.batch, $1.key.shard) }) {
            statement.bind(1, cell.batch + 1)
            statement.bind(2, cell.shard)
            statement.bind(3, count)
            try statement.run()
        }
    }
}
