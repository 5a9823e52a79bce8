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
import NodeSupport
import Synchronization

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
    /// A lookup, and the job that the peer names for it.
    private struct Question {
        let content: ContentKey
        let answer = Latch<JobKey?>()
    }

    private struct Box {
        var questions: [Question] = []
        var notes: [ContentNote] = []
        var isCalling = false
        var isLingering = false
        /// Not asked before.
        var quietUntil: ContinuousClock.Instant = .now

        var isEmpty: Bool { questions.isEmpty && notes.isEmpty }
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
        let starts: Bool = withBox(of: peer) { box in
            box.notes.append(note)
            box.notes.removeFirst(max(0, box.notes.count - Limits.contentQueueCount))
            guard !box.isCalling, !box.isLingering else { return false }
            box.isLingering = true
            return true
        }
        guard starts else { return }
        DispatchQueue.global().asyncAfter(deadline: .now() + Self.linger) { [self] in
            withBox(of: peer) { box in
                box.isLingering = false
                startCalls(to: peer, &box)
            }
        }
    }

    /// Asks a peer for the job that has a content's result, blocking. Nil when it knows none or does not answer in time.
    func ask(_ content: ContentKey, at peer: NodeID, cancellation: SourceCancellation) -> JobKey? {
        let question = Question(content: content)
        let isTaken: Bool = withBox(of: peer) { box in
            guard .now >= box.quietUntil, box.questions.count < Limits.contentQueueCount else { return false }
            box.questions.append(question)
            startCalls(to: peer, &box)
            return true
        }
        guard isTaken else { return nil }
        if let job = cancellation.withHandler({ question.answer.set(nil) }, { question.answer.wait(timeout) }) {
            return job
        }
        question.answer.set(nil)
        keepQuiet(peer)
        return nil
    }

    private func withBox<Value: Sendable>(of peer: NodeID, _ body: (inout Box) -> Value) -> Value {
        boxes.withLock { body(&$0[peer, default: Box()]) }
    }

    private func keepQuiet(_ peer: NodeID) { withBox(of: peer) { $0.quietUntil = .now + quiet } }

    /// Begins to make calls to a peer if nobody does, and something waits.
    private func startCalls(to peer: NodeID, _ box: inout Box) {
        guard !box.isCalling, !box.isEmpty else { return }
        box.isCalling = true
        Task { await run(peer) }
    }

    private func run(_ peer: NodeID) async {
        while let (message, questions) = take(for: peer) {
            let found = await call(message, peer)
            if found == nil { keepQuiet(peer) }
            let jobs = Dictionary(
                (found ?? []).map { ($0.content, $0.job) }, uniquingKeysWith: { first, _ in first })
            for question in questions { question.answer.set(jobs[question.content]) }
        }
    }

    /// The next message for a peer, with the lookups that wait for its answer. If nothing is queued, returns nil and
    /// marks the peer as having no call in flight.
    private func take(for peer: NodeID) -> (ContentMessage, [Question])? {
        withBox(of: peer) { box in
            // Nobody waits any more for those that ran out of time.
            box.questions.removeAll { $0.answer.value != nil }
            guard !box.isEmpty else {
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
