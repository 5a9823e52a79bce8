// The submission record of a watch, which says whether the watch has admitted every file that it knows of.
//
//     (started) ──▶ open ──a full scan is admitted, and nothing waits──▶ finished
//                   │  ▲                                                    │
//                   │  └──new files, an error, another node or a restart────┘
//                   └──stopped──▶ interrupted ──started again──▶ open
//
// A watch that is stopped while its sink is down leaves an open listing, which the cluster ends (`Admissions.checkSink`).
//
// The node that runs the watch writes the record (`WatchRecorder`). A node that has died writes nothing, so a stored
// record proves nothing by itself: `current` also requires a report from that node.

import ClusterModel
import Coordination
import FoundationEssentials
import Reports
import Wire

/// The record of one watch.
struct WatchRecords: Sendable {
    /// The node that should run a watch, as a survey found it.
    enum Runner: Sendable {
        /// No node can run it, for this reason.
        case absent(String)
        /// The node has not answered, or has not started the watch yet.
        case silent
        case reporting(NodeID, Boot, Ocr_V1_WatchProgress)
    }

    private static let mountPointByteLimit: Int = SubmissionRecord.cursorByteCount / 2

    let watch: Watch
    let id: UInt64

    /// - Parameter watches: all that the catalogue has.
    init(_ watch: Watch, among watches: [Watch]) {
        self.watch = watch
        // The same path on several machines is several watches.
        let hasEarlier: Bool = watches.contains {
            ($0.createdSeconds, $0.id) < (watch.createdSeconds, watch.id) && $0.source == watch.source
                && $0.batch == watch.batch
        }
        id = hasEarlier ? Ocr_V1_SubmitRecipe.id(watch.id.bits.high) : Self.id(of: watch.source)
    }

    /// How a `JobOrder` names the watch: by its record, and by the label with which it admits jobs.
    var coveredIDs: [UInt64] { [id, watch.id.bits.high] }

    /// The same in every cluster, so that a watch resumes the one that a sink has recorded.
    static func id(of source: SourceReference) -> UInt64 {
        Ocr_V1_SubmitRecipe.id(InventoryHash.of(Array("watch ".utf8) + source.bytes))
    }

    /// A run that supersedes `earlier`. Only the node that runs the watch raises its step above 0.
    func nextRun(after earlier: SubmissionRecord?, owner: NodeID, boot: Boot) -> SubmissionRecord {
        var options: [String] = []
        if watch.intervalSeconds != Limits.watchIntervalDefaultSeconds {
            options.append("--interval \(watch.intervalSeconds)s")
        }
        if !watch.queueURL.isEmpty { options.append("--queue \(ShellWord.quoted(watch.queueURL))") }
        let command: String = Ocr_V1_SubmitRecipe(watch).command(
            batch: watch.batch.name, beginning: [SubmissionRecord.watchCommand] + options)
        var record = SubmissionRecord(id: id, run: earlier?.nextRun ?? 1, owner: owner, boot: boot, command: command)
        if let earlier, earlier.state != .accepted { record.position.mountPoints = earlier.position.mountPoints }
        return record
    }

    /// The folders that must be mounted for the watch to have seen everything.
    func mountPoints(of record: SubmissionRecord?) -> Set<[UInt8]> {
        guard let record, record.state != .accepted else { return [] }
        return Set(record.position.mountPoints.map { watch.source.bytes + $0 })
    }

    /// Mount points as a record stores them, as many as fit.
    func encoded(_ mountPoints: Set<[UInt8]>) -> [Data] {
        var room: Int = Self.mountPointByteLimit
        return mountPoints.sorted { $0.lexicographicallyPrecedes($1) }.map {
            Data($0.dropFirst(watch.source.bytes.count))
        }
        .prefix { name in
            room -= name.count
            return room >= 0
        }
    }

    /// The record with which the node that runs the watch moves `known` to `state`; `known` if it is there already.
    ///
    /// - Parameter mountPoints: nil keeps the recorded ones.
    func record(
        _ state: SubmissionRecord.State, after known: SubmissionRecord?, owner: NodeID, boot: Boot,
        mountPoints: Set<[UInt8]>? = nil
    )
        -> SubmissionRecord
    {
        let own: SubmissionRecord? = known.flatMap { $0.isWritten(by: owner, boot) ? $0 : nil }
        let points: [Data]? = mountPoints.map(encoded)
        if let own, own.state == state, points == nil || points == own.position.mountPoints { return own }
        var record: SubmissionRecord =
            own.flatMap { $0.state == .open ? $0 : nil } ?? nextRun(after: known, owner: owner, boot: boot)
        record.state = state
        record.step += 1
        if let points { record.position.mountPoints = points }
        return record
    }

    /// Whether the folder's node has left after a last scan that found every file submitted.
    func isDrained(_ stored: SubmissionRecord?, serving: [NodeID]) -> Bool {
        guard let stored, !serving.contains(watch.origin) else { return false }
        return stored.owner == watch.origin && stored.position.drained
    }

    /// The record as the evidence stands now; nil for a stopped watch that has none.
    ///
    /// - Returns: an open record as a listing, because it does not end with its owner, and with the reason why it is
    ///   failing as the error of its cursor.
    func current(_ stored: SubmissionRecord?, runner: Runner) -> SubmissionRecord? {
        if stored?.kind == .listing, stored?.state == .open { return stored }
        guard watch.isRunning else {
            var record: SubmissionRecord? = stored
            if record?.state == .open { record?.state = .interrupted }
            return record
        }
        var record: SubmissionRecord = stored ?? nextRun(after: nil, owner: watch.writer, boot: Boot(0))
        var error: String = ""
        switch runner {
        case .absent(let reason): error = reason
        case .silent: break
        case .reporting(let node, let boot, let progress):
            if progress.isCaughtUp, record.state != .open || !record.isWritten(by: node, boot) {
                if record.isUnfinished { record.state = .finished }
                return record
            }
            error = progress.error
            record.count = progress.newCount &+ progress.changedCount &+ progress.knownCount
        }
        (record.state, record.kind) = (.open, .listing)
        record.position.totals.error = error.isEmpty ? "" : "the watch of \(watch.source.text) is failing: \(error)"
        return record
    }
}

extension SubmissionRecord {
    /// Whether this process wrote it while it ran the watch.
    fileprivate func isWritten(by node: NodeID, _ boot: Boot) -> Bool { step > 0 && owner == node && self.boot == boot }

    /// Why an open watch or listing makes no progress, as a clause; nil if nothing is known to hinder it.
    var problem: String? {
        guard state == .open, case let error = position.totals.error, !error.isEmpty else { return nil }
        return isWatch ? error : "a listing is failing: \(error)"
    }
}

extension Ocr_V1_WatchProgress {
    /// Whether the watch has scanned its whole source, and reports no error and no file that waits.
    var isCaughtUp: Bool { looks > 0 && error.isEmpty && unsettled == 0 && !rescanning }
}
