// What a victim knows of the jobs that thieves hold, and of those who want some (Coordinator+Leases).

import ClusterModel

/// A victim's note that a thief holds a job.
struct Lease: Hashable, Sendable {
    let thief: NodeID
    let epoch: UInt32
    let attempt: UInt32
    let batch: BatchID
    let grantedAt: Instant
    var expiresAt: Instant
    /// Whether the thief has said that a slot works at it, and since when.
    var runningSince: Instant?
    /// Whether no end is known of too many of its job's attempts (`Coordinator.isSuspect`).
    var isSuspect = false
}

/// Leases of a primary, and those of second runs.
struct Leases: Sendable {
    private(set) var byKey: [JobKey: Lease] = [:]
    var speculativeRuns: [JobKey: Lease] = [:]
    /// Those that have ended and whose jobs have to be looked up in the ledger.
    private var ended: [JobKey: Lease] = [:]

    /// Without backups.
    var count: Int { byKey.count }
    var isEmpty: Bool { byKey.isEmpty && speculativeRuns.isEmpty }

    subscript(key: JobKey) -> Lease? {
        get { byKey[key] }
        set { byKey[key] = newValue }
    }

    /// Ends leases: the jobs can be given to others. Returns those that are not backups, in order.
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
