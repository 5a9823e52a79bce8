// Turns a watch folder into a stream of complete files (docs/guides/watch-folders.md).
//
// A file is complete when the kernel says that its writer closed it or moved it here. A file found by a scan is
// complete when nobody has it open for writing or, where that is not known (a file system that other machines write
// to), when its size and time stayed the same for a whole interval.
//
// Invariants:
// - A folder is listened to before its names are read; a full scan follows in every interval, and at once when events
//   were lost. So nothing stays unseen for longer than an interval.
// - A file is remembered only after it was handed over with success; one that changes is handed over again.
// - Memory is bounded by `Limits.watch…Count`.

package import ClusterModel
internal import Glibc
internal import Synchronization
import SystemPackage
internal import SystemSupport

/// A complete file.
package struct WatchedFile: Hashable, Sendable {
    package let path: [UInt8]
    package let fingerprint: SourceFingerprint
}

/// How a watch of a folder goes.
package struct FolderWatchState: Hashable, Sendable {
    /// The number of full scans of the folder that have finished.
    package var scanCount = 0
    /// The latest request of `FolderWatch.rescan` that a finished scan has served.
    package var servedRescan: Int = 0
    package var unsettled = 0
    /// Whether files were refused, or events or incomplete files were dropped. Only another full scan finds them.
    package var needsScan: Bool = false
    /// What keeps it from working; empty when nothing does.
    package var error = ""
    /// What it skips, and what makes it slower than it could be.
    package var note = ""
    /// The identity of the folder that was scanned last.
    package var folder: FolderIdentity?
    /// The folders below the root on which a scan has found something mounted.
    package var mountPoints: Set<[UInt8]> = []

    package init() {}
}

/// Where files go. Called on the watch's thread; may wait.
package protocol FolderWatchTarget: AnyObject {
    /// Takes at most `Limits.submissionChunkCount` files. Returns false when they are not all safe: they come again.
    func take(_ files: [WatchedFile]) -> Bool
    /// Reports that the state has changed, or that a scan has ended.
    func note(_ state: FolderWatchState)
    /// Whether the folder that is at the watched path now may be scanned.
    func accepts(_ folder: FolderIdentity) -> Bool
}

