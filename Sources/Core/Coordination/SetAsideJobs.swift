// Pending jobs that this node cannot start now, because it lacks a language, their fallback engine is busy, or the
// origin of their files does not respond. Each unmet requirement has its own lane beside the queue, so that these jobs
// do not block others. Other nodes may still steal them.

import ClusterModel

/// Lanes of jobs beside the queue. Bounded: what a lane has no room for stays in the ledger and is read when it is wanted.
///
/// Whatever is pending of a lane's kind stands in it, or behind its `readTo`.
struct SetAsideJobs: Sendable {
    struct Lane: Sendable {
        /// Sorted by position.
        fileprivate(set) var entries: [QueueEntry] = []
        /// Up to here the ledger was read for the lane; nil: there is no more.
        fileprivate(set) var readTo: QueuePosition?
        let since: Instant
    }

    private(set) var lanes: [JobRequirement: Lane] = [:]
    private var needs: [JobKey: JobRequirement] = [:]

    var isEmpty: Bool { lanes.isEmpty }
    /// The fallback engines that have a lane, sorted.
    var readers: [String] {
        lanes.keys.compactMap { if case .reader(let name) = $0 { name } else { nil } }.sorted()
    }

    func contains(_ key: JobKey) -> Bool { needs[key] != nil }

    /// Returns false when there are too many lanes already.
    mutating func insert(_ entry: QueueEntry, lacking need: JobRequirement, at now: Instant) -> Bool {
        guard needs[entry.key] == nil else { return true }
        guard lanes[need] != nil || lanes.count < Limits.laneCount else { return false }
        var lane = lanes[need] ?? Lane(since: now)
        defer { lanes[need] = lane }
        if let readTo = lane.readTo, entry.position > readTo { return true }
        let index = lane.entries.firstIndex { $0.position > entry.position } ?? lane.entries.endIndex
        lane.entries.insert(entry, at: index)
        needs[entry.key] = need
        if lane.entries.count > Limits.laneEntryCount {
            needs[lane.entries.removeLast().key] = nil
            lane.readTo = lane.entries.last?.position
        }
        return true
    }

    mutating func remove(_ key: JobKey) {
        guard let need = needs.removeValue(forKey: key) else { return }
        lanes[need]?.entries.removeAll { $0.key == key }
        forgetIfEmpty(need)
    }

    private mutating func forgetIfEmpty(_ need: JobRequirement) {
        if let lane = lanes[need], lane.entries.isEmpty, lane.readTo == nil { lanes[need] = nil }
    }

    /// Takes the first suitable entry, lane after lane.
    mutating func take(
        from isWanted: (JobRequirement) -> Bool = { _ in true }, where isSuitable: (QueueEntry) -> Bool
    ) -> QueueEntry? {
        for need in lanes.keys.sorted() where isWanted(need) {
            guard let entry = lanes[need]?.entries.first(where: isSuitable) else { continue }
            remove(entry.key)
            return entry
        }
        return nil
    }

    /// Whether all jobs were taken that the lane of a reader remembers, and the ledger may have more.
    var hasSpentReader: Bool { lanes.contains { if case .reader = $0.key { $0.value.entries.isEmpty } else { false } } }

    /// Gives a lane up: its entries, and whether there are more of its kind in the ledger.
    mutating func release(_ need: JobRequirement) -> (entries: [QueueEntry], isCut: Bool) {
        guard let lane = lanes.removeValue(forKey: need) else { return ([], false) }
        for entry in lane.entries { needs[entry.key] = nil }
        return (lane.entries, lane.readTo != nil)
    }

    mutating func removeAll() {
        lanes = [:]
        needs = [:]
    }

    /// A lane that is running low and has more jobs in the ledger, with the queue position after which to read.
    var wantsRefill: (need: JobRequirement, after: QueuePosition)? {
        for need in lanes.keys.sorted() {
            if let lane = lanes[need], let readTo = lane.readTo, lane.entries.count < Limits.laneEntryCount / 4 {
                return (need, readTo)
            }
        }
        return nil
    }

    /// Takes what was read for a lane: the entries of its kind among the records up to `last`; nil: there are no more.
    mutating func refill(_ need: JobRequirement, _ entries: [QueueEntry], last: QueuePosition?) {
        guard lanes[need] != nil else { return }
        for entry in entries where needs[entry.key] == nil {
            lanes[need]?.entries.append(entry)
            needs[entry.key] = need
        }
        lanes[need]?.readTo = last
        forgetIfEmpty(need)
    }
}
