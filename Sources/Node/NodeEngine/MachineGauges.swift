// What the workers of a node have done, for `/metrics` and `status`.

import Synchronization

/// Counts what a node does from its start on; cheap enough to count for nobody.
package final class MachineGauges: Sendable {
    private struct Times {
        var counts = [UInt64](repeating: 0, count: ends.count)
        var sum = 0.0
        var count: UInt64 = 0
        var pageCount: UInt64 = 0
        var rate = PageRate()
    }

    /// Seconds: a blank page takes a tenth of one, a newspaper a minute.
    private static let ends = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 60, 180]

    private let times = Mutex(Times())
    private let start = ContinuousClock.now
    private let commits: @Sendable () -> UInt64

    /// - Parameter commits: transactions of the ledger since the start.
    init(commits: @escaping @Sendable () -> UInt64) { self.commits = commits }

    /// A worker has recognised the pages of a job.
    package func note(milliseconds: Int, pageCount: Int) {
        let seconds = Double(milliseconds) / 1_000
        times.withLock { times in
            times.sum += seconds
            times.count += 1
            times.pageCount += UInt64(pageCount)
            times.rate.note(pageCount: pageCount, taking: seconds, at: (.now - start) / .seconds(1))
            if let index = Self.ends.firstIndex(where: { seconds <= $0 }) { times.counts[index] += 1 }
        }
    }

    /// Recognition times as a cumulative histogram.
    package var recognition: (buckets: [(end: Double, count: UInt64)], sum: Double, count: UInt64) {
        let times = times.withLock { $0 }
        var total: UInt64 = 0
        let buckets = zip(Self.ends, times.counts).map { end, count in
            total += count
            return (end: end, count: total)
        }
        return (buckets, times.sum, times.count)
    }

    package var pageCount: UInt64 { times.withLock { $0.pageCount } }

    /// Over the last minute; 0 if no page was recognised in it.
    package var pagesPerSecond: Double { times.withLock { $0.rate.perSecond(at: (.now - start) / .seconds(1)) } }

    package var commitCount: UInt64 { commits() }
}
