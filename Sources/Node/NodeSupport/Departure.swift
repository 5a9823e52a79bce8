// A node's departure, from the first request to the end of the process (docs/operating/scaling-down.md#drain-a-node).
// There is one state machine, and every part that needs its stage asks it, or is told of its changes.
//
//     serving ──begin──▶ draining ──end──▶ finishing ──▶ leaving ──▶ left ──▶ over
//        ▲  │               │                  ▲
//        │  └──request──────┼──────────────────┘
//        └──────cancel──────┘
//
// A drain ends when `NodeClaim` is proved; at its deadline, if the request says so; or when no node is left to hand over
// to. Otherwise, a drain that passes its deadline is overdue: it continues, and ends when it can. The machine is told of
// whatever can end a drain: steps of the core, files that were handed over, requests that end, the number of nodes that
// stay, and the time.
//
// Running jobs and requests can make further files needed. Only a pass over the files during which the node was *quiet*
// (the core safe, no request running) therefore proves that none is left.

import ClusterModel
import Coordination
import Dispatch
import NodeCore
import Synchronization

/// The parameters of a requested drain: its mode, its deadline, and what happens at the deadline.
package struct DrainParameters: Sendable {
    package var mode = DrainDirective.Mode.leave
    package var deadline: Duration
    /// Whether the process ends at the deadline whatever is left: a signal, `--force`.
    var endsAtDeadline: Bool
    /// Whether the machine is terminated at the deadline, so that no later request can postpone it.
    package var isFinal = false
    /// Whether nobody has named the deadline: one that a drain under way has stays.
    var isUsualDeadline = false
    /// For people.
    package var reason: String

    package init(
        mode: DrainDirective.Mode = .leave, deadline: Duration, endsAtDeadline: Bool, isFinal: Bool = false,
        isUsualDeadline: Bool = false, reason: String
    ) {
        self.mode = mode
        self.isFinal = isFinal
        self.isUsualDeadline = isUsualDeadline
        self.deadline = deadline
        self.endsAtDeadline = endsAtDeadline
        self.reason = reason
    }
}

