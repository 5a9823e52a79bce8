// Images ahead of their jobs, so that a slot does not wait for the network.
//
//     queued ──thread──▶ fetching ──arrived──▶ ready ──open──▶ (the slot's)
//       ▲ │                 │  │                 │ │
//       │ └── open: the slot's thread fetches    │ │
//       └──────────── room for another ──────────┘ │
//     discard: from every state ──────────────────▶ gone, from ready ──▶ kept ──the job again──▶ ready
//
// Invariants:
// - an assignment is fetched by one thread at a time, and what arrived is not fetched again unless it had to make room
//   for an image for which a slot waits; what is kept makes room for every other one;
// - the memory held by what was fetched and not closed yet is within the budget, or is one image alone.
//
// Jobs that are parts of one file share what was fetched for one of them, as long as anybody holds it; while it is being
// fetched for one, the others wait for that.
//
// What slots wait for is never behind what nobody waits for, neither for a thread (the slot's own fetches) nor for memory:
// so no order of arrivals can lock slots and budget against each other.

package import ClusterModel
import Dispatch
import Synchronization
internal import SystemSupport

/// Counters of a `SourcePrefetcher` since it started, and the memory that it holds.
package struct PrefetchStatistics: Hashable, Sendable {
    /// Images that were there when their slot asked, and those that it had to wait for.
    package var hits = 0
    package var waits = 0
    /// Time that slots waited, in nanoseconds, those included that wait now.
    package var waitedNanoseconds: Int64 = 0
    /// Bytes that came from other nodes, stores and web servers, and how many images they were.
    package var fetchedBytes: Int64 = 0
    package var fetchedCount = 0
    /// Images that were in memory already, for another part of the same file.
    package var sharedCount = 0
    /// Images that were still there from an assignment that had been given back.
    package var keptCount = 0
    /// Images given up again to make room for one that a slot waited for.
    package var evictedCount = 0
    /// Memory held now, and at most so far.
    package var heldBytes = 0
    package var peakHeldBytes = 0

    package init() {}
}

