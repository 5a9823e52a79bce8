// The thread that runs the coordination core: a batch of inputs, one transaction, then the effects
// (ARCHITECTURE.md#design, rule 2).
//
// Invariants:
// - The ledger and the core are touched by this thread alone.
// - No effect is carried out before the transaction that it came from is committed.
// - After an error of the ledger, no effect of that step is carried out. StepLoop+Failing decides whether the loop ends.

import ClusterModel
import Coordination
import NodeSupport
import Synchronization
import SystemSupport

/// Runs a `Coordinator` over a ledger on its own thread.
package final class StepLoop: Sendable {
    /// What the loop needs on its thread; made there, because a ledger belongs to one thread.
    package struct Parts {
        package let ledger: any Ledger
        package let coordinator: Coordinator
        package let executor: any JobExecutor
        /// Ends the use of the ledger; called last, on the loop's thread.
        package let close: () throws(LedgerError) -> Void
        /// Whether the disk has enough free space. Checked before the node serves again after its disk was full.
        package let hasRoom: () -> Bool
        /// What the node can run now; asked before each step. Must not wait.
        package let abilities: () -> NodeAbilities

        package init(
            ledger: any Ledger, coordinator: Coordinator, executor: any JobExecutor,
            close: @escaping () throws(LedgerError) -> Void, hasRoom: @escaping () -> Bool = { true },
            abilities: @escaping () -> NodeAbilities = { NodeAbilities() }
        ) {
            self.abilities = abilities
            self.hasRoom = hasRoom
            self.ledger = ledger
            self.coordinator = coordinator
            self.executor = executor
            self.close = close
        }
    }

    /// What the core will say to a request. It comes after the commit.
    package typealias Reply = Latch<Result<CoordinatorReply, LedgerError>>

    private struct Shared {
        var snapshot: CoordinatorSnapshot?
        /// The number of jobs that have ended.
        var ended = MinuteWindow<Int>()
        var replies: [RequestID: Reply] = [:]
        var nextRequest: UInt64 = 1
        /// What requests are told once the loop has ended.
        var end: LedgerError?
        /// Why the ledger cannot be written now; the loop goes on reading.
        var failing: LedgerError?
        var latestMembers: [ClusterMember]?
        var isStealing = true
        var drain: (mode: DrainDirective.Mode, deadline: Instant)?
    }

    let inbox = Inbox()
    /// Transactions of the ledger since the start.
    let commits = Tally()
    package let waiters = SnapshotWaiters()
    private let shared = Mutex(Shared())
    private let finished = Latch<Void>()
    /// Raised when a step starts and when it ends, so it is odd during a step.
    private let stepEdges = Atomic<UInt64>(0)
    private let send: @Sendable (NodeID, [CoordinationMessage]) -> Void
    private let onEvent: @Sendable (CoordinatorEvent) -> Void
    private let onStep: @Sendable (CoordinatorSnapshot) -> Void
    private let onFailing: @Sendable (LedgerError?) -> Void
    private let onFailure: @Sendable (LedgerError) -> Void
    private let epoch = ContinuousClock.now
    /// How long victims take to answer this node.
    package let steals = StealTimes()

    /// - Parameters:
    ///   - send: takes a step's messages for another node; called on the loop's thread after the commit, must not wait. What it
    ///     loses is asked for again.
    ///   - onEvent: called on the loop's thread after the commit of the step that made the event.
    ///   - onStep: called on the loop's thread after each step, before its events.
    ///   - onFailing: called when the ledger cannot be written but read, with the reason, and with nil when it can again.
    ///   - onFailure: called once if the ledger fails permanently; nothing uncommitted has been told to anybody.
    package init(
        send: @escaping @Sendable (NodeID, [CoordinationMessage]) -> Void,
        onEvent: @escaping @Sendable (CoordinatorEvent) -> Void,
        onStep: @escaping @Sendable (CoordinatorSnapshot) -> Void = { _ in },
        onFailing: @escaping @Sendable (LedgerError?) -> Void = { _ in },
        onFailure: @escaping @Sendable (LedgerError) -> Void
    ) {
        self.send = send
        self.onEvent = onEvent
        self.onStep = onStep
        self.onFailing = onFailing
        self.onFailure = onFailure
    }

    /// Starts the thread; returns when the ledger is open and the first step is committed.
    package func start(_ open: @escaping @Sendable () throws(LedgerError) -> Parts) async throws(LedgerError) {
        let started = Latch<Result<Void, LedgerError>>()
        OSThread.start("ledger") { [self] in
            do throws(LedgerError) {
                let parts = try open()
                var coordinator = parts.coordinator
                try parts.ledger.begin()
                try coordinator.restore(from: parts.ledger)
                try parts.ledger.commit()
                shared.withLock { $0.snapshot = coordinator.snapshot }
                started.set(.success(()))
                run(&coordinator, parts)
            } catch {
                started.set(.failure(error))
            }
        }
        try await started.wait().get()
    }

    /// Puts an input in without waiting. Ignored after the loop has ended.
    package func post(_ input: CoordinatorInput) { inbox.put(input) }

    /// Puts messages of a peer in, all or none. Returns false when there is no room: nothing was taken.
    package func deliver(_ messages: [CoordinationMessage], from peer: NodeID, byteCount: Int) -> Bool {
        guard inbox.put(messages, from: peer, byteCount: byteCount) else { return false }
        for case .grant(let grant) in messages { steals.received(grant.number, at: now) }
        return true
    }

    /// Puts a request in and waits for its reply, which comes after the commit.
    package func ask(_ make: @Sendable (RequestID) -> CoordinatorInput) async throws -> CoordinatorReply {
        try await enqueue(make).wait().get()
    }

    /// Queues a request for the core and returns at once. The requests of one task are handled in the order of its
    /// calls.
    package func enqueue(_ make: (RequestID) -> CoordinatorInput) -> Reply {
        let reply = Reply()
        let request: RequestID? = shared.withLock { shared in
            if let refusal = shared.end ?? shared.failing {
                reply.set(.failure(refusal))
                return nil
            }
            defer { shared.nextRequest += 1 }
            shared.replies[RequestID(shared.nextRequest)] = reply
            return RequestID(shared.nextRequest)
        }
        if let request { inbox.put(make(request)) }
        return reply
    }

    /// The core at the end of its latest step.
    package var snapshot: CoordinatorSnapshot? { shared.withLock { $0.snapshot } }

    /// Jobs that ended per second, over the last minute or since the start; nil before anything ended.
    package var jobsPerSecond: Double? {
        guard let (start, first, last) = shared.withLock({ $0.ended.ends }), last > first else { return nil }
        let seconds = (now - start).inSeconds
        return seconds > 0 ? Double(last - first) / seconds : nil
    }

    /// Takes no more inputs, finishes those it has, closes the ledger and ends the thread.
    package func stop() async {
        inbox.close()
        await finished.wait()
    }

    package var now: Instant {
        Instant(nanoseconds: (ContinuousClock.now - epoch).nanoseconds + 1)
    }

    private func run(_ coordinator: inout Coordinator, _ parts: Parts) {
        do throws(LedgerError) {
            var recovery = LedgerRecovery()
            while true {
                do throws(LedgerError) {
                    try serve(&coordinator, parts)
                    break
                } catch {
                    guard Self.isEndurable(error) else { throw error }
                    guard try endure(error, &recovery, &coordinator, parts) else { break }
                }
            }
            try parts.close()
            finish(with: LedgerError(.other, "the node is stopping"))
        } catch {
            parts.ledger.rollback()
            inbox.close()
            finish(with: error)
            onFailure(error)
        }
    }

    /// Steps until the inbox is closed.
    private func serve(_ coordinator: inout Coordinator, _ parts: Parts) throws(LedgerError) {
        // The first step has no inputs: it starts what an earlier process left pending.
        try step([], &coordinator, parts)
        while true {
            let deadline = coordinator.nextDeadline.map { ContinuousClock.now + ($0 - now) }
            guard let inputs = inbox.take(limit: Limits.stepInputCount, until: deadline) else { return }
            try step(inputs, &coordinator, parts)
        }
    }

    private func step(
        _ inputs: [CoordinatorInput], _ coordinator: inout Coordinator, _ parts: Parts
    ) throws(LedgerError) {
        let (ledger, executor) = (parts.ledger, parts.executor)
        markStepEdge()
        defer { markStepEdge() }
        var effects: [CoordinatorEffect] = []
        let now = now
        try ledger.begin()
        let abilities = parts.abilities()
        if abilities != coordinator.configuration.abilities {
            try coordinator.handle(.abilities(abilities), at: now, ledger: ledger, into: &effects)
        }
        for input in inputs {
            remember(input)
            try coordinator.handle(input, at: now, ledger: ledger, into: &effects)
        }
        try coordinator.finishStep(at: now, ledger: ledger, into: &effects)
        try ledger.commit()
        commits.add(1)
        publish(coordinator.snapshot)
        sendMessages(of: effects)
        for effect in effects { release(effect, executor) }
    }

    /// Hands over the messages among the effects, those for one peer together and in order.
    func sendMessages(of effects: [CoordinatorEffect]) {
        var byPeer: [NodeID: [CoordinationMessage]] = [:]
        for case .send(let peer, let message) in effects {
            if case .steal(let request) = message { steals.sent(request.number, at: now) }
            byPeer[peer, default: []].append(message)
        }
        for (peer, messages) in byPeer { send(peer, messages) }
    }

    private func markStepEdge() { stepEdges.wrappingAdd(1, ordering: .relaxed) }

    /// Identifies the step that is running; nil while the loop waits for inputs or cannot write.
    var runningStep: UInt64? {
        let edges = stepEdges.load(ordering: .relaxed)
        return edges.isMultiple(of: 2) ? nil : edges
    }

    /// Keeps the inputs that a restarted core needs again.
    func remember(_ input: CoordinatorInput) {
        switch input {
        case .members(let list): shared.withLock { $0.latestMembers = list }
        case .drain(let directive):
            let deadline = now + directive.deadline
            shared.withLock { $0.drain = ($0.drain?.mode ?? directive.mode, deadline) }
        case .cancelDrain: shared.withLock { $0.drain = nil }
        case .setStealing(let isStealing): shared.withLock { $0.isStealing = isStealing }
        case .openBatch, .submit, .operate, .pause, .resume, .setClusterPaused, .removeBatch, .startWatches,
            .stopWatches, .claimWatch, .counted, .delivered, .takeOverFiles, .announce, .synchronise,
            .finished, .fetched, .prove, .stop, .loads, .message, .abilities, .found:
            break
        }
    }

    /// The drain under way, with what is left of its time.
    var latestDrain: DrainDirective? {
        let now = now
        return shared.withLock { shared in
            shared.drain.map { DrainDirective(mode: $0.mode, deadline: max(.zero, $0.deadline - now)) }
        }
    }

    /// What a restarted core must be told again: the members, that it takes no work from others, and the drain.
    var rememberedInputs: [CoordinatorInput] {
        let (members, isStealing) = shared.withLock { ($0.latestMembers, $0.isStealing) }
        return [members.map { .members($0) }, isStealing ? nil : .setStealing(false), latestDrain.map { .drain($0) }]
            .compactMap(\.self)
    }

    /// Why the ledger cannot be written now; nil while it can.
    package var failing: LedgerError? { shared.withLock { $0.failing } }

    func publish(_ snapshot: CoordinatorSnapshot) {
        let now = now
        shared.withLock { shared in
            shared.snapshot = snapshot
            shared.ended.note(snapshot.counters.done + snapshot.counters.failed, at: now)
        }
        onStep(snapshot)
        waiters.publish(snapshot)
    }

    /// Begins or ends the time in which the ledger cannot be written. Whoever waits for a reply hears of it.
    package func note(failing error: LedgerError?) {
        let (replies, isNew) = shared.withLock { shared in
            let isNew = shared.failing?.kind != error?.kind
            shared.failing = error
            defer { if error != nil { shared.replies = [:] } }
            return (error == nil ? [] : Array(shared.replies.values), isNew)
        }
        if let error { for reply in replies { reply.set(.failure(error)) } }
        if isNew { onFailing(error) }
    }

    /// Refuses what a client asks while nothing can be written; returns whether it was that.
    func refuse(_ input: CoordinatorInput) -> Bool {
        let request: RequestID
        switch input {
        case .openBatch(let asked, _), .submit(let asked, _), .operate(let asked, _), .pause(let asked),
            .resume(let asked), .setClusterPaused(let asked, _), .removeBatch(let asked, _, _, _),
            .announce(let asked, _, _),
            .startWatches(let asked, _), .stopWatches(let asked, _), .delivered(let asked, _, _),
            .takeOverFiles(let asked, _, _):
            request = asked
        case .claimWatch, .synchronise: return true
        // What is where can be told without writing.
        case .prove, .fetched, .finished, .counted, .drain, .cancelDrain, .setStealing, .stop, .members, .loads,
            .message, .abilities, .found:
            return false
        }
        let (reply, error) = shared.withLock { ($0.replies.removeValue(forKey: request), $0.failing) }
        reply?.set(.failure(error ?? LedgerError(.other, "the ledger cannot be written")))
        return true
    }

    private func release(_ effect: CoordinatorEffect, _ executor: any JobExecutor) {
        switch effect {
        case .run(let slot, let assignment): executor.assign(assignment, to: slot)
        case .fetch(let assignment): executor.fetch(assignment)
        case .abandon(let assignment): executor.abandon(assignment)
        case .recall(let slot): executor.recall(from: slot)
        case .reply(let request, let reply):
            shared.withLock { $0.replies.removeValue(forKey: request) }?.set(.success(reply))
        case .event(let event): onEvent(event)
        case .interrupt(let slot): executor.interrupt(slot)
        case .send: break
        }
    }

    private func finish(with refusal: LedgerError) {
        let replies: [RequestID: Reply] = shared.withLock { shared in
            shared.end = refusal
            return exchange(&shared.replies, with: [:])
        }
        for reply in replies.values { reply.set(.failure(refusal)) }
        finished.set(())
    }
}

/// Running totals of the last minute, one sample a second at most.
struct MinuteWindow<Total: Sendable>: Sendable {
    private var samples: [(instant: Instant, total: Total)] = []
    private let span = Duration.seconds(60)
    private let resolution = Duration.seconds(1)

    /// The oldest total with its time, and the latest; nil before the first.
    var ends: (start: Instant, first: Total, last: Total)? {
        samples.last.map { (samples[0].instant, samples[0].total, $0.total) }
    }

    mutating func note(_ total: Total, at now: Instant) {
        // The first stays: what follows is measured from it.
        if samples.count > 1, now - samples[samples.count - 2].instant < resolution { samples.removeLast() }
        samples.append((now, total))
        while samples.count > 2, now - samples[1].instant >= span { samples.removeFirst() }
    }
}