/// One departure of one node.
package final class Departure: Sendable {
    package enum Stage: Int, Comparable, Sendable {
        /// The node works.
        case serving
        /// What only it has goes to others.
        case draining
        /// It was asked to end: its slots finish, or give back.
        case finishing
        /// The ledger is closed.
        case leaving
        /// The others know that the node has gone.
        case left
        case over

        package static func < (left: Stage, right: Stage) -> Bool { left.rawValue < right.rawValue }
    }

    /// How a drain ended.
    package enum End: Hashable, Sendable {
        /// Everything is elsewhere.
        case safe
        /// The node ends with something left.
        case forced
        /// There is nobody to hand over to: it just stops.
        case stopped
    }

    private struct State {
        var stage = Stage.serving
        var end: End?
        /// The parameters of the drain under way, or of the one with which the node exits.
        var parameters: DrainParameters?
        var deadline: ContinuousClock.Instant?
        var wasCancelled = false
        /// Tells whoever works for a drain that it is another one's turn.
        var number = 0
        /// The core's drain progress; its last value once the drain has ended.
        var core: DrainProgress?
        var spooling = SpoolingProgress(uncounted: SpoolingProgress.unfinished)
        var requestCount = 0
        /// Commands that are sending jobs. They hold up only a node that leaves: after a stop they can be repeated.
        var submissionCount: Int = 0
        /// Until when each node that is about to stop the cluster has this one refuse new work.
        var refusals: [String: ContinuousClock.Instant] = [:]
        /// Rises whenever the node is found not to be quiet.
        var activityCount = 0
        /// Since when nobody else stays.
        var loneSince: ContinuousClock.Instant?
        /// Until when the slots may finish.
        var stopDeadline: ContinuousClock.Instant?
        /// Whether the end was asked for without any time to finish.
        var isHastened = false
        var cancelCount = 0
        /// Why the process exits without an orderly shutdown.
        var abandonment: OperationError?

        var version: UInt64 = 0
        /// Set, and replaced, to wake those who wait.
        var wakeUp = Latch<Void>()
        /// Streams that will tell somebody how it ended.
        var followers = 0

        var isQuiet: Bool {
            core?.phase == .safe && requestCount == 0 && (submissionCount == 0 || core?.mode != .leave)
        }

        var refusesWork: Bool { refusals.values.contains { $0 > .now } }

        mutating func noteActivity() {
            activityCount += 1
            spooling.uncounted = spooling.uncounted ?? SpoolingProgress.unfinished
        }

        var evidence: NodeEvidence {
            NodeEvidence(handover: core, files: spooling, requestCount: requestCount + submissionCount)
        }
    }

    /// How long a node must be the only one left before it stops handing over. The nodes of a cluster are often told to
    /// exit at about the same time.
    private static let aloneTimeout = Duration.seconds(1)

    private let state = Mutex(State())

    package init() {}

    // MARK: Drains

    /// The outcome of a request to begin a drain.
    package struct DrainStart: Sendable {
        /// False where a drain was under way: its deadline has changed.
        package let isNew: Bool
        package let number: Int
        /// The parameters in effect, after merging the request with any drain under way.
        package let parameters: DrainParameters
    }

    /// Begins a drain, or changes the one that is under way. `check` has to follow when the core knows of it.
    ///
    /// - Parameter remaining: nodes that stay; with none the caller asks for the end.
    package func begin(_ requested: DrainParameters, remaining: Int) -> DrainStart {
        state.withLock { state in
            let before = state.parameters
            var parameters = requested
            if before != nil, requested.isUsualDeadline, let deadline = state.deadline {
                parameters.deadline = max(.zero, deadline - .now)
                parameters.isFinal = before?.isFinal == true
            } else if before?.isFinal == true, let deadline = state.deadline {
                parameters.deadline = min(parameters.deadline, max(.zero, deadline - .now))
                parameters.isFinal = true
            }
            if let before {
                parameters.mode = before.mode
                parameters.endsAtDeadline = parameters.endsAtDeadline || before.endsAtDeadline
                if parameters.reason.isEmpty { parameters.reason = before.reason }
            } else {
                state.number += 1
                state.end = nil
                state.core = nil
                state.wasCancelled = false
                state.spooling = SpoolingProgress(uncounted: SpoolingProgress.unfinished)
            }
            state.parameters = parameters
            state.deadline = state.stopDeadline ?? .now + parameters.deadline
            if remaining > 0 {
                state.loneSince = nil
                state.stage = max(state.stage, .draining)
            } else if state.end == nil {
                state.end = .stopped
            }
            return DrainStart(isNew: before == nil, number: state.number, parameters: parameters)
        }
    }

    /// Calls the drain off. Returns false when none is under way, or the process is ending already.
    package func cancel() -> Bool {
        let isCancelled = state.withLock { state in
            guard state.stage == .draining, state.end == nil else { return false }
            state.stage = .serving
            state.parameters = nil
            state.deadline = nil
            state.core = nil
            state.wasCancelled = true
            state.cancelCount += 1
            state.number += 1
            return true
        }
        if isCancelled { tell() }
        return isCancelled
    }

    /// Takes how far the core is after a step; nil when it does not drain. Called on the step loop's thread.
    package func note(_ core: DrainProgress?) {
        let isUnderWay = state.withLock { state in
            if state.stage == .draining, state.end == nil {
                state.core = core
                if !state.isQuiet { state.noteActivity() }
            }
            return state.stage != .serving
        }
        if isUnderWay { check() }
    }

    /// One pass of a drain over the node's files.
    package struct SpoolingPass: Sendable {
        fileprivate let number: Int
        /// Nil if the node was not quiet at its start.
        fileprivate let activityCount: Int?
    }

    /// Begins a pass of a drain. Returns nil if that drain has ended or was called off.
    package func beginPass(of number: Int) -> SpoolingPass? {
        state.withLock { state in
            guard state.number == number, state.end == nil, state.stage == .draining else { return nil }
            return SpoolingPass(number: number, activityCount: state.isQuiet ? state.activityCount : nil)
        }
    }

    /// Takes how far a pass is.
    package func note(_ spooling: SpoolingProgress, of pass: SpoolingPass) {
        state.withLock { state in
            guard state.number == pass.number else { return }
            // The last words of the node say what is left, also when it did not wait for it.
            state.spooling = spooling
            if pass.activityCount != state.activityCount {
                state.spooling.uncounted = spooling.uncounted ?? SpoolingProgress.unfinished
            }
        }
        check()
    }

    /// Returns when the node is quiet, or a drain has ended or was called off.
    package func quiet(in number: Int) async {
        await wait { $0.isQuiet || $0.number != number || $0.stage != .draining }
    }

    /// A client's request that would be lost with the node. It runs until its last reference is released.
    package final class RunningRequest: Sendable {
        private let departure: Departure
        private let isSubmission: Bool

        fileprivate init(_ departure: Departure, isSubmission: Bool) {
            (self.departure, self.isSubmission) = (departure, isSubmission)
        }

        deinit {
            departure.state.withLock { if isSubmission { $0.submissionCount -= 1 } else { $0.requestCount -= 1 } }
            departure.check()
        }
    }

    /// Counts a request as running. Returns nil on a node that is leaving, which begins none.
    package func beginRequest() -> RunningRequest? {
        let isServing: Bool = state.withLock { state in
            guard state.parameters == nil, state.stage == .serving, !state.refusesWork else { return false }
            state.requestCount += 1
            return true
        }
        return isServing ? RunningRequest(self, isSubmission: false) : nil
    }

    /// Counts a command as adding or changing work, whose files may exist only on this machine. Throws if the cluster is
    /// about to stop.
    package func beginSubmission() throws -> RunningRequest {
        try state.withLock { state in
            guard !state.refusesWork else {
                throw OperationError(
                    "the cluster is shutting down, and nothing was accepted",
                    hint: "repeat the command on a running cluster", kind: .unavailable, code: "not-ready")
            }
            state.submissionCount += 1
            if state.stage == .draining, state.end == nil { state.noteActivity() }
        }
        return RunningRequest(self, isSubmission: true)
    }

    /// Refuses new work for some time on behalf of one node; zero ends that. Returns the requests and commands that were
    /// admitted earlier and are still running.
    @discardableResult
    package func refuseWork(for time: Duration, by node: String) -> Int {
        state.withLock { state in
            state.refusals = state.refusals.filter { $0.value > .now }
            state.refusals[node] = .now + time
            return state.requestCount + state.submissionCount
        }
    }

    /// Returns when no request is running, or when the time for finishing has run out.
    package func waitForRequests() async {
        await wait(within: finishingTime) { $0.requestCount == 0 || $0.isHastened }
    }

    /// Takes the number of nodes that stay and could take over.
    package func note(remaining: Int) {
        let isNew = state.withLock { state in
            guard (state.loneSince != nil) != (remaining == 0) else { return false }
            state.loneSince = remaining == 0 ? .now : nil
            return state.stage == .draining
        }
        if isNew { check(after: Self.aloneTimeout) }
    }

    /// Checks whether the drain can end, now and again at its deadline.
    package func checkAtDeadline() {
        check()
        if let seconds = remainingSeconds { check(after: .seconds(seconds)) }
    }

    private func check(after wait: Duration) {
        // A little later: what is due then must not be a moment ahead.
        DispatchQueue.global().asyncAfter(deadline: .now() + (wait + .milliseconds(1)).inSeconds) { [self] in check() }
    }

    /// Ends the drain if it can end, or has to.
    private func check() {
        let left: Duration? = state.withLock { state in
            guard state.stage == .draining, state.end == nil, let parameters = state.parameters,
                let deadline = state.deadline
            else { return nil }
            let isDone = parameters.mode == .leave ? Verdict(NodeClaim(state.evidence)).isProved : state.isQuiet
            let isLone = state.loneSince.map { .now - $0 >= Self.aloneTimeout } ?? false
            if isDone {
                state.end = .safe
            } else if isLone, parameters.endsAtDeadline {
                // All others go as well, and take nothing: what is here stays on its disk, as when a node alone stops.
                state.end = .stopped
                return max(.zero, deadline - .now)
            } else if deadline <= .now, parameters.endsAtDeadline {
                state.end = .forced
            } else {
                return nil
            }
            return .zero
        }
        if let left { request(within: left) }
        tell()
    }

    // MARK: The end

    /// Asks for the end of the process. Returns false if it was asked for before: the first request decides the deadline.
    @discardableResult
    package func request(within deadline: Duration) -> Bool {
        let isFirst = state.withLock { state in
            if deadline == .zero { state.isHastened = true }
            guard state.stage < .finishing else { return false }
            state.stage = .finishing
            state.stopDeadline = .now + deadline
            return true
        }
        tell()
        return isFirst
    }

    /// Asks for the end at once, whatever a drain has left to do.
    package func force() {
        state.withLock { if $0.stage == .draining, $0.end == nil { $0.end = .forced } }
        request(within: .zero)
    }

    /// The shutdown hangs, and the process is about to exit.
    package func abandon(_ failure: OperationError) {
        state.withLock { $0.abandonment = failure }
        tell()
    }

    package func advance(to stage: Stage) {
        state.withLock { $0.stage = stage }
        tell()
    }

    /// Returns when the end has been asked for.
    package func requested() async { await wait { $0.stage >= .finishing } }

    /// Runs what tells somebody how it goes; `waitForFollowers` waits for its end.
    package func following<Value>(_ body: () async throws -> Value) async rethrows -> Value {
        state.withLock { $0.followers += 1 }
        defer {
            state.withLock { $0.followers -= 1 }
            tell()
        }
        return try await body()
    }

    /// Returns when everybody who follows has been told of the end, or after that time.
    package func waitForFollowers(within timeout: Duration) async {
        await wait(within: timeout) { $0.followers == 0 }
    }

    // MARK: Changes

    /// Rises with every change.
    package var version: UInt64 { state.withLock { $0.version } }

    /// Returns when something has changed since a version, or after that time.
    package func change(since version: UInt64, within timeout: Duration) async {
        await wait(within: timeout) { $0.version != version }
    }

    /// - Parameter timeout: nil: for as long as it takes.
    private func wait(within timeout: Duration? = nil, until condition: @escaping @Sendable (State) -> Bool) async {
        let expiry = Latch<Void>()
        if let timeout {
            DispatchQueue.global().asyncAfter(deadline: .now() + timeout.inSeconds) { [self] in
                expiry.set(())
                wake()
            }
        }
        while let wakeUp = state.withLock({ expiry.value != nil || condition($0) ? nil : $0.wakeUp }) {
            await wakeUp.wait()
        }
    }

    private func tell() {
        state.withLock { $0.version += 1 }
        wake()
    }

    /// Wakes every waiter, so that it checks its condition again.
    private func wake() {
        state.withLock { exchange(&$0.wakeUp, with: Latch()) }.set(())
    }
}

