// Finds jobs by their sources. No index covers sources, so this reads every record of the batches, in bounded steps.

import ClusterModel
import SQLite

extension LedgerReader {
    /// Records that one read transaction scans: some 10 ms.
    package static let sourceScanCount: Int64 = 20_000

    /// Scans the next `sourceScanCount` sequence numbers, and returns the jobs among them that `isWanted` accepts.
    ///
    /// - Parameters:
    ///   - batch: nil for all batches but second passes.
    ///   - outcome: nil for any.
    ///   - isWanted: takes a job's source and its batch; called before the rest of the record is read.
    /// - Returns: also the `afterSequence` of the next step, nil at the end.
    package func scanSources(
        batch: BatchID?, outcome: Outcome?, shards: ShardSet, afterSequence: Int64,
        isWanted: @Sendable (UnsafeRawBufferPointer, BatchID) -> Bool
    ) throws(LedgerError) -> (records: [Record], next: Int64?) {
        try read { snapshot, names in
            let isAsked = names.batches.map { cachedBatch in
                !cachedBatch.batch.isRemoved
                    && (batch == nil ? cachedBatch.batch.improves == nil : cachedBatch.batch.id == batch)
                    && (outcome.map { cachedBatch.counts[$0] } ?? cachedBatch.counts.total) > 0
            }
            let cachedBatches = zip(names.batches, isAsked).filter { $1 && $0.lastSequence > afterSequence }.map(
                \.0)
            guard let first = cachedBatches.map(\.firstSequence).min(),
                let last = cachedBatches.map(\.lastSequence).max()
            else {
                return ([], nil)
            }
            let start = max(afterSequence, first - 1)
            let end = min(last, start + Self.sourceScanCount)
            let query = try snapshot.cached(
                """
                SELECT batch, key, source, sequence FROM records
                WHERE sequence > ?1 AND sequence <= ?2 AND (?3 IS NULL OR +outcome = ?3)
                """)
            query.bind(1, start)
            query.bind(2, end)
            query.bind(3, outcome.map { Int64($0.rawValue) })
            let whole = try snapshot.cached(RecordRow.bySequence)
            var records: [Record] = []
            while try query.step() {
                let index = Int(query.integer(0)) - 1
                guard isAsked.indices.contains(index), let key = query.bits(1) else {
                    throw LedgerError.corrupt("record \(query.integer(3)) has a damaged batch or key")
                }
                guard isAsked[index], shards.contains(JobKey(key)),
                    query.withBytes(2, { isWanted($0, names.batches[index].batch.id) })
                else { continue }
                records += try names.records(of: whole.with(query.integer(3))).map(\.record)
            }
            return (records, end < last ? end : nil)
        }
    }
}
