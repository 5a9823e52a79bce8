// Where a job stands at this node while no slot runs it, and how it leaves these places.

import ClusterModel

/// Places that a job can be taken out of. Its slot is none of them: the end of what runs is always heard.
struct JobHolders: OptionSet, Hashable, Sendable {
    let rawValue: UInt8

    /// The queue's window, its backoff and the lanes beside it; a file on its way here.
    static let queue = JobHolders(rawValue: 1)
    /// The lease of a thief.
    static let lease = JobHolders(rawValue: 2)
    /// The lease of a second run.
    static let speculativeRun = JobHolders(rawValue: 4)
    /// The mark of an attempt that never began.
    static let mark = JobHolders(rawValue: 8)
    /// The jobs of other primaries. One that a slot runs goes on, and counts as lost.
    static let held = JobHolders(rawValue: 16)
}

extension Coordinator {
    /// Takes a job out of places where it stands no longer: it has ended, begins anew, or somebody else has it.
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
