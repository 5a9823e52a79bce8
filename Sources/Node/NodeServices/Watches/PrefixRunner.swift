// Watches a prefix in an object store by scanning it and, if there is a queue, by reading event messages between scans
// (docs/guides/watch-folders.md).
//
// A full scan lists every key. Between full scans, a tail scan lists the keys after the last one seen: one request,
// which finds objects that are named by date or number. The pause between full scans grows while they find nothing, and
// is never shorter than a multiple of a scan's duration.
//
// Invariants: a message is deleted only after its objects are safely submitted, and what is submitted is the object
// that exists now, not the version that the message describes. A scan finds any object that no message announced.

import AdminCodec
import ClusterModel
import ObjectStorage
import Submission
import Synchronization
import SystemSupport
import Wire

/// A prefix of a store, as a watch sees it.
protocol PrefixLister: Sendable {
    var prefix: S3Location { get }
    /// One page, in the order of the keys' bytes; at most `Limits.submissionChunkCount` keys.
    func page(token: String?, startAfter: [UInt8]?) async throws(StoreError) -> ListedPage
    /// The object of that very key as it is now; nil when there is none.
    func object(_ key: [UInt8]) async throws(StoreError) -> ListedObject?
    /// What the keys of the prefix begin with; see `S3Client.scope`.
    func scope() async throws(StoreError) -> S3Location
    /// See `S3Client.beginnings`.
    func beginnings(of sources: [SourceReference]) async throws(StoreError) -> [[UInt8]?]
}

extension PrefixLister {
    /// The items, after the objects with unknown extensions were identified by their content.
    func identified(_ items: [FeedItem]) async throws(StoreError) -> [FeedItem] {
        var starts: ArraySlice<[UInt8]?> = try await beginnings(of: items.compactMap(\.unidentified))[...]
        return items.map { $0.unidentified == nil ? $0 : $0.identified(by: starts.removeFirst()) }
    }
}

/// A queue with messages of a store.
protocol EventQueue: Sendable {
    /// Waits some seconds for messages.
    func receive() async throws(StoreError) -> [QueueMessage]
    func delete(_ messages: [QueueMessage]) async throws(StoreError)
}

extension QueueClient: EventQueue {}

final class StorePrefix: PrefixLister {
    let prefix: S3Location
    private let s3: S3Client
    /// Once it is a folder it stays one, even when that is emptied.
    private let latestScope: Mutex<S3Location>

    init(s3: S3Client, prefix: S3Location) {
        (self.s3, self.prefix) = (s3, prefix)
        latestScope = Mutex(prefix)
    }

    func scope() async throws(StoreError) -> S3Location {
        let scope: S3Location = try await s3.scope(of: latestScope.withLock { $0 })
        if scope != prefix { latestScope.withLock { $0 = scope } }
        return scope
    }

    func page(token: String?, startAfter: [UInt8]?) async throws(StoreError) -> ListedPage {
        let scope: S3Location = token == nil ? try await scope() : latestScope.withLock { $0 }
        return try await s3.page(scope, token: token, startAfter: startAfter, limit: Limits.submissionChunkCount)
    }

    func beginnings(of sources: [SourceReference]) async throws(StoreError) -> [[UInt8]?] {
        try await s3.beginnings(of: sources)
    }

    func object(_ key: [UInt8]) async throws(StoreError) -> ListedObject? {
        // Of the keys that begin so it is the first.
        try await s3.page(prefix.with(key: key), limit: 1).objects.first { $0.key == key }
    }
}

/// Decides when the next full scan of a watched prefix is due. It backs off while scans find nothing new.
struct ScanScheduler: Sendable {
    private static let restFactor = 10
    private static let growthLimit = 120
    let interval: Duration
    /// Times the interval.
    private var growth = 1

    init(interval: Duration) { self.interval = interval }

    /// The pause after a full scan that took `duration` and listed `pages` pages.
    mutating func pause(afterScan duration: Duration, pages: Int, foundNew: Bool) -> Duration {
        // A listing of one page costs as much as a tail scan.
        growth = foundNew || pages <= 1 ? 1 : min(growth * 2, Self.growthLimit)
        return max(interval * growth, duration * Self.restFactor)
    }
}

