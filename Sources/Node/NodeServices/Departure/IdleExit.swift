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

    init(_ engine: NodeEngine) {
        (node, loop, logger) = (engine.facts.id, engine.loop, engine.logger)
        let options: NodeOptions = engine.options
        let policy: IdlePolicy? = options.exitWhenIdle.map {
            IdlePolicy(idleTime: $0, firstWorkTime: options.waitForWork, stallTime: options.exitWhenStalled)
        }
        state = Mutex(State(watch: policy.map { IdleWatch(node: engine.facts.id, policy: $0, at: engine.loop.now) }))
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
        var isBusy = present.contains { !$0.facts.isPassedOver && $0.load?.metrics.busy ?? 0 > 0 }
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
        guard isDue, let fleet = try? await service.surveyFleet(asking: service.fleetQuestion(asIdleCheck: true)) else {
            return
        }
        let end = loop.now
        let decision: IdleWatch.Decision = state.withLock { $0.watch?.decide(fleet.state, at: end) } ?? .stay
        switch decision {
        case .stay: state.withLock { $0.reasons = [:] }
        case .drain(let nodes):
            if fleet.state.holdings.undeliveredCount > 0 { await recordStalls(service) }
            await drain(Set(nodes), service, because: "is idle")
        case .shrink(let nodes):
            await recordStalls(service)
            if !nodes.isEmpty { await drain(Set(nodes), service, because: "cannot progress") }
        case .stopAlone, .stopCluster, .giveUp: await stop(decision, fleet, service)
        }
    }

    /// Checks the sinks and then the fleet again, and stops the nodes unless either is an obstacle.
    private func stop(_ decision: IdleWatch.Decision, _ surveyed: FleetSurvey, _ service: AdminService) async {
        var (fleet, request, question) = (surveyed, Self.stopRequest, service.fleetQuestion(asIdleCheck: true))
        if decision == .giveUp {
            (request.reason, fleet.state.work.sink) = await recordStandstill(of: fleet, service)
            // Without `restart`, the nodes count their files.
            (request.stalled, question.restart) = (true, false)
        } else {
            await service.checkSinks(.idle, of: &fleet)
        }
        if let obstacle = decision.obstacle(in: fleet.state) {
            logger.warning("not exiting yet: \(obstacle)")
            guard decision == .stopCluster else { return }
            let now = loop.now
            state.withLock { $0.watch?.noteRefusedStop(at: now) }
            let stuck = fleet.sinks.byBatch.filter { $0.value.isFinal || $0.value.state == .unknown }
            await record(stuck.map { ($0.key, $0.value.detail) }, service)
            return
        }
        let last: FleetState = await service.confirm(fleet.state, asking: question)
        if let obstacle = decision.obstacle(in: last) {
            await service.endRefusal(after: question)
            return logger.warning("not exiting yet: \(obstacle)")
        }
        if decision == .stopCluster {
            logger.info(
                "the cluster is idle and no result exists only on its disks\(fleet.exceptions): stopping all nodes")
            await stopOthers(service)
        } else if decision == .giveUp {
            logger.warning("the cluster makes no progress, and its sinks can resume it: stopping all nodes")
            // A node that has not counted its files stays.
            let others = await service.questions.otherNodes().filter { other in
                last.nodes.contains { $0.id == other.member.identity.id }
            }
            _ = await send(request, to: DrainTargets(others: others, includesSelf: false), service)
        } else {
            logger.warning("exiting for lack of work; \(Verdict(last.idle).reason)")
        }
        _ = await send(request, to: DrainTargets(others: [], includesSelf: true), service)
    }

    /// Closes the sinks that are complete, and writes to the others why they are not, which proves that they can be used.
    private func recordStandstill(of fleet: FleetSurvey, _ service: AdminService) async -> (reason: String, Finding) {
        guard var stalls = try? await service.questions.stalls() else {
            return ("", .unknown("the unfinished batches cannot be listed"))
        }
        let finished: [Batch] = fleet.batches.filter { batch in !stalls.contains { $0.batch.id == batch.id } }
        let findings: SinkFindings = await service.sinks.check(.idle, of: finished, after: fleet.survey)
        stalls += findings.byBatch.filter { $0.value.state != .proved }.map { ($0.key, $0.value.detail) }
        state.withLock { $0.reasons = [:] }
        await record(stalls, service)
        let unwritten: Int = stalls.count - state.withLock { $0.reasons.count }
        let reason: String? = stalls.first.map { "batch \($0.batch.id.name): \($0.reason)" }
        return (reason ?? Verdict(fleet.state.idle).reason, .none(unwritten, "sinks that cannot be written"))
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

    private func stopOthers(_ service: AdminService) async {
        var stopping: Set<NodeID> = []
        for _ in 0..<Self.stopRoundCount {
            let others = await service.questions.otherNodes().filter { !stopping.contains($0.member.identity.id) }
            if others.isEmpty { break }
            stopping.formUnion(
                await send(Self.stopRequest, to: DrainTargets(others: others, includesSelf: false), service))
            stopping.formUnion(others.filter(\.member.facts.isPassedOver).map(\.member.identity.id))
            // Gives gossip time to report a machine that joined through one of them.
            guard (try? await Task.sleep(for: Self.tick)) != nil else { return }
        }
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
