// The targets of docs/internals/simulation.md#large-clusters at a small scale; `simulate scale` measures them in full.

import ClusterModel
import Simulator
import TestHarness
import Testing

@Suite(.computes) struct ScaleTests {
    private static let nodes = 20
    private static let slots = Tier.isLong ? 8 : 2
    private static let jobs = Tier.isLong ? 20_000 : 4_000

    @Test(
        .systemTier,
        arguments: [
            ScalePlan.even(nodes: nodes, slots: slots, jobs: jobs), .skewed(nodes: nodes, slots: slots, jobs: jobs),
            .mixed(nodes: nodes, slots: slots, jobs: jobs),
        ])
    func `slots of a cluster are busy, and few jobs are run twice`(plan: ScalePlan) throws {
        // With the default duration, so few jobs are over in half a minute, and the start dominates the utilisation.
        var plan = plan
        plan.meanJob = .milliseconds(1_850)
        let metrics = try ScaleWorld(plan: plan).run()
        #expect(metrics.hasEnded && metrics.pendingLeft == 0 && metrics.misplacedCopyCount == 0)
        #expect(metrics.busyShare >= ScaleMetrics.busyTarget)
        #expect(metrics.duplicateShare <= ScaleMetrics.duplicateTarget)
        // A short run: it is held against a queue without delays, and a few seconds for the last to find each other; they
        // are as much longer as jobs are on the slowest machine.
        let slowest = plan.machines.map(\.speed).min() ?? 1
        #expect((metrics.makespan - metrics.perfectQueue).inSeconds <= 6 / slowest)
        #expect(metrics.stolen > 0, "nobody had to steal: this run shows nothing")
    }

    /// With fewer nodes, load reports are too fresh to mislead a thief.
    @Test(
        .longTier,
        arguments: [ScalePlan.mixed, ScalePlan.books].map { $0(100, 4, 40_000, 1) })
    func `a large mixed fleet is nearly as fast as a perfect queue`(plan: ScalePlan) throws {
        let metrics = try ScaleWorld(plan: plan).run()
        #expect(metrics.missed == [], "\(metrics.queueRatio) times as long, \(metrics.busyShare) busy")
        #expect((metrics.jobCount > plan.jobCount) == plan.hasLongFiles)
    }

    @Test(.systemTier)
    func `machines that are replaced lose nothing and have enough time`() throws {
        let metrics = try ScaleWorld(
            plan: .replaced(nodes: Self.nodes, slots: Self.slots, jobs: Self.jobs, count: 4)
        ).run()
        #expect(metrics.hasEnded && metrics.pendingLeft == 0 && metrics.misplacedCopyCount == 0)
        #expect(metrics.replaced == 4 && metrics.cutOff == 0)
    }

    @Test(.systemTier)
    func `coordination costs a node the same in a small and a large cluster`() throws {
        let small = try ScaleWorld(plan: .even(nodes: 10, slots: 2, jobs: 1_200)).run()
        let large = try ScaleWorld(plan: .even(nodes: 30, slots: 2, jobs: 3_600)).run()
        // Batches are fuller in the small cluster, where a node has fewer peers.
        #expect(large.perJob(large.messages) <= min(10, small.perJob(small.messages) * 1.8))
        #expect(large.perJob(large.writes) <= small.perJob(small.writes) * 1.2)
        #expect(large.perJob(large.bytes) <= small.perJob(small.bytes) * 1.3)
    }

    @Test func `the same seed gives the same run`() throws {
        let plan = ScalePlan.even(nodes: 5, slots: 4, jobs: 1_000)
        let first = try ScaleWorld(plan: plan).run()
        let second = try ScaleWorld(plan: plan).run()
        #expect(first.makespan == second.makespan && first.messages == second.messages)
        #expect(first.bytes == second.bytes && first.writes == second.writes && first.stolen == second.stolen)
    }
}