/// Runs one watch of a prefix, in tasks.
final class PrefixRunner: WatchRunner {
    private struct State {
        var metrics = WatchMetrics()
        /// Whether the present scan has begun to submit objects.
        var isScanBusy: Bool = false
        /// Chunks that could not be submitted. A full scan during which this stays the same has submitted them all.
        var failureCount: Int = 0
        /// The hashes of the sources whose jobs may have restarted since the last full scan began.
        var restarted: Set<Int> = []
        var areBlocksStale: Bool = false
        /// The pause before the next scan.
        var pause: Task<Void, any Error>?

        /// Notes a chunk. The first failure brings the next scan forward.
        mutating func add(_ outcome: WatchSubmission) {
            if !outcome.isSafe {
                failureCount += 1
                if metrics.submissionError.isEmpty { pause?.cancel() }
            }
            metrics.add(outcome)
        }
    }

    private let watch: Watch
    private let lister: any PrefixLister
    private let queue: (any EventQueue)?
    private let rules: LanguageRules
    private let submit: @Sendable ([Ocr_V1_SubmitEntry]) async -> WatchSubmission
    private let sleep: @Sendable (Duration) async throws -> Void
    private let state = Mutex(State())
    /// Knows the objects that scans and events have named.
    private let finder = Mutex(CompanionFinder())
    private let tasks = Mutex<[Task<Void, Never>]>([])

    /// The pause after a failed scan or request.
    private static let retryPause = Duration.seconds(5)

    init(
        _ watch: Watch, lister: any PrefixLister, queue: (any EventQueue)?,
        submit: @escaping @Sendable ([Ocr_V1_SubmitEntry]) async -> WatchSubmission,
        sleep: @escaping @Sendable (Duration) async throws -> Void = { try await Task.sleep(for: $0) }
    ) throws(SubmissionError) {
        self.watch = watch
        self.lister = lister
        self.queue = queue
        rules = try LanguageRules(watch.languageRules)
        self.submit = submit
        self.sleep = sleep
    }

    func start() {
        var started = [Task { await runScans() }]
        if let queue { started.append(Task { await take(from: queue) }) }
        tasks.withLock { $0 = started }
    }

    var metrics: WatchMetrics {
        state.withLock { state in
            var metrics: WatchMetrics = state.metrics
            metrics.isBusy = state.isScanBusy || metrics.unsettled > 0
            return metrics
        }
    }

    func rescan(offersAll: Bool) {
        state.withLock { state in
            if offersAll { state.areBlocksStale = true }
            state.metrics.requestedRescan += 1
            state.pause?.cancel()
        }
    }

    func stop() { for task in tasks.withLock({ $0 }) { task.cancel() } }

    // MARK: Scans

    /// Runs full scans when they are due, and tail scans between them, until the task is cancelled.
    private func runScans() async {
        let interval = Duration.seconds(Int(watch.intervalSeconds))
        var scheduler = ScanScheduler(interval: interval)
        var blocks = KnownBlocks()
        var lastKey: [UInt8]?
        var nextFullScan = ContinuousClock.now
        while !Task.isCancelled {
            do throws(StoreError) {
                let start = ContinuousClock.now
                if start >= nextFullScan || !metrics.submissionError.isEmpty
                    || metrics.servedRescan < metrics.requestedRescan
                {
                    let scan = try await scan(&blocks)
                    lastKey = scan.lastKey
                    nextFullScan =
                        .now
                        + scheduler.pause(
                            afterScan: .now - start, pages: scan.pages, foundNew: scan.foundNew)
                } else if let key = lastKey {
                    lastKey = try await scanTail(behind: key)
                }
                state.withLock { $0.metrics.error = "" }
            } catch {
                if Task.isCancelled { return }
                state.withLock { $0.metrics.error = error.text }
            }
            await rest(for: min(interval, nextFullScan - .now), afterFailure: min(interval, Self.retryPause))
        }
    }

