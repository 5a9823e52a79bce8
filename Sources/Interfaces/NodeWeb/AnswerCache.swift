// A cache of answers for the dashboard. Without it, each of many open dashboards would query the whole cluster.

import ClusterModel
import Synchronization

/// A cache of answers about batches or pages. Each is stored with a count that reveals whether its subject has changed.
final class AnswerCache<Value: Sendable>: Sendable {
    private struct Entry {
        let count: UInt64
        let at: ContinuousClock.Instant
        let value: Value
    }

    /// The maximum age of an answer whose count has changed.
    private static var changedAge: Duration { .seconds(15) }

    /// Answers at once; with one more all are forgotten.
    private let capacity: Int
    /// While the count stays the same, an answer may be so old: as many may have come as went.
    private let age: Duration
    private let entries = Mutex<[String?: Entry]>([:])

    init(lasting age: Duration, capacity: Int = 100) { (self.age, self.capacity) = (age, capacity) }

    /// - Parameter batch: its name, or that of a page; nil: all batches.
    func value(of batch: String?, with count: UInt64, at now: ContinuousClock.Instant) -> Value? {
        entries.withLock { entries in
            guard let entry = entries[batch], now - entry.at < (entry.count == count ? age : Self.changedAge) else {
                return nil
            }
            return entry.value
        }
    }

    func keep(_ value: Value, of batch: String?, with count: UInt64, at now: ContinuousClock.Instant) {
        entries.withLock { entries in
            if entries.count >= capacity { entries = [:] }
            entries[batch] = Entry(count: count, at: now, value: value)
        }
    }

    /// The cached answer, or else the one that `make` gives, which is kept.
    func value(of batch: String?, with count: UInt64, make: () async throws -> Value) async rethrows -> Value {
        if let known = value(of: batch, with: count, at: .now) { return known }
        let made: Value = try await make()
        keep(made, of: batch, with: count, at: .now)
        return made
    }

    func forget() { entries.withLock { $0 = [:] } }
}
