// Decides which node performs background work that any node could do: watches, listings, repairs, webhooks and sinks.
//
// There is no leader. The nodes rank themselves for a duty. The first acts as soon as it is due, and each further one if it
// is still due some time later. A node that fails backs off. Two nodes may therefore act at once, so every duty is
// idempotent.

package import ClusterModel
internal import Coordination

/// When a node takes a duty over, and when it tries again.
package struct DutyPolicy: Hashable, Sendable {
    /// For work whose owner is known to be gone: watched folders, listings and repairs.
    package static let orphaned = DutyPolicy(
        takeover: .seconds(1), takeoverStep: .seconds(2), backoff: .seconds(1) ... .seconds(30))
    /// For work whose owner may only be slow: delivery to a sink, and its closing.
    package static let sink = DutyPolicy(
        takeover: .seconds(15), takeoverStep: .seconds(15), backoff: .seconds(1) ... .seconds(120))
    package static let webhook = DutyPolicy(
        takeover: .seconds(15), takeoverStep: .seconds(15), backoff: .seconds(2) ... .seconds(600))
    /// The nodes that stand by for a duty without a known owner, the first included.
    package static let candidateCount: Int = 3

    /// How long the node of rank 1 waits, and how much longer each further one.
    private let takeover: Duration
    private let takeoverStep: Duration
    /// The pause after a failure doubles within this range.
    private let backoff: ClosedRange<Duration>

    package init(takeover: Duration, takeoverStep: Duration, backoff: ClosedRange<Duration>) {
        self.takeover = takeover
        self.takeoverStep = takeoverStep
        self.backoff = backoff
    }

    /// A node's rank, from 0, in the order that all nodes derive from a duty's id. Nil if it is not among `nodes`.
    package static func rank(of node: NodeID, for id: UInt64, among nodes: [NodeID]) -> Int? {
        WatchPlacement.ranking(of: WatchID(Bits128(high: id, low: 0)), nodes).firstIndex(of: node)
    }

    fileprivate func delay(rank: Int) -> Duration { rank == 0 ? .zero : takeover + takeoverStep * (rank - 1) }

    fileprivate func pause(after failureCount: Int) -> Duration {
        min(backoff.lowerBound * (1 << min(failureCount - 1, 20)), backoff.upperBound)
    }
}

/// One node's timers for duties of one kind.
package struct Duties<Key: Hashable & Sendable>: Sendable {
    private struct Entry {
        /// When this node first saw the duty as due.
        var since: Instant
        var nextTry: Instant
        var failureCount: Int = 0
        var isRunning: Bool = false
    }

    private let policy: DutyPolicy
    private var entries: [Key: Entry] = [:]

    package init(_ policy: DutyPolicy) { self.policy = policy }

    package var isEmpty: Bool { entries.isEmpty }

    /// Notes that a duty is due, and returns whether it is this node's turn.
    ///
    /// - Parameters:
    ///   - rank: 0 for the owner.
    ///   - grace: how long even the owner waits.
    package mutating func isTurn(_ key: Key, rank: Int = 0, grace: Duration = .zero, at now: Instant) -> Bool {
        let entry: Entry = entries[key] ?? Entry(since: now, nextTry: now)
        entries[key] = entry
        return !entry.isRunning && now >= entry.nextTry && now - entry.since >= grace + policy.delay(rank: rank)
    }

    /// The same; if it is this node's turn, the duty runs until `succeed` or `fail`.
    package mutating func begin(_ key: Key, rank: Int = 0, grace: Duration = .zero, at now: Instant) -> Bool {
        guard isTurn(key, rank: rank, grace: grace, at: now) else { return false }
        entries[key]?.isRunning = true
        return true
    }

    /// Notes that the duty was done, here or elsewhere. If it becomes due again, the wait restarts.
    package mutating func succeed(_ key: Key) { entries[key] = nil }

    /// This node could not do it, and backs off.
    package mutating func fail(_ key: Key, at now: Instant) {
        var entry: Entry = entries[key] ?? Entry(since: now, nextTry: now)
        entry.failureCount += 1
        (entry.nextTry, entry.isRunning) = (now + policy.pause(after: entry.failureCount), false)
        entries[key] = entry
    }

    /// Forgets the duties that are no longer due, unless they are running.
    package mutating func keep(where isDue: (Key) -> Bool) {
        entries = entries.filter { $0.value.isRunning || isDue($0.key) }
    }

    /// For how long a duty has been due.
    package func age(of key: Key, at now: Instant) -> Duration { entries[key].map { now - $0.since } ?? .zero }

    package func runningCount(where isCounted: (Key) -> Bool) -> Int {
        entries.count { $0.value.isRunning && isCounted($0.key) }
    }
}
