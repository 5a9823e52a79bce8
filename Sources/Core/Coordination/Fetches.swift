// The source files that this node is prefetching, and the health of the origins that they come from. No slot waits for
// a download: it gets a job only after the file has arrived. An origin that fails or stops responding is called
// *quiet*, and gets only a small share of the connections.

import ClusterModel

/// The health of one origin of source files: its fetches in progress, its latency, and its failures and backoff.
struct OriginState: Hashable, Sendable {
    /// Files that are fetched from there now.
    var underWay = 0
    /// When something came from there last, or when the first of those was asked for that are under way.
    var quietSince: Instant
    /// What a file from there takes, smoothed; nil before the first has come.
    var typical: Duration?
    /// Why the latest fetch brought nothing; nil when it did.
    var failure: Failure?
    /// When the first of these brought nothing.
    var failingSince: Instant?
    /// Whether jobs were given up because of that; those that come later wait for less long.
    var isGivenUp = false
    /// How many in a row brought nothing, and until when nothing is asked for from there because of that.
    var failureCount = 0
    var retryAt: Instant?

    /// The backoff between attempts at a failing origin doubles from `retryPause` to `retryCeiling`.
    private static let retryPause = Duration.seconds(1)
    private static let retryCeiling = Duration.seconds(15)

    mutating func fail(_ reason: Failure, at now: Instant) {
        failure = reason
        failingSince = failingSince ?? now
        retryAt = now + min(Self.retryPause * (1 << min(failureCount, 10)), Self.retryCeiling)
        failureCount += 1
    }

    /// Keeps other jobs from trying the origin while one does.
    mutating func beginTry(at now: Instant) { retryAt = now + Self.retryPause }

    /// Clears the failures and the backoff, because the origin has answered.
    mutating func forgive() {
        (failure, failingSince, failureCount, retryAt) = (nil, nil, 0, nil)
        isGivenUp = false
    }
}

/// Jobs that this node has taken up and that no slot has yet.
struct Fetches: Sendable {
    struct Fetch: Hashable, Sendable {
        let assignment: Assignment
        let entry: QueueEntry
        /// The host or peer from which the file is fetched.
        let origin: SourceOrigin
        let since: Instant
        let isSuspect: Bool
        var isHere = false
    }

    /// The number of tracked origins at which those without a fetch in progress are forgotten, except folders.
    private static let originCount = 1_024
    /// An origin is quiet once no file has arrived for this long, and for `timeoutFactor` times its typical fetch time.
    private static let quietTimeout = Duration.seconds(5)
    private static let timeoutFactor = 3
    /// One quiet origin may use 1/`quietShare` of the connections, and all quiet origins together 1/`allQuietShare`.
    private static let quietShare = 8
    private static let allQuietShare = 2

    /// Files that are fetched at the same time; 0: slots open them themselves.
    let connectionCount: Int
    private(set) var byKey: [JobKey: Fetch] = [:]
    /// Jobs whose files have arrived, in order of arrival, with the jobs of fallback engines first.
    private(set) var here: [JobKey] = []
    /// The health of each recently used origin.
    private(set) var origins: [SourceOrigin: OriginState] = [:]
    /// The origins that are unavailable folders, sorted.
    private(set) var folders: [SourceOrigin] = []
    /// What was given up, to be told to whoever fetches.
    private(set) var abandoned: [Assignment] = []

    init(connectionCount: Int) { self.connectionCount = connectionCount }

    var isEmpty: Bool { byKey.isEmpty }
    var count: Int { byKey.count }
    var underWayCount: Int { byKey.count - here.count }
    var hasSuspect: Bool { byKey.values.contains(where: \.isSuspect) }

    /// The fallback engines that have jobs among these fetches.
    var usedReaders: Set<String> { Set(byKey.values.compactMap(\.entry.reader)) }

    /// The number of a fallback engine's jobs whose files have arrived or are expected to.
    func readingCount(of reader: String, at now: Instant) -> Int {
        byKey.values.count { $0.entry.reader == reader && ($0.isHere || !isQuiet($0.origin, at: now)) }
    }

    // MARK: Origins

