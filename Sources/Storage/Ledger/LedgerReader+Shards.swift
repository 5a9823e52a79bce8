// What several nodes tell together: each of the shards that fall to it, so that every job is told once.

import ClusterModel
import SQLite

extension LedgerReader {
    /// The counters of each batch by its index, of records in some shards only.
    /// Takes time with the number of batches and shards, not of records.
    static func counts(_ snapshot: SQLConnection, _ names: ReadNames, shards: ShardSet) throws(LedgerError)
        -> [OutcomeCounts]
    {
        var counts = Array(repeating: OutcomeCounts(), count: names.batches.count)
        let query = try snapshot.cached("SELECT batch, shard, pending, failed, cancelled, done FROM counts")
        while try query.step() {
            let batch = Int(query.integer(0)) - 1
            let shard = Int(query.integer(1))
            guard counts.indices.contains(batch), (0..<shards.layout.count).contains(shard) else {
                throw LedgerError.corrupt("a row of counts names a batch or shard that does not exist")
            }
            guard shards.contains(ShardIndex(shard)) else { continue }
            counts[batch] += OutcomeCounts(columnsOf: query, from: 2)
        }
        return counts
    }

    /// The sequence numbers of a batch's jobs that `damaged` counts, ascending. Time and memory grow with their number.
    package func damagedPositions(batch: BatchID, shards: ShardSet) throws(LedgerError) -> [Int64] {
        try read { snapshot, names in
            guard let index = names.batchIndex[batch] else { return [] }
            let query = try snapshot.cached(
                "SELECT sequence, key FROM records WHERE \(Schema.isDamaged) AND batch = ?")
            query.bind(1, index + 1)
            var positions: [Int64] = []
            while try query.step() {
                if shards.contains(try query.jobKey(1)) { positions.append(query.integer(0)) }
            }
            return positions.sorted()
        }
    }

    /// By batch, the jobs in some shards that are done although something of their pages is damaged. Takes time with their number.
    package func damaged(shards: ShardSet) throws(LedgerError) -> [BatchID: Int] {
        try read { snapshot, names in
            let query = try snapshot.cached("SELECT batch, key FROM records WHERE \(Schema.isDamaged)")
            var counts: [BatchID: Int] = [:]
            while try query.step() {
                guard let batch = names.batchID(query.integer(0)), let key = query.bits(1) else {
                    throw LedgerError.corrupt("a record names a batch that does not exist")
                }
                if shards.contains(JobKey(key)) { counts[batch, default: 0] += 1 }
            }
            return counts
        }
    }

    /// Outbox entries by batch whose targets are not among the named nodes: what nobody can take now.
    ///
    /// Takes time with the number of those entries; none is read where all targets are named.
    package func owed(beside present: Set<NodeID>) throws(LedgerError) -> [BatchID: Int] {
        try read { snapshot, names in
            var owed: [BatchID: Int] = [:]
            for target in try snapshot.cached("SELECT DISTINCT target FROM outbox").rows({ $0.integer(0) }) {
                guard let node = names.node(target) else { throw LedgerError.corrupt("a row of the outbox is damaged") }
                if present.contains(node) { continue }
                let query = try snapshot.cached(
                    """
                    SELECT r.batch, count(*) FROM outbox o INDEXED BY outbox_target
                    CROSS JOIN records r ON r.sequence = o.record WHERE o.target = ? GROUP BY r.batch
                    """)
                query.bind(1, target)
                while try query.step() {
                    guard let batch = names.batchID(query.integer(0)) else {
                        throw LedgerError.corrupt("a record names a batch that does not exist")
                    }
                    owed[batch, default: 0] += Int(query.integer(1))
                }
            }
            return owed
        }
    }

    /// Jobs whose sources are paths of a node, in order of arrival, `sequence` after the given one; none of removed or
    /// excluded batches. All pages together read the other batches once.
    package func jobs(
        withFilesOn node: NodeID, excluding excluded: Set<BatchID>, afterSequence: Int64, limit: Int
    ) throws(LedgerError) -> [(sequence: Int64, record: Record)] {
        try read { snapshot, names in
            let cachedBatches = names.batches.filter {
                !$0.batch.isRemoved && $0.counts.total > 0 && !excluded.contains($0.batch.id)
            }
            guard limit > 0, let index = names.nodes.firstIndex(of: node),
                let first = cachedBatches.map(\.firstSequence).min(),
                let last = cachedBatches.map(\.lastSequence).max()
            else { return [] }
            // A path begins with a slash, which is 0x2F.
            let query = try snapshot.cached(
                """
                SELECT \(RecordRow.columns) FROM records
                WHERE sequence > ? AND sequence <= ? AND origin = ? AND substr(source, 1, 1) = x'2F' ORDER BY sequence
                """)
            query.with(max(afterSequence, first - 1), last, index + 1)
            let wanted = Set(cachedBatches.map(\.batch.id))
            var found: [(sequence: Int64, record: Record)] = []
            while found.count < limit, try query.step() {
                let row = try RecordRow(columnsOf: query, names: names)
                if wanted.contains(row.record.specification.batch) { found.append((row.sequence, row.record)) }
            }
            return found
        }
    }

    /// Whether a key was noted by `noteOrigin` or `drop`, of a batch that is not removed.
    package func isOrigin(of key: JobKey) throws(LedgerError) -> Bool {
        try read { snapshot, names in try names.isOrigin(of: key, in: snapshot) }
    }

    /// Keys noted by `noteOrigin` or `drop`, in order, after the given one (nil: from the first); none of removed
    /// batches.
    package func origins(after key: JobKey?, limit: Int) throws(LedgerError) -> [(key: JobKey, batch: BatchID)] {
        try read { snapshot, names in
            let query = try snapshot.cached("SELECT key, batch FROM origins WHERE key > ? ORDER BY key")
            query.bind(1, key?.bits.bytes ?? [])
            var found: [(key: JobKey, batch: BatchID)] = []
            while found.count < limit, try query.step() {
                guard let bits = query.bits(0), let batch = names.batch(query.integer(1)) else {
                    throw LedgerError.corrupt("a row of origins is damaged")
                }
                if !batch.isRemoved { found.append((JobKey(bits), batch.id)) }
            }
            return found
        }
    }
}
