// Drawn faults: safety after every step, agreement after healing; same seed, same trace.

import ClusterModel
import Membership
import Simulator
import TestHarness
import Testing

@Suite(.computes) struct PlanTests {
    @Test
    func `no drawn fault breaks safety, and all agree after healing`() {
        for seed in Tier.seeds(15, long: 3_000) {
            let outcome = FaultPlan(seed: seed).run()
            for violation in outcome.violations {
                Issue.record("\(violation); faults: \(outcome.faults.joined(separator: "; "))")
            }
        }
    }

    @Test func `the same seed gives the same trace`() {
        let first = FaultPlan(seed: 11).run()
        let second = FaultPlan(seed: 11).run()
        #expect(first.hash == second.hash && first.eventCount == second.eventCount)
        #expect(first.hash != FaultPlan(seed: 12).run().hash)
    }

    @Test func `a core that does not defend itself is caught by the checkers`() {
        let violations = (1...10 as ClosedRange<UInt64>).flatMap { seed in
            var plan = FaultPlan(seed: seed)
            plan.mutedNode = 0
            return plan.run().violations
        }
        #expect(violations.contains { $0.contains("holds n1 for dead") })
        // Answers to stale accusations once carried accusations themselves, and were answered: a storm.
        #expect(!violations.contains { $0.contains("without end") })
    }

    @Test func `a core that convicts at once is caught by the checkers`() {
        var measurement = Measurement(seed: 1)
        measurement.configuration.suspicionMinimumFactor = 0.2
        measurement.configuration.suspicionMaximumFactor = 1
        measurement.configuration.localHealthMaximum = 0
        #expect(measurement.falseDeaths(nodes: 10, hours: 0.2).deaths > 0)
    }

    @Test func `clocks that drift do not stop the world`() {
        // Seed 3 once came to a stand: the inverse of a fast clock was a little too early, and the timer was planned
        // for the same moment again and again.
        #expect(FaultPlan(seed: 3).run().violations.isEmpty)
    }
}
