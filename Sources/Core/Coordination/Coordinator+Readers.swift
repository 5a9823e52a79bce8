// Limits the concurrent jobs of each fallback engine (a *reader* in the code). A job occupies its slot while it waits
// for the engine and while the engine works. A node therefore starts only as many such jobs as the engine handles at
// once, each taking one *turn*, and its other slots run jobs that need no engine.
//
//     (queue) ──no turn──▶ (the reader's lane) ──a turn is free──▶ (a slot)
//
// Stolen jobs wait in `HeldJobs` instead of a lane. A job that has waited gets the next free turn ahead of other jobs,
// provided that a slot remains for jobs that need no engine and nothing of higher priority is queued
// (docs/internals/coordination.md#job-requirements).

import ClusterModel

extension Coordinator {
    /// Whether a reader of this node may get one more job.
    ///
    /// - Parameter fetching: for one whose file has to come first: as many as the reader reads are fetched meanwhile.
    func hasTurn(at reader: String, fetching: Bool) -> Bool {
        let turns = configuration.abilities.turns(at: reader)
        let begun = slots.readingCount(of: reader)
        return fetching ? (begun + fetches.readingCount(of: reader, at: latest)) / 2 < turns : begun < turns
    }

    /// Readers that work and have no turn left.
    func fullReaders(fetching: Bool) -> Set<String> {
        let used = fetching ? slots.usedReaders.union(fetches.usedReaders) : slots.usedReaders
        // Asked several times in each step, mostly where no reader is used.
        guard !used.isEmpty else { return [] }
        return used.filter { configuration.hasReader($0) && !hasTurn(at: $0, fetching: fetching) }
    }

    /// Readers that have all their turns taken, and as many stolen jobs again that wait for one.
    var suppliedReaders: Set<String> {
        fullReaders(fetching: false).filter { held.waitingCount(of: [$0]) >= configuration.abilities.turns(at: $0) }
    }

    /// Whether a slot is left for what needs no reader when one more gets a reader's job. Otherwise all go in their order: else a
    /// reader of many pages at once would keep everything else waiting.
    var leavesSlot: Bool { slots.all.count(where: \.holdsReading) + 1 < slots.count }

    /// What a job has to be to go before all others: one that has waited for a turn which is free now, and that nothing in the
    /// queue outranks. Nil where there is none.
    func waitedTurn(fetching: Bool) -> ((QueueEntry) -> Bool)? {
        guard !setAside.isEmpty, leavesSlot else { return nil }
        let readers = Set(
            setAside.readers.filter { reader in
                let waiting = setAside.lanes[.reader(reader)]?.entries ?? []
                return hasTurn(at: reader, fetching: fetching) && waiting.contains { ($0.origin != nil) == fetching }
            })
        guard !readers.isEmpty else { return nil }
        let goesFirst = precedence
        return { goesFirst($0) && ($0.reader.map(readers.contains) ?? false) }
    }

    /// Whether a job that has a turn goes before the first one of the queue.
    private var precedence: (QueueEntry) -> Bool {
        guard let head = queue.entries.first?.position else { return { _ in true } }
        let jumps = leavesSlot
        return { $0.position < head || jumps && $0.position.priority >= head.priority }
    }

    /// Takes the first suitable job out of the lane of a reader that has a turn for it.
    ///
    /// - Parameter isLast: whether the queue has nothing else to give; otherwise its first job may go before.
    mutating func takeForTurn(isLast: Bool, where isSuitable: (QueueEntry) -> Bool) -> QueueEntry? {
        guard !setAside.isEmpty else { return nil }
        let goesFirst = isLast ? { _ in true } : precedence
        for reader in setAside.readers {
            let (begins, fetches) = (hasTurn(at: reader, fetching: false), hasTurn(at: reader, fetching: true))
            guard begins || fetches else { continue }
            let entry = setAside.take(
                from: { $0 == .reader(reader) },
                where: { ($0.origin == nil ? begins : fetches) && goesFirst($0) && isSuitable($0) })
            if let entry { return entry }
        }
        return nil
    }
}
