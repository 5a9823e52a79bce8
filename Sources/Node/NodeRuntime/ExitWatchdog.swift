// Ends a process whose orderly shutdown hangs: on a disk that does not answer, in a stuck step, or anywhere else.
//
// It has a thread of its own from the moment that the end is requested, and does nothing that can block. Exiting here is as safe
// as a crash: everything that was acknowledged is committed.

import ClusterModel
import Coordination
import NodeCluster
import NodeCore
import NodeEngine
import NodeServices
import NodeSupport
import SystemSupport

/// Holds a node to the deadline of its departure.
///
/// `@unchecked Sendable`: everything mutable is touched only between `lock` and `unlock` of `condition`.
final class ExitWatchdog: @unchecked Sendable {
    /// What a shutdown may take beyond its deadline: the last write to the sinks, closing the ledger, and the good-bye.
    static let grace: Duration = .seconds(10)
    /// How long an abandoned node tries to tell its peers and whoever follows its drain.
    private static let leaveTimeout = Duration.seconds(4)
    /// Time for the last message to a follower to leave the process.
    private static let sendingTime = Duration.milliseconds(200)

    private let parts: NodeParts
    private let exit: @Sendable (OperationError?) -> Void
    private let condition = MonotonicCondition()
    private var deadline: ContinuousClock.Instant?
    /// How the node has ended, once only its connections remain to be closed.
    private var conclusion: (@Sendable () -> OperationError?)?
    private var isDisarmed = false

    /// - Parameter exit: ends the process, with a failure or with status 0.
    init(_ parts: NodeParts, exit: @escaping @Sendable (OperationError?) -> Void) {
        self.parts = parts
        self.exit = exit
    }

    /// The shutdown is due after that time, or earlier if it was before.
    func expect(within time: Duration) {
        let due = ContinuousClock.now + time + Self.grace
        let isFirst = change {
            defer { deadline = min(deadline ?? due, due) }
            return deadline == nil && !isDisarmed
        }
        guard isFirst else { return }
        OSThread.start("exit-watchdog") { [self] in watch() }
    }

    /// The node has left in order, and may keep its connections open for that time.
    func settle(within time: Duration, conclusion: @escaping @Sendable () -> OperationError?) {
        change {
            self.conclusion = conclusion
            deadline = .now + time + Self.grace
        }
    }

    func disarm() { change { isDisarmed = true } }

    private func change<Value>(_ body: () -> Value) -> Value {
        condition.withLock {
            condition.broadcast()
            return body()
        }
    }

    // MARK: On the thread

    private func watch() {
        condition.lock()
        while !isDisarmed, let deadline, ContinuousClock.now < deadline { _ = condition.wait(until: deadline) }
        let (isOver, conclusion) = (isDisarmed, conclusion)
        condition.unlock()
        guard !isOver else { return }
        if let conclusion { return exit(conclusion()) }
        let (departure, facts) = (parts.ending.departure, parts.engine.facts)
        let failure = ExitVerdict.failure(
            abandoning: departure, isIdle: parts.drainControl.purpose.isIdle, node: facts.name,
            directory: facts.dataDirectory)
        announceLeave(failure)
        exit(failure)
    }

    /// Tells the peers and the followers of the drain that this node is leaving. Blocks for a bounded time.
    private func announceLeave(_ failure: OperationError) {
        let (departure, gossip) = (parts.ending.departure, parts.cluster.loop)
        let comesBack = departure.mode == .restart || parts.ending.startsAgain
        departure.abandon(failure)
        let announced = Latch<Void>()
        Task {
            await gossip.leave(comesBack: comesBack)
            await departure.waitForFollowers(within: Self.leaveTimeout)
            announced.set(())
        }
        announced.wait(Self.leaveTimeout)
        let sent = ContinuousClock.now + Self.sendingTime
        condition.withLock { while condition.wait(until: sent) {} }
    }
}
