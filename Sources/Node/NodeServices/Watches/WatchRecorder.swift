// Keeps the record of a watch that this node runs (`WatchRecords`), and submits what the watch finds.
//
// Invariant: the live nodes have an open record before a file is admitted, and it stays open while the runner is busy.

import ClusterModel
import Coordination
import Logging
import NodeEngine
import NodeSupport
import Synchronization
import SystemSupport
import Wire

/// The recorder of one runner.
final class WatchRecorder: ClusterUser {
    private struct State {
        /// The latest record that was decided on here, and whether the live nodes have it.
        var record: SubmissionRecord?
        var isAnnounced: Bool = false
        /// A hash of each of the batch's other submissions, when they were last compared.
        var others: Set<Int> = []
        /// Those of the runner; nil before its first scan.
        var mountPoints: Set<[UInt8]>?
        /// Nil while a write that `poll` has started is in progress.
        var nextPoll: ContinuousClock.Instant? = .now
    }

    /// The pause after a record could not be written.
    private static let retryPause: Duration = .seconds(2)

    private let watch: Watch
    private let admissions: Admissions
    private let state: Mutex<State> = Mutex(State())

    init(_ watch: Watch, _ admissions: Admissions) {
        self.watch = watch
        self.admissions = admissions
    }

    var questions: ClusterQuestions { admissions.questions }

    /// Submits at most `Limits.submissionChunkCount` entries. The runner must be busy before it calls this.
    func submit(_ entries: [Ocr_V1_SubmitEntry]) async -> WatchSubmission {
        // A rescan offers known files again, which must not make a complete batch incomplete.
        if state.withLock({ $0.record?.state }) == .finished {
            let preview: WatchSubmission = await admissions.submit(entries, of: watch, isDryRun: true)
            if !preview.isSafe || preview.known + preview.sinkOutputs == entries.count { return preview }
        }
        guard loop.snapshot?.watches.contains(where: { $0.id == watch.id && $0.isRunning }) == true else {
            return WatchSubmission(error: "the watch was stopped")
        }
        do { try await write { _ in .open } } catch { return WatchSubmission(failure: error) }
        return await admissions.submit(entries, of: watch, isDryRun: false)
    }

    /// Whether another submission, watch or restore has reached the batch since the last call, or another cluster may have
    /// written to its sink. That may have given a job another version of its file than the runner remembers.
    func haveOthersSubmitted(checksSink: Bool) async throws -> Bool {
        let others = Set(others(in: try await changes.inventory(of: watch.batch).submissions).map(\.hashValue))
        let isShared: Bool = checksSink ? (try? await admissions.sinks.hasOtherWriters(watch.batch)) ?? true : false
        return !others.isSubset(of: state.withLock { exchange(&$0.others, with: others) }) || isShared
    }

    /// See `WatchRecords.mountPoints`; nil if the record cannot be read. Blocks.
    func mountPoints() -> Set<[UInt8]>? {
        let records = WatchRecords(watch, among: loop.snapshot?.watches ?? [])
        let stored = BlockingCall.wait { [self] in try? await changes.inventory(of: watch.batch).submissions }
        return stored.map { records.mountPoints(of: $0[records.id]) }
    }

    /// The submissions and watches that may have the same files.
    private func others(in stored: [UInt64: SubmissionRecord]) -> [SubmissionRecord] {
        let all: [Watch] = admissions.sinks.watches(of: watch.batch)
        let overlapping: [UInt64] = all.filter {
            $0.id != watch.id && zip($0.source.bytes, watch.source.bytes).allSatisfy(==)
        }
        .map { WatchRecords($0, among: all).id }
        return stored.values.filter { $0.isWatch ? overlapping.contains($0.id) : $0.kind != .repair }
    }

    /// Brings the record up to date with the runner, without waiting.
    func poll(_ runner: any WatchRunner) {
        let isDue: Bool = state.withLock { state in
            guard let next = state.nextPoll, next <= .now else { return false }
            let metrics: WatchMetrics = runner.metrics
            if metrics.scanCount > 0, state.mountPoints != metrics.mountPoints {
                (state.mountPoints, state.isAnnounced) = (metrics.mountPoints, false)
            }
            guard !state.isAnnounced || state.record?.state != metrics.state(after: state.record?.state) else {
                return false
            }
            state.nextPoll = nil
            return true
        }
        guard isDue else { return }
        Task {
            var pause: Duration = .zero
            do {
                if try await write({ runner.metrics.state(after: $0) }) == .open {
                    try await admissions.sinks.openSink(of: watch.batch)
                }
            } catch {
                logger.debug("watch \(watch.id) cannot record its state: \(error)")
                pause = Self.retryPause
            }
            state.withLock { [pause] in $0.nextPoll = .now + pause }
        }
    }

    /// Closes an open record of a watch that was stopped.
    ///
    /// - Parameter metrics: the runner's before it was stopped.
    func close(_ metrics: WatchMetrics) {
        let record: SubmissionRecord? = state.withLock { state in
            guard state.record?.state == .open else { return nil }
            state.record?.state = metrics.state(after: .open) == .open ? .interrupted : .finished
            return state.record
        }
        if let record { changes.checkpoint(record, in: watch.batch) }
    }

    /// Returns when the live nodes have a record in the state that `decide` chooses, given the latest one written here.
    @discardableResult
    private func write(_ decide: (SubmissionRecord.State?) -> SubmissionRecord.State) async throws
        -> SubmissionRecord.State?
    {
        let stored: [UInt64: SubmissionRecord] = try await changes.inventory(of: watch.batch).submissions
        let watches: [Watch] = loop.snapshot?.watches ?? []
        guard watches.contains(where: { $0.id == watch.id && $0.isRunning }) else { throw CancellationError() }
        let records = WatchRecords(watch, among: watches)
        let ended: [SubmissionRecord] = others(in: stored).filter { $0.state != .open }
        let record: SubmissionRecord? = state.withLock { state in
            // The first scan offers every file after these.
            if state.record == nil { state.others = Set(ended.map(\.hashValue)) }
            let copies: [SubmissionRecord] = [stored[records.id], state.record].compactMap(\.self)
                .filter { $0.id == records.id }
            let known: SubmissionRecord? = copies.first.map { copies.reduce($0, SubmissionRecord.merge) }
            let next = records.record(
                decide(state.record?.state), after: known, owner: facts.id, boot: facts.boot,
                mountPoints: state.mountPoints)
            guard next != known || !state.isAnnounced || next.state != state.record?.state else { return nil }
            (state.record, state.isAnnounced) = (next, false)
            return next
        }
        guard let record else { return nil }
        try await changes.announce(record, in: watch.batch)
        state.withLock { if $0.record == record { $0.isAnnounced = true } }
        return record.state
    }
}
