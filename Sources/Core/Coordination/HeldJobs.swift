// The jobs that this node has stolen from other primaries and not yet finished (Coordinator+Stealing).

import ClusterModel

extension HeldJob {
    /// An attempt that has not begun.
    init(unstarted record: Record) {
        self.init(key: record.key, epoch: record.epoch, attempt: record.attempts, isRunning: false)
    }
}

/// Jobs of other primaries that this node holds: those that wait, and those in slots.
struct HeldJobs: Sendable {
    struct Job: Hashable, Sendable {
        let record: Record
        let profile: Profile
        /// Its primary has given it to somebody else.
        var isLost = false

        /// Whether the job is for one of these fallback engines.
        func isRead(by readers: Set<String>) -> Bool { profile.reader.map(readers.contains) ?? false }
    }

    private var byKey: [JobKey: Job] = [:]
    /// Those that no slot has, in the order in which they came.
    private var waiting: [JobKey] = []

    var count: Int { byKey.count }
    var waitingCount: Int { waiting.count }
    var waitingKeys: [JobKey] { waiting }

    subscript(key: JobKey) -> Job? { byKey[key] }

    /// The number of waiting jobs for these fallback engines.
    func waitingCount(of readers: Set<String>) -> Int {
        readers.isEmpty ? 0 : waiting.count { byKey[$0].map { $0.isRead(by: readers) } ?? false }
    }

    mutating func add(_ job: Job) {
        guard byKey.updateValue(job, forKey: job.record.key) == nil else { return }
        waiting.append(job.record.key)
    }

    /// Takes the next suitable one, of that language if one of the first few is; it stays held.
    mutating func takeNext(preferring language: String?, where isSuitable: (Job) -> Bool) -> Job? {
        guard let first = waiting.firstIndex(where: { byKey[$0].map(isSuitable) ?? false }) else { return nil }
        let match = waiting[first...].prefix(Limits.affinityPassCount).firstIndex { key in
            byKey[key].map { $0.record.specification.language == language && isSuitable($0) } ?? false
        }
        return byKey[waiting.remove(at: match ?? first)]
    }

    /// Removes waiting jobs.
    mutating func removeAll(where condition: (Job) -> Bool) -> [Job] {
        waiting.filter { byKey[$0].map(condition) ?? false }.compactMap { remove($0) }
    }

    @discardableResult
    mutating func remove(_ key: JobKey) -> Job? {
        guard let job = byKey.removeValue(forKey: key) else { return nil }
        if let index = waiting.firstIndex(of: key) { waiting.remove(at: index) }
        return job
    }

    /// The primary has given a job to somebody else: a waiting one goes, a running one goes on.
    mutating func lose(_ key: JobKey) {
        if waiting.contains(key) { remove(key) } else { byKey[key]?.isLost = true }
    }
}
