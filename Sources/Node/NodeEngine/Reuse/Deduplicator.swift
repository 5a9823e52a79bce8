// Deduplication: finds an existing result for a fetched image, on this node or another, so that identical images are
// recognised only once (docs/internals/workers.md#deduplication).
//
//     expected ──prepare──▶ looked up ──answer──▶ reused
//                               │            ├──▶ recognised here, as the first of its content
//                               │            └──▶ waits for the first ──▶ reused, or recognised after all
//     ended, from every state ──▶ forgotten
//
// Invariants:
// - A result is reused only after the result itself has shown that it is for the same bytes, pages, language, profile,
//   engine and models (`KnownResult.copy`). The index, here or on another node, is only a hint.
// - Only jobs of epoch 0 are deduplicated: a job that an operator asks for again is recognised again.
// - A job with existing OCR neither takes a result nor gives one.
// - A job waits for another only while a worker runs that one, and for a bounded time. Waiting therefore never takes
//   longer than recognition would, and no two jobs wait for each other.

import ClusterModel
import ImageSources
import SystemSupport
import Wire

/// What a `Deduplicator` needs from the ledger, the models and other nodes.
struct DeduplicationDependencies: Sendable {
    var node: NodeID
    /// The libraries of this node's workers, as results name them.
    var engine: String
    /// The models that this node has for a language and a profile, as contents name them; may block.
    var models: @Sendable (_ language: String, _ profile: Profile) -> String?
    /// A worker's result has named its models.
    var learn: @Sendable (_ models: String, _ language: String, _ profile: Profile) -> Void
    /// The node that remembers a content; must not wait.
    var home: @Sendable (ContentKey) -> NodeID?
    /// Asks the home, blocking, within a bounded time.
    var ask: @Sendable (ContentKey, NodeID, SourceCancellation) -> JobKey?
    /// Tells the home, some time.
    var tell: @Sendable (ContentNote, NodeID) -> Void
    /// The result of a job from this node's ledger, or from the others that hold it, blocking, within a bounded time.
    var own: @Sendable (JobKey) -> KnownResult?
    var others: @Sendable (JobKey, SourceCancellation) -> KnownResult?
    /// A job whose result does not fit what the index said of it.
    var onRefusal: @Sendable (JobKey) -> Void
}

