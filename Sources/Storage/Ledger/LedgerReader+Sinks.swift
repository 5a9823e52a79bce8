// What sinks do not have yet, for whoever writes to them and for those who wait for it.

import ClusterModel
import SQLite

/// Jobs of a batch that have ended and are not in its sink.
package struct UnsunkBatch: Hashable, Sendable {
    package let batch: Batch
    package let count: Int
    /// Jobs of the batch in the same shards that have not ended.
    package let pendingCount: Int
}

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
            let query = try snapshot.prepare("SELECT version FROM inventory_versions WHERE batch = ?")
            var found: [SinkBatch] = []
            for (index, book) in names.books.enumerated() where book.batch.sink != nil && !book.batch.isRemoved {
                query.bind(1, index + 1)
                let version = try query.step() ? query.integer(0) : 0
                query.reset()
                found.append(SinkBatch(batch: book.batch, version: version, hasPending: book.counts.pending > 0))
            }
            return found
        }
    }

    /// Batches of which records in some shards are unsunk, by id; none of removed ones. Takes time with the number of
    /// unsunk records: a few ms for 100,000.
    package func unsunk(shards: ShardSet) throws(LedgerError) -> [UnsunkBatch] {
        try read { snapshot, names in
            let query = try snapshot.prepare("SELECT batch, shard, count(*) FROM unsunk GROUP BY batch, shard")
            var counts: [Int: Int] = [:]
            while try query.step() {
                let (batch, shard) = (Int(query.integer(0)) - 1, Int(query.integer(1)))
                guard names.books.indices.contains(batch), (0..<shards.layout.count).contains(shard) else {
                    throw LedgerError.corrupt("a row of unsunk names a batch or shard that does not exist")
                }
                if shards.contains(ShardIndex(shard)) { counts[batch, default: 0] += Int(query.integer(2)) }
            }
            let pending = try snapshot.prepare("SELECT shard, pending FROM counts WHERE batch = ? AND pending > 0")
            var found: [UnsunkBatch] = []
            for (index, count) in counts where !names.books[index].batch.isRemoved {
                pending.bind(1, index + 1)
                var pendingCount = 0
                while try pending.step() {
                    if shards.contains(ShardIndex(Int(pending.integer(0)))) { pendingCount += Int(pending.integer(1)) }
                }
                found.append(
                    UnsunkBatch(batch: names.books[index].batch, count: count, pendingCount: pendingCount))
            }
            return found.sorted { $0.batch.id < $1.batch.id }
        }
    }

    /// The next unsunk records of a batch in some shards, with their results, in order of arrival, `sequence` strictly after
    /// the given one: at most `limit`, and no more after `byteLimit` bytes of results.
    package func unsunk(
        _ batch: BatchID, shards: ShardSet, afterSequence: Int64, limit: Int, byteLimit: Int
    ) throws(LedgerError) -> [ReadRecord] {
        let sequences = try read { snapshot, names -> [Int64] in
            guard let index = names.index[batch] else { return [] }
            let query = try snapshot.prepare(
                "SELECT record, shard FROM unsunk WHERE record > ? AND batch = ? ORDER BY record")
            query.bind(1, afterSequence)
            query.bind(2, index + 1)
            var sequences: [Int64] = []
            while sequences.count < limit, try query.step() {
                if shards.contains(ShardIndex(Int(query.integer(1)))) { sequences.append(query.integer(0)) }
            }
            return sequences
        }
        var found: [ReadRecord] = []
        var byteCount = 0
        for sequence in sequences where byteCount < byteLimit {
            // One that is gone meanwhile belongs to a removed batch, or to others now.
            guard let record = try records(at: [sequence]).first else { continue }
            byteCount += record.result?.body.count ?? 0
            found.append(record)
        }
        return found
    }
}