// MARK: What others see

extension Departure {
    package var stage: Stage { state.withLock { $0.stage } }
    package var isUnderWay: Bool { state.withLock { $0.parameters != nil } }
    package var wasCancelled: Bool { state.withLock { $0.wasCancelled } }
    /// Drains that were called off so far.
    package var cancelCount: Int { state.withLock { $0.cancelCount } }
    /// Set when the shutdown hangs and the process exits without it.
    package var abandonment: OperationError? { state.withLock { $0.abandonment } }
    /// How the drain ended; nil while it goes on.
    package var end: End? { state.withLock { $0.end } }
    package var reason: String { state.withLock { $0.parameters?.reason ?? "" } }
    package var mode: DrainDirective.Mode? { state.withLock { $0.parameters?.mode } }
    package var spooling: SpoolingProgress { state.withLock { $0.spooling } }
    /// The synchronous recognitions and uploads that the node is serving.
    package var requestCount: Int { state.withLock { $0.requestCount } }
    /// What the drain has established about terminating this machine.
    package var evidence: NodeEvidence { state.withLock { $0.evidence } }
    package var claim: NodeClaim { NodeClaim(evidence) }
    /// The core's drain progress, or its last value once the drain has ended; nil without a drain.
    package var progress: DrainProgress? { state.withLock { $0.core } }

