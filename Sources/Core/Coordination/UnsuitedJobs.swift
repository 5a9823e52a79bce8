// Tracks the nodes on which each job has failed, so that its next attempt runs elsewhere (Coordinator+Referrals).

import ClusterModel

/// The nodes that a primary keeps away from each job. It is a bounded cache: a job's record names the latest of them.
struct UnsuitedJobs: Sendable {
    private struct Lack: Hashable, Sendable {
        let node: NodeID
        /// Afterwards that node may have it again: perhaps nobody else has time for it.
        let until: Instant
    }

    private static let count: Int = 10_000

    /// Nodes that lacked a language or a source for a job. No attempt was counted, so the job is left to others only briefly.
    private var lacks: [JobKey: Lack] = [:]
    /// Nodes on which a job has used an attempt, or to which it was referred.
    private(set) var tried: [JobKey: [NodeID]] = [:]
    /// When the first lack is forgotten, or earlier.
    private(set) var nextEnd: Instant?

    /// Whether a node has lately lacked something for a job.
    func isLacking(_ key: JobKey, at node: NodeID, now: Instant) -> Bool {
        guard let lack = lacks[key] else { return false }
        return lack.node == node && now < lack.until
    }

    mutating func noteLack(_ key: JobKey, at node: NodeID, until: Instant) {
        guard lacks.count < Self.count else { return }
        lacks[key] = Lack(node: node, until: until)
        nextEnd = min(nextEnd ?? until, until)
    }

    mutating func removeLack(_ key: JobKey) { lacks[key] = nil }

    /// Forgets the lacks that are old enough.
    mutating func expire(at now: Instant) {
        guard let due = nextEnd, due <= now else { return }
        lacks = lacks.filter { $0.value.until > now }
        nextEnd = lacks.values.map(\.until).min()
    }

    mutating func noteTried(_ key: JobKey, at node: NodeID) {
        guard tried[key].map({ !$0.contains(node) }) ?? (tried.count < Self.count) else { return }
        tried[key, default: []].append(node)
    }

    mutating func forgetTried(_ key: JobKey) { tried[key] = nil }
}
