// Decides when a node serves again after its ledger could not be written. A disk with room for only a test write would
// let the node return, and fail again with the next result. Its shards would move each time and be unavailable
// meanwhile, so the pause doubles with each relapse.

import ClusterModel

/// The backoff between a ledger failure and the node's return. After each pause, the shell checks for free space.
package struct LedgerRecovery: Hashable, Sendable {
    package static let shortestPause = Duration.seconds(5)
    package static let longestPause = Duration.seconds(300)
    /// A node that has written for so long since its return begins with the shortest pause again.
    private static let probation = Duration.seconds(60)

    private var pause: Duration?
    private var returnedAt: Instant?

    package init() {}

    /// The ledger cannot be written. Returns when it is tried next.
    package mutating func fail(at now: Instant) -> Instant {
        let isRelapse = returnedAt.map { now - $0 < Self.probation } ?? false
        pause = isRelapse ? min((pause ?? Self.shortestPause) * 2, Self.longestPause) : Self.shortestPause
        returnedAt = nil
        return now + (pause ?? Self.shortestPause)
    }

    /// There was no room yet. Returns when it is tried next: as often as at first, for nothing changes hands.
    package func retry(at now: Instant) -> Instant { now + Self.shortestPause }

    /// There is room: the node serves again.
    package mutating func succeed(at now: Instant) { returnedAt = now }
}
