// The state of second passes on this node: finished jobs that wait to learn whether their result replaces the first
// one. Coordinator+Improving runs the protocol.

import ClusterModel

/// The end of a job of a second pass, until it is known whether its result is the better one.
struct Improvement: Sendable {
    let slot: SlotIndex
    let assignment: Assignment
    let request: ImproveRequest
    /// When the job stops waiting for a decision and is deferred, so that its slot becomes free.
    let deadline: Instant
    /// When the request is next sent to the current primary of the first job.
    var nextCheck: Instant
    /// This node was the primary, and has decided.
    var isDecided = false
}

/// Ends of jobs of second passes that wait for a decision, and first jobs that this node should have and has not.
struct Improvements: Sendable {
    /// The most missing first jobs that are tracked. At this limit, all are forgotten and their waiting times restart.
    private static let missingFirstCount = 1_024

    /// By the number of the request.
    var byNumber: [UInt64: Improvement] = [:]
    /// Since when jobs are not here of which this node is primary, and that second passes may better.
    private var missingFirsts: [JobKey: Instant] = [:]

    /// Whether something is to be ended at once.
    var hasDecided: Bool { byNumber.values.contains(where: \.isDecided) }
    /// The earliest time at which a request is sent again; nil if none is waiting.
    var nextCheck: Instant? { byNumber.values.map(\.nextCheck).min() }

    /// Since when a first job has been missed.
    mutating func missing(_ key: JobKey, at now: Instant) -> Instant {
        if missingFirsts.count >= Self.missingFirstCount { missingFirsts = [:] }
        let since = missingFirsts[key] ?? now
        missingFirsts[key] = since
        return since
    }

    /// Members have come back, who may have what was missed.
    mutating func forgetMissing() { missingFirsts = [:] }
}
