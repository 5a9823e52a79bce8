// Keeps an index of results up to date beside the work, so that whoever asks finds it complete.

import ClusterModel
import NodeSupport
import ServiceLifecycle
import SystemSupport

/// A thread that takes new results into the index, in small steps.
///
/// It reads the ledger as everybody does and never holds up its writer. A search completes the index by itself and waits for
/// at most one step: so the thread has the priority of those that it may keep waiting, not a lower one.
struct SearchIndexer: Service {
    /// Results of one step: some 20 ms.
    private static let stepCount = 100
    /// The pause between polls of an index that is up to date. A commit costs as much as indexing many results.
    private static let interval = Duration.seconds(5)
    /// The pause after an error, such as a full disk.
    private static let retryPause = Duration.seconds(60)

    /// Of the index, in messages.
    var name: String = "search"
    /// Takes up to so many results into the index; returns how many.
    let update: @Sendable (Int) throws(LedgerError) -> Int
    /// Asked before each step; false while the node has better things to do with its disk.
    let mayWork: @Sendable () -> Bool
    /// Takes why results are not in the index, once until it works again.
    let warn: @Sendable (String) -> Void
    private let shutdown = Latch<Void>()

    /// Returns when the group has stopped it and the last step has ended.
    func run() async {
        await withGracefulShutdownHandler {
            await BlockingQueue("\(name)-index").run { self.index() }
        } onGracefulShutdown: { [self] in
            shutdown.set(())
        }
    }

    private func index() {
        var hasFailed = false
        while shutdown.value == nil {
            do throws(LedgerError) {
                // A step that is not full was the last one for now.
                let count = mayWork() ? try update(Self.stepCount) : 0
                hasFailed = false
                if count < Self.stepCount { shutdown.wait(Self.interval) }
            } catch {
                if !hasFailed { warn("new results are not in the \(name) index: \(error.message)") }
                hasFailed = true
                shutdown.wait(Self.retryPause)
            }
        }
    }

}
