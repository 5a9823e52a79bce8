// Runs `[work] exit_when_idle`: gives `IdleWatch` the cluster's state, and requests the exits that it decides on.

import ClusterModel
import Coordination
import Logging
import Membership
import NodeCluster
import NodeCore
import NodeEngine
import NodeSupport
import Synchronization
import Wire

/// The idle timer of one node; does nothing for a node without the setting.
package final class IdleExit: Sendable {
    private struct State {
        var watch: IdleWatch?
        /// What this node has last written to the sink of each stalled batch.
        var reasons: [BatchID: String] = [:]
    }

    /// How often the members' loads are read. That costs no message.
    private static let tick = Duration.seconds(1)
    /// Rounds of stop requests: a machine may join, or miss its request, while the others stop.
    private static let stopRoundCount = 5

    private let node: NodeID
    private let loop: StepLoop
    private let logger: Logger
    private let state: Mutex<State>

    package init(_ policy: IdlePolicy?, node: NodeID, loop: StepLoop, logger: Logger) {
        self.node = node
        self.loop = loop
        self.logger = logger
        state = Mutex(State(watch: policy.map { IdleWatch(node: node, policy: $0, at: loop.now) }))
    }

    /// Nil for a node that never exits by itself.
    var policy: IdlePolicy? { state.withLock { $0.watch?.policy } }

    /// Another node is checking the cluster, so this one need not.
    func noteCheck(by other: NodeID) {
        let now = loop.now
        state.withLock { $0.watch?.noteCheck(by: other, at: now) }
    }

    /// Runs until its group stops it.
    package func run(_ service: AdminService) async {
        guard policy != nil else { return }
        await runUntilShutdown { [self] in
            while (try? await Task.sleep(for: Self.tick)) != nil { await step(service) }
        }
    }

    private func step(_ service: AdminService) async {
        guard service.departure.stage == .serving else { return await stayIfNeeded(service) }
        guard let members = await service.cluster.value?.loop.inspect({ core, _ in core.members }) else { return }
        let present = members.filter(\.status.isPresent)
        var isBusy = present.contains { $0.load?.metrics.busy ?? 0 > 0 }
        // A slot that retries a failing fallback engine is busy too, and only a check can tell it from one that works.
        if isBusy, let batches = try? await service.own.batches(named: nil) {
            isBusy = !batches.contains { $0.improves != nil && $0.profile.reader != nil }
        }
        let (rank, begin) = (present.count { $0.identity.id < node }, loop.now)
        let isDue = state.withLock { state in
            if isBusy { state.watch?.noteWork(at: begin) }
            return state.watch?.beginCheck(rank: rank, at: begin) ?? false
        }
        // Without an answer nobody exits, and the next check tries again.
        guard isDue, var fleet = try? await service.surveyFleet(asIdleCheck: true) else { return }
        let end = loop.now
        switch state.withLock({ [seen = fleet.state] in $0.watch?.decide(seen, at: end) }) {
        case .stay, nil: state.withLock { $0.reasons = [:] }
        case .drain(let nodes):
            if fleet.state.holdings.undeliveredCount > 0 { await recordStalls(service) }
            await drain(Set(nodes), service, because: "is idle")
        case .shrink(let nodes):
            await recordStalls(service)
            if !nodes.isEmpty { await drain(Set(nodes), service, because: "cannot progress") }
        case .stopAlone:
            await service.checkSinks(.close, of: &fleet)
            let verdict = Verdict(fleet.state.idle)
            guard verdict.isProved(apartFrom: .membership) else {
                return logger.warning("not exiting yet: \(verdict.reason)")
            }
            logger.warning("exiting for lack of work; \(verdict.reason)")
            _ = await send(Self.stopRequest, to: DrainTargets(others: [], includesSelf: true), service)
        case .stopCluster:
            await service.checkSinks(.close, of: &fleet)
            let verdict = Verdict(fleet.state.idle)
            if let proof = verdict.success {
                logger.info(
                    "the cluster is idle and no result exists only on its disks\(fleet.exceptions): stopping all nodes"
                )
                return await stopCluster(service, because: proof)
            }
            let now = loop.now
            state.withLock { $0.watch?.noteRefusedStop(at: now) }
            logger.warning("not exiting yet: \(verdict.reason)")
            let stuck = fleet.sinks.byBatch.filter { $0.value.isFinal || $0.value.state == .unknown }
            await record(stuck.map { ($0.key, $0.value.detail) }, service)
        }
    }

    /// Logs why each unfinished batch does not move, and writes that to its sink.
    private func recordStalls(_ service: AdminService) async {
        // The next check tries again.
        guard let stalls = try? await service.questions.stalls() else { return }
        await record(stalls, service)
    }

    private func record(_ stalls: [(batch: Batch, reason: String)], _ service: AdminService) async {
        for (batch, reason) in stalls where state.withLock({ $0.reasons[batch.id] }) != reason {
            logger.warning("batch \(batch.id) cannot progress: \(reason)", metadata: ["batch": "\(batch.id.name)"])
            do {
                try await service.sinks.recordStall(reason, of: batch)
                state.withLock { $0.reasons[batch.id] = reason }
            } catch {
                logger.warning("that cannot be written to the sink of batch \(batch.id): \(error)")
            }
        }
    }

    /// Calls off an idle drain when the nodes that were to take the records have gone.
    private func stayIfNeeded(_ service: AdminService) async {
        let control = service.drainControl
        guard control.purpose.isIdle, service.departure.mode == .leave, await control.remainingNodes() == 0 else {
            return
        }
        _ = control.cancel()
    }

    /// The request on which every idle exit is based: a detached drain that is marked as idle.
    private static var drainRequest: Ocr_V1_DrainRequest {
        var drainRequest = Ocr_V1_DrainRequest()
        drainRequest.idle = true
        drainRequest.detach = true
        drainRequest.reason = "exit_when_idle"
        return drainRequest
    }

    private func drain(_ nodes: Set<NodeID>, _ service: AdminService, because state: String) async {
        logger.info("the cluster \(state): draining \(nodes.count) of its nodes; the others keep the results")
        var drainRequest = Self.drainRequest
        drainRequest.allowFewerReplicas = true
        let others = await service.questions.otherNodes().filter { nodes.contains($0.member.identity.id) }
        var targets = DrainTargets(others: others, includesSelf: nodes.contains(node))
        // One at a time, the last node that can read a sink refuses to leave.
        if (try? await LocalSinks.unshared(without: targets, service.sinks) == nil) != true,
            let one = nodes.randomElement()
        {
            targets = DrainTargets(others: others.filter { $0.member.identity.id == one }, includesSelf: one == node)
        }
        _ = await send(drainRequest, to: targets, service)
    }

    /// The request that stops a node where it is.
    private static var stopRequest: Ocr_V1_DrainRequest {
        var request: Ocr_V1_DrainRequest = drainRequest
        (request.wholeCluster, request.restart, request.force) = (true, true, true)
        return request
    }

    private func stopCluster(_ service: AdminService, because _: Success) async {
        let drainRequest: Ocr_V1_DrainRequest = Self.stopRequest
        var stopping: Set<NodeID> = []
        for _ in 0..<Self.stopRoundCount {
            let others = await service.questions.otherNodes().filter { !stopping.contains($0.member.identity.id) }
            if others.isEmpty { break }
            stopping.formUnion(await send(drainRequest, to: DrainTargets(others: others, includesSelf: false), service))
            // Gives gossip time to report a machine that joined through one of them.
            guard (try? await Task.sleep(for: Self.tick)) != nil else { return }
        }
        _ = await send(drainRequest, to: DrainTargets(others: [], includesSelf: true), service)
    }

    /// Sends a drain request to the targets, and returns the nodes that accepted it.
    private func send(_ drainRequest: Ocr_V1_DrainRequest, to targets: DrainTargets, _ service: AdminService) async
        -> [NodeID]
    {
        let outcomes = await service.send(drainRequest, to: targets)
        for outcome in outcomes where outcome.last.exitCode != 0 {
            logger.warning("node \(outcome.last.node) does not exit: \(outcome.last.message)")
        }
        return outcomes.filter { $0.last.exitCode == 0 }.map(\.id)
    }
}
