// The coordinator's view of this node's slots, each of which owns one worker process: their assignments, and how long
// their jobs take.

import ClusterModel

/// A slot as the core knows it.
struct Slot: Sendable {
    /// Assignments in the order in which the slot takes them; the first one runs.
    var assignments: [JobKey] = []
    /// Language whose model it has loaded: that of its latest assignment.
    var language: String?
    /// When the running assignment began, as far as the core knows.
    var startedAt: Instant?
    /// Smoothed duration of its jobs; nil before the first has ended.
    var typicalDuration: Duration?
    /// A recall was asked for and has not been answered.
    var recallPending = false
    var interruptPending = false
    /// Whether its job is one of those of which no end is known too often (`Coordinator.isSuspect`).
    var holdsSuspect = false
    /// Whether the slot has a job for a fallback engine. Nothing is queued behind a page that may take minutes.
    var holdsReading = false
    /// Whether its worker cannot start.
    var isClosed = false

    /// How many assignments it may hold: the running one and enough short ones to cover `readAhead`.
    func depth(readAhead: Duration) -> Int {
        guard !holdsSuspect, !holdsReading else { return 1 }
        guard let typical = typicalDuration, typical.nanoseconds > 0 else { return Limits.slotDepth }
        return min(
            Limits.slotDepth + Int(clamping: readAhead.nanoseconds / typical.nanoseconds), Limits.slotDepthCeiling)
    }
}

/// All slots of a node, and what their jobs have taken.
struct Slots: Sendable {
    private(set) var all: [Slot]
    /// Of jobs that have ended here.
    private(set) var durations: [BatchID: DurationHistogram] = [:]
    /// The fallback engine of each job that uses one.
    private var readers: [JobKey: String] = [:]

    init(count: Int) { all = (0..<count).map { _ in Slot() } }

    var count: Int { all.count }
    var idleCount: Int { all.count { $0.assignments.isEmpty } }
    /// Slots that were asked to give a job back and have not answered.
    var recalledCount: Int { all.count(where: \.recallPending) }
    var hasSuspect: Bool { all.contains(where: \.holdsSuspect) }

    /// The fallback engines that have jobs in slots.
    var usedReaders: Set<String> { Set(readers.values) }

    subscript(slot: SlotIndex) -> Slot { all[slot.rawValue] }

    /// The number of a fallback engine's jobs in slots.
    func readingCount(of reader: String) -> Int { readers.values.count { $0 == reader } }

    /// What a job takes in a slot, about; nil before any has ended.
    var typicalDuration: Duration? {
        let known = all.compactMap(\.typicalDuration)
        return known.isEmpty ? nil : known.reduce(.zero, +) / known.count
    }

    /// Lays a job into a slot, behind those that it has.
    mutating func add(_ record: Record, reader: String?, isSuspect: Bool, to slot: SlotIndex, at now: Instant) {
        all[slot.rawValue].assignments.append(record.key)
        all[slot.rawValue].language = record.specification.language
        all[slot.rawValue].holdsSuspect = isSuspect
        if let reader {
            readers[record.key] = reader
            all[slot.rawValue].holdsReading = true
        }
        if all[slot.rawValue].assignments.count == 1 { all[slot.rawValue].startedAt = now }
    }

    /// Takes the assignment out of its slot, if it is there, and learns how long jobs take.
    mutating func remove(_ assignment: Assignment, from slot: SlotIndex, didRun: Bool, at now: Instant) {
        guard all.indices.contains(slot.rawValue) else { return }
        var changed = all[slot.rawValue]
        defer { all[slot.rawValue] = changed }
        changed.recallPending = false
        guard let index = changed.assignments.firstIndex(of: assignment.key) else { return }
        changed.assignments.remove(at: index)
        if index == 0 { changed.interruptPending = false }
        if readers.removeValue(forKey: assignment.key) != nil {
            changed.holdsReading = changed.assignments.contains { readers[$0] != nil }
        }
        if didRun, let startedAt = changed.startedAt {
            let took = now - startedAt
            changed.typicalDuration = ((changed.typicalDuration ?? took) * 7 + took) / 8
            durations[assignment.specification.batch, default: DurationHistogram()].add(took)
        }
        changed.startedAt = changed.assignments.isEmpty ? nil : now
        if changed.assignments.isEmpty { changed.holdsSuspect = false }
    }

    /// Closes these slots and opens the others. Returns the closed ones that are to give an assignment back.
    mutating func close(_ closed: Set<SlotIndex>) -> [SlotIndex] {
        var asked: [SlotIndex] = []
        for index in all.indices {
            all[index].isClosed = closed.contains(SlotIndex(index))
            guard all[index].isClosed, !all[index].assignments.isEmpty, !all[index].recallPending else { continue }
            all[index].recallPending = true
            asked.append(SlotIndex(index))
        }
        return asked
    }

    /// Idle slots that could run a job.
    var readyCount: Int { all.count { $0.assignments.isEmpty && !$0.isClosed } }

    /// Chooses slots with more than one assignment that are to give one back: at most so many.
    mutating func recall(_ count: Int) -> [SlotIndex] {
        var asked: [SlotIndex] = []
        for index in all.indices where asked.count < count {
            guard all[index].assignments.count > 1, !all[index].recallPending else { continue }
            all[index].recallPending = true
            asked.append(SlotIndex(index))
        }
        return asked
    }

    /// Those whose running assignment is to be interrupted, and was not before.
    mutating func interruptAll() -> [SlotIndex] {
        let asked = all.indices.filter { !all[$0].assignments.isEmpty && !all[$0].interruptPending }
        for index in asked { all[index].interruptPending = true }
        return asked.map { SlotIndex($0) }
    }
}
