// Flow control for a submission: limits how many of its chunks are in flight
// (docs/internals/coordination.md#submission).
//
// A large window is fast, because many chunks share a commit. But peers must answer within fixed timeouts, and a chunk
// that spends them in a queue ends unanswered or with too few replicas. The window therefore holds as many chunks as
// the cluster admits in about a second.

import ClusterModel

/// The chunks of one submission that were handed to the core and have no answer yet.
package struct SubmissionWindow: Sendable {
    /// A chunk under way.
    package struct Flight: Sendable {
        fileprivate let since: Instant
        /// Chunks that were under way then, with this one.
        fileprivate let count: Int
    }

    /// What an answer should take: a fraction of the time for which a primary waits for copies.
    private static let aim = Duration.seconds(1)

    /// Each chunk costs a call to every primary, so a large cluster always gets enough chunks for this many jobs per node.
    private static let leastJobsPerNode: Int = 100

    private var size = 1
    private var count = 0
    /// Whether the window was full and has not yet emptied enough for the next burst.
    private var isDraining: Bool = false

    package init() {}

    /// Counts one more chunk; nil while an answer has to come first.
    ///
    /// - Parameter nodeCount: the live nodes. On a single one no time runs out.
    package mutating func begin(at now: Instant, nodeCount: Int) -> Flight? {
        let least: Int = nodeCount * Self.leastJobsPerNode / Limits.submissionChunkCount
        let limit: Int = Limits.submissionFlightCount
        let room: Int = nodeCount == 1 ? limit : min(max(size, least), limit)
        // Only chunks that arrive together share calls, so a large cluster gets them in bursts.
        isDraining = count >= room || isDraining && count > room - min(least, room) * 3 / 4
        guard !isDraining else { return nil }
        count += 1
        return Flight(since: now, count: count)
    }

    /// Its answer has come.
    package mutating func end(_ flight: Flight, at now: Instant) {
        count -= 1
        let took = now - flight.since
        if took > Self.aim {
            size = max(1, min(size, Int(Double(flight.count) * (Self.aim / took))))
        } else if size < min(2 * flight.count, Limits.submissionFlightCount) {
            // Only room that was used says that more would do.
            size += 1
        }
    }
}
