// What each batch must contain, and what is here of it. Changes collect in memory and are written once, by `commit`.

import ClusterModel
import SQLite

/// The inventories and holdings of recently used batches, and the changes that `commit` has to write. The keys are
/// indices into `LedgerCache.batches`.
struct InventoryCache {
    /// Batches that are kept in memory from one transaction to the next.
    static let cachedCount: Int = 16

    var inventories: [Int: Inventory] = [:]
    var holdings: [Int: Holdings] = [:]
    var holdingChanges: [Int: Holdings] = [:]
    /// The values of the column `cell` whose rows must be written.
    var changedRows: [Int: Set<Int>] = [:]

    mutating func replace(_ old: Record?, with new: Record?, batch: Int, layout: ShardLayout) {
        guard old?.cohorts != new?.cohorts else { return }
        holdingChanges[batch, default: Holdings()].replace(old, with: new, layout: layout)
        holdings[batch]?.replace(old, with: new, layout: layout)
    }

    /// Makes room for one more batch. What has unwritten changes stays.
    mutating func evict() {
        if holdings.count >= Self.cachedCount { holdings = [:] }
        guard inventories.count >= Self.cachedCount else { return }
        inventories = inventories.filter { [changedRows] in changedRows[$0.key] != nil }
    }
}

extension SQLiteLedger {
    package func inventory(of batch: BatchID) throws(LedgerError) -> Inventory {
        try reading { () throws(LedgerError) in
            guard let index = try loadInventory(of: batch) else { return Inventory() }
            return inventories.inventories[index] ?? Inventory()
        }
    }

    package func merge(_ update: Inventory, into batch: BatchID) throws(LedgerError) -> Inventory {
        try writing { () throws(LedgerError) in
            guard let index = try loadInventory(of: batch) else { return Inventory() }
            let changed = inventories.inventories[index, default: Inventory()].merge(update)
            guard !changed.isEmpty else { return changed }
            inventories.changedRows[index, default: []].formUnion(changed.cells.keys.lazy.map(\.rawValue))
            if changed.hasSubmissions { inventories.changedRows[index]?.insert(InventoryRows.submissionsCell) }
            return changed
        }
    }

    /// Brings the inventory of a live batch into memory. Returns the batch's index; nil if it is unknown or removed.
    private func loadInventory(of batch: BatchID) throws(LedgerError) -> Int? {
        guard let index = cache.batchIndex[batch], !cache.batches[index].batch.isRemoved else { return nil }
        guard inventories.inventories[index] == nil else { return index }
        inventories.evict()
        inventories.inventories[index] = try InventoryRows.inventory(connection, batch: index, layout: layout)
        return index
    }

    package func holdings(of batch: BatchID) throws(LedgerError) -> Holdings {
        try reading { () throws(LedgerError) in
            guard let index = cache.batchIndex[batch] else { return Holdings() }
            if let known = inventories.holdings[index] { return known }
            var holdings = try InventoryRows.holdings(connection, batch: index)
            for (cell, changes) in inventories.holdingChanges[index]?.cells ?? [:] {
                for group in changes.groups { holdings.add(group.tally, to: group.cohorts, in: cell) }
            }
            inventories.evict()
            inventories.holdings[index] = holdings
            return holdings
        }
    }

    package func keys(of batch: BatchID, in cell: InventoryCell) throws(LedgerError) -> [HeldKey] {
        try reading { () throws(LedgerError) in
            guard let index = cache.batchIndex[batch] else { return [] }
            let first: JobKey = layout.keyRange(shard: cell.shard, bucket: 0).lowerBound
            let last: JobKey = layout.keyRange(shard: cell.shard, bucket: ShardLayout.bucketCount - 1).upperBound
            let query = try connection.query(
                """
                SELECT key, cohorts FROM records
                WHERE key >= ? AND key <= ? AND +batch = ? AND (first_page IS NOT NULL) = ? ORDER BY +sequence
                """, [first.bits, last.bits, index + 1, cell.holdsParts])
            return try query.rows { query throws(LedgerError) in
                guard let bits = query.bits(0), let cohorts = CohortRange(packed: UInt64(bitPattern: query.integer(1)))
                else { throw .corrupt("a record of batch \(index + 1) is damaged") }
                return HeldKey(key: JobKey(bits), cohorts: cohorts)
            }
        }
    }

    /// Forgets the inventory of a batch that was removed.
    func dropInventory(of index: Int) throws(LedgerError) {
        try connection.query("DELETE FROM inventories WHERE batch = ?", [index + 1]).run()
        inventories.inventories[index] = nil
        inventories.changedRows[index] = []
    }

    /// Writes what the transaction changed.
    func flushInventories() throws(LedgerError) {
        let store = try connection.cached(
            "INSERT OR REPLACE INTO inventories(batch, cell, checksum, body) VALUES (?, ?, ?, ?)")
        let raiseVersion = try connection.cached(
            "INSERT INTO inventory_versions VALUES (?, 1) ON CONFLICT(batch) DO UPDATE SET version = version + 1")
        for index in Set(inventories.holdingChanges.keys).union(inventories.changedRows.keys).sorted() {
            try InventoryRows.add(inventories.holdingChanges[index] ?? Holdings(), batch: index, to: connection)
            let inventory = inventories.inventories[index] ?? Inventory()
            for row in (inventories.changedRows[index] ?? []).sorted() {
                let cell = InventoryCell(rawValue: row)
                let isSubmissions = row == InventoryRows.submissionsCell
                let body = (isSubmissions ? inventory.submissionsOnly : Inventory(cells: [cell: inventory[cell]])).bytes
                try store.with(index + 1, row, InventoryRows.checksum(batch: index, body: body), body).run()
            }
            try raiseVersion.with(index + 1).run()
        }
        inventories.holdingChanges = [:]
        inventories.changedRows = [:]
    }
}