    /// Ends a scan, and waits until the next one is due.
    private func rest(for usual: Duration, afterFailure: Duration) async {
        let pause: Task<Void, any Error> = state.withLock { state in
            state.isScanBusy = false
            let hasFailed: Bool = !state.metrics.error.isEmpty || !state.metrics.submissionError.isEmpty
            let pause = Task { [sleep] in try await sleep(hasFailed ? afterFailure : max(usual, .milliseconds(10))) }
            state.pause = pause
            if state.metrics.isRescanning { pause.cancel() }
            return pause
        }
        await withTaskCancellationHandler {
            _ = await pause.result
        } onCancel: {
            pause.cancel()
        }
    }

    /// The outcome of one full scan of the prefix.
    private struct ScanResult {
        var pages = 0
        var lastKey: [UInt8]?
        var foundNew = false
    }

    /// Lists all keys, and submits those of blocks that are not known to be safe.
    private func scan(_ blocks: inout KnownBlocks) async throws(StoreError) -> ScanResult {
        var scan = ScanResult()
        var token: String?
        let (failureCount, rescan): (Int, Int) = state.withLock { ($0.failureCount, $0.metrics.requestedRescan) }
        if state.withLock({ exchange(&$0.areBlocksStale, with: false) }) { blocks = KnownBlocks() }
        blocks.begin(restarted: state.withLock { exchange(&$0.restarted, with: []) })
        repeat {
            let page = try await lister.page(token: token, startAfter: nil)
            token = page.continuationToken
            scan.pages += 1
            for object in page.objects {
                scan.lastKey = object.key
                guard let entry = entry(object) else { continue }
                if let block = blocks.add(entry) { await hand(over: block, &blocks, &scan) }
            }
        } while token != nil && !Task.isCancelled
        if Task.isCancelled { throw StoreError(.cancelled, "given up") }
        if let block = blocks.end() { await hand(over: block, &blocks, &scan) }
        blocks.finish()
        state.withLock { state in
            state.metrics.scanCount += 1
            (state.metrics.lastScan, state.metrics.servedRescan) = (.now, rescan)
            if state.failureCount == failureCount { state.metrics.submissionError = "" }
        }
        return scan
    }

    private func hand(over block: [KnownBlocks.Entry], _ blocks: inout KnownBlocks, _ scan: inout ScanResult) async {
        var isSafe = true
        state.withLock { $0.isScanBusy = true }
        for chunk in block.chunked(by: Limits.submissionChunkCount) {
            let outcome = await submitted(chunk)
            if outcome.new + outcome.changed > 0 { scan.foundNew = true }
            if !outcome.isSafe { isSafe = false }
        }
        if isSafe { blocks.note(safe: block) }
    }

    /// Lists and submits the objects after `key`. Returns the last key that is now safely submitted.
    private func scanTail(behind key: [UInt8]) async throws(StoreError) -> [UInt8] {
        var last = key
        while true {
            let page = try await lister.page(token: nil, startAfter: last)
            let entries = page.objects.compactMap { entry($0) }
            if !entries.isEmpty {
                state.withLock { $0.isScanBusy = true }
                guard await submitted(entries).isSafe else { return last }
            }
            guard let end = page.objects.last?.key, end != last else { return last }
            last = end
            if page.continuationToken == nil || Task.isCancelled { return last }
        }
    }

    /// The object, if it may be an image.
    private func entry(_ object: ListedObject) -> KnownBlocks.Entry? {
        let entry = KnownBlocks.Entry(
            source: lister.prefix.with(key: object.key).source, fingerprint: object.fingerprint)
        finder.withLock { $0.add(entry.source, object.fingerprint) }
        return item(entry) == nil ? nil : entry
    }

    private func item(_ entry: KnownBlocks.Entry) -> FeedItem? {
        let (object, root) = (RemoteObject(source: entry.source, fingerprint: entry.fingerprint), lister.prefix.source)
        guard let item = SourceFeed.item(for: object, below: root, rules: rules), case .entry = item else { return nil }
        return item.unidentified != nil && FolderWatch.isTemporary(entry.source.bytes, below: root.bytes) ? nil : item
    }

