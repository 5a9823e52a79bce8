// When a node whose ledger could not be written serves again. A disk that has room for a trial alone would let it in, and out
// again with the next result: each time its shards change hands, and nobody answers for them meanwhile.

import ClusterModel

/// Growing pauses between a failure of the ledger and the return. The shell looks for real room when a pause is over.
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
