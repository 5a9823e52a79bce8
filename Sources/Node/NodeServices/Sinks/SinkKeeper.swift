// Closes the sinks of finished batches while nobody waits for them, and remembers which sinks this node has opened and
// closed (BatchSinks+Proof). The nodes take turns by the rule of `Duties`.

import ClusterModel
import Coordination
import Ledger
import Logging
import NodeCore
import NodeEngine
import NodeSupport
import Results
import Synchronization

/// The keeper of one node.
package final class SinkKeeper: Sendable {
    /// What a sink is opened for.
    struct Reasons: Hashable, Sendable {
        let submissions: [SinkSubmission]
        let watches: [Watch]
    }

    /// A batch whose sink may be open. While this value stays the same, a closed sink stays closed.
    struct ClosingCandidate: Hashable, Sendable {
        let found: SinkBatch
        let watches: [Watch]

        var isWatched: Bool { watches.contains(where: \.isRunning) }
    }

    private struct State {
        /// Hashes of `Reasons` and `ClosingCandidate`.
        var opened: [BatchID: Int] = [:]
        var closed: [BatchID: Int] = [:]
        var reconciler = SinkReconciler()
    }

    private static let interval = Duration.seconds(2)

    private let state = Mutex(State())

    func isOpened(_ id: BatchID, for reasons: Reasons) -> Bool { state.withLock { $0.opened[id] } == reasons.hashValue }

    func noteOpened(_ id: BatchID, for reasons: Reasons) {
        state.withLock { state in
            state.opened[id] = reasons.hashValue
            state.closed[id] = nil
        }
    }

    func forget(_ id: BatchID) { state.withLock { ($0.opened[id], $0.closed[id]) = (nil, nil) } }

    func isClosed(_ entry: ClosingCandidate) -> Bool {
        state.withLock { $0.closed[entry.found.batch.id] } == entry.hashValue
    }

    func noteClosed(_ entry: ClosingCandidate) {
        state.withLock { state in
            state.closed[entry.found.batch.id] = entry.hashValue
            if !entry.isWatched { state.opened[entry.found.batch.id] = nil }
        }
    }

    /// See `SinkReconciler.repetitions`.
    func repetitions(of lost: [Record], kept: [JobKey: StoredResult], in batch: BatchID, token: String, isAll: Bool)
        -> [Submission]?
    {
        state.withLock { $0.reconciler.repetitions(of: lost, kept: kept, in: batch, token: token, isAll: isAll) }
    }

    /// Runs until its group stops it.
    package func run(_ sinks: BatchSinks, _ logger: Logger) async {
        await runUntilShutdown { [self] in
            var duties = Duties<ClosingCandidate>(.sink)
            while (try? await Task.sleep(for: Self.interval)) != nil {
                await sinks.indexes.removeUnused()
                guard let alive = sinks.loop.snapshot?.placement.alive,
                    let rank = DutyPolicy.rank(of: sinks.facts.id, for: 0, among: Array(alive)),
                    rank < DutyPolicy.candidateCount,
                    let open = try? await sinks.unclosedSinks().filter({ !$0.found.hasPending })
                else { continue }
                duties.keep(where: Set(open).contains)
                let due: [ClosingCandidate] = open.filter { duties.isTurn($0, rank: rank, at: sinks.loop.now) }
                guard !due.isEmpty else { continue }
                if let obstacle = try? await sinks.closeSinks(due) { logger.debug("\(obstacle)") }
                for entry in due where !isClosed(entry) { duties.fail(entry, at: sinks.loop.now) }
            }
        }
    }
}
