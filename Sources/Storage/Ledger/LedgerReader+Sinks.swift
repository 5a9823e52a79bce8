// What sinks do not have yet, for whoever writes to them and for those who wait for it.

import ClusterModel
import SQLite

/// A live batch with a sink.
package struct SinkBatch: Hashable, Sendable {
    package let batch: Batch
    /// Changes with its inventory, and with the set of its jobs on this node.
    package let version: Int64
    package let hasPending: Bool
}

extension LedgerReader {
    /// All live batches with a sink, in time that does not depend on their size.
    package func sinkBatches() throws(LedgerError) -> [SinkBatch] {
        try read { snapshot, names in
            let versions: [Int: Int64] = try snapshot.inventoryVersions()
            return names.batches.enumerated().filter { $1.batch.sink != nil && !$1.batch.isRemoved }.map {
                SinkBatch(batch: $1.batch, version: versions[$0] ?? 0, hasPending: $1.counts.pending > 0)
            }
        }
    }

    /// The ID of the last result in the run of delivered ones that follows `id`, looking at no more than `limit`. Nil if
    /// the next result still has its text. Reads no body.
    func lastDeliveredResult(after id: Int64, limit: Int) throws(LedgerError) -> Int64? {
        try read { snapshot, names in
            let query = try snapshot.cached(
                """
                SELECT s.id, r.batch, EXISTS (SELECT 1 FROM unsunk WHERE record = s.sequence)
                FROM results s CROSS JOIN records r ON r.sequence = s.sequence WHERE s.id > ? ORDER BY s.id LIMIT ?
                """)
            query.with(id, limit)
            var last: Int64?
            while try query.step(), query.integer(2) == 0, names.batch(query.integer(1))?.sink != nil {
                last = query.integer(0)
            }
            return last
        }
    }

    /// The batches with undelivered records in the given shards, sorted by ID and without removed batches. The time
    /// grows with the number of undelivered records: a few ms for 100,000.
    package func undelivered(shards: ShardSet) throws(LedgerError) -> [UndeliveredBatch] {
        try read { snapshot, names in
            let query = try snapshot.cached(
                "SELECT batch, shard, count(*), min(record) FROM unsunk GROUP BY batch, shard")
            var waiting: [Int: [UndeliveredBatch.Shard]] = [:]
            while try query.step() {
                let (batch, shard) = (Int(query.integer(0)) - 1, Int(query.integer(1)))
                guard names.batches.indices.contains(batch), (0..<shards.layout.count).contains(shard) else {
                    throw LedgerError.corrupt("a row of unsunk names a batch or shard that does not exist")
                }
                guard shards.contains(ShardIndex(shard)) else { continue }
                waiting[batch, default: []].append(
                    UndeliveredBatch.Shard(ShardIndex(shard), count: Int(query.integer(2)), oldest: query.integer(3)))
            }
            let pending = try snapshot.cached("SELECT shard FROM counts WHERE batch = ? AND pending > 0")
            var found: [UndeliveredBatch] = []
            for (index, entries) in waiting where !names.batches[index].batch.isRemoved {
                pending.bind(1, index + 1)
                var pendingShards = ShardSet(layout: shards.layout)
                while try pending.step() { pendingShards.insert(ShardIndex(Int(pending.integer(0)))) }
                found.append(
                    UndeliveredBatch(
                        batch: names.batches[index].batch, shards: entries, pendingShards: pendingShards))
            }
            return found.sorted { $0.batch.id < $1.batch.id }
        }
    }

    /// Those of some records that are here, unchanged and undelivered.
    package func undelivered(among stamps: [RecordStamp]) throws(LedgerError) -> [RecordStamp] {
        try read { snapshot, names in
            let query = try snapshot.cached(
                """
                SELECT \(RecordRow.columns) FROM records
                WHERE key = ? AND EXISTS (SELECT 1 FROM unsunk WHERE unsunk.record = records.sequence)
                """)
            return try stamps.filter { stamp in
                defer { query.reset() }
                query.bind(1, stamp.key.bits)
                return try query.step() && RecordRow(columnsOf: query, names: names).record.stamp == stamp
            }
        }
    }

    /// The next undelivered records of a batch in the given shards: at most `limit`, in order of arrival and strictly
    /// after the given sequence number. `records(at:)` reads their results.
    package func undelivered(_ batch: BatchID, shards: ShardSet, afterSequence: Int64, limit: Int) throws(LedgerError)
        -> [(sequence: Int64, record: Record)]
    {
        try read { snapshot, names in
            guard let index = names.batchIndex[batch] else { return [] }
            let query = try snapshot.cached(
                "SELECT record, shard FROM unsunk WHERE record > ? AND batch = ? ORDER BY record")
            query.with(afterSequence, index + 1)
            let row = try snapshot.cached(RecordRow.bySequence)
            var found: [(sequence: Int64, record: Record)] = []
            while found.count < limit, try query.step() {
                guard shards.contains(ShardIndex(Int(query.integer(1)))) else { continue }
                row.bind(1, query.integer(0))
                if try row.step() {
                    found.append((query.integer(0), try RecordRow(columnsOf: row, names: names).record))
                }
                row.reset()
            }
            return found
        }
    }
}
