// Whole nodes under drawn faults: nothing is lost, everything finishes after healing; and the checkers can see it.

import Coordination
import Simulator
import TestHarness
import Testing

@Suite(.computes) struct ClusterPlanTests {
    @discardableResult
    private func expectNothing(of plan: ClusterPlan) -> ClusterPlan.Outcome {
        let outcome = plan.run()
        for violation in outcome.violations {
            Issue.record(
                """
                seed \(plan.seed), \(violation.milliseconds) ms, \(violation.checker.rawValue): \(violation.text); \
                faults: \(outcome.faults.joined(separator: "; "))
                """)
        }
        return outcome
    }

    @Test
    func `no drawn fault loses anything, and everything finishes after healing`() {
        for seed in Tier.seeds(5, long: 1_000) { expectNothing(of: ClusterPlan(seed: seed)) }
    }

    @Test
    func `what people and machines do to a cluster loses nothing, and holds no slot`() {
        for seed in Tier.seeds(5, long: 1_000) {
            var plan = ClusterPlan(seed: seed)
            plan.hasOperatorErrors = true
            expectNothing(of: plan)
        }
    }

    @Test func `a fleet that loses any number of disks never calls an answer complete that lacks jobs`() {
        var (short, complete) = (0, 0)
        for seed in 1...(Tier.isLong ? 1_000 : 15) as ClosedRange<UInt64> {
            var plan = ClusterPlan(seed: seed)
            plan.isFleet = true
            let outcome = expectNothing(of: plan)
            short += outcome.shortCount
            complete += outcome.completeCount
        }
        #expect(short > 50 && complete > 50, "the plans must both lose jobs and recover")
    }

    @Test func `a node that has just joined inherits all marks of a finished submission`() {
        var plan = ClusterPlan(seed: 473)
        plan.isFleet = true
        #expect(expectNothing(of: plan).shortCount > 0)
    }

    @Test func `a former replica does not lower the marks of the new primary`() {
        var plan = ClusterPlan(seed: 6_920)
        plan.isFleet = true
        #expect(expectNothing(of: plan).shortCount > 0)
    }

    @Test func `without faults no job is run twice`() {
        for seed in 1...20 as ClosedRange<UInt64> {
            var plan = ClusterPlan(seed: seed)
            plan.kinds = []
            let outcome = plan.run()
            #expect(outcome.violations.isEmpty && outcome.duplicates <= outcome.duplicatesAllowed)
            #expect(outcome.jobCount > 0 && outcome.secondsToRest != nil)
        }
    }

    @Test func `watches that are begun, stopped and taken over under faults are the same everywhere afterwards`() {
        var watchCount = 0
        for seed in 1...(Tier.isLong ? 500 : 15) as ClosedRange<UInt64> {
            var plan = ClusterPlan(seed: seed)
            plan.startsWatches = true
            watchCount += expectNothing(of: plan).watchCount
        }
        #expect(watchCount > 10)
    }

    @Test
    func `texts leave the ledgers only when the sink has them, and in the end it has all`() {
        for seed in Tier.seeds(5, long: 1_000) {
            var plan = ClusterPlan(seed: seed)
            plan.writesToSinks = true
            expectNothing(of: plan)
        }
    }

    @Test
    func `all kinds of fault together lose nothing, and the cluster comes to rest`() {
        var faults: [String] = []
        // In seed 786, a second pass ends while a draining node has the only copy of its first result. In 4358, a
        // first part is cancelled while it admits the others.
        for seed in Array(Tier.seeds(5, long: 5_000)) + [786, 4_358] {
            var plan = ClusterPlan(seed: seed)
            plan.enableEverything()
            faults += expectNothing(of: plan).faults
        }
        #expect(ClusterPlan.Fault.storeFaults.contains { kind in faults.contains { $0.contains(kind.rawValue) } })
    }

    @Test
    func `a sink that is proved has every page, however many faults its life has`() {
        var proofCount: Int = 0
        for seed in Tier.seeds(40, long: 5_000) {
            var plan = ClusterPlan(seed: seed)
            plan.playSinkScript()
            proofCount += expectNothing(of: plan).proofCount
        }
        #expect(proofCount > 100)
    }

    @Test func `a fleet with sinks loses jobs, and proves its sinks when they are submitted again`() {
        var (short, proofCount) = (0, 0)
        for seed in 1...(Tier.isLong ? 500 : 4) as ClosedRange<UInt64> {
            var plan = ClusterPlan(seed: seed)
            (plan.isFleet, plan.writesToSinks) = (true, true)
            let outcome = expectNothing(of: plan)
            short += outcome.shortCount
            proofCount += outcome.proofCount
        }
        #expect(short > 0 && proofCount > 0)
    }

    @Test(arguments: ClusterPlan.Fault.storeFaults)
    func `every result and PDF is delivered in spite of a faulty store`(_ fault: ClusterPlan.Fault) {
        for seed in 1...(Tier.isLong ? 300 : 2) as ClosedRange<UInt64> {
            var plan = ClusterPlan(seed: seed)
            (plan.kinds, plan.nodes) = ([fault, .crash], 2...4)
            expectNothing(of: plan)
        }
    }

    @Test func `a second pass under faults betters results and loses none`() {
        var improvedCount = 0
        for seed in 1...(Tier.isLong ? 500 : 15) as ClosedRange<UInt64> {
            var plan = ClusterPlan(seed: seed)
            plan.requestsSecondPasses = true
            let outcome = plan.run()
            improvedCount += outcome.improvedCount
            #expect(outcome.violations.isEmpty, "seed \(seed): \(outcome.violations), \(outcome.faults)")
        }
        #expect(improvedCount > 100)
    }

    @Test func `corrections under faults all reach their results`() {
        var count = 0
        for seed in 1...(Tier.isLong ? 500 : 6) as ClosedRange<UInt64> {
            var plan = ClusterPlan(seed: seed)
            (plan.makesCorrections, plan.requestsSecondPasses) = (true, seed.isMultiple(of: 2))
            let outcome = plan.run()
            count += outcome.correctionCount
            #expect(outcome.violations.isEmpty, "seed \(seed): \(outcome.violations), \(outcome.faults)")
        }
        #expect(count > 100)
    }

    @Test func `the same seed gives the same trace of whole nodes`() {
        let first = ClusterPlan(seed: 11).run()
        let second = ClusterPlan(seed: 11).run()
        #expect(first.hash == second.hash && first.stepCount == second.stepCount && first.stepCount > 100)
        #expect(first.hash != ClusterPlan(seed: 12).run().hash)
    }

    /// All of them at length (`make test-long`, `simulate mutations`); a few that are seen at once otherwise.
    private static let sabotages =
        Tier.isLong
        ? Mutation.all.map(\.sabotage)
        : [.acknowledgeBeforeCommit, .drainWithoutProof, .sinkBeforeDurable]

    @Test(.systemTier, arguments: sabotages)
    func `a node that is broken on purpose is caught by the checkers`(_ sabotage: Sabotage) throws {
        let mutation = try #require(Mutation.all.first { $0.sabotage == sabotage })
        // All are seen within 40 seeds; the others are for changes of the nodes, with which seeds change their fate.
        #expect(mutation.find(in: 1...150) != nil)
    }
}
