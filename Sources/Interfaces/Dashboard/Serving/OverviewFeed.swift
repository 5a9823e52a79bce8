// Polls the cluster once on behalf of all open dashboards.

import ClusterModel
import FoundationEssentials
import NIOCore
import Reports
import Results
import ServiceLifecycle
import Synchronization

/// Asks for the overview now and then, and tells its followers when something has changed, and now and then when not. Without
/// followers it asks once a minute, for the curve.
final class OverviewFeed: Service {
    /// An overview with the curve, as pages get it.
    private struct Document: Encodable, Equatable {
        let overview: JSONValue
        let rate: [RateHistory.Point]

        static func == (one: Document, other: Document) -> Bool {
            one.rate == other.rate && one.overview.bytes == other.overview.bytes
        }
    }

    private struct State {
        var followers: [UInt64: AsyncStream<ByteBuffer>.Continuation] = [:]
        var nextFollower: UInt64 = 0
        var history: RateHistory
        /// When the cluster last answered a poll.
        var polledAt: ContinuousClock.Instant?
        /// The poll in progress, which concurrent callers of `recent()` share.
        var poll: Task<ByteBuffer, any Error>?
        var newest: (document: Document, json: ByteBuffer)?
        var toldAt: ContinuousClock.Instant?
        var keptAt: ContinuousClock.Instant
    }

    private static let quietInterval = Duration.seconds(60)
    /// So often followers are told though nothing is new: one who has gone away is noticed by that only.
    private static let signInterval = Duration.seconds(20)
    /// Between two writes of the curve: what a node that dies forgets of it.
    private static let keepInterval = Duration.seconds(600)
    /// Followers at once; more are refused.
    private static let followerCount = 200

    private let answers: any Answers
    private let interval: Duration
    private let file: RateFile?
    private let state: Mutex<State>

    /// - Parameters:
    ///   - interval: the time between polls while a dashboard is open.
    ///   - file: where the curve is kept; nil keeps nothing.
    ///   - history: what was kept there.
    init(_ answers: any Answers, interval: Duration, file: RateFile? = nil, history: RateHistory = RateHistory()) {
        self.answers = answers
        self.interval = interval
        self.file = file
        state = Mutex(State(history: history, keptAt: .now))
    }

    func run() async throws {
        // Ends with the server, in the middle of a pause as well.
        try? await cancelWhenGracefulShutdown { [self] in
            while !Task.isCancelled {
                if isDue(at: .now) { _ = try? await poll() }
                await keepWhenDue(at: .now)
                try await Task.sleep(for: interval)
            }
        }
        let (followers, history) = state.withLock { state in
            defer { state.followers = [:] }
            return (state.followers.values, state.history)
        }
        for follower in followers { follower.finish() }
        await file?.write(history)
    }

    private func isDue(at now: ContinuousClock.Instant) -> Bool {
        state.withLock { state in
            !state.followers.isEmpty || state.polledAt.map { now - $0 >= Self.quietInterval } ?? true
        }
    }

    private func keepWhenDue(at now: ContinuousClock.Instant) async {
        let history = state.withLock { state -> RateHistory? in
            guard now - state.keptAt >= Self.keepInterval else { return nil }
            state.keptAt = now
            return state.history
        }
        if let history { await file?.write(history) }
    }

    /// The overview as JSON, an interval old at most: however many pages come at once, the cluster is asked once.
    func recent() async throws -> ByteBuffer {
        let poll = state.withLock { state in
            if let poll = state.poll { return poll }
            let poll = Task { [self] in try await pollWhenDue() }
            state.poll = poll
            return poll
        }
        return try await poll.value
    }

    /// Returns the latest overview if it is less than an interval old, and otherwise polls the cluster.
    private func pollWhenDue() async throws -> ByteBuffer {
        defer { state.withLock { $0.poll = nil } }
        let now = ContinuousClock.now
        let known = state.withLock { state in
            state.polledAt.flatMap { now - $0 < interval ? state.newest?.json : nil }
        }
        if let known { return known }
        return try await poll()
    }

    /// Polls the cluster now and returns the overview as JSON. Followers get it too if it has changed, or if they have
    /// had nothing for `signInterval`.
    func poll() async throws -> ByteBuffer {
        let overview: Overview = try await answers.overview()
        let (work, shown): (WorkStatus, JSONValue) = (overview.status.work, overview.json)
        let now = ContinuousClock.now
        let (document, known) = state.withLock { state in
            state.polledAt = now
            if work.unknownShards == 0 {
                state.history.note(done: work.done, pages: work.pages, at: Int64(Date().timeIntervalSince1970))
            }
            return (Document(overview: shown, rate: state.history.points), state.newest)
        }
        let isNew = document != known?.document
        // While nothing changes it is not written again: that costs more than all the rest.
        let json = if let known, !isNew { known.json } else { ByteBuffer(bytes: try JSONText.data(document)) }
        let followers = state.withLock { state -> [AsyncStream<ByteBuffer>.Continuation] in
            let isDue = state.toldAt.map { now - $0 >= Self.signInterval } ?? true
            guard isNew || isDue else { return [] }
            state.newest = (document, json)
            state.toldAt = now
            return Array(state.followers.values)
        }
        for follower in followers { follower.yield(json) }
        return json
    }

    /// Every overview from now on in which something is new, as JSON; of those that nobody has taken yet only the newest. Nil
    /// when there are too many followers.
    func follow() -> AsyncStream<ByteBuffer>? {
        let (stream, continuation) = AsyncStream.makeStream(of: ByteBuffer.self, bufferingPolicy: .bufferingNewest(1))
        let isTaken = state.withLock { state in
            guard state.followers.count < Self.followerCount else { return false }
            let id = state.nextFollower
            state.nextFollower += 1
            state.followers[id] = continuation
            continuation.onTermination = { [weak self] _ in
                // It ends outside of the lock.
                _ = self?.state.withLock { $0.followers.removeValue(forKey: id) }
            }
            return true
        }
        return isTaken ? stream : nil
    }
}

/// JSON with the keys of the commands: snake_case, in a fixed order.
enum JSONText {
    static func data(_ value: some Encodable) throws(OperationError) -> Data {
        let encoder = JSONEncoder()
        encoder.keyEncodingStrategy = .convertToSnakeCase
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.nonConformingFloatEncodingStrategy = .convertToString(
            positiveInfinity: "inf", negativeInfinity: "-inf", nan: "nan")
        do { return try encoder.encode(value) } catch {
            throw OperationError("the answer cannot be written as JSON: \(error)", kind: .unavailable)
        }
    }
}

extension JSONValue: Encodable {
    /// Lets a value be a part of what `JSONText` writes.
    package func encode(to encoder: any Encoder) throws {
        var container: any SingleValueEncodingContainer = encoder.singleValueContainer()
        switch self {
        case .null: try container.encodeNil()
        case .bool(let value): try container.encode(value)
        case .integer(let value): try container.encode(value)
        case .unsigned(let value): try container.encode(value)
        case .double(let value): try container.encode(value)
        case .float(let value): try container.encode(value)
        case .text(let value): try container.encode(value)
        case .array(let values): try container.encode(values)
        case .object(let members): try container.encode(Dictionary(members) { $1 })
        }
    }
}
