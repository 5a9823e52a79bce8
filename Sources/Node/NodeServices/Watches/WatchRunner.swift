// What a node does for a watch that it runs, and how it goes.

import AdminCodec
import ClusterModel
import Coordination
import FoundationEssentials
import NodeEngine
import Submission
import Synchronization
import SystemSupport
import Wire

/// One watch on the node that runs it. Begins when it is made.
protocol WatchRunner: Sendable {
    var metrics: WatchMetrics { get }
    /// Begins a full scan soon. `WatchMetrics.isRescanning` holds until that has ended.
    ///
    /// - Parameter offersAll: whether it also offers the files that it has submitted before.
    func rescan(offersAll: Bool)
    /// Lets it end soon; what it is just submitting may still be admitted.
    func stop()
}

/// The counters and current errors of a watch since this node started to run it.
struct WatchMetrics: Sendable {
    var scanCount = 0
    var lastScan: ContinuousClock.Instant?
    /// The latest request of `WatchRunner.rescan`, and the latest that a scan has served.
    var requestedRescan: Int = 0
    var servedRescan: Int = 0
    var new = 0
    var changed = 0
    var known = 0
    var skipped = 0
    var skippedReason = ""
    /// Files that were found and are not admitted yet, because they are incomplete or are being submitted.
    var unsettled = 0
    /// Whether a scan, or the handling of events, has begun to submit files and has not ended.
    var isBusy: Bool = false
    /// See `FolderWatchState.needsScan`.
    var needsScan: Bool = false
    /// See `FolderWatchState.mountPoints`.
    var mountPoints: Set<[UInt8]> = []
    var messages = 0
    /// What currently keeps the watch from working: an error of its folder or prefix, and one of the submission.
    /// The latter stays until a full scan has submitted everything.
    var error = ""
    var submissionError = ""
    var note = ""

    /// Whether a requested scan has neither ended nor failed.
    var isRescanning: Bool { servedRescan < requestedRescan && error.isEmpty }

    mutating func add(_ outcome: WatchSubmission) {
        new += outcome.new
        changed += outcome.changed
        known += outcome.known
        skipped += outcome.skipped
        if !outcome.skippedReason.isEmpty { skippedReason = outcome.skippedReason }
        if !outcome.isSafe { submissionError = outcome.error }
    }

    /// The state that the watch's record must have, given the one that it has.
    func state(after recorded: SubmissionRecord.State?) -> SubmissionRecord.State {
        let isCaughtUp: Bool = scanCount > 0 && error.isEmpty && submissionError.isEmpty && !needsScan
        // Files that are being offered may all be known, so `WatchRecorder.submit` opens the record for them.
        let isWaiting: Bool = isBusy ? recorded != .finished : unsettled > 0
        return isCaughtUp && !isWaiting ? .finished : .open
    }

    /// - Parameter awaiting: the request whose scan must end before the watch counts as caught up.
    func message(_ id: WatchID, awaiting: Int = 0) -> Ocr_V1_WatchProgress {
        var message = Ocr_V1_WatchProgress()
        message.id = id.description
        message.looks = UInt64(scanCount)
        if let lastScan { message.lastLookSecondsAgo = max(0, (ContinuousClock.now - lastScan).inSeconds) }
        message.newCount = UInt64(new)
        message.changedCount = UInt64(changed)
        message.knownCount = UInt64(known)
        message.skippedCount = UInt64(skipped)
        message.skippedReason = Self.cut(skippedReason)
        message.unsettled = UInt64(unsettled)
        message.error = Self.cut([error, submissionError].filter { !$0.isEmpty }.joined(separator: "; "))
        message.note = Self.cut(note)
        message.messageCount = UInt64(messages)
        message.rescanning = servedRescan < awaiting && error.isEmpty
        (message.requestedScans, message.servedScans) = (UInt64(requestedRescan), UInt64(servedRescan))
        return message
    }

    private static func cut(_ text: String) -> String {
        String(decoding: Array(text.utf8).prefix(Limits.watchNoteByteCount), as: UTF8.self)
    }
}