/// `@unchecked Sendable`: everything mutable is touched only between `lock` and `unlock` of `condition`.
package final class SourcePrefetcher: @unchecked Sendable {
    private enum Phase {
        case queued
        /// `isAwaited`: a slot stands still for it.
        case fetching(isAwaited: Bool)
        case ready(Result<ResolvedSource, Failure>, isAwaited: Bool)

        var isQueued: Bool { if case .queued = self { true } else { false } }
        var isFetching: Bool { if case .fetching = self { true } else { false } }
        var source: ResolvedSource? { if case .ready(.success(let source), _) = self { source } else { nil } }
    }

    private struct WeakSource {
        weak var source: ResolvedSource?
    }

    private struct Entry {
        let assignment: Assignment
        let ticket: FetchTicket
        var phase: Phase
        /// Told once when the file is here, or why it is not.
        var onEnd: (@Sendable (Failure?) -> Void)?
    }

    private let resolver: SourceResolver
    private let budget: MemoryBudget
    private let aheadLimit: Int
    private let prepare: Preparation?
    private let condition = MonotonicCondition()
    private var entries: [JobEpoch: Entry] = [:]
    /// Entries that are queued, by age; those that were taken meanwhile are passed over.
    private var queue: [JobEpoch] = []
    /// Entries that threads fetch or have fetched ahead.
    private var aheadCount = 0
    private var lastSequence: UInt64 = 0
    /// Files in memory, those included that slots have taken.
    private var files: [SourceFile: WeakSource] = [:]
    /// Files that are being fetched, and for whom.
    private var fetching: [SourceFile: FetchTicket] = [:]
    /// Of assignments that were given back with their images ready.
    private var kept: KeptSources
    private let now: @Sendable () -> UInt64
    private var statistics = PrefetchStatistics()
    /// Slots that wait now, and the sum of the times at which they began to.
    private var waitingCount = 0
    private var waitingSince: UInt64 = 0
    private var isStopped = false
    private let threads = DispatchGroup()
    /// Threads without work wait here instead of on `condition`, so that a change wakes one of them and not all.
    private let idleThreads = DispatchSemaphore(value: 0)
    private var idleCount: Int = 0

    /// What is done with an image as soon as its bytes are here, before its slot gets it: on a thread that fetches, or on
    /// the slot's where the slot fetches for itself. May block, but ends soon after the cancellation.
    package typealias Preparation = @Sendable (Assignment, ResolvedSource, SourceCancellation) -> Void

    /// - Parameters:
    ///   - budgetBytes: memory for images from other nodes. A larger one comes alone.
    ///   - aheadLimit: images that are open ahead of their jobs, those of this machine included.
    ///   - now: nanoseconds of a clock that does not go back.
    package init(
        _ resolver: SourceResolver, budgetBytes: Int, aheadLimit: Int = Limits.prefetchedSourceCount,
        prepare: Preparation? = nil,
        now: @escaping @Sendable () -> UInt64 = { DispatchTime.now().uptimeNanoseconds }
    ) {
        self.now = now
        kept = KeptSources(limit: aheadLimit)
        self.resolver = resolver
        self.prepare = prepare
        self.aheadLimit = aheadLimit
        budget = MemoryBudget(limit: budgetBytes)
    }

    /// Starts threads that fetch ahead. Once. Without them every slot fetches for itself.
    package func start(threadCount: Int = Limits.sourceFetchCount.lowerBound) {
        for _ in 0..<threadCount {
            threads.enter()
            OSThread.start("prefetch") { [self] in
                run()
                threads.leave()
            }
        }
    }

    /// Ends all fetches: whoever waits is answered at once, and so is everybody who asks later. Waits for the threads.
    package func stop() {
        condition.lock()
        isStopped = true
        let ended = entries.values.sorted { $0.ticket.sequence < $1.ticket.sequence }
        for entry in ended where !entry.phase.isFetching { entries[JobEpoch(entry.assignment)] = nil }
        queue = []
        kept.removeAll()
        announceChange()
        condition.unlock()
        for entry in ended { entry.ticket.cancellation.cancel() }
        threads.wait()
    }

    /// Returns the prefetcher's statistics, including waits in progress and the memory held now. Drops expired images
    /// first.
    package func metrics() -> PrefetchStatistics {
        condition.withLock { kept.removeExpired(at: self.now()) }
        let memory = budget.metrics
        condition.lock()
        defer { condition.unlock() }
        var metrics = statistics
        let now = now()
        metrics.waitedNanoseconds += Int64(clamping: now &* UInt64(waitingCount) &- waitingSince)
        metrics.heldBytes = memory.held
        metrics.peakHeldBytes = memory.peak
        return metrics
    }

    /// The number of images that are prefetched, or being prefetched, for assignments that have not taken them yet.
    var prefetchingCount: Int { condition.withLock { aheadCount } }

    /// The number of prefetched images that are ready for assignments that have not taken them yet.
    var readyCount: Int {
        condition.withLock { entries.values.count { if case .ready = $0.phase { true } else { false } } }
    }

    // MARK: What slots are given

    /// An assignment will run here. Returns at once.
    ///
    /// - Parameter onEnd: called once, on a thread that fetches, when its file is here, or with the reason why it is not; not
    ///   after `discard` or `stop`.
    package func expect(_ assignment: Assignment, onEnd: (@Sendable (Failure?) -> Void)? = nil) {
        condition.lock()
        let name = JobEpoch(assignment)
        if let known = entries[name], let onEnd {
            // Expected before, by somebody who does not ask any more.
            if case .ready(let result, _) = known.phase {
                condition.unlock()
                return onEnd(result.failure)
            }
            entries[name]?.onEnd = onEnd
        }
        defer { condition.unlock() }
        guard !isStopped, entries[name] == nil else { return }
        entries[name] = Entry(assignment: assignment, ticket: nextTicket(), phase: .queued, onEnd: onEnd)
        queue.append(name)
        announceChange()
    }

    /// An assignment was given back, or has ended: a fetch under way is cancelled, and what was fetched for it is kept for
    /// a while, as long as nothing else needs the memory: the job may come again, to another slot.
    package func discard(_ assignment: Assignment) {
        condition.lock()
        let entry = entries.removeValue(forKey: JobEpoch(assignment))
        if let entry, !entry.phase.isQueued { aheadCount -= 1 }
        var isKept = false
        if !isStopped, let source = entry?.phase.source, source.memoryByteCount > 0,
            let file = SourceFile(assignment.specification)
        {
            isKept = true
            kept.keep(source, of: file, until: now() + Limits.keptSourceNanoseconds)
        }
        announceChange()
        condition.unlock()
        entry?.ticket.cancellation.cancel()
        // Whoever waits for memory can have this now.
        if isKept { budget.wake() }
    }

    /// The source of an assignment that a slot takes up now: what was fetched ahead, or is being fetched, or is fetched
    /// here. Blocks; call it on the slot's thread. Once for each time that the job is taken up.
    package func open(_ assignment: Assignment) -> Result<ResolvedSource, Failure> {
        let start = now()
        let name = JobEpoch(assignment)
        condition.lock()
        guard !isStopped else {
            condition.unlock()
            return .failure(Self.stopped)
        }
        if let entry = entries[name], case .ready(let result, _) = entry.phase {
            statistics.hits += 1
            remove(name)
            condition.unlock()
            return result
        }
        statistics.waits += 1
        waitingCount += 1
        waitingSince &+= start
        defer { noteWait(since: start) }
        if let entry = entries[name], entry.phase.isFetching {
            entries[name]?.phase = .fetching(isAwaited: true)
            // It may stand behind the fetch of another part, which is in a hurry from now on.
            announceChange()
            condition.unlock()
            budget.hurry(entry.ticket)
            return awaitFetch(name, entry.ticket)
        }
        let ticket = entries[name]?.ticket ?? nextTicket()
        entries[name] = Entry(assignment: assignment, ticket: ticket, phase: .fetching(isAwaited: true))
        aheadCount += 1
        condition.unlock()
        budget.hurry(ticket)
        let result = fetch(assignment, ticket)
        budget.forget(ticket)
        condition.lock()
        if let entry = entries[name], entry.ticket === ticket { remove(name) }
        defer { condition.unlock() }
        // Also what arrived in spite of the stop: everybody who asked hears the same.
        return isStopped ? .failure(Self.stopped) : result
    }

    static let stopped = Failure(.sourceUnreachable, "the node stopped before the job's file had arrived")

    private func awaitFetch(_ name: JobEpoch, _ ticket: FetchTicket) -> Result<ResolvedSource, Failure> {
        condition.lock()
        defer {
            condition.unlock()
            budget.forget(ticket)
        }
        while !isStopped, let entry = entries[name], entry.ticket === ticket {
            if case .ready(let result, _) = entry.phase {
                remove(name)
                return result
            }
            condition.wait()
        }
        return .failure(isStopped ? Self.stopped : SourceResolver.cancelled)
    }

    private func noteWait(since start: UInt64) {
        condition.lock()
        waitingCount -= 1
        waitingSince &-= start
        statistics.waitedNanoseconds += Int64(clamping: now() - start)
        condition.unlock()
    }

    /// Removes an entry that is not queued. Under the lock.
    private func remove(_ name: JobEpoch) {
        entries[name] = nil
        aheadCount -= 1
        announceChange()
    }

    /// Under the lock.
    private func nextTicket() -> FetchTicket {
        lastSequence += 1
        return FetchTicket(sequence: lastSequence)
    }

    // MARK: Fetching

    private func run() {
        while let (name, entry) = takeQueued() {
            let result = fetch(entry.assignment, entry.ticket)
            if case .success(let source) = result { source.readAhead() }
            var onEnd: (@Sendable (Failure?) -> Void)?
            condition.lock()
            if let current = entries[name], current.ticket === entry.ticket {
                onEnd = current.onEnd
                entries[name]?.onEnd = nil
                switch (current.phase, result) {
                // An attempt of its own when the slot comes: what is not reachable now may be so then.
                case (.fetching(isAwaited: false), .failure): remove(name)
                case (.fetching(let isAwaited), _): entries[name]?.phase = .ready(result, isAwaited: isAwaited)
                case (.queued, _), (.ready, _): break
                }
            }
            announceChange()
            condition.unlock()
            budget.wake()
            onEnd?(result.failure)
        }
    }

    /// The oldest queued entry, taken; nil when the prefetcher stops.
    private func takeQueued() -> (JobEpoch, Entry)? {
        condition.lock()
        defer { condition.unlock() }
        while !isStopped {
            // What was discarded or opened meanwhile.
            while let name = queue.first, !(entries[name]?.phase.isQueued ?? false) { queue.removeFirst() }
            if let name = queue.first, let entry = entries[name], aheadCount < aheadLimit {
                queue.removeFirst()
                entries[name]?.phase = .fetching(isAwaited: false)
                aheadCount += 1
                wakeThread()
                return (name, entry)
            }
            idleCount += 1
            condition.unlock()
            idleThreads.wait()
            condition.lock()
        }
        wakeThread()
        return nil
    }

    /// Under the lock.
    private func announceChange() {
        condition.broadcast()
        wakeThread()
    }

    /// Wakes an idle thread if there is something for it to do; that one wakes the next. Under the lock.
    private func wakeThread() {
        guard idleCount > 0, isStopped || (!queue.isEmpty && aheadCount < aheadLimit) else { return }
        idleCount -= 1
        idleThreads.signal()
    }

    private func fetch(_ assignment: Assignment, _ ticket: FetchTicket) -> Result<ResolvedSource, Failure> {
        fetchImage(assignment, ticket).flatMap {
            resolver.addExistingOCR(to: $0, for: assignment, cancellation: ticket.cancellation)
        }
    }

    private func fetchImage(_ assignment: Assignment, _ ticket: FetchTicket) -> Result<ResolvedSource, Failure> {
        let file = SourceFile(assignment.specification)
        if let file, let shared = takeTurn(JobEpoch(assignment), ticket, at: file) {
            if case .success(let source) = shared { prepare?(assignment, source, ticket.cancellation) }
            return shared
        }
        let result = resolve(assignment, ticket)
        guard let file else { return result }
        condition.lock()
        fetching[file] = nil
        files = files.filter { $0.value.source != nil }
        if case .success(let source) = result, source.memoryByteCount > 0 { files[file] = WeakSource(source: source) }
        announceChange()
        condition.unlock()
        budget.forget(ticket)
        return result
    }

    /// Waits until nobody else fetches the file. Nil when it is this one's turn to do so, which it is then noted for.
    private func takeTurn(
        _ name: JobEpoch, _ ticket: FetchTicket, at file: SourceFile
    ) -> Result<ResolvedSource, Failure>? {
        condition.lock()
        defer { condition.unlock() }
        while true {
            guard !isStopped, let entry = entries[name], entry.ticket === ticket else {
                return .failure(isStopped ? Self.stopped : SourceResolver.cancelled)
            }
            kept.removeExpired(at: now())
            if let source = kept.take(file) {
                statistics.keptCount += 1
                return .success(source)
            }
            if let source = files[file]?.source {
                statistics.sharedCount += 1
                return .success(source)
            }
            guard let other = fetching[file] else {
                fetching[file] = ticket
                return nil
            }
            if case .fetching(isAwaited: true) = entry.phase { budget.hurry(other) }
            condition.wait()
        }
    }

    private func resolve(_ assignment: Assignment, _ ticket: FetchTicket) -> Result<ResolvedSource, Failure> {
        let result = resolver.resolve(
            assignment.key, assignment.specification, cancellation: ticket.cancellation,
            grant: { budget.grant($0, to: ticket) { makeRoom($0, isAwaited: $1) } })
        guard case .success(let source) = result else { return result }
        if source.way.isFetched {
            condition.lock()
            statistics.fetchedCount += 1
            statistics.fetchedBytes += source.byteCount
            condition.unlock()
        }
        prepare?(assignment, source, ticket.cancellation)
        return result
    }

    /// Drops what is kept, the oldest first, until so many bytes are free; then, for a slot that waits, puts images that
    /// arrived and that nobody waits for back into the queue, the youngest first.
    private func makeRoom(_ byteCount: Int, isAwaited: Bool) {
        condition.lock()
        let freed = kept.remove(byteCount: byteCount) { source in entries.values.contains { $0.phase.source === source }
        }
        condition.unlock()
        guard isAwaited, freed < byteCount else { return }
        let names = giveUp(byteCount - freed)
        // Only now, with the last reference gone: a thread would find the files still there, and keep them.
        condition.lock()
        queue.insert(contentsOf: names.reversed(), at: 0)
        announceChange()
        condition.unlock()
    }

    /// Drops images of so many bytes; answers whose they were, the youngest first.
    private func giveUp(_ byteCount: Int) -> [JobEpoch] {
        var names: [JobEpoch] = []
        condition.lock()
        defer { condition.unlock() }
        let youngest = entries.sorted { $0.value.ticket.sequence > $1.value.ticket.sequence }
        var missing = byteCount
        for (name, entry) in youngest where missing > 0 {
            guard case .ready(.success(let source), isAwaited: false) = entry.phase, source.memoryByteCount > 0
            else { continue }
            // Memory that parts share is free when the last of them has been put back.
            let isShared = entries.contains { $0.key != name && $0.value.phase.source === source }
            if !isShared { missing -= source.memoryByteCount }
            // `youngest` holds the file until this returns.
            entries[name]?.phase = .queued
            names.append(name)
            aheadCount -= 1
            statistics.evictedCount += 1
        }
        return names
    }
}

extension Result {
    fileprivate var failure: Failure? { if case .failure(let failure) = self { failure } else { nil } }
}
