// Leaves a fleet with `exit_when_idle` alone, and checks how it ends (docs/internals/simulation.md#departures).
// `IdleWatch` decides; this shell surveys, checks the sink and stops the nodes in the order of `IdleExit`.

internal import ClusterModel
internal import Coordination
internal import NodeCore

/// What the fleet has to cope with.
package enum IdleScenario: CaseIterable, Sendable {
    case nothing
    /// One node gossips, but has no TCP connections.
    case deafNode
    /// A watch is accepted during the last check of the sink, and never finds a file.
    case lateWatch
    case forgottenPause
    case unreachableSources
    /// The batch has no sink, so nothing could resume it.
    case pauseWithoutSink

    /// Runs the scenario. The seed decides the placement and the timing.
    package func run(seed: UInt64) -> [ClusterViolation] {
        var settings = ClusterSettings()
        (settings.nodeCount, settings.replicas, settings.layout) = (4, 2, ShardLayout(exponent: 2))
        (settings.writesToSinks, settings.deliversInCalls) = (self != .pauseWithoutSink, self == .deafNode)
        let world = ClusterWorld(seed: seed, settings: settings)
        defer { world.world.close() }
        IdleFleet(world: world, scenario: self).run()
        return world.violations
    }

    /// How the nodes must stop; nil if as many as there are replicas must stay.
    fileprivate var ending: IdleWatch.Decision? {
        switch self {
        case .nothing, .deafNode: .stopCluster
        case .lateWatch, .forgottenPause, .unreachableSources: .giveUp
        case .pauseWithoutSink: nil
        }
    }
}

private final class IdleFleet {
    private static let stallTime: Duration = .seconds(60)
    private static let policy = IdlePolicy(idleTime: .seconds(8), stallTime: stallTime)
    private static let files: Range<Int> = 2..<8

    private let world: ClusterWorld
    private let scenario: IdleScenario
    private var watches: [NodeID: IdleWatch] = [:]
    private var hasAcceptedWatch: Bool = false

    init(world: ClusterWorld, scenario: IdleScenario) { (self.world, self.scenario) = (world, scenario) }

    private var healthy: [ClusterNode] { world.open.filter { !$0.isDegraded } }

    func run() {
        world.awaitFleet()
        switch scenario {
        case .nothing, .lateWatch: break
        case .deafNode:
            world.checker.openWindows += 1
            var chance: Chance = world.chance
            Degradation(.tcpDown, in: world, chance: &chance).suspects[0].isDeaf = true
        case .forgottenPause, .pauseWithoutSink: world.pauseCluster(true, through: world.nodes[0])
        case .unreachableSources: for node in world.nodes { node.sourcesReturn = world.now + .seconds(3_600) }
        }
        world.world.run(for: .seconds(1))
        world.submitScans(Self.files)
        let start: Instant = world.now
        var ending: IdleWatch.Decision?
        while ending == nil, world.now - start < Self.stallTime * 3, world.violations.isEmpty {
            world.world.run(for: .seconds(1))
            for (rank, node) in healthy.sorted(by: { $0.id < $1.id }).enumerated() where ending == nil && node.isOpen {
                ending = step(node, rank: rank)
            }
        }
        guard ending == scenario.ending, ending != .giveUp || world.now - start >= Self.stallTime else {
            return world.violate(.progress, "the fleet ends with \(String(describing: ending))")
        }
        if ending == nil, healthy.count != world.settings.replicas {
            world.violate(.progress, "\(healthy.count) nodes stay")
        }
        if ending != nil { checkSink(resuming: ending == .giveUp) }
    }

