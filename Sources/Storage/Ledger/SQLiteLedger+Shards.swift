// What replicas compare and hand over: digests, stamps, records that are dropped, and whose jobs were submitted here.

import ClusterModel
import SQLite

extension SQLiteLedger {
    package func counts(_ shard: ShardIndex) throws(LedgerError) -> OutcomeCounts {
        try reading { () throws(LedgerError) in shards.counts(shard) }
    }

    package func digests(_ shard: ShardIndex) throws(LedgerError) -> [RecordDigest] {
        try reading { () throws(LedgerError) in shards.digests(shard) }
    }

    package func stamps(in range: ClosedRange<JobKey>, limit: Int) throws(LedgerError) -> [RecordStamp] {
        try reading { () throws(LedgerError) in
            guard limit > 0 else { return [] }
            return try statements.stamps.with(range.lowerBound.bits, range.upperBound.bits, limit)
                .rows { row throws(LedgerError) in try RecordRow(columnsOf: row, names: cache).record.stamp }
        }
    }

    package func drop(_ stamps: [RecordStamp]) throws(LedgerError) -> [RecordStamp] {
        try writing { () throws(LedgerError) in
            var dropped: [RecordStamp] = []
            for stamp in stamps {
                guard let row = try row(stamp.key), row.record.stamp == stamp else { continue }
                guard let batch = cache.batchIndex[row.record.specification.batch] else {
                    throw .corrupt("job \(stamp.key) belongs to no batch")
                }
                guard try owed(row.sequence, batch: batch).isEmpty else { continue }
                try delete(row, batch: batch)
                cache.batches[batch].leave(row.sequence)
                if row.record.specification.origin == nodeID, row.record.specification.source.isPath {
                    try noteOrigin(of: stamp.key, batch: batch)
                }
                dropped.append(stamp)
            }
            return dropped
        }
    }

    package func noteOrigin(of keys: [JobKey], batch: BatchID) throws(LedgerError) {
        try writing { () throws(LedgerError) in
            guard let index = cache.batchIndex[batch] else { throw .invalid("batch \(batch) is not known") }
            for key in keys { try noteOrigin(of: key, batch: index) }
        }
    }

    private func noteOrigin(of key: JobKey, batch: Int) throws(LedgerError) {
        guard !cache.batches[batch].batch.isRemoved else { return }
        try statements.noteOrigin.with(key.bits, batch + 1).run()
        if connection.changeCount > 0 { cache.noteOrigins(batch: batch, by: 1) }
    }

    package func isOrigin(of key: JobKey) throws(LedgerError) -> Bool {
        try reading { () throws(LedgerError) in try cache.isOrigin(of: key, in: connection) }
    }
}

extension CachedBatch {
    /// Narrows the range of sequences by a record that has left.
    fileprivate mutating func leave(_ sequence: Int64) {
        if counts.total == 0 {
            firstSequence = lastSequence + 1
        } else if sequence == firstSequence {
            firstSequence += 1
        } else if sequence == lastSequence {
            lastSequence -= 1
        }
    }
}