    /// Objects are identified only here, so that a scan of known blocks reads none.
    private func submitted(_ entries: [KnownBlocks.Entry]) async -> WatchSubmission {
        var outcome = WatchSubmission()
        do throws(StoreError) {
            let messages: [Ocr_V1_SubmitEntry] = try await lister.identified(entries.compactMap(item)).compactMap {
                item in
                if case .entry(let entry) = finder.withLock({ item.paired(by: &$0) }) {
                    Ocr_V1_SubmitEntry(entry)
                } else {
                    nil
                }
            }
            if !messages.isEmpty { outcome = await submit(messages) }
        } catch {
            outcome.error = error.text
        }
        state.withLock { state in
            state.add(outcome)
            if outcome.changed > 0 || !outcome.isSafe, state.restarted.count < KnownBlocks.restartedLimit {
                state.restarted.formUnion(entries.map(\.source.hashValue))
            }
        }
        return outcome
    }

    // MARK: Messages

    private func take(from queue: any EventQueue) async {
        // An error in handling messages stays on display while they are hidden.
        var isUnhandled: Bool = false
        while !Task.isCancelled {
            do throws(StoreError) {
                let messages = try await queue.receive()
                if !messages.isEmpty { isUnhandled = true }
                let done = try await handled(messages)
                if !messages.isEmpty { isUnhandled = false }
                try await queue.delete(done)
                state.withLock { state in
                    state.metrics.messages += done.count
                    if !isUnhandled { state.metrics.note = "" }
                    if done.count < messages.count {
                        state.metrics.note =
                            "the queue has messages for other locations, of an unknown kind, or not yet replicated; "
                            + "they stay in the queue"
                    }
                }
                // Those that stay are hidden for a while: asking at once does not bring them again.
            } catch {
                if error.kind == .cancelled { return }
                state.withLock { $0.metrics.note = error.text + "; falling back to rescans" }
                do { try await sleep(Self.retryPause) } catch { return }
            }
        }
    }

    /// Questions for single objects at the same time.
    private static let questionCount = 10

    /// Submits the objects of which messages tell, as they are now; returns the messages that are done with.
    private func handled(_ messages: [QueueMessage]) async throws(StoreError) -> [QueueMessage] {
        var done: [QueueMessage] = []
        var keys: Set<[UInt8]> = []
        let scope: S3Location = messages.isEmpty ? lister.prefix : try await lister.scope()
        let anyVersion = SourceFingerprint(byteCount: 1, modifiedNanoseconds: 0)
        for message in messages {
            guard let objects = StoreEvents.read(message.body) else { continue }
            let own = objects.filter { $0.bucket == scope.bucket && $0.key.starts(with: scope.key) }
            // A message about another bucket or prefix may be needed by another consumer.
            guard own.count == objects.count else { continue }
            done.append(message)
            keys.formUnion(own.map(\.key).filter { entry(ListedObject(key: $0, fingerprint: anyVersion)) != nil })
        }
        state.withLock { [count = keys.count] in $0.metrics.unsettled = count }
        defer { state.withLock { $0.metrics.unsettled = 0 } }
        for chunk in keys.sorted(by: { $0.lexicographicallyPrecedes($1) }).chunked(by: Self.questionCount) {
            let entries: [KnownBlocks.Entry]
            do throws(StoreError) {
                entries = try await objects(chunk).compactMap { entry($0) }
            } catch {
                state.withLock { $0.add(WatchSubmission(error: error.text)) }
                throw error
            }
            if !entries.isEmpty, !(await submitted(entries)).isSafe { return [] }
        }
        return done
    }

    /// Those of the keys that are there, in their order.
    private func objects(_ keys: [[UInt8]]) async throws(StoreError) -> [ListedObject] {
        do {
            let found = try await keys.concurrentMap(limit: .max) { [lister] in try await lister.object($0) }
            return found.compactMap(\.self)
        } catch {
            throw error as? StoreError ?? StoreError(.cancelled, "given up")
        }
    }
}
