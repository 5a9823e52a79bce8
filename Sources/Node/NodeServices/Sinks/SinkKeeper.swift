// Closes the sinks of finished batches while nobody waits for them, and remembers which sinks this node has opened and
// closed (AdminService+SinkProof). One node of the cluster does the closing: the primary of the first shard.

import ClusterModel
import Coordination
import Ledger
import Logging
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
    struct Unclosed: Hashable, Sendable {
        let found: SinkBatch
        let watches: [Watch]
    }

    private struct State {
        /// Hashes of `Reasons` and `Unclosed`.
        var opened: [BatchID: Int] = [:]
        var closed: [BatchID: Int] = [:]
        /// The token of the opening during which lost results were last repeated.
        var repeated: [BatchID: String] = [:]
    }

    private static let interval = Duration.seconds(2)
    /// Each attempt asks all nodes, so attempts for batches that do not change here become rarer, up to this.
    private static let longestPause = Duration.seconds(60)

    private let state = Mutex(State())

    func isOpened(_ id: BatchID, for reasons: Reasons) -> Bool { state.withLock { $0.opened[id] } == reasons.hashValue }

    func noteOpened(_ id: BatchID, for reasons: Reasons) {
        state.withLock { state in
            state.opened[id] = reasons.hashValue
            state.closed[id] = nil
        }
    }

    func forgetOpening(of id: BatchID) { state.withLock { $0.opened[id] = nil } }

    func isClosed(_ entry: Unclosed) -> Bool { state.withLock { $0.closed[entry.found.batch.id] } == entry.hashValue }

    func noteClosed(_ entry: Unclosed) {
        state.withLock { state in
            state.closed[entry.found.batch.id] = entry.hashValue
            state.opened[entry.found.batch.id] = nil
        }
    }

    /// Whether the results that a sink has lost may be recognised again: once for each opening.
    ///
    /// - Parameter isLast: false if more of the same loss are to follow.
    func mayRepeat(_ id: BatchID, token: String, isLast: Bool) -> Bool {
        state.withLock { state in
            guard state.repeated[id] != token else { return false }
            if isLast { state.repeated[id] = token }
            return true
        }
    }

    /// Runs until its group stops it.
    package func run(_ service: AdminService, _ logger: Logger) async {
        await runUntilShutdown {
            var tried: [Unclosed] = []
            var pause = Self.interval
            var nextTry = ContinuousClock.now
            while (try? await Task.sleep(for: Self.interval)) != nil {
                await service.loop.waiters.wait(atMost: Self.longestPause) { $0.primaryShards.contains(ShardIndex(0)) }
                await service.sinkIndexes.removeUnused()
                guard service.loop.snapshot?.primaryShards.contains(ShardIndex(0)) == true,
                    let due = try? await service.unclosedSinks().filter({ !$0.found.hasPending }), !due.isEmpty,
                    due != tried || ContinuousClock.now >= nextTry
                else { continue }
                pause = due == tried ? min(pause * 2, Self.longestPause) : Self.interval
                tried = due
                if let obstacle = try? await service.closeSinks(due) { logger.debug("\(obstacle)") }
                nextTry = .now + pause
            }
        }
    }

}
