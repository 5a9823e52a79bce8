// Runs the listings, orders and repairs that this node owns, takes over those whose owner is gone, and looks for lost
// jobs. `WatchSupervisor` drives it.
//
// There is no leader. A node claims a task by writing its record with a higher run. If two claim at once, the merge keeps
// one record and the other node stops; what both did meanwhile is harmless, because admission is idempotent.

import ClusterModel
import Coordination
import Ledger
import Logging
import NodeCore
import NodeEngine
import NodeSupport
import Results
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

    private struct Run: Hashable {
        let key: Key
        let number: UInt32
    }

    private struct Follower {
        weak var value: ListingFollower?
    }

    private struct State {
        var running: [Run: Task<Void, Never>] = [:]
        /// The tasks whose owner is gone, and those of this node that have ended without closing their records.
        var orphans = Duties<Key>(.orphaned)
        var restarts = Duties<Run>(.orphaned)
        /// Whether one of them waits for its turn.
        var isWaiting: Bool = false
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

    init(_ engine: NodeEngine) { (node, loop, logger) = (engine.facts.id, engine.loop, engine.logger) }

    /// Starts supervising.
    func start(_ admissions: Admissions) {
        let task = Task { [self] in
            var known = OpenTasks()
            for await _ in wakeUps.stream {
                let (reader, before, layout) = (admissions.own.reader, known, admissions.facts.layout)
                // The step loop reports a ledger that cannot be read.
                let now = try? await admissions.own.reads.run { try reader.openTasks(updating: before, layout: layout) }
                if let now {
                    known = now
                    reconcile(now, admissions)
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
            return Array(exchange(&state.running, with: [:]).values)
                + [state.audit, state.supervision].compactMap(\.self)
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

    /// Whether `poll` has something to do, or will have soon.
    func needsPoll(_ snapshot: CoordinatorSnapshot) -> Bool {
        state.withLock { state in
            state.digest != snapshot.inventoryDigest || state.serving != snapshot.servingNodes
                || state.isWaiting || state.audit != nil || state.nextAudit.map { $0 <= .now } == true
        }
    }

    /// Starts and stops the listings, repairs and audits that are due. Reads nothing while the inventories and the
    /// members stay the same.
    func poll(_ snapshot: CoordinatorSnapshot, _ admissions: Admissions) {
        let now = ContinuousClock.now
        let isDue = state.withLock { state in
            let hasChanged = state.serving != snapshot.servingNodes
            if hasChanged {
                state.serving = snapshot.servingNodes
                state.isAuditor = DutyPolicy.rank(of: node, for: 0, among: snapshot.servingNodes) == 0
                state.auditPause = Self.shortestAuditPause
                state.nextAudit = state.isAuditor ? now + Self.shortestAuditPause : nil
            }
            if let due = state.nextAudit, due <= now, state.audit == nil, !state.isStopped {
                state.nextAudit = nil
                state.audit = Task { await audit(admissions) }
            }
            let mayHaveChanged = state.digest != snapshot.inventoryDigest || state.isWaiting
            guard hasChanged || mayHaveChanged && now - state.lastRead >= Self.readInterval else { return false }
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

    private func reconcile(_ open: OpenTasks, _ admissions: Admissions) {
        let serving = loop.snapshot?.servingNodes ?? []
        var records: [Key: SubmissionRecord] = [:]
        if serving.contains(node) {
            for (batch, record) in open.all { records[Key(batch: batch, id: record.id)] = record }
        }
        let now: Instant = loop.now
        let claims = state.withLock { state -> [(Key, SubmissionRecord)] in
            guard !state.isStopped else { return [] }
            for run in state.running.keys where records[run.key]?.owner != node || records[run.key]?.run != run.number {
                state.running.removeValue(forKey: run)?.cancel()
            }
            let orphaned = records.filter { !serving.contains($0.value.owner) }
            state.orphans.keep { orphaned[$0] != nil }
            state.restarts.keep { records[$0.key]?.run == $0.number }
            state.isWaiting = !orphaned.isEmpty
            for (key, record) in records where record.owner == node {
                let turn = Run(key: key, number: record.run)
                guard state.running[turn] == nil else { continue }
                guard state.restarts.isTurn(turn, at: now) else {
                    state.isWaiting = true
                    continue
                }
                state.running[turn] = Task { await run(record, key, admissions) }
            }
            return orphaned.compactMap { key, record in
                let rank: Int = DutyPolicy.rank(of: node, for: key.id, among: serving) ?? 0
                guard state.orphans.isTurn(key, rank: rank + 1, at: now) else { return nil }
                state.orphans.succeed(key)
                return (key, record)
            }
        }
        for (key, orphan) in claims {
            var record = orphan
            (record.run, record.step, record.owner, record.boot) = (orphan.nextRun, 0, node, admissions.facts.boot)
            admissions.changes.checkpoint(record, in: key.batch)
        }
    }

    private func run(_ record: SubmissionRecord, _ key: Key, _ admissions: Admissions) async {
        let task: String = record.kind == .repair ? "the repair" : record.order == nil ? "a listing" : "a job command"
        let name = "\(task) of batch \(key.batch)"
        logger.info("\(name) runs here")
        do {
            if record.kind == .repair {
                var repair = RepairRun(record, batch: key.batch, admissions)
                let missing = try await repair.run()
                let text = "\(name) has restored \(HumanText.count(repair.restoredCount, "job"))"
                if missing { logger.warning("\(text); others are still missing") } else { logger.notice("\(text)") }
            } else if record.order != nil {
                try await admissions.runOrder(record, in: key.batch)
            } else if record.isWatch {
                try await admissions.checkSink(forStopped: record, in: key.batch)
            } else {
                try await admissions.runListing(record, in: key.batch)
            }
        } catch {
            if !Task.isCancelled { logger.warning("\(name) failed and will restart: \(error)") }
        }
        let now: Instant = loop.now
        state.withLock { state in
            guard !Task.isCancelled else { return }
            state.running[Run(key: key, number: record.run)] = nil
            // If it has closed its record, the duty is forgotten.
            state.restarts.fail(Run(key: key, number: record.run), at: now)
        }
        wake()
    }

    // MARK: Auditing

    private func audit(_ admissions: Admissions) async {
        let isSettled = (try? await admissions.startDueRepairs()) ?? false
        state.withLock { state in
            state.audit = nil
            state.auditPause = min(state.auditPause * 2, isSettled ? Self.longestAuditPause : Self.unsettledAuditPause)
            if state.isAuditor, state.nextAudit == nil { state.nextAudit = .now + state.auditPause }
        }
    }
}
