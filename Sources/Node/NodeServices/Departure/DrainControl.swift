// Carries out what a departure is about: says to the others that the node goes, has the core hand over what only this node
// holds, and copies files that only this machine can read. When it ends is for `Departure` to say.
//
// A node with nobody to hand over to does not drain: it stops, and its running jobs have until the deadline.

import ClusterModel
import Coordination
import Logging
import Membership
import NodeCluster
import NodeEngine
import NodeSupport
import Synchronization

/// What a departure is part of; decides what the node checks and does after its ledger is closed.
package struct DeparturePurpose: Hashable, Sendable {
    /// All nodes stop together, so only sinks count as safe.
    var stopsCluster = false
    /// `[work] exit_when_idle` requested the drain.
    package var isIdle = false
}

/// Begins drains of one node and calls them off.
package final class DrainControl: Sendable {
    /// Files that nobody took are offered again after this, for at least so long.
    private static let spoolPause = Duration.seconds(1)
    private static let spoolWindowSeconds = 10.0

    /// Beyond their deadline, the time that other nodes get to say good-bye and report it.
    private static let relayMargin = Duration.seconds(10)

    package let departure: Departure
    package let idle: IdleExit
    private let departureState = Mutex<(purpose: DeparturePurpose, relayEnd: ContinuousClock.Instant?)>(
        (DeparturePurpose(), nil))
    private let loop: StepLoop
    private let cluster: ClusterReference
    private let serviceState: LocalServiceState
    private let files: any DrainSpooling
    private let logger: Logger

    package init(
        _ departure: Departure, idle: IdleExit, loop: StepLoop, cluster: ClusterReference,
        serviceState: LocalServiceState,
        files: any DrainSpooling, logger: Logger
    ) {
        self.departure = departure
        self.idle = idle
        self.loop = loop
        self.cluster = cluster
        self.serviceState = serviceState
        self.files = files
        self.logger = logger
    }

    /// Copies files to other nodes before this one goes; nil until they can be reached.
    package var spooling: (any DrainSpooling)? { cluster.value == nil ? nil : files }

    /// Of the departure under way.
    package var purpose: DeparturePurpose { departureState.withLock { $0.purpose } }

    /// How much longer a command may be following other nodes through this one.
    package var relayTime: Duration { departureState.withLock { $0.relayEnd }.map { max(.zero, $0 - .now) } ?? .zero }

    /// Notes that a command follows other nodes through this one, which drain within that deadline.
    func relay(for deadline: Duration) {
        departureState.withLock { $0.relayEnd = ContinuousClock.now + deadline + Self.relayMargin }
    }

    /// Nodes that stay and could take over: present, not on their way out themselves.
    func remainingNodes() async -> Int {
        await cluster.value?.loop.inspect { core, _ in core.members.remainingCount } ?? 0
    }

    /// Begins a drain, or changes the deadline of the one that is under way. Without another node it stops the process.
    package func begin(_ requested: DrainParameters, purpose: DeparturePurpose = DeparturePurpose()) async {
        departureState.withLock { current in
            if purpose.stopsCluster { current.purpose.stopsCluster = true }
            if purpose.isIdle { current.purpose.isIdle = true }
        }
        let remaining = await remainingNodes()
        let spooling = requested.mode == .leave ? self.spooling : nil
        let begun = departure.begin(requested, remaining: remaining, spools: spooling != nil)
        let deadline = begun.parameters.deadline
        let reason = requested.reason.isEmpty ? "" : ": \(requested.reason)"
        guard remaining > 0 else {
            logger.info("stopping within \(deadline)\(reason)")
            departure.request(within: deadline)
            return
        }
        loop.post(.drain(DrainDirective(mode: begun.parameters.mode, deadline: deadline)))
        if begun.isNew {
            logger.info("draining within \(deadline), \(remaining) nodes remain\(reason)")
            if begun.parameters.mode == .leave { serviceState.note(isDraining: true) }
            if let spooling { Task { await spool(spooling, begun.number, within: deadline) } }
        }
        departure.checkAtDeadline()
    }

    /// Calls the drain off. Returns false when none is under way, or the process is ending already.
    package func cancel() -> Bool {
        guard departure.cancel() else { return false }
        departureState.withLock { $0.purpose = DeparturePurpose() }
        loop.post(.cancelDrain)
        serviceState.note(isDraining: false)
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
