// Runs the listings and repairs that this node owns, takes over those whose owner is gone, and looks for lost jobs.
// `WatchSupervisor` drives it.
//
// There is no leader. A node claims a task by writing its record with a higher run. If two claim at once, the merge keeps
// one record and the other node stops; what both did meanwhile is harmless, because admission is idempotent.

import ClusterModel
import Coordination
import Ledger
import Logging
import NodeEngine
import NodeSupport
import Synchronization
import SystemSupport
import Wire

/// The cluster tasks of one node.
final class SubmissionTasks: Sendable {
    /// One task: a submission of a batch.
    struct Key: Hashable, Sendable {
        let batch: BatchID
        let id: UInt64
    }

    private struct Running {
        let run: UInt32
        let task: Task<Void, Never>
    }

    private struct Follower {
        weak var value: ListingFollower?
    }

    private struct State {
        var running: [Key: Running] = [:]
        /// Since when the owner of a task has been gone, as this node sees it.
        var orphans: [Key: ContinuousClock.Instant] = [:]
        var followers: [Follower] = []
        var serving: [NodeID] = []
        /// The digest of the inventories when the records were last read, and when that was.
        var digest: UInt64?
        var lastRead: ContinuousClock.Instant = .now
        var isAuditor = false
        var auditPause: Duration = SubmissionTasks.shortestAuditPause
        /// Nil while this node has no reason to look for lost jobs.
        var nextAudit: ContinuousClock.Instant?
        var audit: Task<Void, Never>?
        var supervision: Task<Void, Never>?
        var isStopped = false
    }

    private static let readInterval: Duration = .seconds(1)
    /// The pause before a task that ended without closing its record starts again.
    private static let restartPause: Duration = .seconds(1)
    /// The auditor surveys the cluster soon after each change of members, then less and less often.
    private static let shortestAuditPause: Duration = .seconds(2)
    private static let unsettledAuditPause: Duration = .seconds(10)
    private static let longestAuditPause: Duration = .seconds(60)

