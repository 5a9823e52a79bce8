// What callers of the API have asked of one node, for `/metrics` (docs/reference/http.md#metrics).

import Synchronization

/// Counts from the start of the node on. The number of series is bounded by the operations and their statuses.
package final class APIMeter: Sendable {
    /// The values at one moment.
    struct Counts: Sendable {
        /// By operation, and then by status.
        var requests: [String: [Int: UInt64]] = [:]
        var pages: UInt64 = 0
        var durations: NodeMetrics.Histogram = (buckets: ends.map { ($0, 0) }, sum: 0, count: 0)
        let slots: Int
        /// Parts of files that workers have, or that wait for one.
        fileprivate var parts: Int = 0

        var busySlots: Int { min(parts, slots) }
        var queued: Int { parts - busySlots }
    }

    /// Stands for the status of a request whose caller has gone, as in nginx.
    static let abandoned: Int = 499
    /// Seconds: one line takes a fiftieth of one, and 100 pages on one worker take minutes.
    private static let ends: [Double] = [0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 60, 180]

    private let state: Mutex<Counts>

    /// - Parameter slots: the workers of `POST /v1/ocr`.
    package init(slots: Int) { state = Mutex(Counts(slots: slots)) }

    var counts: Counts { state.withLock { $0 } }

    func note(_ operation: String, status: Int) {
        state.withLock { $0.requests[operation, default: [:]][status, default: 0] += 1 }
    }

    /// Notes a document of `POST /v1/ocr`, and the time from the end of its upload.
    package func noteDocument(pageCount: Int, taking time: Duration) {
        let seconds: Double = time / .seconds(1)
        state.withLock { counts in
            counts.pages += UInt64(pageCount)
            counts.durations.sum += seconds
            counts.durations.count += 1
            for (index, end) in Self.ends.enumerated() where seconds <= end {
                counts.durations.buckets[index].count += 1
            }
        }
    }

    /// Counts a part of a file as queued or running while `work` lasts.
    package func countingPart<Value>(_ work: () async throws -> Value) async rethrows -> Value {
        state.withLock { $0.parts += 1 }
        defer { state.withLock { $0.parts -= 1 } }
        return try await work()
    }
}