/// Watches one folder on the thread that calls `run`.
///
/// `@unchecked Sendable`: everything but the pipe and the atomics belongs to the thread that holds `owner`.
package final class FolderWatch: @unchecked Sendable {
    private struct Unsettled {
        let fingerprint: SourceFingerprint
        /// Since when it has been so.
        let since: Int64
        /// When the file is checked again, and the pause that precedes that check.
        var due: Int64
        var pause: Int64
    }

    private let root: [UInt8]
    private let interval: Int64
    private let listens: Bool
    private let earlierMountPoints: () -> Set<[UInt8]>?
    private weak var target: (any FolderWatchTarget)?
    private let wakeUp: WakeUpPipe
    private let isStopRequested: Atomic<Bool> = Atomic(false)
    private let requestedRescan: Atomic<Int> = Atomic(0)
    private let isMemoryStale: Atomic<Bool> = Atomic(false)
    private let owner: Mutex<Void> = Mutex(())

    private var events: FolderEvents?
    /// By the hash of a path, that of the version which was handed over last. An earlier version may come back.
    private var remembered: [Int: Int] = [:]
    /// The entries of `remembered` that the current scan has found again; nil between scans.
    private var current: [Int: Int]?
    private var unsettled: [[UInt8]: Unsettled] = [:]
    private var ready: [WatchedFile] = []
    /// When the next full scan is due, in nanoseconds of the monotonic clock.
    private var nextScan: Int64 = 0
    private var nextSettling = Int64.max
    /// The end of the pause that follows a scan, so that slow scans do not run back to back.
    private var restsUntil: Int64 = 0
    private var unreadable = 0
    /// The entries that are no scans, and one of them with the reason.
    private var skipped: (count: Int, example: String) = (0, "")
    private var deafness = ""
    private var state = FolderWatchState()

    private static let second: Int64 = 1_000_000_000
    /// The delay before files that were incomplete, unreadable or refused, or a missing folder, are tried again.
    private static let retryNanoseconds = 5 * second
    /// The kernel tells of a closed file a moment before it takes the writer away.
    private static let closingNanoseconds = 20 * second / 1_000
    /// The pause after a scan is at least this many times as long as the scan took.
    private static let restFactor: Int64 = 10

    /// - Parameters:
    ///   - listens: whether the kernel is asked for events. If not, files are found only by scans.
    ///   - mountPoints: those that an earlier run of the same watch has found; nil while they are unknown. May block.
    ///   - target: kept by the caller.
    /// Throws when the process has no more descriptors.
    package init(
        root: [UInt8], intervalSeconds: UInt32, listens: Bool = true,
        mountPoints: @escaping () -> Set<[UInt8]>? = { [] },
        target: any FolderWatchTarget
    ) throws(SubmissionError) {
        self.root = root
        interval = Int64(intervalSeconds) * Self.second
        self.listens = listens
        earlierMountPoints = mountPoints
        self.target = target
        do throws(Errno) { wakeUp = try WakeUpPipe() } catch {
            throw SubmissionError("cannot create a pipe: \(FileSystem.reason(error.rawValue))")
        }
    }

    /// Lets `run` return soon; from any thread.
    package func stop() {
        isStopRequested.store(true, ordering: .sequentiallyConsistent)
        wakeUp.signal()
    }

    /// Starts a full scan soon; from any thread. Returns the value of `FolderWatchState.servedRescan` after that scan.
    ///
    /// - Parameter offersAll: whether it also hands over the files that it has handed over before.
    package func rescan(offersAll: Bool) -> Int {
        if offersAll { isMemoryStale.store(true, ordering: .sequentiallyConsistent) }
        defer { wakeUp.signal() }
        return requestedRescan.add(1, ordering: .sequentiallyConsistent).newValue
    }

    /// Watches until `stop`.
    package func run() {
        owner.withLock { _ in
            while !isStopped {
                if Self.now() >= nextScan { scan() }
                wait()
                takeEvents()
                settle()
                flush()
                tell()
            }
            events = nil
        }
    }

    /// Stops the watch, and returns whether it has handed over every file that the folder has now. Blocks.
    package func stopAndVerify() -> Bool {
        stop()
        return owner.withLock { _ in
            guard let scanned = state.folder, (try? FolderFacts.identity(of: root)) == scanned,
                FolderFacts.mounts(below: root, expecting: state.mountPoints).lost.isEmpty
            else { return false }
            return DirectoryWalk.walk(root, entering: isWatched) { found in
                switch found {
                case .file(let path, let fingerprint):
                    Self.isTemporary(path, below: root) || remembered[path.hashValue] == fingerprint.hashValue
                        || FolderFacts.writer(of: path) == .node
                case .skipped: true
                case .unreadable(let path, let reason, let persists):
                    !persists || !mayBeScan(path, unreadableBecause: reason)
                }
            }
        }
    }

    private static func now(on clock: clockid_t = CLOCK_MONOTONIC) -> Int64 {
        var time = timespec()
        clock_gettime(clock, &time)
        return Int64(time.tv_sec) * second + Int64(time.tv_nsec)
    }

    private var isStopped: Bool { isStopRequested.load(ordering: .sequentiallyConsistent) }

    /// Waits for events, for the next scan, or for the stop.
    private func wait() {
        let left = max(0, min(nextScan, nextSettling) - Self.now())
        if wakeUp.wait(for: events?.descriptor, timeout: .nanoseconds(left)) { nextScan = 0 }
    }

    // MARK: Scans

    /// Walks the whole folder, hands over the complete files that are new, and schedules the next scan.
    private func scan() {
        let start = Self.now()
        nextScan = start + interval
        let rescan: Int = requestedRescan.load(ordering: .sequentiallyConsistent)
        if isMemoryStale.exchange(false, ordering: .sequentiallyConsistent) { remembered = [:] }
        let folder: FolderIdentity
        do throws(SubmissionError) {
            folder = try FolderFacts.identity(of: root)
            if state.scanCount == 0 {
                guard let points = earlierMountPoints() else { throw SubmissionError("has no readable record yet") }
                state.mountPoints = points
            }
            guard target?.accepts(folder) != false else {
                throw SubmissionError(
                    "is not the folder that was watched; mount that again, or repeat `node submit --watch` for this one"
                )
            }
        } catch {
            state.error = error.message
            events = nil
            nextScan = start + min(interval, Self.retryNanoseconds)
            return tell()
        }
        if folder != state.folder { events = nil }
        state.folder = folder
        state.error = ""
        state.needsScan = false
        (unreadable, skipped) = (0, (0, ""))
        if listens, events == nil {
            do throws(SubmissionError) {
                events = try FolderEvents()
                deafness = ""
            } catch {
                deafness = error.message
            }
        }
        current = [:]
        let isWhole = walk(root)
        if let seen = current, isWhole { remembered = seen }
        current = nil
        flush()
        guard isWhole else { return }
        let mounts = FolderFacts.mounts(below: root, expecting: state.mountPoints)
        state.mountPoints = mounts.present.filter(isWatched).union(mounts.lost)
        if let dropped = mounts.lost.map(SourceReference.init(bytes:)).min() {
            nextScan = start + min(interval, Self.retryNanoseconds)
            state.error = "has lost the mount at \(dropped.text); mount it again, or remove that folder"
        }
        state.scanCount += 1
        state.servedRescan = rescan
        restsUntil = Self.now() + (Self.now() - start) * Self.restFactor
        nextScan = max(nextScan, restsUntil)
        tell()
    }

    /// Walks a folder below the root, or the root; false when it was stopped.
    private func walk(_ path: [UInt8]) -> Bool {
        DirectoryWalk.walk(
            path,
            entering: { folder in
                guard isWatched(folder) else { return false }
                if let reason = events?.add(folder) { deafness = reason }
                return true
            },
            found: { found in
                note(found, isClosed: false)
                return !isStopped
            })
    }

    private func isWatched(_ folder: [UInt8]) -> Bool {
        !Self.isTemporary(folder, below: root) && !ProtectedFiles.isDataDirectory(folder)
    }

    /// Whether an entry that cannot be read may be a scan. A link to one of the node's databases is known not to be.
    private func mayBeScan(_ path: [UInt8], unreadableBecause reason: String) -> Bool {
        reason != ProtectedFiles.refusalText && !Self.isTemporary(path, below: root)
    }

    private func note(_ found: FoundSource, isClosed: Bool) {
        switch found {
        case .file(let path, let fingerprint): consider(path, fingerprint, isClosed: isClosed)
        case .skipped(let path, let reason):
            guard reason != SkipReason.sideFile, !Self.isTemporary(path, below: root) else { return }
            skipped.count += 1
            // A link to a folder matters more than a text file.
            if skipped.count == 1 || ![SkipReason.noImage, SkipReason.existingOCR].contains(reason) {
                skipped.example = "\(SourceReference(bytes: path).text): \(reason)"
            }
        case .unreadable(let path, let reason, let persists):
            guard persists, mayBeScan(path, unreadableBecause: reason) else { return }
            unreadable += 1
            nextScan = min(nextScan, max(restsUntil, Self.now() + Self.retryNanoseconds))
            state.error =
                "has \(unreadable) \(unreadable == 1 ? "entry" : "entries") that cannot be read, such as "
                + "\(SourceReference(bytes: path).text): \(reason)"
        }
    }

    /// Whether a name below the root is one that is still to be changed: ".x", "x.part", "x.tmp"; or one of its folders is
    /// hidden.
    package static func isTemporary(_ path: [UInt8], below root: [UInt8]) -> Bool {
        let below = path.dropFirst(root.count).split(separator: RawPath.slash)
        if below.contains(where: { $0.first == RawPath.dot }) { return true }
        guard let name = below.last else { return false }
        return [".part", ".tmp", ".partial", ".crdownload", ".filepart"].contains { ending in
            name.count > ending.utf8.count && name.suffix(ending.utf8.count).elementsEqual(ending.utf8)
        }
    }

    // MARK: Files

    private func consider(_ path: [UInt8], _ fingerprint: SourceFingerprint, isClosed: Bool) {
        guard !Self.isTemporary(path, below: root) else { return }
        if remembered[path.hashValue] == fingerprint.hashValue {
            current?[path.hashValue] = fingerprint.hashValue
            unsettled[path] = nil
            return
        }
        remembered[path.hashValue] = nil
        let writer = FolderFacts.writer(of: path)
        if writer == .node {
            unsettled[path] = nil
        } else if isComplete(path, fingerprint, writer: writer, isClosed: isClosed) {
            unsettled[path] = nil
            ready.append(WatchedFile(path: path, fingerprint: fingerprint))
            if ready.count >= Limits.submissionChunkCount { flush() }
        } else {
            wait(for: path, fingerprint, isClosed: isClosed)
        }
    }

    private func wait(for path: [UInt8], _ fingerprint: SourceFingerprint, isClosed: Bool) {
        let now = Self.now()
        let before = unsettled[path]
        guard before != nil || unsettled.count < Limits.watchUnsettledCount else { return state.needsScan = true }
        let pause =
            isClosed
            ? Self.closingNanoseconds
            : before.map { min($0.pause * 2, interval) } ?? min(interval, Self.retryNanoseconds)
        let since = before.flatMap { $0.fingerprint == fingerprint ? $0.since : nil } ?? now
        unsettled[path] = Unsettled(fingerprint: fingerprint, since: since, due: now + pause, pause: pause)
        nextSettling = min(nextSettling, now + pause)
    }

    private func isComplete(
        _ path: [UInt8], _ fingerprint: SourceFingerprint, writer: FolderFacts.Writer, isClosed: Bool
    ) -> Bool {
        switch writer {
        case .none: return true
        case .some, .node: return false
        case .unknown:
            if isClosed { return true }
            guard let before = unsettled[path], before.fingerprint == fingerprint else { return isOld(fingerprint) }
            return Self.now() - before.since >= interval
        }
    }

    /// Whether a file has been unchanged for so long that it needs no second check.
    private func isOld(_ fingerprint: SourceFingerprint) -> Bool {
        // Clocks of two machines differ: a file must be older by another interval, or a minute.
        fingerprint.modifiedNanoseconds < Self.now(on: CLOCK_REALTIME) - interval - max(interval, 60 * Self.second)
    }

    private func takeEvents() {
        guard let events else { return }
        for event in events.take() {
            switch event {
            case .file(let path): if let found = DirectoryWalk.source(at: path) { note(found, isClosed: true) }
            case .folder(let path): _ = walk(path)
            case .disorder:
                self.events = nil
                state.needsScan = true
                nextScan = max(Self.now(), restsUntil)
                return
            }
        }
    }

    /// Checks the incomplete files again when they are due.
    private func settle() {
        let now = Self.now()
        guard now >= nextSettling else { return }
        for (path, entry) in unsettled where now >= entry.due {
            guard case .file(let path, let fingerprint)? = DirectoryWalk.source(at: path) else {
                unsettled[path] = nil
                continue
            }
            consider(path, fingerprint, isClosed: false)
        }
        nextSettling = unsettled.values.map(\.due).min() ?? .max
    }

    /// Hands over what is complete.
    private func flush() {
        while !ready.isEmpty, !isStopped {
            let files = Array(ready.prefix(Limits.submissionChunkCount))
            ready.removeFirst(files.count)
            guard let target else { return stop() }
            guard target.take(files) else {
                state.needsScan = true
                nextScan = min(nextScan, Self.now() + min(interval, Self.retryNanoseconds))
                continue
            }
            for file in files where remembered.count < Limits.watchRememberedCount {
                remembered[file.path.hashValue] = file.fingerprint.hashValue
                current?[file.path.hashValue] = file.fingerprint.hashValue
            }
        }
    }

    private func tell() {
        // Files that were found and not handed over are in no count.
        guard !isStopped else { return }
        state.unsettled = unsettled.count
        state.note = [
            deafness.isEmpty ? nil : "polling only, every \(interval / Self.second) s: \(deafness)",
            skipped.count == 0 ? nil : "\(skipped.count) skipped, such as \(skipped.example)",
        ].compactMap(\.self).joined(separator: "; ")
        target?.note(state)
    }
}
