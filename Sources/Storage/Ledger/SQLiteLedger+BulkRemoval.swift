// Removes large batches without deleting their records one by one (docs/internals/ledger.md#deletion).
//
// The table is ordered by arrival and its key index by hash, so in either order each deleted record dirties a page of its own in
// the other: about 13 kB of writes per job. If few records remain, it is far cheaper to truncate the table, which writes only
// the free list, and to insert those records again.
//
// Invariant: every step leaves a consistent ledger, so a removal can be interrupted and continued in either way.

import ClusterModel
import SQLite

extension SQLiteLedger {
    /// Takes one step of a bulk removal. Returns the number of records that it handled; nil if a bulk removal does not pay.
    func dropInBulk(limit: Int) throws(LedgerError) -> Int? {
        let removed = cache.batches.indices.filter {
            cache.batches[$0].batch.isRemoved && cache.batches[$0].counts.total > 0
        }
        let doomedCount = removed.reduce(0) { $0 + cache.batches[$1].counts.total }
        let keptCount = cache.batches.reduce(0) { $0 + $1.counts.total } - doomedCount
        guard limit > 0, doomedCount >= options.bulkRemovalMinimumCount, keptCount <= options.bulkRemovalKeptCount
        else { return nil }
        if let index = removed.first(where: { cache.batches[$0].counts.done > 0 || cache.batches[$0].owed > 0 }) {
            return try detachRecords(of: index, limit: limit)
        }
        try truncate(without: removed, keptCount: keptCount)
        return doomedCount
    }

    /// Deletes the results and outbox entries of the next records of a batch, in order of arrival. Returns nil at the end.
    private func detachRecords(of index: Int, limit: Int) throws(LedgerError) -> Int? {
        let cachedBatch = cache.batches[index]
        let found = try rows(
            of: index, from: max(cachedBatch.firstSequence, cachedBatch.detachedSequence + 1), limit: limit)
        guard let last = found.last else { return nil }
        for row in found {
            try dropOwed(row, batch: index)
            try dropResult(of: row, batch: index)
        }
        cache.batches[index].detachedSequence = last.sequence
        return found.count
    }

    /// Replaces the table's contents with the records of the batches that are not removed.
    private func truncate(without removed: [Int], keptCount: Int) throws(LedgerError) {
        let kept = try keptRows()
        guard kept.count == keptCount else { throw .corrupt("the batch counters do not match the records") }
        // Without a WHERE clause, SQLite frees whole pages instead of deleting rows.
        try connection.execute("DELETE FROM records")
        shards.clear()
        for (row, batch) in kept {
            row.bindAll(to: statements.insertRecord, try numbers(of: row, batch: batch))
            try statements.insertRecord.run()
            shards.add(row.record)
        }
        try connection.execute("DELETE FROM earlier WHERE record NOT IN (SELECT sequence FROM records)")
        cache.divergentCount = Int64(kept.count { $0.row.isDivergent })
        locations.removeAll(keepingCapacity: true)
        for index in removed { try resetCounters(of: index) }
    }

    /// The records of the batches that are not removed, in order of arrival.
    private func keptRows() throws(LedgerError) -> [(row: RecordRow, batch: Int)] {
        let live = cache.batches.indices.filter {
            !cache.batches[$0].batch.isRemoved && cache.batches[$0].counts.total > 0
        }
        guard !live.isEmpty else { return [] }
        let query = try connection.prepare(
            """
            SELECT \(RecordRow.columns) FROM records
            WHERE sequence >= ? AND sequence <= ? AND +batch IN (\(live.map { "\($0 + 1)" }.joined(separator: ",")))
            ORDER BY sequence
            """)
        query.with(
            live.map { cache.batches[$0].firstSequence }.min() ?? 0,
            live.map { cache.batches[$0].lastSequence }.max() ?? 0)
        var kept: [(row: RecordRow, batch: Int)] = []
        while try query.step() {
            let row = try RecordRow(columnsOf: query, names: cache)
            if let batch = cache.batchIndex[row.record.specification.batch] { kept.append((row, batch)) }
        }
        return kept
    }

    /// Makes everything that counts the records of a batch say that it has none.
    private func resetCounters(of index: Int) throws(LedgerError) {
        cache.batches[index].counts = OutcomeCounts()
        cache.batches[index].firstSequence = cache.batches[index].lastSequence + 1
        cache.batches[index].isChanged = true
        cache.shardChanges = cache.shardChanges.filter { $0.key.batch != index }
        cache.partChanges.remove(batch: index)
        cache.epochChanges.remove(batch: index)
        inventories.holdings[index] = nil
        inventories.holdingChanges[index] = Holdings()
        for table in ["counts", "parts", "epochs", "holdings"] {
            try connection.execute("DELETE FROM \(table) WHERE batch = \(index + 1)")
        }
        try connection.execute("DELETE FROM unsunk WHERE batch = \(index + 1)")
        cache.undeliveredCount -= connection.changeCount
    }
}
