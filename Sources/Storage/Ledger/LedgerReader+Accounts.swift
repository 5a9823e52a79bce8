// What this node holds of each batch, compared with what the batch must contain.

import ClusterModel
import SQLite
import Synchronization

/// Counts and accounts from one read transaction, so that the accounts vouch for exactly those counts.
package struct LedgerAccounts: Sendable {
    package let totals: LedgerTotals
    /// Of every batch that is not removed.
    package let accounts: [BatchID: BatchAccount]
    /// Shards, asked for or not, in which jobs of some batch are missing here.
    package let short: ShardSet
    /// Of every batch that is not removed: the jobs in `totals` that stand for a file, not for a further part of one.
    package let files: [BatchID: Int]
    /// Of every batch: the sum of the epochs of the jobs in `totals`.
    package let epochs: [BatchID: Int]
}

/// The latest account of each batch. Most batches do not change from one `status` to the next.
final class AccountCache: Sendable {
    struct Entry: Sendable {
        let version: Int64
        let batch: BatchID
        let asked: ShardSet
        let account: BatchAccount
        let short: ShardSet
        /// Oldest first, without their recipes and most cursors.
        let submissions: [SubmissionRecord]
    }

    /// By the index of the batch.
    let entries: Mutex<[Int: Entry]> = Mutex([:])
}

extension LedgerReader {
    /// What a batch must contain, as far as this node knows. Empty for a batch that is unknown or removed.
    package func inventory(of batch: BatchID) throws(LedgerError) -> Inventory {
        try read { snapshot, names in
            guard let index = names.batchIndex[batch] else { return Inventory() }
            guard case let exponent = Int(try snapshot.meta("shard_exponent")), (0...16).contains(exponent) else {
                throw LedgerError.corrupt("the table meta lacks the number of shards")
            }
            return try InventoryRows.inventory(snapshot, batch: index, layout: ShardLayout(exponent: exponent))
        }
    }

    /// The totals of these shards, together with the accounts of the same moment.
    package func accounts(shards: ShardSet) throws(LedgerError) -> LedgerAccounts {
        try read { [accountCache] snapshot, names in
            let versions: [Int: Int64] = try snapshot.inventoryVersions()
            var accounts: [BatchID: BatchAccount] = [:]
            var short = ShardSet(layout: shards.layout)
            for (index, cachedBatch) in names.batches.enumerated() where !cachedBatch.batch.isRemoved {
                let version = versions[index] ?? 0
                var entry = accountCache.entries.withLock { $0[index] }
                if entry?.version != version || entry?.asked != shards {
                    entry = try Self.account(
                        of: cachedBatch.batch.id, index: index, version: version, shards: shards, snapshot)
                    accountCache.entries.withLock { [entry] in $0[index] = entry }
                }
                guard let entry else { continue }
                accounts[cachedBatch.batch.id] = entry.account
                short.formUnion(entry.short)
            }
            let isAll = shards.count == shards.layout.count
            let counts = isAll ? names.batches.map(\.counts) : try Self.counts(snapshot, names, shards: shards)
            let totals = try Self.totals(snapshot, names, counts: counts)
            let parts = try ShardSums.sums(snapshot.cached(ShardSums.Table.parts.query), in: shards)
            let epochs = try ShardSums.sums(snapshot.cached(ShardSums.Table.epochs.query), in: shards)
            var files: [BatchID: Int] = [:]
            for entry in totals.batches where !entry.batch.isRemoved {
                let partCount = names.batchIndex[entry.batch.id].flatMap { parts[$0] } ?? 0
                files[entry.batch.id] = max(0, entry.counts.total &- partCount)
            }
            return LedgerAccounts(
                totals: totals, accounts: accounts, short: short, files: files,
                epochs: names.batchIndex.mapValues { epochs[$0] ?? 0 })
        }
    }

    /// The submissions of each batch as the latest `accounts` found them, oldest first, without recipes and most cursors.
    package func accountedSubmissions() -> [BatchID: [SubmissionRecord]] {
        accountCache.entries.withLock { entries in
            Dictionary(entries.values.map { ($0.batch, $0.submissions) }, uniquingKeysWith: { first, _ in first })
        }
    }

    private static func account(
        of batch: BatchID, index: Int, version: Int64, shards: ShardSet, _ snapshot: SQLConnection
    ) throws(LedgerError) -> AccountCache.Entry {
        let inventory = try InventoryRows.inventory(snapshot, batch: index, layout: shards.layout)
        let holdings = try InventoryRows.holdings(snapshot, batch: index)
        var short = ShardSet(layout: shards.layout)
        let account = BatchAccount(inventory: inventory, holdings: holdings, asked: shards, short: &short)
        let submissions = inventory.orderedSubmissions.map { record in
            var outline = record
            outline.recipe = []
            // That of an open listing says why it is failing, and that of a watch has its mount points.
            if record.kind == .repair || record.kind == .listing && record.state != .open { outline.cursor = [] }
            return outline
        }
        return AccountCache.Entry(
            version: version, batch: batch, asked: shards, account: account, short: short, submissions: submissions)
    }
}

extension SQLConnection {
    /// By the index of the batch; none for a batch whose inventory has never changed.
    func inventoryVersions() throws(LedgerError) -> [Int: Int64] {
        let query = try cached("SELECT batch, version FROM inventory_versions")
        return Dictionary(try query.rows { (Int($0.integer(0)) - 1, $0.integer(1)) }) { $1 }
    }
}
