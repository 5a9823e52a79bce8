// Runs the watches that fall to this node, gives up those that do not, and takes over folders whose node is away
// (docs/guides/watch-folders.md). Polls the core's snapshot a few times a second.
//
//     stands ──placement──▶ runs ──stopped, removed, placement, drain──▶ stands
//     stands ──origin away, folder seen──▶ (claims it in the catalogue) ──▶ runs

import ClusterModel
import Coordination
import Logging
import NodeCore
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
        let recorder: WatchRecorder
        /// The latest request for a scan during which the watch does not count as caught up.
        var awaitedRescan: Int = 0
    }

    private struct State {
        var running: [WatchID: Running] = [:]
        /// The runners of this node's folders that have stopped because the node does not serve, or their options changed.
        var suspended: [WatchID: FolderRunner] = [:]
        /// The folders whose origin is away, and the watches that fall to this node and do not run yet.
        var orphans = Duties<WatchID>(.orphaned)
        var starts = Duties<WatchID>(.orphaned)
        /// Why a watch could not be begun.
        var failures: [WatchID: String] = [:]
        var isStopped = false
    }

    private static let pollInterval = Duration.milliseconds(200)
    /// Listings and repairs, which move between nodes as watches do.
    let tasks: SubmissionTasks
    /// The uploads that this node is receiving, which it reports with its watches.
    let uploads: OpenStreams = OpenStreams(.upload)
    /// Likewise the commands `submit --watch -` that are connected to it.
    let liveInputs: OpenStreams = OpenStreams(.liveInput)
    private let node: NodeID
    private let loop: StepLoop
    private let stores: RemoteStores
    private let logger: Logger
    private let folders = BlockingQueue("watched-folders")
    private let state = Mutex(State())

    init(_ engine: NodeEngine) {
        (node, loop, stores, logger) = (engine.facts.id, engine.loop, engine.options.stores, engine.logger)
        tasks = SubmissionTasks(engine)
    }

    /// Runs until its group stops it. Others take the watches over when they see that the node goes.
    ///
    /// - Parameter admissions: takes what the watches find.
    package func run(_ admissions: Admissions) async {
        tasks.start(admissions)
        await runUntilShutdown { [self] in
            while !Task.isCancelled {
                poll(admissions)
                do { try await Task.sleep(for: Self.pollInterval) } catch { return }
                guard state.withLock({ $0.running.isEmpty && $0.failures.isEmpty }) else { continue }
                await loop.waiters.wait(atMost: tasks.timeToAudit) { [tasks] snapshot in
                    snapshot.watches.contains(where: \.isRunning) || tasks.needsPoll(snapshot)
                }
            }
        }
        tasks.stop()
        let running = state.withLock { state in
            state.isStopped = true
            defer { state.running = [:] }
            for (id, running) in state.running { state.suspended[id] = running.runner as? FolderRunner }
            return Array(state.running.values)
        }
        for entry in running { entry.runner.stop() }
    }

    /// How the watches go that run here.
    var progress: [Ocr_V1_WatchProgress] {
        let (running, failures) = state.withLock { ($0.running, $0.failures) }
        let failed = failures.map { id, reason in
            var metrics = WatchMetrics()
            metrics.error = reason
            return metrics.message(id)
        }
        return
            (running.map { $0.value.runner.metrics.message($0.key, awaiting: $0.value.awaitedRescan) } + failed
            + uploads.progress + liveInputs.progress)
            .sorted {
                $0.id < $1.id
            }
    }

    // MARK: Last scans

    /// Has some of the watches that run here scan their sources again.
    func rescan(_ request: Ocr_V1_ReportRequest) async throws {
        for (id, running) in state.withLock({ $0.running }) where request.rescan.contains(id.description) {
            guard !request.isQuietRescan else {
                running.runner.rescan(offersAll: false)
                continue
            }
            running.runner.rescan(
                offersAll: try await running.recorder.haveOthersSubmitted(checksSink: !request.defersSinkCheck))
            let ticket: Int = running.runner.metrics.requestedRescan
            state.withLock {
                if $0.running[id]?.recorder === running.recorder { $0.running[id]?.awaitedRescan = ticket }
            }
        }
    }

    /// The running watches of folders for which this node is responsible.
    var ownFolders: [Watch] { (loop.snapshot?.watches ?? []).filter(isOwnFolder) }

    private func isOwnFolder(_ watch: Watch) -> Bool { watch.isRunning && watch.source.isPath && watch.origin == node }

    /// For a node that is exiting: ends its folder watches, and finds out whether files have arrived that they did not submit.
    func verifyFolders(within timeout: Duration) async -> Finding {
        for watch in ownFolders {
            let runner: FolderRunner? = state.withLock {
                $0.running[watch.id]?.runner as? FolderRunner ?? $0.suspended[watch.id]
            }
            let isSafe: Bool? = try? await withTimeout(timeout) { [folders] in
                await folders.run { FolderFacts.isOnNetwork(watch.source.bytes) || runner?.stopAndVerify() == true }
            }
            guard let isSafe else {
                return .unknown("\(watch.source.text) could not be scanned in time; stop its watch before a drain")
            }
            if !isSafe {
                return .unknown("the watch of \(watch.source.text) had files to submit, which may exist only here")
            }
        }
        return .proved("its watches have submitted every file")
    }

    /// For a drain that is about to end: records which watches of local folders have submitted every file, so that they can
    /// be stopped without this node.
    func recordLastScans(_ own: NodeAnswers) async throws {
        guard let snapshot = loop.snapshot else { return }
        stopOthers(snapshot)
        for watch in ownFolders {
            guard let runner = state.withLock({ $0.suspended[watch.id] }) else { continue }
            let isWhole: Bool = await folders.run {
                !FolderFacts.isOnNetwork(watch.source.bytes) && runner.stopAndVerify()
            }
            let records = WatchRecords(watch, among: snapshot.watches)
            let stored: SubmissionRecord? = try await own.changes.inventory(of: watch.batch).submissions[records.id]
            guard isWhole != records.isDrained(stored, serving: snapshot.servingNodes) else { continue }
            var record: SubmissionRecord = records.nextRun(after: stored, owner: node, boot: own.facts.boot)
            record.state = isWhole ? .finished : .open
            record.position.drained = isWhole
            try await own.changes.announce(record, in: watch.batch)
        }
    }

    // MARK: Polling

    private func poll(_ admissions: Admissions) {
        guard let snapshot = loop.snapshot else { return }
        tasks.poll(snapshot, admissions)
        let watches = Dictionary(uniqueKeysWithValues: snapshot.watches.map { ($0.id, $0) })
        stopOthers(snapshot)
        var orphaned: Set<WatchID> = []
        for watch in snapshot.watches {
            let role = WatchPlacement.role(of: node, in: watch, serving: snapshot.servingNodes)
            switch role {
            case .runs: begin(watch, admissions)
            case .mayTakeOver(let rank):
                orphaned.insert(watch.id)
                considerTakeOver(watch, rank)
            case .stands: break
            }
        }
        for running in state.withLock({ Array($0.running.values) }) { running.recorder.poll(running.runner) }
        state.withLock { state in
            state.orphans.keep(where: orphaned.contains)
            state.failures = state.failures.filter { id, _ in
                watches[id].map {
                    WatchPlacement.role(of: node, in: $0, serving: snapshot.servingNodes) == .runs
                } ?? false
            }
            state.starts.keep { [failures = state.failures] in failures[$0] != nil }
        }
    }

    /// Stops what does not fall to this node any more, or was changed.
    private func stopOthers(_ snapshot: CoordinatorSnapshot) {
        let watches = Dictionary(uniqueKeysWithValues: snapshot.watches.map { ($0.id, $0) })
        let ended = state.withLock { state in
            let ended = state.running.filter { id, running in
                guard let watch = watches[id] else { return true }
                return !running.watch.isSameWork(as: watch)
                    || WatchPlacement.role(of: node, in: watch, serving: snapshot.servingNodes) != .runs
            }
            for (id, running) in ended {
                (state.running[id], state.suspended[id]) = (nil, running.runner as? FolderRunner)
            }
            state.suspended = state.suspended.filter { id, _ in
                state.running[id] == nil && watches[id].map(isOwnFolder) == true
            }
            return ended
        }
        for (id, running) in ended {
            logger.info("watch \(id) stopped on this node [\(running.watch.source.text)]", metadata: ["watch": "\(id)"])
            if watches[id]?.isRunning == false { running.recorder.close(running.runner.metrics) }
            running.runner.stop()
        }
    }

    private func begin(_ watch: Watch, _ admissions: Admissions) {
        let now: Instant = loop.now
        guard state.withLock({ $0.running[watch.id] == nil && !$0.isStopped && $0.starts.isTurn(watch.id, at: now) })
        else { return }
        do throws(SubmissionError) {
            let recorder = WatchRecorder(watch, admissions)
            let runner = try makeRunner(watch, recorder)
            let isKept = state.withLock { state in
                guard !state.isStopped else { return false }
                state.running[watch.id] = Running(watch: watch, runner: runner, recorder: recorder)
                state.failures[watch.id] = nil
                return true
            }
            guard isKept else { return runner.stop() }
            logger.info(
                "watch \(watch.id) started on this node for batch \(watch.batch) [\(watch.source.text)]",
                metadata: ["watch": "\(watch.id)", "batch": "\(watch.batch.name)"])
        } catch {
            let isNew = state.withLock { state in
                state.starts.fail(watch.id, at: now)
                return state.failures.updateValue(error.description, forKey: watch.id) != error.description
            }
            if isNew {
                logger.warning(
                    "watch \(watch.id) cannot run: \(error) [\(watch.source.text)]",
                    metadata: ["watch": "\(watch.id)", "batch": "\(watch.batch.name)"])
            }
        }
    }

    private func makeRunner(_ watch: Watch, _ recorder: WatchRecorder) throws(SubmissionError) -> any WatchRunner {
        if watch.source.isPath { return try FolderRunner(watch, recorder) }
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
            submit: { await recorder.submit($0) })
        runner.start()
        return runner
    }

    // MARK: Taking over

    private func considerTakeOver(_ watch: Watch, _ rank: Int) {
        guard let wanted = watch.folder else { return }
        let now: Instant = loop.now
        guard state.withLock({ !$0.isStopped && $0.orphans.begin(watch.id, rank: rank + 1, at: now) }) else { return }
        Task { [self] in
            // On a file system whose server is away this may take long.
            let found = try? await folders.run { try FolderFacts.identity(of: watch.source.bytes) }
            if let found, found.matches(wanted) { loop.post(.claimWatch(watch, found)) }
            // The folder may never be seen here. If the claim holds, the duty is forgotten.
            let now: Instant = loop.now
            state.withLock { $0.orphans.fail(watch.id, at: now) }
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
