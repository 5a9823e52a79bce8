// The victim's state in work stealing: the leases on jobs that thieves hold, and the steal requests that await an
// answer (Coordinator+Leases).

import ClusterModel

/// A victim's note that a thief holds a job.
struct Lease: Hashable, Sendable {
    let thief: NodeID
    let epoch: UInt32
    let attempt: UInt32
    let batch: BatchID
    var expiresAt: Instant
    /// Whether the thief has said that a slot works at it, and since when.
    var runningSince: Instant?
    /// Whether no end is known of too many of its job's attempts (`Coordinator.isSuspect`).
    var isSuspect = false
}

/// The leases that a primary has granted, including those for speculative runs.
struct Leases: Sendable {
    private(set) var byKey: [JobKey: Lease] = [:]
    /// The leases of speculative runs. Each exists beside the job's original claim or lease.
    var speculativeRuns: [JobKey: Lease] = [:]
    /// Those that have ended and whose jobs have to be looked up in the ledger.
    private var ended: [JobKey: Lease] = [:]

    /// The number of leases, excluding speculative runs.
    var count: Int { byKey.count }
    var isEmpty: Bool { byKey.isEmpty && speculativeRuns.isEmpty }

    subscript(key: JobKey) -> Lease? {
        get { byKey[key] }
        set { byKey[key] = newValue }
    }

    /// Ends the matching leases, so that their jobs can run elsewhere. Returns them by key, without speculative runs.
    @discardableResult
    mutating func end(where isOver: (Lease) -> Bool) -> [(key: JobKey, value: Lease)] {
        speculativeRuns = speculativeRuns.filter { !isOver($0.value) }
        let over = byKey.filter { isOver($0.value) }.inOrder
        for (key, lease) in over {
            byKey[key] = nil
            ended[key] = lease
        }
        return over
    }

    /// Those that have ended since the latest call, in order.
    mutating func takeEnded() -> [(key: JobKey, value: Lease)] {
        defer { ended = [:] }
        return ended.inOrder
    }
}

/// A thief's request that waits for the end of the step, or for a job that a slot was asked to give back.
struct ParkedSteal: Sendable {
    let thief: NodeID
    let request: StealRequest
    let until: Instant
}