    /// Returns the decision on which the fleet stops.
    private func step(_ node: ClusterNode, rank: Int) -> IdleWatch.Decision? {
        var watch: IdleWatch = watches[node.id] ?? IdleWatch(node: node.id, policy: Self.policy, at: world.now)
        defer { watches[node.id] = watch }
        guard node.drain == nil, watch.beginCheck(rank: rank, at: world.now), var fleet = survey(from: node) else {
            return nil
        }
        for other in fleet.nodes { watches[other.id]?.noteCheck(by: node.id, at: world.now) }
        let decision: IdleWatch.Decision = watch.decide(fleet, at: world.now)
        switch decision {
        case .stay: return nil
        case .drain(let ids), .shrink(let ids):
            for other in healthy where ids.contains(other.id) {
                world.drain(other, DrainDirective(mode: .leave, deadline: .seconds(5)))
            }
            return nil
        case .stopCluster, .stopAlone, .giveUp:
            fleet.work.sink = checkSink(for: decision, from: node)
            guard decision.obstacle(in: fleet) == nil, let last = survey(from: node)?.confirming(fleet),
                decision.obstacle(in: last) == nil
            else { return nil }
            return decision
        }
    }

    private func checkSink(for decision: IdleWatch.Decision, from node: ClusterNode) -> Finding {
        guard let batch = world.sinkBatches(of: node).first?.id else { return .proved("no batch has a sink") }
        let finding: Finding? = world.finish { end in
            let shell = SimulatedSinkShell(node, batch, in: world) { end(.unknown("\($0)")) }
            guard decision == .giveUp else { return shell.check(.idle, then: end) }
            shell.run({ $0.recordStall("nothing moves", seconds: 0) }, then: { end(.proved("it can be written")) })
        }
        if scenario == .lateWatch, !hasAcceptedWatch {
            hasAcceptedWatch = true
            world.watch(batch, 0, through: node)
            world.world.run(for: .seconds(1))
        }
        return finding ?? .unknown("the check does not end")
    }

    private func survey(from checker: ClusterNode) -> FleetState? {
        guard let batch = world.batches(of: checker).first, let core = checker.core,
            let survey = world.sinkSurvey(of: batch.id, from: checker)
        else { return nil }
        let silent: [ClusterNode] = world.open.filter(\.isDegraded)
        var fleet = FleetState(
            nodes: healthy.map { report(of: $0, batch) }, unansweredCount: silent.count, work: survey.work,
            watchCount: UInt64(core.watches.count(where: \.isRunning)), webhookCount: 0,
            replicas: world.settings.replicas)
        fleet.passedOverCount = silent.count(where: \.health.verdict.isPassedOver)
        (fleet.progress.batchCount, fleet.progress.jobCount) = (1, UInt64(survey.counts.total))
        fleet.sinklessBatchCount = batch.sink == nil ? 1 : 0
        fleet.isHeld = core.snapshot.isClusterPaused
        return fleet
    }

    private func report(of node: ClusterNode, _ batch: Batch) -> FleetState.Node {
        var holdings = NodeHoldings()
        for record in world.jobs.jobs.compactMap({ world.record($0.key, on: node) }) {
            if record.outcome == .pending {
                holdings.pendingCount += 1
            } else if batch.sink == nil {
                holdings.sinklessCount += 1
            } else if (try? node.disk.isUndelivered(record.key)) != false {
                holdings.undeliveredCount += 1
            }
        }
        var report = FleetState.Node(id: node.id, holdings: holdings, requestCount: 0, policy: Self.policy)
        report.isLeaving = node.drain != nil
        return report
    }

    /// With all machines terminated, the sink alone gives every text, or lets a new fleet finish the batch.
    private func checkSink(resuming: Bool) {
        for node in world.nodes {
            world.crash(node, withMachine: true)
            (node.isGone, node.disk.isDestroyed) = (true, true)
        }
        if resuming {
            let node: ClusterNode = world.addNode()
            node.side = 1
            world.start(node)
            world.awaitFleet()
            world.submitScans(Self.files)
            world.run(until: "the new fleet") { world.closeSinks() }
        }
        let export = SinkExport(world.store["scans"], name: "scans")
        if export.completeness != .complete || export.lines.sources.count != Self.files.count {
            world.violate(.sink, "the sink lacks results after the fleet has ended")
        }
    }
}
