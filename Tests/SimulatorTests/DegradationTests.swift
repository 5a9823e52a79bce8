// A degraded node costs the cluster only its own capacity, and a merge of two clusters deletes nothing.

import ClusterModel
import Coordination
import Simulator
import TestHarness
import Testing

@Suite(.computes) struct DegradationTests {
    private static let seeds: ClosedRange<UInt64> = 1...(Tier.isLong ? 500 : 6)

    private func run(_ kind: ClusterPlan.Fault, seed: UInt64, sabotage: Set<Sabotage> = []) -> ClusterPlan.Outcome {
        var plan = ClusterPlan(seed: seed)
        plan.kinds = [kind]
        plan.sabotage = sabotage
        return plan.run()
    }

    @Test(arguments: ClusterPlan.Fault.degradations)
    func `all work finishes, and no healthy node is passed over`(_ kind: ClusterPlan.Fault) {
        var jobCount = 0
        for seed in Self.seeds.prefix(Tier.isLong ? .max : 2) {
            let outcome = run(kind, seed: seed)
            jobCount += outcome.jobCount
            #expect(outcome.violations.isEmpty, "seed \(seed): \(outcome.faults)")
        }
        #expect(jobCount > 0)
    }

    /// 3173: a healthy node had missed the degraded one's latest report. 18232: the degraded node convicted a healthy one.
    /// 305: it did so before it had stepped aside.
    @Test(arguments: [305, 3_173, 18_232] as [UInt64])
    func `a node with bad links evicts no healthy one`(seed: UInt64) {
        let outcome = run(.badLinks, seed: seed)
        #expect(outcome.violations.isEmpty, "\(outcome.faults)")
    }

    @Test(arguments: [19, 38] as [UInt64])
    func `a failing node does not get a job back by asking its new holder for work`(seed: UInt64) {
        #expect(run(.failingMachine, seed: seed).violations.isEmpty)
    }

    @Test func `a job that runs while its batch is removed does not join a namesake after a merge`() {
        #expect(run(.merge, seed: 8_495).violations.isEmpty)
    }

    @Test func `a node with two bad links finds both before a healthy peer steps aside`() {
        #expect(run(.badLinks, seed: 12_737).violations.isEmpty)
    }

    private static let breaks: [(Sabotage, ClusterPlan.Fault, ClusterViolation.Checker)] = [
        (.keepDegradedPrimaries, .tcpDown, .detection), (.keepDegradedPrimaries, .largeMessages, .detection),
        (.keepDegradedPrimaries, .stalledDisk, .detection), (.keepDegradedPrimaries, .pairCut, .progress),
        (.keepOldAddress, .changedAddress, .recovery), (.blameJobs, .brokenMachine, .outcome),
        (.retryAnywhere, .failingMachine, .outcome),
        (.removeByName, .merge, .merge), (.shareLineage, .merge, .pause), (.blameOwnLinks, .tcpDown, .eviction),
    ]

    @Test(arguments: breaks)
    func `a checker fails when the mechanism is turned off`(
        _ sabotage: Sabotage, _ kind: ClusterPlan.Fault, _ checker: ClusterViolation.Checker
    ) {
        let isSeen = (1...100 as ClosedRange<UInt64>).contains { seed in
            run(kind, seed: seed, sabotage: [sabotage]).violations.contains { $0.checker == checker }
        }
        #expect(isSeen)
    }

    /// Longer jobs than the default keep the run cheap, and long beside the time that detection takes.
    private func measure(_ plan: ScalePlan, passesOver: Bool = true) throws -> ScaleMetrics {
        var plan = plan
        plan.meanJob = .seconds(2)
        plan.passesOver = passesOver
        return try ScaleWorld(plan: plan).run()
    }

    @Test(.systemTier)
    func `two degraded nodes cost little more than their own slots`() throws {
        let healthy = try measure(.even(nodes: 8, slots: 1, jobs: 3_000))
        let degraded = try measure(.degraded(nodes: 10, slots: 1, jobs: 3_000, count: 2))
        #expect(healthy.hasEnded && degraded.hasEnded && degraded.pendingLeft == 0 && degraded.misplacedCopyCount == 0)
        #expect(degraded.passedOver == 2 && degraded.evictions == 0)
        #expect(degraded.makespan.inSeconds <= healthy.makespan.inSeconds * ScaleMetrics.degradedRatioTarget)
    }

    @Test func `without the health core two degraded nodes hold up the work for ever`() throws {
        #expect(try !measure(.degraded(nodes: 6, slots: 8, jobs: 100, count: 2), passesOver: false).hasEnded)
    }

    @Test func `a healthy overloaded cluster passes over nobody`() throws {
        let metrics = try measure(.overloaded(nodes: 12, slots: 2, jobs: 1_500))
        #expect(metrics.hasEnded && metrics.evictions == 0)
    }
}
