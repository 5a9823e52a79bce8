// The replication state for each peer: the outbox cursor, the copies that await receipts, and the queued repairs.
// Coordinator+Replication uses it for flow control and retransmission.

import ClusterModel

/// What is under way to one peer.
struct PeerState: Sendable {
    /// Outbox entries up to here were sent since the last resend.
    var cursor: Int64 = 0
    /// Copies that were sent and have no receipt yet.
    var unanswered = 0
    /// When what has no receipt is sent again.
    var resendAt: Instant?
    /// The number of its latest request for work.
    var lastSteal: UInt64 = 0
    /// Records that the peer lacks, in the order in which that was found; not on disk: if they are lost, the next
    /// comparison finds them again.
    private(set) var repairs: [JobKey] = []
    private var repairKeys: Set<JobKey> = []

    /// Whether more copies have to wait for receipts.
    var isWindowFull: Bool { unanswered >= Limits.replicationWindowCount }

    /// Returns whether there was room.
    mutating func addRepair(_ key: JobKey) -> Bool {
        guard repairs.count < Limits.repairCount else { return false }
        if repairKeys.insert(key).inserted { repairs.append(key) }
        return true
    }

    mutating func takeRepair() -> JobKey? {
        repairs.isEmpty ? nil : repairKeys.remove(repairs.removeFirst())
    }
}

/// What is under way to each peer, and to whom there may be something to send.
struct PeerStates: Sendable {
    private var byID: [NodeID: PeerState] = [:]
    /// Those that have not confirmed everything that was sent.
    private var unanswered: Set<NodeID> = []
    private var pending: Set<NodeID> = []
    /// Whether there may be something for anybody: whoever is owed something has to be looked up in the ledger.
    private(set) var areAllPending = true

    subscript(id: NodeID) -> PeerState? {
        get { byID[id] }
        set {
            byID[id] = newValue
            if newValue?.resendAt != nil { unanswered.insert(id) } else { unanswered.remove(id) }
        }
    }

    /// When something is sent again next.
    var nextResend: Instant? { unanswered.compactMap { byID[$0]?.resendAt }.min() }

    /// There may be something to send to a peer.
    mutating func wake(_ id: NodeID) { pending.insert(id) }

    mutating func wakeAll() { areAllPending = true }

    /// Those to whom there may be something to send, in order; they are woken again for what comes later.
    ///
    /// - Parameter owed: to whom the outbox has something, where `areAllPending`.
    mutating func takePending(owed: [NodeID], at now: Instant) -> [NodeID] {
        defer { pending = [] }
        if areAllPending { pending.formUnion(byID.keys) }
        areAllPending = false
        pending.formUnion(owed)
        for id in unanswered { if let due = byID[id]?.resendAt, due <= now { pending.insert(id) } }
        return pending.sorted()
    }
}
