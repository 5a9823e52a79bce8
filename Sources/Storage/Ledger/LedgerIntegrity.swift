// Loads the counters and digests of a ledger when it is opened: as the last shutdown left them or, if those cannot be
// trusted, by recounting the records.

import ClusterModel
import SQLite

enum LedgerIntegrity {
    /// Checks what `options` ask for, loads the cache, and counts again what may be wrong. Throws `corrupt`.
    static func load(
        _ connection: SQLConnection, _ layout: ShardLayout, _ options: LedgerOptions, _ opening: inout LedgerOpening
    ) throws(LedgerError) -> (LedgerCache, ShardCounters) {
        var stored = ShardCounters.Loading.missing
        if opening.wasClosedCleanly { stored = try ShardCounters.load(connection, layout: layout) }
        var isSuspect = !opening.wasClosedCleanly
        if case .damaged = stored {
            isSuspect = true
            opening.events.append(.digestsRepaired)
        }
        switch options.integrityCheck {
        case .everything: try quickCheck(connection, "PRAGMA quick_check(1)")
        case .afterUncleanStop where isSuspect:
            let tables = [
                "meta", "settings", "batches", "languages", "records", "counts", "nodes", "outbox", "origins",
                "unsunk", "holdings", "inventories", "inventory_versions", "parts", "epochs", "earlier",
            ]
            for table in tables { try quickCheck(connection, "PRAGMA quick_check('\(table)')") }
        case .afterUncleanStop: break
        }
        let cache = try LedgerCache(connection)
        try ShardSums.correctEpochs(connection, layout: layout)
        if case .loaded(let shards) = stored, options.integrityCheck != .everything { return (cache, shards) }
        var count = try LedgerCount(connection, layout, cache)
        var repaired = try count.differingBatches(connection, from: cache).count
        try connection.transaction { () throws(LedgerError) in
            repaired = max(repaired, try InventoryRows.correct(count.holdings, connection))
        }
        guard repaired > 0 || count.cache.divergentCount != cache.divergentCount else { return (cache, count.shards) }
        try connection.transaction { () throws(LedgerError) in
            try connection.execute("DELETE FROM counts; DELETE FROM parts")
            try count.cache.flush(to: connection, since: cache)
        }
        opening.events.append(.countersRepaired(batchCount: repaired))
        return (count.cache, count.shards)
    }

    private static func quickCheck(_ connection: SQLConnection, _ sql: String) throws(LedgerError) {
        let answer = try connection.text(sql) ?? ""
        if answer != "ok" { throw .corrupt("the ledger is damaged: \(answer)") }
    }
}

/// Every counter and digest, from one pass over the records, which verifies their checksums too. Counters are derived,
/// so nothing is lost when they are rewritten.
private struct LedgerCount {
    /// Its unwritten changes are the whole of `counts` and `parts`.
    var cache: LedgerCache
    var shards: ShardCounters
    /// By the index of the batch.
    var holdings: [Holdings]

    init(_ connection: SQLConnection, _ layout: ShardLayout, _ stored: LedgerCache) throws(LedgerError) {
        cache = stored
        shards = ShardCounters(layout: layout)
        holdings = Array(repeating: Holdings(), count: stored.batches.count)
        for index in cache.batches.indices {
            cache.batches[index].counts = OutcomeCounts()
            cache.batches[index].owed = 0
            cache.batches[index].origins = 0
            cache.batches[index].isChanged = true
        }
        cache.divergentCount = 0
        let rows = try connection.prepare("SELECT \(RecordRow.columns) FROM records ORDER BY sequence")
        while try rows.step() {
            let row = try RecordRow(columnsOf: rows, names: stored)
            let record = row.record
            guard let batch = cache.batchIndex[record.specification.batch] else { continue }
            let cachedBatch = stored.batches[batch]
            guard row.sequence >= cachedBatch.firstSequence, row.sequence <= cachedBatch.lastSequence else {
                throw .corrupt("record \(row.sequence) is outside of the range of its batch")
            }
            let shard = layout.shard(of: record.key)
            cache.count(batch: batch, shard: shard, from: nil, to: record.outcome)
            if row.isDivergent { cache.divergentCount += 1 }
            shards.add(record)
            cache.partChanges.replace(nil, with: record, in: ShardCell(batch: batch, shard: shard.rawValue))
            holdings[batch].replace(nil, with: record, layout: layout)
        }
        let owed = try connection.prepare(
            "SELECT r.batch, count(*) FROM outbox o JOIN records r ON r.sequence = o.record GROUP BY r.batch")
        while try owed.step() {
            if let batch = cache.index(ofBatchRow: owed.integer(0)) { cache.batches[batch].owed = Int(owed.integer(1)) }
        }
        let origins = try connection.prepare("SELECT batch, count(*) FROM origins GROUP BY batch")
        while try origins.step() {
            guard let batch = cache.index(ofBatchRow: origins.integer(0)) else { continue }
            cache.batches[batch].origins = Int(origins.integer(1))
        }
    }

    /// Batches whose counters were not what was counted.
    func differingBatches(_ connection: SQLConnection, from stored: LedgerCache) throws(LedgerError) -> Set<Int> {
        var differing = cache.partChanges.batches(differingFrom: try ShardSums(.parts, storedIn: connection))
        for (index, (left, right)) in zip(cache.batches, stored.batches).enumerated()
        where left.counts != right.counts || left.owed != right.owed || left.origins != right.origins {
            differing.insert(index)
        }
        var missing = cache.shardChanges
        let rows = try connection.prepare("SELECT batch, shard, pending, failed, cancelled, done FROM counts")
        while try rows.step() {
            let cell = ShardCell(batch: Int(rows.integer(0)) - 1, shard: Int(rows.integer(1)))
            let counts = OutcomeCounts(columnsOf: rows, from: 2)
            if counts != missing.removeValue(forKey: cell) ?? OutcomeCounts() { differing.insert(cell.batch) }
        }
        for cell in missing.keys { differing.insert(cell.batch) }
        return differing
    }
}
