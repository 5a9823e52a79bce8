// Removes a job from the coordinator's in-memory structures that can hold it while no slot runs it.

import ClusterModel

/// The coordinator's structures from which a job can be removed. Slots are excluded: they always report an outcome.
struct JobHolders: OptionSet, Hashable, Sendable {
    let rawValue: UInt8

    /// The queue's window, its backoff and the lanes beside it; a file on its way here.
    static let queue = JobHolders(rawValue: 1)
    /// The lease of a thief.
    static let lease = JobHolders(rawValue: 2)
    /// The lease of a speculative run.
    static let speculativeRun = JobHolders(rawValue: 4)
    /// The mark of an attempt that never began.
    static let mark = JobHolders(rawValue: 8)
    /// The jobs of other primaries. One that a slot runs goes on, and counts as lost.
    static let held = JobHolders(rawValue: 16)
}

extension Coordinator {
    /// Removes a job from the given structures, because it has ended, has restarted or is now held by another node.
    mutating func takeOut(_ key: JobKey, of holders: JobHolders) {
        if holders.contains(.queue) {
            queue.remove(key)
            deferred.remove(key)
            setAside.remove(key)
            unsuited.removeLack(key)
            giveUpFetch(key)
        }
        if holders.contains(.lease) { leases[key] = nil }
        if holders.contains(.speculativeRun) { leases.speculativeRuns[key] = nil }
        if holders.contains(.mark) { unusedMarks[key] = nil }
        if holders.contains(.held) { held.lose(key) }
    }
}
