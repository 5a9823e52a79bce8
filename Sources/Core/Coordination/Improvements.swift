// What is under way for second passes (Coordinator+Improving).

import ClusterModel

/// The end of a job of a second pass, until it is known whether its result is the better one.
struct Improvement: Sendable {
    let slot: SlotIndex
    let assignment: Assignment
    let request: ImproveRequest
    /// Until then somebody is asked; a slot has better things to do than to wait longer.
    let timeout: Instant
    /// When the primary of then is asked again.
    var nextCheck: Instant
    /// This node was the primary, and has decided.
    var isDecided = false
}

/// Ends of jobs of second passes that wait for a decision, and first jobs that this node should have and has not.
struct Improvements: Sendable {
    /// First jobs that are looked for; beyond them all are looked for anew.
    private static let missingFirstCount = 1_024

    /// By the number of the request.
    var byNumber: [UInt64: Improvement] = [:]
    /// Since when jobs are not here of which this node is primary, and that second passes may better.
    private var missingFirsts: [JobKey: Instant] = [:]

    /// Whether something is to be ended at once.
    var hasDecided: Bool { byNumber.values.contains(where: \.isDecided) }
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
