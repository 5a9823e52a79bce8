// Jobs for a sample, with memory that depends neither on the number of jobs nor on the size of the sample.

import ClusterModel
import SQLite

extension LedgerReader {
    /// The keys of the first done jobs of some batches that rank after `after`, in sample order. Fewer than `limit`
    /// keys mean that there are no more.
    ///
    /// Reads every record of the batches, in short read transactions.
    ///
    /// - Parameter after: nil: from the first.
    package func sampledKeys(
        of batches: [BatchID], shards: ShardSet, after: SampleRank? = nil, limit: Int
    ) throws(LedgerError) -> [JobKey] {
        let limit = max(1, limit)
        var kept: [SampleRank] = []
        // Nothing behind it is among the first.
        var bound: SampleRank?
        for batch in batches {
            try scan(batch, shards: shards, columns: "outcome") { key, row in
                row.integer(2) == Int64(Outcome.done.rawValue) ? SampleRank(key) : nil
            } take: { ranks in
                kept += ranks.filter { rank in after.map { $0 < rank } ?? true && bound.map { rank < $0 } ?? true }
                guard kept.count >= 2 * limit else { return }
                kept = Array(kept.sorted().prefix(limit))
                bound = kept.last
            }
        }
        return kept.sorted().prefix(limit).map(\.key)
    }
}
