// The queue of jobs that this node may start next, and the jobs that are in backoff. Both are bounded windows over the
// ledger's pending records (ARCHITECTURE.md#life-of-a-job).

import ClusterModel

/// A job in the window, with what it takes to run it.
struct QueueEntry: Hashable, Sendable {
    let key: JobKey
    let position: QueuePosition
    /// Language specification.
    let language: String
    let models: Profile.ModelSet
    /// The host or peer from which this node fetches the job's file; nil if the slot opens the file itself.
    let origin: SourceOrigin?
    /// The fallback engine that runs the job; nil if it uses none.
    var reader: String?
    /// See `JobRequirement.support`.
    var support: [JobRequirement] = []
    var source: SourceReference?

    /// The same for all jobs that need the same of a node, apart from their folders.
    var kind: QueueEntry {
        QueueEntry(
            key: JobKey(Bits128(high: 0, low: 0)), position: QueuePosition(priority: 0, sequence: 0),
            language: language, models: models, origin: origin, reader: reader, support: support)
    }
}

/// A sorted window over the pending records: at most 2 × `Limits.queueWindowCount` entries, whatever the backlog.
///
/// Everything pending stands at a position after `cursor` (not read yet) or was read: waiting here, claimed, or deferred.
struct WorkQueue: Sendable {
    private(set) var entries: [QueueEntry] = []
    private var keys: Set<JobKey> = []
    /// The `kind` of every entry, and perhaps of some that have left. There are usually few.
    private(set) var kinds: Set<QueueEntry> = []
    /// Everything up to here has been read from the ledger. Nil before the first read.
    private(set) var cursor: QueuePosition?
    /// Whether the last read reached the end of the pending records.
    private(set) var isExhausted = false
    /// Whether a step has ended its search for work before the ledger did, with slots still open.
    var isCut = false
    /// How often the head was passed over by affinity.
    private var headPasses = 0

    var isEmpty: Bool { entries.isEmpty }
    var count: Int { entries.count }

    func contains(_ key: JobKey) -> Bool { keys.contains(key) }

    /// Whether more should be read from the ledger before entries are taken.
    var wantsRefill: Bool { !isExhausted && entries.count < Limits.queueWindowCount / 2 }

    /// Whether it is empty only because the ledger has not been read to its end.
    var wantsMore: Bool { entries.isEmpty && !isExhausted }

    /// Takes the answer to a read of `limit` records after `cursor`.
    mutating func refill(_ read: [QueueEntry], lastPosition: QueuePosition?, reachedEnd: Bool) {
        for entry in read { insertSorted(entry) }
        if let lastPosition { cursor = lastPosition }
        isExhausted = reachedEnd
    }

    /// A record has become pending, or a deferred or returned one is due.
    mutating func insert(_ entry: QueueEntry) {
        guard let cursor, entry.position <= cursor else {
            isExhausted = false
            return
        }
        insertSorted(entry)
        if entries.count > 2 * Limits.queueWindowCount {
            for dropped in entries[Limits.queueWindowCount...] { keys.remove(dropped.key) }
            entries.removeSubrange(Limits.queueWindowCount...)
            self.cursor = entries.last?.position
            isExhausted = false
        }
    }

    /// Forgets the window: the next read starts from the front.
    mutating func rescan() {
        entries.removeAll(keepingCapacity: true)
        keys.removeAll(keepingCapacity: true)
        kinds = []
        cursor = nil
        isExhausted = false
        headPasses = 0
    }

    mutating func remove(_ key: JobKey) {
        guard keys.remove(key) != nil, let index = entries.firstIndex(where: { $0.key == key }) else { return }
        entries.remove(at: index)
    }

    /// Takes the next suitable entry for a slot: the first with the slot's language and the priority of the first of all,
    /// unless that one has been passed over `Limits.affinityPassCount` times; else the first.
    mutating func take(
        preferring language: String?, where isSuitable: (QueueEntry) -> Bool = { _ in true }
    ) -> QueueEntry? {
        guard let head = entries.firstIndex(where: isSuitable) else { return nil }
        var index = head
        if let language, entries[head].language != language, headPasses < Limits.affinityPassCount,
            let match = entries[head...].firstIndex(where: { $0.language == language && isSuitable($0) }),
            entries[match].position.priority == entries[head].position.priority
        {
            index = match
        }
        headPasses = index == head ? 0 : headPasses + 1
        let entry = entries.remove(at: index)
        keys.remove(entry.key)
        return entry
    }

