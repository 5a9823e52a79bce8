// A worker pool whose images are fetched ahead.

import ClusterModel
import ImageSources
import WorkerPool

/// Tells the prefetcher, and who finds results of the same image, what is handed to slots. What comes back (`onOutcome` of
/// the pool, whatever the outcome) has to be told to both by `NodeSources.ended`.
struct PrefetchingExecutor: SlotExecutor {
    let pool: WorkerPool
    let prefetcher: SourcePrefetcher
    let deduplicator: Deduplicator?
    let fallbackEngines: FallbackEngines
    let faults: MachineFaults
    /// Files that are fetched at the same time.
    let fetchCount: Int
    /// Takes the end of each fetch, from any thread.
    let onFetched: @Sendable (Assignment, Failure?) -> Void

    /// How many files a node with so many slots fetches at the same time.
    static func fetchCount(slots: Int) -> Int {
        min(
            max(slots * Limits.sourceFetchesPerSlot, Limits.sourceFetchCount.lowerBound),
            Limits.sourceFetchCount.upperBound)
    }

    func start() {
        // Beside those for files of other machines some for this one's own: they are opened ahead too.
        prefetcher.start(threadCount: fetchCount + Self.localThreadCount)
        pool.start()
    }

    func stop(deadline: Duration) {
        // Nobody waits for an image any more, and none is fetched for what will not begin.
        prefetcher.stop()
        deduplicator?.stop()
        faults.stop()
        fallbackEngines.stop(after: deadline)
        pool.stop(deadline: deadline)
    }

    func hasten() {
        faults.stop()
        fallbackEngines.stop(after: .zero)
        pool.hasten()
    }

    func reports() -> [SlotStatistics] { pool.statistics() }

    func times() -> SlotTimes? {
        SlotTimes(
            busyNanoseconds: pool.busyNanoseconds, waitingNanoseconds: prefetcher.metrics().waitedNanoseconds)
    }

    func assign(_ assignment: Assignment, to slot: SlotIndex) {
        deduplicator?.expect(assignment)
        prefetcher.expect(assignment)
        pool.assign(assignment, to: slot)
    }

    private static let localThreadCount = 2

    func fetch(_ assignment: Assignment) {
        deduplicator?.expect(assignment)
        prefetcher.expect(assignment) { [onFetched] in onFetched(assignment, $0) }
    }

    func abandon(_ assignment: Assignment) {
        prefetcher.discard(assignment)
        deduplicator?.cancel(assignment)
        deduplicator?.ended(assignment, .returned)
    }

    func recall(from slot: SlotIndex) { pool.recall(from: slot) }

    func interrupt(_ slot: SlotIndex) {
        // A slot that waits for an image hears of nothing else.
        guard let running = pool.interrupt(slot) else { return }
        prefetcher.discard(running)
        deduplicator?.cancel(running)
        fallbackEngines.cancel(running)
    }
}
