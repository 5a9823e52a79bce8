// Throughput in pages, as `status` and the dashboard show it.

/// The pages recognised in the last minute, one entry a second at most. Times are seconds since any fixed moment.
struct PageRate: Sendable {
    private struct Entry {
        /// When the earliest of its jobs began, and when the first ended.
        var start: Double
        let end: Double
        var pageCount: Int
    }

    private static let spanSeconds = 60.0
    private var entries: [Entry] = []

    /// A job has ended. Times do not decrease.
    mutating func note(pageCount: Int, taking seconds: Double, at now: Double) {
        entries.removeAll { now - $0.end > Self.spanSeconds }
        guard let last = entries.last, now - last.end < 1 else {
            return entries.append(Entry(start: now - seconds, end: now, pageCount: pageCount))
        }
        entries[entries.count - 1].start = min(last.start, now - seconds)
        entries[entries.count - 1].pageCount += pageCount
    }

    /// Measured from the start of the earliest job that counts, so that idle time before a batch does not lower it.
    func perSecond(at now: Double) -> Double {
        let recent = entries.filter { now - $0.end <= Self.spanSeconds }
        guard let start = recent.map(\.start).min() else { return 0 }
        return Double(recent.reduce(0) { $0 + $1.pageCount }) / min(max(1, now - start), Self.spanSeconds)
    }
}