    mutating func remove(_ removed: Set<JobKey>) {
        guard !removed.isEmpty else { return }
        keys.subtract(removed)
        entries.removeAll { removed.contains($0.key) }
    }

    /// Reduces `kinds` to those of the present entries.
    mutating func forgetFormerKinds() { kinds = Set(entries.lazy.map(\.kind)) }

    private mutating func insertSorted(_ entry: QueueEntry) {
        guard keys.insert(entry.key).inserted else { return }
        if kinds.count > entries.count + Limits.queueWindowCount { forgetFormerKinds() }
        kinds.insert(entry.kind)
        if let last = entries.last, last.position > entry.position {
            var low = 0
            var high = entries.count
            while low < high {
                let middle = (low + high) / 2
                if entries[middle].position < entry.position { low = middle + 1 } else { high = middle }
            }
            entries.insert(entry, at: low)
        } else {
            entries.append(entry)
        }
    }
}

/// Jobs that wait for their backoff, by due time. Bounded: those beyond `Limits.deferredCount` are forgotten here and
/// found again in the ledger when the queue has been read to its end.
struct DeferredJobs: Sendable {
    private typealias Due = (instant: Instant, key: JobKey)

    private struct DeferredJob: Hashable, Sendable {
        let entry: QueueEntry
        let isUnreachable: Bool
        /// The unavailable folder that has its file.
        let folder: SourceOrigin?
    }

    private var byKey: [JobKey: DeferredJob] = [:]
    /// Sorted, latest first, so that the next one is at the end.
    private var order: [Due] = []

    var count: Int { byKey.count }
    /// Whether some were forgotten for lack of room: the ledger is read again when the queue runs empty.
    var hasForgotten = false
    /// Those whose file nobody could read.
    private(set) var unreachableCount = 0
    /// The number of unreachable jobs for each origin or unavailable folder. Origins without any are omitted.
    private(set) var unreachable: [SourceOrigin: Int] = [:]
    var nextDue: Instant? { order.last?.instant }

    func contains(_ key: JobKey) -> Bool { byKey[key] != nil }

    mutating func insert(_ entry: QueueEntry, due: Instant, isUnreachable: Bool = false, folder: SourceOrigin? = nil) {
        guard byKey.count < Limits.deferredCount else {
            hasForgotten = true
            return
        }
        remove(entry.key)
        byKey[entry.key] = DeferredJob(entry: entry, isUnreachable: isUnreachable, folder: folder)
        if isUnreachable { countUnreachable(at: folder ?? entry.origin, 1) }
        let next: Due = (due, entry.key)
        let index = order.firstIndex { $0 < next } ?? order.endIndex
        order.insert(next, at: index)
    }

    mutating func remove(_ key: JobKey) {
        guard forget(key) != nil, let index = order.firstIndex(where: { $0.key == key }) else { return }
        order.remove(at: index)
    }

    /// Those whose time has come, earliest first.
    mutating func takeDue(at now: Instant) -> [QueueEntry] {
        var taken: [QueueEntry] = []
        while let last = order.last, last.instant <= now {
            order.removeLast()
            if let found = forget(last.key) { taken.append(found.entry) }
        }
        return taken
    }

    private mutating func forget(_ key: JobKey) -> DeferredJob? {
        let found = byKey.removeValue(forKey: key)
        if let found, found.isUnreachable { countUnreachable(at: found.folder ?? found.entry.origin, -1) }
        return found
    }

    private mutating func countUnreachable(at origin: SourceOrigin?, _ change: Int) {
        unreachableCount += change
        guard let origin else { return }
        let count = unreachable[origin, default: 0] + change
        unreachable[origin] = count > 0 ? count : nil
    }
}
