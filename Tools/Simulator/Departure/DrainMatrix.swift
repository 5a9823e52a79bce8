// Drains a node that holds pending uploads, with one fault at a time (docs/internals/simulation.md#departures).

internal import ClusterModel
package import Coordination

/// One case of the matrix.
package struct DrainMatrix: Sendable, CustomStringConvertible {
    /// What happens to the other nodes. Each fault ends after `faultTime`.
    enum Fault: CaseIterable, Sendable {
        case crash, cut, fullSpools, secondDrain
    }

    private static let faultTime: Duration = .seconds(20)

    let replicas: Int
    let fault: Fault
    /// From the start of the drain to that of the fault. At -10 seconds, a crashed node is known to be dead.
    let delay: Duration

    /// Every fault, before and during the drain.
    package static let all: [DrainMatrix] = [2, 3].flatMap { replicas in
        Fault.allCases.flatMap { fault in
            [-10_000, 0, 300].map { DrainMatrix(replicas: replicas, fault: fault, delay: .milliseconds($0)) }
        }
    }

    package var description: String { "\(replicas) replicas, \(fault) at \(delay)" }

    /// Runs the case. The seed decides the placement and the timing.
    package func run(seed: UInt64, sabotage: Set<Sabotage> = []) -> [ClusterViolation] {
        var settings = ClusterSettings()
        (settings.nodeCount, settings.replicas, settings.sabotage) = (replicas + 2, replicas, sabotage)
        settings.layout = ShardLayout(exponent: 3)
        let world = ClusterWorld(seed: seed, settings: settings)
        defer { world.world.close() }
        let leaving: ClusterNode = world.nodes[0]
        world.awaitFleet()
        world.pauseCluster(true, through: leaving)
        world.world.run(for: .seconds(1))
        world.submitScans(0..<24)
        for job in world.jobs.jobs { world.upload(job.key, through: leaving) }
        world.world.run(for: .seconds(1))

        world.after(max(delay, .zero), inject)
        world.world.run(for: max(.zero - delay, .zero))
        var drained: [ClusterNode] = [leaving]
        world.run(until: "the drain") {
            if fault == .secondDrain, world.nodes[1].drain != nil { drained = Array(world.nodes[0...1]) }
            // A simulated drain that cannot place its files is called off.
            for node in drained where node.isOpen && node.drain == nil { world.drain(node, Self.directive) }
            return drained.allSatisfy(\.isGone)
        }
        return world.violations
    }

    private static let directive = DrainDirective(mode: .leave, deadline: .seconds(5))

    private func inject(into world: ClusterWorld) {
        let peer: ClusterNode = world.nodes[1]
        switch fault {
        case .crash: world.crash(peer)
        case .cut:
            world.openWindow(for: Self.faultTime)
            world.world.cuts.oneWay = [Partitions.path(0, 1), Partitions.path(1, 0)]
        case .fullSpools: for node in world.nodes.dropFirst(2) { node.isSpoolFull = true }
        case .secondDrain: world.drain(peer, Self.directive)
        }
        world.after(Self.faultTime) { world in
            world.world.restorePaths()
            for node in world.nodes { node.isSpoolFull = false }
            world.restart(peer)
        }
    }
}