    /// What a node that has ended did not get to others, for people; nil when everything is elsewhere, or nobody was there.
    package var leftBehind: String? {
        state.withLock { state in
            guard let last = state.core, state.end == .forced || state.end == .stopped,
                last.jobsLeft + last.resultsLeft + state.spooling.filesLeft > 0
            else { return nil }
            let parts = [
                (last.jobsLeft, "jobs"), (last.resultsLeft, "results"),
                (state.spooling.filesLeft, "source files"),
            ]
            return parts.filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }.joined(separator: ", ")
        }
    }

    /// Until the deadline of the drain; 0 after it, nil without one.
    package var remainingSeconds: Double? {
        state.withLock { state in state.deadline.map { max(0, ($0 - ContinuousClock.now).inSeconds) } }
    }

    /// How long the slots may still finish; zero before anybody has asked for the end.
    package var finishingTime: Duration {
        state.withLock { state in state.stopDeadline.map { max(.zero, $0 - .now) } ?? .zero }
    }

    /// The deadline has passed, something is left, and the node stays. One that ends at its deadline is about to.
    package var isOverdue: Bool {
        state.withLock { state in
            state.end == nil && state.parameters?.endsAtDeadline == false
                && (state.deadline.map { $0 <= .now } ?? false)
        }
    }
}
