// What call-backs prove about the address that a node advertises.

@testable import NodeCluster
import NodeCore
import TestHarness
import Testing

@Suite(.computes) struct AddressEvidenceTests {
    private let timeout = ReachabilityProblem(tcp: "nobody answers there", udp: nil)

    private func evidence(_ outcomes: [CallBackOutcome]) -> AddressEvidence {
        outcomes.reduce(into: AddressEvidence()) { $0.note($1) }
    }

    @Test func `a refusal is proof at once, and a success withdraws it`() {
        let refusal = ReachabilityProblem(tcp: "connection refused", udp: ReachabilityProblem.timeoutText)
        let refused = CallBackOutcome(refusal, after: .seconds(9))
        #expect(evidence([refused]).problem == refusal)
        let cleared = evidence([refused, .inconclusive, .reported(ReachabilityProblem())])
        #expect(cleared.problem == nil && !cleared.isOpen)
    }

    @Test func `a timeout is proof only when it repeats`() {
        let prompt = CallBackOutcome(timeout, after: .seconds(3))
        #expect(evidence([prompt, prompt]).problem == nil && evidence([prompt, prompt]).isOpen)
        #expect(evidence([prompt, prompt, prompt]).problem == timeout)
        #expect(evidence([prompt, prompt, .reported(ReachabilityProblem()), prompt]).problem == nil)
    }

    @Test func `timeouts between overloaded nodes prove nothing, and the node stops asking`() {
        let late = CallBackOutcome(timeout, after: .seconds(6))
        #expect(evidence([late, late, late]).isOpen)
        let many = evidence(Array(repeating: late, count: AddressEvidence.inconclusiveCount))
        #expect(many.problem == nil && !many.isOpen)
    }
}
