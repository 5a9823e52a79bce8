// Runs the watches that fall to this node, gives up those that do not, and takes over folders whose node is away
// (docs/guides/watch-folders.md). Looks at the core's snapshot a few times a second.
//
//     stands ──placement──▶ runs ──stopped, removed, placement, drain──▶ stands
//     stands ──origin away, folder seen──▶ (claims it in the catalogue) ──▶ runs

import ClusterModel
import Coordination
import Ledger
import Logging
import NodeEngine
import NodeSupport
import ObjectStorage
import Submission
import Synchronization
import SystemSupport
import Wire

/// The watches of one node.
package final class WatchSupervisor: Sendable {
    private struct Running {
        let watch: Watch
        let runner: any WatchRunner
    }

    private struct State {
        var running: [WatchID: Running] = [:]
        /// Since when the origin of a folder is away, as this node sees it.
        var orphans: [WatchID: ContinuousClock.Instant] = [:]
        /// Those for which the folder is being looked at.
        var looking: Set<WatchID> = []
        /// Why a watch could not be begun.
        var failures: [WatchID: String] = [:]
        var isStopped = false
    }

    private static let lookInterval = Duration.milliseconds(200)
    /// A node takes a folder over after so long, and so much later for each node that comes before it.
    private static let takeOverPatience = Duration.seconds(1)
    private static let takeOverStep = Duration.seconds(2)

    /// How long the node at a place of a ranking waits before it takes over from a node that is gone.
    static func takeOverDelay(place: Int) -> Duration { takeOverPatience + takeOverStep * place }

    /// Listings and repairs, which move between nodes as watches do.
    let tasks: SubmissionTasks
    private let node: NodeID
    private let loop: StepLoop
    private let stores: RemoteStores
    private let logger: Logger
    private let folders = BlockingQueue("watched-folders")
    private let state = Mutex(State())

    package init(node: NodeID, loop: StepLoop, stores: RemoteStores, logger: Logger) {
        self.node = node
        self.loop = loop
        self.stores = stores
        self.logger = logger
        tasks = SubmissionTasks(node: node, loop: loop, logger: logger)
    }

    /// Runs until its group stops it. Others take the watches over when they see that the node goes.
    ///
    /// - Parameter service: takes what the watches find.
    package func run(_ service: AdminService) async {
        tasks.start(service)
        await runUntilShutdown { [self] in
            while !Task.isCancelled {
                look(service)
                do { try await Task.sleep(for: Self.lookInterval) } catch { return }
                guard state.withLock({ $0.running.isEmpty && $0.failures.isEmpty }) else { continue }
                await loop.waiters.wait(atMost: tasks.timeToAudit) { [tasks] snapshot in
                    snapshot.watches.contains(where: \.isRunning) || tasks.needsLook(snapshot)
                }
            }
        }
        tasks.stop()
        let running = state.withLock { state in
            state.isStopped = true
            defer { state.running = [:] }
            return Array(state.running.values)
        }
        for entry in running { entry.runner.stop() }
    }

    /// How the watches go that run here.
    var progress: [Ocr_V1_WatchProgress] {
        let (running, failures) = state.withLock { ($0.running, $0.failures) }
        let failed = failures.map { id, reason in
            var figures = WatchFigures()
            figures.error = reason
            return figures.message(id)
        }
        return (running.map { $0.value.runner.figures.message($0.key) } + failed).sorted { $0.id < $1.id }
    }

    // MARK: Looking

    private func look(_ service: AdminService) {
        guard let snapshot = loop.snapshot else { return }
        tasks.look(snapshot, service)
        let watches = Dictionary(uniqueKeysWithValues: snapshot.watches.map { ($0.id, $0) })
        stopOthers(watches, snapshot.servingNodes)
        for watch in snapshot.watches {
            let role = WatchPlacement.role(of: node, in: watch, serving: snapshot.servingNodes)
            switch role {
            case .runs:
                state.withLock { $0.orphans[watch.id] = nil }
                begin(watch, service)
            case .mayTakeOver(let place): considerTakeOver(watch, place)
            case .stands: state.withLock { $0.orphans[watch.id] = nil }
            }
        }
        state.withLock { state in
            state.orphans = state.orphans.filter { watches[$0.key] != nil }
            state.failures = state.failures.filter { id, _ in
                watches[id].map {
                    WatchPlacement.role(of: node, in: $0, serving: snapshot.servingNodes) == .runs
                } ?? false
            }
        }
    }

    /// Stops what does not fall to this node any more, or was changed.
    private func stopOthers(_ watches: [WatchID: Watch], _ serving: [NodeID]) {
        let ended = state.withLock { state in
            let ended = state.running.filter { id, running in
                guard let watch = watches[id] else { return true }
                return !running.watch.isSameWork(as: watch)
                    || WatchPlacement.role(of: node, in: watch, serving: serving) != .runs
            }
            for id in ended.keys { state.running[id] = nil }
            return ended
        }
        for (id, running) in ended {
            logger.info("watch \(id) stopped on this node [\(running.watch.source.text)]", metadata: ["watch": "\(id)"])
            running.runner.stop()
        }
    }

    private func begin(_ watch: Watch, _ service: AdminService) {
        guard state.withLock({ $0.running[watch.id] == nil && !$0.isStopped }) else { return }
        do throws(SubmissionError) {
            let runner = try makeRunner(watch, service)
            let isKept = state.withLock { state in
                guard !state.isStopped else { return false }
                state.running[watch.id] = Running(watch: watch, runner: runner)
                state.failures[watch.id] = nil
                return true
            }
            guard isKept else { return runner.stop() }
            logger.info(
                "watch \(watch.id) started on this node for batch \(watch.batch) [\(watch.source.text)]",
                metadata: ["watch": "\(watch.id)", "batch": "\(watch.batch.name)"])
        } catch {
            let isNews = state.withLock { state in
                defer { state.failures[watch.id] = error.description }
                return state.failures[watch.id] != error.description
            }
            if isNews {
                logger.warning(
                    "watch \(watch.id) cannot run: \(error) [\(watch.source.text)]",
                    metadata: ["watch": "\(watch.id)", "batch": "\(watch.batch.name)"])
            }
        }
    }

    private func makeRunner(_ watch: Watch, _ service: AdminService) throws(SubmissionError) -> any WatchRunner {
        guard watch.source.isPath else { return try makePrefixRunner(watch, service) }
        return try FolderRunner(
            watch, submit: { await service.submit($0, of: watch) },
            onFolder: { [loop] folder in
                // The folder was made anew: who takes the watch over has to find this one.
                let now = loop.snapshot?.watches.first { $0.id == watch.id }
                if let now, now.folder != folder { loop.post(.claimWatch(now, folder)) }
            })
    }

    private func makePrefixRunner(_ watch: Watch, _ service: AdminService) throws(SubmissionError) -> PrefixRunner {
        guard let prefix = S3Location(watch.source) else {
            throw SubmissionError("\(watch.source.text) is not an s3://bucket/prefix")
        }
        let queue: QueueClient?
        do throws(StoreError) {
            queue = watch.queueURL.isEmpty ? nil : try stores.queue(watch.queueURL)
        } catch {
            throw SubmissionError(error.text)
        }
        let runner = try PrefixRunner(
            watch, lister: StorePrefix(s3: stores.s3, prefix: prefix), queue: queue,
            submit: { await service.submit($0, of: watch) })
        runner.start()
        return runner
    }

    // MARK: Taking over

    private func considerTakeOver(_ watch: Watch, _ place: Int) {
        guard let wanted = watch.folder else { return }
        let patience = Self.takeOverDelay(place: place)
        let isDue = state.withLock { state in
            let since = state.orphans[watch.id] ?? .now
            state.orphans[watch.id] = since
            guard !state.isStopped, .now - since >= patience else { return false }
            return state.looking.insert(watch.id).inserted
        }
        guard isDue else { return }
        Task { [self] in
            // On a file system whose server is away this may take long.
            let found = try? await folders.run { try FolderFacts.identity(of: watch.source.bytes) }
            if let found, found.matches(wanted) { loop.post(.claimWatch(watch, found)) }
            state.withLock { state in
                state.looking.remove(watch.id)
                // Not at each look: the folder may never be seen here.
                state.orphans[watch.id] = .now
            }
        }
    }
}

extension Watch {
    /// Whether a runner of one can go on as that of the other.
    fileprivate func isSameWork(as other: Watch) -> Bool {
        isRunning == other.isRunning && language == other.language && languageRules == other.languageRules
            && priority == other.priority && intervalSeconds == other.intervalSeconds && queueURL == other.queueURL
    }
}
