// Jobs for a sample, with memory that depends neither on the number of jobs nor on the size of the sample.

import ClusterModel
import SQLite

extension LedgerReader {
    private static let pageCount = 4_000

    /// The keys of the first done jobs of some batches that rank after `after`, in sample order. Fewer than `limit`
    /// keys mean that there are no more.
    ///
    /// Reads every record of the batches, in short read transactions.
    ///
    /// - Parameter after: nil: from the first.
    package func sampledKeys(
        of batches: [BatchID], shards: ShardSet, after: SampleRank? = nil, limit: Int
    ) throws(LedgerError) -> [JobKey] {
        var ranks = LowestRanks(limit: max(1, limit), after: after)
        for batch in batches {
            var last: Int64 = 0
            while let page = try doneKeys(batch, afterSequence: last) {
                for key in page.keys where shards.contains(key) { ranks.add(SampleRank(key)) }
                last = page.lastSequence
            }
        }
        return ranks.sorted.map(\.key)
    }

    /// Those of the done ones among the next records in order of arrival; nil when there are no more records.
    private func doneKeys(
        _ batch: BatchID, afterSequence: Int64
    ) throws(LedgerError) -> (keys: [JobKey], lastSequence: Int64)? {
        try read { snapshot, names in
            guard let index = names.index[batch] else { return nil }
            let query = try snapshot.prepare(
                """
                SELECT sequence, outcome, key FROM records
                WHERE sequence > ? AND sequence <= ? AND +batch = ? ORDER BY sequence LIMIT ?
                """)
            query.with(
                max(afterSequence, names.cachedBatches[index].firstSequence - 1),
                names.cachedBatches[index].lastSequence, index + 1, Self.pageCount)
            var keys: [JobKey] = []
            var last: Int64?
            while try query.step() {
                last = query.integer(0)
                guard query.integer(1) == Int64(Outcome.done.rawValue) else { continue }
                guard let key = query.bits(2) else { throw LedgerError.corrupt("a record has a damaged key") }
                keys.append(JobKey(key))
            }
            return last.map { (keys, $0) }
        }
    }
}

/// Keeps the lowest `limit` sample ranks of an unordered stream, in bounded memory.
private struct LowestRanks {
    private let limit: Int
    private let after: SampleRank?
    /// At most twice the limit.
    private var kept: [SampleRank] = []
    /// Nothing behind it is among the first.
    private var bound: SampleRank?

    init(limit: Int, after: SampleRank?) {
        self.limit = limit
        self.after = after
    }

    var sorted: [SampleRank] { Array(kept.sorted().prefix(limit)) }

    mutating func add(_ rank: SampleRank) {
        if let after, !(after < rank) { return }
        if let bound, !(rank < bound) { return }
        kept.append(rank)
        if kept.count == 2 * limit {
            kept = sorted
            bound = kept.last
        }
    }
}
