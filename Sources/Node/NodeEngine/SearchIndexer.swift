// Keeps an index of results up to date beside the work, so that whoever asks finds it complete.

import ClusterModel
import NodeSupport
import ServiceLifecycle
import SystemSupport

/// A thread that takes new results into the index, in small steps.
///
/// It reads the ledger as everybody does and never holds up its writer. A search completes the index by itself and waits for
/// at most one step: so the thread has the priority of those that it may keep waiting, not a lower one.
final class SearchIndexer: Service {
    /// Results of one step: some 20 ms.
    private static let stepCount = 100
    /// The pause between polls of an index that is up to date. A commit costs as much as indexing many results.
    private static let interval = Duration.seconds(5)
    /// The pause after an error, such as a full disk.
    private static let retryPause = Duration.seconds(60)

    private let name: String
    private let shutdown = Latch<Void>()
    private let update: @Sendable (Int) throws(LedgerError) -> Int
    private let mayWork: @Sendable () -> Bool
    private let warn: @Sendable (String) -> Void

    /// - Parameters:
    ///   - name: of the index, in messages.
    ///   - update: takes up to so many results into the index; returns how many.
    ///   - mayWork: asked before each step; false while the node has better things to do with its disk.
    ///   - warn: takes why results are not in the index, once until it works again.
    init(
        of name: String = "search", update: @escaping @Sendable (Int) throws(LedgerError) -> Int,
        mayWork: @escaping @Sendable () -> Bool,
        warn: @escaping @Sendable (String) -> Void
    ) {
        self.name = name
        self.update = update
        self.mayWork = mayWork
        self.warn = warn
    }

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
