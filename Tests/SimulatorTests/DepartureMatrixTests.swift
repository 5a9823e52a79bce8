// How simulated machines and fleets end: drains with uploads under every fault, and fleets that nobody looks after.

import Coordination
import Simulator
import TestHarness
import Testing

@Suite(.computes) struct DepartureMatrixTests {
    private static let seeds: ClosedRange<UInt64> = 1...(Tier.isLong ? 100 : 1)

    @Test(arguments: DrainMatrix.all)
    func `a drained node leaves every upload and its job with all their replicas`(_ matrixCase: DrainMatrix) {
        for seed in Self.seeds { #expect(matrixCase.run(seed: seed).map(\.text) == [], "seed \(seed)") }
    }

    @Test func `the oracle catches a node that leaves without a proof`() {
        #expect(DrainMatrix.all.contains { $0.run(seed: 1, sabotage: [.drainWithoutProof]).first?.checker == .drain })
    }

    @Test(arguments: IdleScenario.allCases)
    func `an unattended fleet stops if its sink is complete or can resume it`(_ scenario: IdleScenario) {
        for seed in Self.seeds { #expect(scenario.run(seed: seed).map(\.text) == [], "seed \(seed)") }
    }
}