/// Decides for each job whether to reuse the result of an identical image, wait for one, or recognise the image.
///
/// `@unchecked Sendable`: everything mutable is touched only between `lock` and `unlock` of `condition`.
package final class Deduplicator: @unchecked Sendable {
    private let digests = DigestCache()

    /// What a slot does with a job that it has taken up.
    package enum Answer: Hashable, Sendable {
        case recognise
        case reused(StoredResult)
        /// It was interrupted, or the node stops.
        case givenBack
    }

    private struct Entry {
        /// Set once the job's image has been hashed.
        var content: ContentKey?
        var found: StoredResult?
        var isCancelled = false
        /// It is at a worker, and others of its content may wait for it.
        var isFirst = false
    }

    private let dependencies: DeduplicationDependencies
    private let journal: ContentJournal?
    private let timeout: Duration
    private let condition = MonotonicCondition()
    private var entries: [JobEpoch: Entry] = [:]
    /// Contents that a worker is at.
    private var underWay: Set<ContentKey> = []
    private var recent = RecentResults()
    private var index = ContentIndex()
    private var foundByteCount = 0
    private var reuses = 0
    private var isStopped = false

    /// Blocks while the journal is read.
    ///
    /// - Parameters:
    ///   - journal: keeps the index of this node's results across restarts.
    ///   - timeout: how long a job waits for another one of its content that is at a worker.
    init(_ dependencies: DeduplicationDependencies, journal: ContentJournal? = nil, timeout: Duration = .seconds(30)) {
        self.dependencies = dependencies
        self.journal = journal
        self.timeout = timeout
        journal?.replay { index.note($0.content, $0.job) }
    }

    /// The jobs that have got another one's result since the node started.
    package var reusedCount: Int { condition.withLock { reuses } }

    /// The number of jobs that are waiting for another job with the same content; for tests.
    var followerCount: Int { condition.withLock { followingCount } }
    private var followingCount = 0

    // MARK: A job's way

    /// An assignment will run here and be answered by `ended`. Told again when a slot gets it.
    package func expect(_ assignment: Assignment) {
        guard assignment.epoch == 0, !assignment.usesCompanion else { return }
        condition.withLock { if entries[JobEpoch(assignment)] == nil { entries[JobEpoch(assignment)] = Entry() } }
    }

    /// The bytes of its image are here. Blocks: hashes them, and looks for a result here and elsewhere.
    @Sendable func prepare(_ assignment: Assignment, _ source: ResolvedSource, cancellation: SourceCancellation) {
        let specification = assignment.specification
        let isExpected: Bool = condition.withLock { entries[JobEpoch(assignment)] != nil }
        guard isExpected, let models = dependencies.models(specification.language, assignment.profile),
            let digest = source.digest(of: specification.source, cache: digests)
        else { return }
        let content = ContentKeys.key(
            sourceSHA256: digest.bytes, pages: specification.pages, language: specification.language,
            profileDigest: ProfileDigest.digest(of: assignment.profile, language: specification.language),
            engine: EngineName(libraries: dependencies.engine, quality: assignment.profile.quality).recogniser,
            models: models)
        lookup(for: content, assignment, cancellation: cancellation)
    }

    /// The second half of `prepare`.
    package func lookup(for content: ContentKey, _ assignment: Assignment, cancellation: SourceCancellation) {
        let known = condition.withLock { recent.result(content) != nil || underWay.contains(content) }
        // What is here, or will be when the slot comes, is not asked for elsewhere.
        let found = known ? nil : find(content, for: assignment.key, cancellation)
        condition.withLock {
            guard var entry = entries[JobEpoch(assignment)] else { return }
            foundByteCount -= entry.found?.body.count ?? 0
            entry.content = content
            entry.found = found.flatMap { foundByteCount + $0.body.count <= Limits.foundResultByteCount ? $0 : nil }
            foundByteCount += entry.found?.body.count ?? 0
            entries[JobEpoch(assignment)] = entry
        }
    }

    /// What a slot that has the image shall do. Blocks while another slot is at the same content. Once for each time that
    /// the job is taken up.
    package func answer(_ assignment: Assignment) -> Answer {
        let name = JobEpoch(assignment)
        condition.lock()
        defer { condition.unlock() }
        var end: ContinuousClock.Instant?
        while let entry = entries[name], let content = entry.content {
            if isStopped || entry.isCancelled { return .givenBack }
            let known = recent.result(content).flatMap { $0.job == assignment.key ? nil : $0.copy(for: content) }
            if let result = entry.found ?? known {
                reuses += 1
                return .reused(result)
            }
            // Its worker ended before it took the job.
            if entry.isFirst { return .recognise }
            guard underWay.contains(content) else {
                underWay.insert(content)
                entries[name]?.isFirst = true
                return .recognise
            }
            let limit = end ?? ContinuousClock.now + timeout
            end = limit
            followingCount += 1
            defer { followingCount -= 1 }
            guard condition.wait(until: limit) else { return .recognise }
        }
        return .recognise
    }

    /// An assignment has ended, however. Its result, where it has one, is what the next job with the same image gets.
    func ended(_ assignment: Assignment, _ outcome: WorkOutcome) {
        var learned: (content: ContentKey, result: KnownResult, isOwn: Bool)?
        if case .recognised(let stored) = outcome, !assignment.usesCompanion,
            let result = try? ResultCodec.decode(stored.body),
            // What could not be read once may be read another time.
            result.unreadPageCount == 0
        {
            let (pages, language) = (assignment.specification.pages, assignment.specification.language)
            let known = KnownResult(
                job: assignment.key, pages: pages, language: language, recordDigest: stored.digest, body: stored.body)
            learned = (ContentKeys.key(of: result, pages: pages, language: language), known, result.reused == nil)
            if result.reused == nil { dependencies.learn(result.models, language, assignment.profile) }
        }
        condition.withLock {
            if let entry = entries.removeValue(forKey: JobEpoch(assignment)) {
                foundByteCount -= entry.found?.body.count ?? 0
                if entry.isFirst, let content = entry.content { underWay.remove(content) }
            }
            if let learned {
                recent.note(learned.content, learned.result)
                index.note(learned.content, learned.result.job)
            }
            condition.broadcast()
        }
        if let learned { journal?.append(ContentNote(content: learned.content, job: learned.result.job)) }
        if let learned, learned.isOwn, let home = dependencies.home(learned.content), home != dependencies.node {
            dependencies.tell(ContentNote(content: learned.content, job: learned.result.job), home)
        }
    }

    /// The slot that has it wants it back: it waits for nothing any more.
    package func cancel(_ assignment: Assignment) {
        condition.withLock {
            entries[JobEpoch(assignment)]?.isCancelled = true
            condition.broadcast()
        }
    }

    /// Nobody waits any more, now and later.
    package func stop() {
        condition.withLock {
            isStopped = true
            condition.broadcast()
        }
    }

    // MARK: Other nodes

    /// The answer to another node's questions; what it tells is remembered.
    package func answer(_ message: ContentMessage) -> [ContentNote] {
        condition.withLock {
            for note in message.notes { index.note(note.content, note.job) }
            return message.wanted.compactMap { content in
                index.job(content).map { ContentNote(content: content, job: $0) }
            }
        }
    }

    // MARK: Finding

    private func find(_ content: ContentKey, for key: JobKey, _ cancellation: SourceCancellation) -> StoredResult? {
        let known = condition.withLock { index.job(content) }
        if let known, known != key, let result = result(of: known, content, cancellation) { return result }
        guard let home = dependencies.home(content), home != dependencies.node, !cancellation.isCancelled else {
            return nil
        }
        guard let job = dependencies.ask(content, home, cancellation), job != key, job != known else { return nil }
        return result(of: job, content, cancellation)
    }

    private func result(of job: JobKey, _ content: ContentKey, _ cancellation: SourceCancellation) -> StoredResult? {
        guard let known = dependencies.own(job) ?? dependencies.others(job, cancellation), known.isWhole else {
            return nil
        }
        if let copy = known.copy(for: content) { return copy }
        dependencies.onRefusal(job)
        return nil
    }

}

extension Assignment {
    /// Whether its result depends on more than its image.
    fileprivate var usesCompanion: Bool {
        profile.readsExistingOCR
            ? !specification.companion.isEmpty : !Companion.terms(in: specification.companion).isEmpty
    }
}
