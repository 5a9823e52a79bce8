// Sends deduplication lookups and index updates (notes) to the home node of each content key
// (docs/internals/protocol.md, `Contents`).
//
// Invariants:
// - At most one call per peer is in flight, and it carries what was queued since the previous one. Notes without a
//   lookup are delayed briefly, so that they are batched.
// - Every lookup has a timeout. A peer that misses it is not asked again for a while, so a slow or silent home node
//   costs one wait in that period and not one per image.
// - Delivery is best effort: if a message is lost, the image is recognised again.

import ClusterModel
import Dispatch
import ImageSources
import Synchronization
import SystemSupport

/// A job that has the result of a content.
package struct ContentNote: Hashable, Sendable {
    let content: ContentKey
    package let job: JobKey
}

/// The deduplication lookups and index updates that one call carries to a peer.
package struct ContentMessage: Hashable, Sendable {
    var wanted: [ContentKey] = []
    package var notes: [ContentNote] = []
}

/// Queues deduplication lookups and index updates for each peer, and sends them in batches.
final class ContentSender: Sendable {
    private struct Box {
        var questions: [Question] = []
        var notes: [ContentNote] = []
        var isCalling = false
        var isLingering = false
        /// Not asked before; nanoseconds of uptime.
        var quietUntil: UInt64 = 0
    }

    private let boxes = Mutex<[NodeID: Box]>([:])
    private let call: @Sendable (ContentMessage, NodeID) async -> [ContentNote]?
    private let timeout: Duration
    private let quiet: Duration

    /// How long notes wait for others.
    private static let linger = DispatchTimeInterval.milliseconds(20)

    /// - Parameters:
    ///   - timeout: how long a question may take.
    ///   - quiet: how long a peer that did not answer in time is not asked.
    ///   - call: makes one call, bounded in time; nil when it was not answered.
    init(
        timeout: Duration = .milliseconds(50), quiet: Duration = .seconds(5),
        call: @escaping @Sendable (ContentMessage, NodeID) async -> [ContentNote]?
    ) {
        self.timeout = timeout
        self.quiet = quiet
        self.call = call
    }

    /// Tells a peer about a result, some time.
    func note(_ note: ContentNote, to peer: NodeID) {
        let starts = boxes.withLock { boxes in
            boxes[peer, default: Box()].notes.append(note)
            guard var box = boxes[peer] else { return false }
            if box.notes.count > Limits.contentQueueCount {
                box.notes.removeFirst(box.notes.count - Limits.contentQueueCount)
            }
            let starts = !box.isCalling && !box.isLingering
            if starts { box.isLingering = true }
            boxes[peer] = box
            return starts
        }
        guard starts else { return }
        DispatchQueue.global().asyncAfter(deadline: .now() + Self.linger) { [self] in
            if begins(peer, endsLingering: true) { Task { await run(peer) } }
        }
    }

    /// Asks a peer for the job that has a content's result, blocking. Nil when it knows none or does not answer in time.
    func ask(_ content: ContentKey, at peer: NodeID, cancellation: SourceCancellation) -> JobKey? {
        let question = Question(content)
        let isTaken = boxes.withLock { boxes in
            var box = boxes[peer] ?? Box()
            guard DispatchTime.now().uptimeNanoseconds >= box.quietUntil,
                box.questions.count < Limits.contentQueueCount
            else { return false }
            box.questions.append(question)
            boxes[peer] = box
            return true
        }
        guard isTaken else { return nil }
        if begins(peer) { Task { await run(peer) } }
        switch cancellation.withHandler({ question.end(.nobody) }, { question.wait(timeout) }) {
        case .job(let job): return job
        case .nobody: return nil
        case .timedOut:
            keepQuiet(peer)
            return nil
        }
    }

    private func keepQuiet(_ peer: NodeID) {
        let until = DispatchTime.now().uptimeNanoseconds &+ UInt64(quiet.nanoseconds)
        boxes.withLock { $0[peer, default: Box()].quietUntil = until }
    }

    /// Whether the caller shall make calls to a peer: nobody does, and something waits.
    private func begins(_ peer: NodeID, endsLingering: Bool = false) -> Bool {
        boxes.withLock { boxes in
            guard var box = boxes[peer] else { return false }
            if endsLingering { box.isLingering = false }
            let begins = !box.isCalling && !(box.questions.isEmpty && box.notes.isEmpty)
            if begins { box.isCalling = true }
            boxes[peer] = box
            return begins
        }
    }

    private func run(_ peer: NodeID) async {
        while let (message, questions) = take(for: peer) {
            let found = await call(message, peer)
            if found == nil { keepQuiet(peer) }
            let jobs = Dictionary(
                (found ?? []).map { ($0.content, $0.job) }, uniquingKeysWith: { first, _ in first })
            for question in questions { question.end(jobs[question.content].map { .job($0) } ?? .nobody) }
        }
    }

    /// The next message for a peer, with the lookups that wait for its answer. If nothing is queued, returns nil and
    /// marks the peer as having no call in flight.
    private func take(for peer: NodeID) -> (ContentMessage, [Question])? {
        boxes.withLock { boxes in
            guard var box = boxes[peer] else { return nil }
            defer { boxes[peer] = box }
            // Nobody waits any more for those that ran out of time.
            box.questions.removeAll { $0.hasEnded }
            guard !(box.questions.isEmpty && box.notes.isEmpty) else {
                box.isCalling = false
                return nil
            }
            let questions = Array(box.questions.prefix(Limits.contentCallCount))
            let notes = Array(box.notes.prefix(Limits.contentCallCount))
            box.questions.removeFirst(questions.count)
            box.notes.removeFirst(notes.count)
            return (ContentMessage(wanted: questions.map(\.content), notes: notes), questions)
        }
    }
}

/// One that waits for an answer.
///
/// `@unchecked Sendable`: everything mutable is touched only between `lock` and `unlock` of `condition`.
private final class Question: @unchecked Sendable {
    enum Answer {
        case job(JobKey)
        case nobody, timedOut
    }

    let content: ContentKey
    private let condition = MonotonicCondition()
    private var answer: Answer?

    init(_ content: ContentKey) { self.content = content }

    var hasEnded: Bool {
        condition.lock()
        defer { condition.unlock() }
        return answer != nil
    }

    /// The first answer counts.
    func end(_ new: Answer) {
        condition.lock()
        if answer == nil { answer = new }
        condition.signal()
        condition.unlock()
    }

    func wait(_ timeout: Duration) -> Answer {
        let end = ContinuousClock.now + timeout
        condition.lock()
        defer { condition.unlock() }
        while true {
            if let answer { return answer }
            if !condition.wait(until: end), answer == nil { answer = .timedOut }
        }
    }
}