    /// Whether an origin is failing or has stopped responding. Its jobs then wait in a lane, and others go first.
    func isQuiet(_ origin: SourceOrigin, at now: Instant) -> Bool {
        guard let state = origins[origin] else { return false }
        if state.failure != nil { return true }
        guard state.underWay > 0 else { return false }
        return now - state.quietSince >= max(Self.quietTimeout, (state.typical ?? .zero) * Self.timeoutFactor)
    }

    /// The next time at which an origin becomes quiet unless a file arrives, or a failing origin may be retried.
    func nextChange(after now: Instant) -> Instant? {
        var next: Instant?
        for state in origins.values {
            let quiet = state.quietSince + max(Self.quietTimeout, (state.typical ?? .zero) * Self.timeoutFactor)
            let change = state.failure == nil ? (state.underWay > 0 ? quiet : nil) : state.retryAt
            if let change, change > now { next = min(next ?? change, change) }
        }
        return next
    }

    /// Whether one more file may be fetched from there.
    func hasRoom(_ origin: SourceOrigin, at now: Instant) -> Bool {
        let own = origins[origin]?.underWay ?? 0
        if let retryAt = origins[origin]?.retryAt, now < retryAt { return false }
        guard isQuiet(origin, at: now) else { return own < max(1, connectionCount - connectionCount / 4) }
        guard own < max(1, connectionCount / Self.quietShare) else { return false }
        return quietCount(at: now) < max(1, connectionCount / Self.allQuietShare)
    }

    private func quietCount(at now: Instant) -> Int {
        origins.reduce(0) { $0 + (isQuiet($1.key, at: now) ? $1.value.underWay : 0) }
    }

    /// Files that will come, as far as is known, and those that are here.
    func promisingCount(at now: Instant) -> Int { here.count + underWayCount - quietCount(at: now) }

    /// The fetch to abandon when a responsive origin needs its connection: the newest one from the quiet origin with
    /// the most fetches. Nil while the quiet origins use less than their share.
    func leastPromising(at now: Instant) -> JobKey? {
        guard quietCount(at: now) > max(1, connectionCount / Self.allQuietShare) - 1 else { return nil }
        let quiet = origins.filter { isQuiet($0.key, at: now) && $0.value.underWay > 0 }
        guard let worst = quiet.max(by: { ($0.value.underWay, $0.key) < ($1.value.underWay, $1.key) })?.key else {
            return nil
        }
        return byKey.values.filter { $0.origin == worst && !$0.isHere }
            .max { ($0.since, $0.assignment.key) < ($1.since, $1.assignment.key) }?.assignment.key
    }

    // MARK: Folders

    private static let folderCount: Int = 64
    /// A folder that no job has tried for so long has none left.
    private static let folderMemory: Duration = .seconds(600)

    /// The unavailable folder that has this file.
    func folder(of source: SourceReference?) -> SourceOrigin? { folders.first { $0.isFolder(of: source) } }

    /// False while the file's folder is unavailable and its next try is not due.
    func mayTry(_ source: SourceReference?, at now: Instant) -> Bool {
        guard let folder = folder(of: source), let retryAt = origins[folder]?.retryAt else { return true }
        return now >= retryAt
    }

    mutating func noteTry(_ source: SourceReference?, at now: Instant) {
        if let folder = folder(of: source) { origins[folder]?.beginTry(at: now) }
    }

    mutating func noteUnavailable(_ folder: SourceOrigin, _ failure: Failure, at now: Instant) {
        if !folders.contains(folder) {
            guard folders.count < Self.folderCount else { return }
            folders = (folders + [folder]).sorted()
        }
        origins[folder, default: OriginState(quietSince: now)].fail(failure, at: now)
    }

    /// The folders above this file are available.
    mutating func noteAvailable(_ source: SourceReference) {
        for folder in folders where folder.isFolder(of: source) { forget(folder) }
    }

    mutating func forgetUntriedFolders(at now: Instant) {
        for folder in folders where now - (origins[folder]?.retryAt ?? now) > Self.folderMemory { forget(folder) }
    }