    /// For calls to the file system, which may hang on a network mount.
    let files: BlockingQueue = BlockingQueue("submitted-folders")
    private let node: NodeID
    private let loop: StepLoop
    private let logger: Logger
    private let state: Mutex<State> = Mutex(State())
    private let wakeUps = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))

    init(node: NodeID, loop: StepLoop, logger: Logger) {
        self.node = node
        self.loop = loop
        self.logger = logger
    }

    /// Starts supervising.
    func start(_ service: AdminService) {
        let task = Task { [self] in
            var known = OpenTasks()
            for await _ in wakeUps.stream {
                let (reader, before, layout) = (service.own.reader, known, service.facts.layout)
                // The step loop reports a ledger that cannot be read.
                let now = try? await service.own.reads.run { try reader.openTasks(updating: before, layout: layout) }
                if let now {
                    known = now
                    reconcile(now, service)
                } else {
                    state.withLock { $0.digest = nil }
                }
                loop.waiters.check()
            }
        }
        state.withLock { $0.supervision = task }
    }

    /// Stops all tasks. Their records stay open, so other nodes, or this one after a restart, continue them.
    func stop() {
        let tasks = state.withLock { state in
            state.isStopped = true
            defer { state.running = [:] }
            return state.running.values.map(\.task) + [state.audit, state.supervision].compactMap(\.self)
        }
        for task in tasks { task.cancel() }
    }

    /// Reads the records now.
    func wake() { wakeUps.continuation.yield() }

    /// Asks for an audit, because a question has found a loss that no repair has seen.
    func prompt() {
        state.withLock { $0.nextAudit = .now }
        loop.waiters.check()
    }

    /// Nil while no audit is planned.
    var timeToAudit: Duration? { state.withLock { $0.nextAudit }.map { max(.zero, $0 - .now) } }

    /// Whether `look` has something to do, or will have soon.
    func needsLook(_ snapshot: CoordinatorSnapshot) -> Bool {
        state.withLock { state in
            state.digest != snapshot.inventoryDigest || state.serving != snapshot.servingNodes
                || !state.orphans.isEmpty || state.audit != nil || state.nextAudit.map { $0 <= .now } == true
        }
    }

    /// Does what is due. Reads nothing while the inventories and the members stay the same.
    func look(_ snapshot: CoordinatorSnapshot, _ service: AdminService) {
        let now = ContinuousClock.now
        let isDue = state.withLock { state in
            let hasChanged = state.serving != snapshot.servingNodes
            if hasChanged {
                state.serving = snapshot.servingNodes
                state.isAuditor = Self.ranking(0, snapshot.servingNodes).first == node
                state.auditPause = Self.shortestAuditPause
                state.nextAudit = state.isAuditor ? now + Self.shortestAuditPause : nil
            }
            if let due = state.nextAudit, due <= now, state.audit == nil, !state.isStopped {
                state.nextAudit = nil
                state.audit = Task { await audit(service) }
            }
            let mayHaveNews = state.digest != snapshot.inventoryDigest || !state.orphans.isEmpty
            guard hasChanged || mayHaveNews && now - state.lastRead >= Self.readInterval else { return false }
            state.digest = snapshot.inventoryDigest
            state.lastRead = now
            return true
        }
        if isDue { wake() }
    }

    // MARK: Followers

    /// Gives a follower the skipped objects of its listing for as long as it exists.
    func add(_ follower: ListingFollower) {
        state.withLock { $0.followers = $0.followers.filter { $0.value != nil } + [Follower(value: follower)] }
    }

    /// Passes skipped objects on to the followers of a listing.
    func report(_ skipped: [Ocr_V1_SubmitRejection], to key: Key) {
        for follower in state.withLock({ $0.followers.compactMap(\.value) }) where follower.key == key {
            follower.add(skipped)
        }
    }

    // MARK: Running and taking over

    private static func ranking(_ id: UInt64, _ nodes: [NodeID]) -> [NodeID] {
        WatchPlacement.ranking(of: WatchID(Bits128(high: id, low: 0)), nodes)
    }

    private func reconcile(_ open: OpenTasks, _ service: AdminService) {
        let serving = loop.snapshot?.servingNodes ?? []
        var records: [Key: SubmissionRecord] = [:]
        if serving.contains(node) {
            for (batch, record) in open.all { records[Key(batch: batch, id: record.id)] = record }
        }
        let claims = state.withLock { state -> [(Key, SubmissionRecord)] in
            guard !state.isStopped else { return [] }
            for (key, running) in state.running where records[key]?.owner != node || records[key]?.run != running.run {
                running.task.cancel()
                state.running[key] = nil
            }
            for (key, record) in records where record.owner == node && state.running[key] == nil {
                state.running[key] = Running(run: record.run, task: Task { await run(record, key, service) })
            }
            let orphaned = records.filter { !serving.contains($0.value.owner) }
            state.orphans = state.orphans.filter { orphaned[$0.key] != nil }
            return orphaned.compactMap { key, record in
                let since = state.orphans[key] ?? .now
                let place = Self.ranking(key.id, serving).firstIndex(of: node) ?? 0
                let isDue = .now - since >= WatchSupervisor.takeOverDelay(place: place)
                state.orphans[key] = isDue ? .now : since
                return isDue ? (key, record) : nil
            }
        }
        for (key, orphan) in claims {
            var record = orphan
            (record.run, record.step, record.owner, record.boot) = (orphan.nextRun, 0, node, service.facts.boot)
            service.checkpoint(record, in: key.batch)
        }
    }

    private func run(_ record: SubmissionRecord, _ key: Key, _ service: AdminService) async {
        let name = "\(record.kind == .repair ? "the repair" : "a listing") of batch \(key.batch)"
        logger.info("\(name) runs here")
        do {
            if record.kind == .repair {
                var repair = RepairRun(record, batch: key.batch, service)
                let missing = try await repair.run()
                let text = "\(name) has restored \(repair.restoredCount) jobs"
                if missing { logger.warning("\(text); others are still missing") } else { logger.notice("\(text)") }
            } else {
                try await service.runListing(record, in: key.batch)
            }
        } catch {
            if !Task.isCancelled { logger.warning("\(name) failed and will restart: \(error)") }
        }
        do { try await Task.sleep(for: Self.restartPause) } catch { return }
        state.withLock { if !Task.isCancelled { $0.running[key] = nil } }
        wake()
    }

    // MARK: Auditing

    private func audit(_ service: AdminService) async {
        let isSettled = (try? await service.startDueRepairs()) ?? false
        state.withLock { state in
            state.audit = nil
            state.auditPause = min(state.auditPause * 2, isSettled ? Self.longestAuditPause : Self.unsettledAuditPause)
            if state.isAuditor, state.nextAudit == nil { state.nextAudit = .now + state.auditPause }
        }
    }
}
