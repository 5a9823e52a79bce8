// The thief's state in work stealing: its outstanding request, and what earlier requests revealed
// (Coordinator+Stealing).

import ClusterModel

/// What a thief remembers of its tries.
struct Thief: Sendable {
    struct Asked: Hashable, Sendable {
        let number: UInt64
        let victim: NodeID
        let until: Instant
    }

    var asked: Asked?
    var refusals = 0
    /// The node that granted the latest request, if any did.
    var lastVictim: NodeID?
    /// The job requirements that this node was found to lack. They are checked again at `lackedUntil`.
    var lacked: Set<JobRequirement> = []
    var lackedUntil = Instant.origin
    /// When anybody was last known to have work to do.
    var lastWork: Instant?
    /// The latest grants that were taken: one that arrives twice counts once.
    private var seen: [UInt64] = []
    private static let seenCount = 64

    /// Returns false for a grant that was seen before.
    mutating func note(_ number: UInt64) -> Bool {
        guard !seen.contains(number) else { return false }
        seen.append(number)
        if seen.count > Self.seenCount { seen.removeFirst() }
        return true
    }

    mutating func forget(_ id: NodeID) {
        if asked?.victim == id { asked = nil }
    }
}