    private mutating func forget(_ folder: SourceOrigin) {
        origins[folder] = nil
        folders.removeAll { $0 == folder }
    }

    // MARK: Fetches

    mutating func begin(_ fetch: Fetch) {
        byKey[fetch.assignment.key] = fetch
        if origins[fetch.origin] == nil, origins.count >= Self.originCount {
            origins = origins.filter { $0.value.underWay > 0 || $0.key.isFolder }
        }
        var state = origins[fetch.origin] ?? OriginState(quietSince: fetch.since)
        if state.underWay == 0 { state.quietSince = fetch.since }
        state.underWay += 1
        origins[fetch.origin] = state
    }

    /// The file is here. One that nobody waits for any more is ignored.
    mutating func arrive(_ assignment: Assignment, at now: Instant) {
        guard let fetch = byKey[assignment.key], fetch.assignment == assignment, !fetch.isHere else { return }
        byKey[assignment.key]?.isHere = true
        noteAvailable(assignment.specification.source)
        let index = fetch.entry.reader == nil ? nil : here.firstIndex { byKey[$0]?.entry.reader == nil }
        here.insert(assignment.key, at: index ?? here.endIndex)
        end(fetch, at: now) { state in
            let took = now - fetch.since
            state.typical = state.typical.map { ($0 * 7 + took) / 8 } ?? took
            state.forgive()
        }
    }

    /// There is no file. Returns false for one that nobody waits for any more.
    mutating func fail(_ assignment: Assignment, _ failure: Failure, isOfFolder: Bool, at now: Instant) -> Bool {
        guard let fetch = byKey[assignment.key], fetch.assignment == assignment, !fetch.isHere else { return false }
        byKey[assignment.key] = nil
        end(fetch, at: now) { state in
            // Whoever says that a file is missing has answered.
            guard failure.code == .sourceUnreachable, !isOfFolder else {
                return state.forgive()
            }
            state.fail(failure, at: now)
        }
        return true
    }

    /// Notes that a fetch was abandoned because its origin did not respond. The origin stays quiet until it answers.
    mutating func noteSilence(of origin: SourceOrigin, at now: Instant) {
        origins[origin]?.fail(Failure(.sourceUnreachable, "the source is not responding"), at: now)
    }

    /// Notes that an origin's waiting jobs were failed. For later jobs, the outage counts from their first attempt.
    mutating func noteGivenUp(_ origin: SourceOrigin) {
        origins[origin]?.failingSince = nil
        origins[origin]?.isGivenUp = true
    }

    private mutating func end(_ fetch: Fetch, at now: Instant, _ edit: (inout OriginState) -> Void) {
        guard var state = origins[fetch.origin] else { return }
        state.underWay -= 1
        state.quietSince = now
        edit(&state)
        origins[fetch.origin] = state
    }

    /// Takes a job out whose file is here, for a slot.
    ///
    /// - Parameter readersFirst: whether the jobs of fallback engines go before older jobs.
    mutating func takeHere(readersFirst: Bool, where isSuitable: (Fetch) -> Bool) -> Fetch? {
        guard var index = here.firstIndex(where: { byKey[$0].map(isSuitable) ?? false }) else { return nil }
        if !readersFirst, let reading = byKey[here[index]], reading.entry.reader != nil,
            let other = here.firstIndex(where: {
                byKey[$0].map { $0.entry.reader == nil && $0.since < reading.since && isSuitable($0) } ?? false
            })
        {
            index = other
        }
        return byKey.removeValue(forKey: here.remove(at: index))
    }

    /// Gives a job up, wherever its file is.
    @discardableResult
    mutating func abandon(_ key: JobKey) -> Fetch? {
        guard let fetch = byKey.removeValue(forKey: key) else { return nil }
        if fetch.isHere {
            here.removeAll { $0 == key }
        } else {
            origins[fetch.origin]?.underWay -= 1
        }
        abandoned.append(fetch.assignment)
        return fetch
    }

    /// In the order of their keys: a run of the same inputs has the same effects.
    mutating func takeAbandoned() -> [Assignment] {
        defer { abandoned = [] }
        return abandoned.sorted { $0.key < $1.key }
    }
}