/// What became of one chunk of a watch.
struct WatchSubmission: Sendable {
    var new = 0
    var changed = 0
    var known = 0
    /// The number of sources that are refused permanently, and of those among them that are the output of a sink.
    var skipped = 0
    var sinkOutputs: Int = 0
    var skippedReason = ""
    /// Why not everything is safe, empty when it is: the chunk is to be submitted again.
    var error = ""

    var isSafe: Bool { error.isEmpty }
}

/// A watch of a folder of this machine, on a thread of its own.
final class FolderRunner: WatchRunner, FolderWatchTarget {
    private let watch: Watch
    private let rules: LanguageRules
    private let recorder: WatchRecorder
    /// Nanoseconds since 1970.
    private let started: Int64 = Int64(Date().timeIntervalSince1970 * 1e9)
    private let state = Mutex(WatchMetrics())
    private let folder = Mutex<FolderWatch?>(nil)
    private let finder = Mutex(CompanionFinder())

    init(_ watch: Watch, _ recorder: WatchRecorder) throws(SubmissionError) {
        self.watch = watch
        rules = try LanguageRules(watch.languageRules)
        self.recorder = recorder
        let watching = try FolderWatch(
            root: watch.source.bytes, intervalSeconds: watch.intervalSeconds, mountPoints: { recorder.mountPoints() },
            target: self)
        folder.withLock { $0 = watching }
        OSThread.start("watch") { [self] in withExtendedLifetime(self) { watching.run() } }
    }

    var metrics: WatchMetrics { state.withLock { $0 } }

    func stop() { folder.withLock { $0?.stop() } }

    func rescan(offersAll: Bool) {
        state.withLock { state in state.requestedRescan = folder.withLock { $0?.rescan(offersAll: offersAll) } ?? .max }
    }

    /// See `FolderWatch.stopAndVerify`. Blocks.
    func stopAndVerify() -> Bool { folder.withLock { $0 }?.stopAndVerify() ?? false }

    // MARK: On the watch's thread

    /// The watch as the catalogue has it now.
    private var recorded: Watch? { recorder.loop.snapshot?.watches.first { $0.id == watch.id } }

    /// A folder that was made again is younger than the watch. The mount point under a share that has dropped is older.
    func accepts(_ folder: FolderIdentity) -> Bool {
        guard recorded?.folder?.matches(folder) == false, folder.madeNanoseconds != 0 else { return true }
        let hasScanned: Bool = state.withLock { $0.scanCount > 0 }
        return folder.madeNanoseconds >= (hasScanned ? started : watch.createdSeconds &* 1_000_000_000)
            || FolderFacts.isOnNetwork(watch.source.bytes)
    }

    func take(_ files: [WatchedFile]) -> Bool {
        finder.withLock { $0.refresh() }
        let entries = files.map { file in
            var entry = SourceEntry(
                source: SourceReference(bytes: file.path), language: rules.language(for: file.path), priority: nil,
                fingerprint: file.fingerprint)
            entry.companion = finder.withLock { $0.companion(of: entry.source) }
            return Ocr_V1_SubmitEntry(entry)
        }
        state.withLock { state in
            state.isBusy = true
            state.unsettled += files.count
        }
        let answer = BlockingCall.wait { [recorder] in await recorder.submit(entries) }
        state.withLock { state in
            state.add(answer)
            state.unsettled -= files.count
        }
        return answer.isSafe
    }

    func note(_ folderState: FolderWatchState) {
        let hasScanned = state.withLock { state in
            let hasScanned = folderState.scanCount > state.scanCount
            if hasScanned { state.lastScan = .now }
            (state.scanCount, state.servedRescan) = (folderState.scanCount, folderState.servedRescan)
            state.unsettled = folderState.unsettled
            (state.isBusy, state.needsScan) = (false, folderState.needsScan)
            if !folderState.needsScan { state.submissionError = "" }
            (state.note, state.mountPoints) = (folderState.note, folderState.mountPoints)
            state.error = folderState.error.isEmpty ? "" : "\(watch.source.text) \(folderState.error)"
            return hasScanned
        }
        // The folder was recreated: a node that takes the watch over has to find the new one.
        if hasScanned, let folder = folderState.folder, let recorded, recorded.folder != folder {
            recorder.loop.post(.claimWatch(recorded, folder))
        }
    }
}
