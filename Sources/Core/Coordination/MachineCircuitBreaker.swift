// A circuit breaker for a faulty machine: one that fails jobs which other nodes then finish
// (docs/internals/workers.md#machine-faults).

import ClusterModel

/// Decides when a node that fails jobs which others finish must rest. A resting node takes no jobs, so that it does not
/// waste the first attempt of every job in the cluster.
struct MachineCircuitBreaker: Sendable {
    /// Jobs that other nodes must finish, with no success here in between, before the machine is blamed.
    private static let proofCount: Int = 5
    private static let rememberedCount: Int = 1_000
    private static let shortestRest: Duration = .seconds(10)
    private static let longestRest: Duration = .seconds(300)
    /// How long after a rest the fault is still reported if no job comes that would show whether it persists.
    private static let memory: Duration = .seconds(600)

    /// Jobs that failed here since the latest success, and that no other node has finished yet.
    private var failed: Set<JobKey> = []
    private var proofs: Int = 0
    private var latestFailure: Failure?
    private var latestRest: (length: Duration, end: Instant)?
    /// Whether a rest is due.
    private var isProven: Bool = false

    mutating func noteFailure(_ key: JobKey, _ failure: Failure) {
        if failed.count < Self.rememberedCount { failed.insert(key) }
        latestFailure = failure
        isProven = proofs == Self.proofCount
    }

    /// A job was finished here, which clears the machine.
    mutating func noteSuccess() { if latestFailure != nil { self = MachineCircuitBreaker() } }

    /// A job was finished by any node.
    mutating func noteDone(_ key: JobKey, at now: Instant) {
        guard failed.remove(key) != nil else { return }
        proofs = min(proofs + 1, Self.proofCount)
        if proofs == Self.proofCount, latestRest.map({ now - $0.end >= Self.memory }) ?? true { isProven = true }
    }

    /// Begins a rest if one is due, and returns its end. Each rest without a success since the last is twice as long.
    mutating func beginRest(at now: Instant) -> Instant? {
        defer { isProven = false }
        guard isProven, latestRest.map({ now >= $0.end }) ?? true else { return nil }
        let length: Duration = latestRest.map { min($0.length * 2, Self.longestRest) } ?? Self.shortestRest
        latestRest = (length, now + length)
        // The next rest needs new evidence.
        proofs = Self.proofCount - 1
        return now + length
    }

    /// The latest failure, while the machine is blamed.
    func fault(at now: Instant) -> Failure? {
        latestRest.flatMap { now - $0.end < Self.memory ? latestFailure : nil }
    }
}
