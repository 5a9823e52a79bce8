// Carries out what a departure is about: says to the others that the node goes, has the core hand over what only this node
// holds, and copies files that only this machine can read. When it ends is for `Departure` to say.
//
// A node with nobody to hand over to does not drain: it stops, and its running jobs have until the deadline.

internal import ClusterModel
internal import Coordination
internal import Logging
internal import Membership

/// Copies files that only this machine can read to others; the bytes of jobs that are still pending.
protocol DrainSpooling: Sendable {
    /// Returns when all are placed, or at the deadline.
    ///
    /// Throws what the ledger says when it cannot be read: then nothing is known of the files.
    func spool(
        within deadline: Duration, progress: @escaping @Sendable (SpoolingProgress) -> Void
    ) async throws -> SpoolingProgress

    /// Which files no other node has or can read, as far as that is known by the deadline; copies nothing.
    func look(within deadline: Duration) async throws -> SpoolingProgress
}

/// Begins drains of one node and calls them off.
final class DrainControl: Sendable {
    /// Files that nobody took are offered again after this, for at least so long.
    private static let spoolPause = Duration.seconds(1)
    private static let spoolWindowSeconds = 10.0

    let departure: Departure
    private let loop: StepLoop
    private let cluster: ClusterReference
    private let standing: OwnStanding
    private let logger: Logger

    init(_ departure: Departure, loop: StepLoop, cluster: ClusterReference, standing: OwnStanding, logger: Logger) {
        self.departure = departure
        self.loop = loop
        self.cluster = cluster
        self.standing = standing
        self.logger = logger
    }

    /// Nodes that stay and could take over: present, not on their way out themselves.
    func remainingNodes() async -> Int {
        await cluster.value?.loop.inspect { core, _ in core.members.remainingCount } ?? 0
    }

    /// Begins a drain, or changes the deadline of the one that is under way. Without another node it stops the process.
    func begin(_ order: DrainWish) async {
        let remaining = await remainingNodes()
        let spooling = order.mode == .leave ? cluster.value?.spooling : nil
        let begun = departure.begin(order, remaining: remaining, spools: spooling != nil)
        let deadline = begun.wish.deadline
        let reason = order.reason.isEmpty ? "" : ": \(order.reason)"
        guard remaining > 0 else {
            logger.info("stopping within \(deadline)\(reason)")
            departure.request(within: deadline)
            return
        }
        loop.post(.drain(DrainOrder(mode: begun.wish.mode, deadline: deadline)))
        if begun.isNew {
            logger.info("draining within \(deadline), \(remaining) nodes remain\(reason)")
            if begun.wish.mode == .leave { standing.note(isDraining: true) }
            if let spooling { Task { await spool(spooling, begun.number, within: deadline) } }
        }
        departure.lookAtDeadline()
    }

    /// Calls the drain off. Returns false when none is under way, or the process is ending already.
    func cancel() -> Bool {
        guard departure.cancel() else { return false }
        loop.post(.cancelDrain)
        standing.note(isDraining: false)
        logger.info("the drain was cancelled")
        return true
    }

    private func spool(_ spooling: any DrainSpooling, _ number: Int, within deadline: Duration) async {
        var window = deadline
        do {
            while true {
                let last = try await spooling.spool(within: window) { [departure] progress in
                    _ = departure.note(progress, isLast: false, of: number)
                }
                if departure.note(last, isLast: true, of: number) { return }
                // Somebody who can take them may come; past the deadline too, while the node stays.
                try await Task.sleep(for: Self.spoolPause)
                window = .seconds(max(Self.spoolWindowSeconds, departure.remainingSeconds ?? 0))
            }
        } catch {
            // The drain stays unproven: it ends at its deadline.
            logger.error("the files of pending jobs cannot be handed over: \(error)")
        }
    }
}

extension [MemberView] {
    /// Others that stay and could take over.
    var remainingCount: Int {
        count { !$0.isSelf && $0.status.isPresent && $0.facts.standing == .serving }
    }
}
