// Nodes that use different files under one model name.

@testable import Reports
import TestHarness
import Testing

@Suite(.computes) struct MixedModelTests {
    private func node(_ name: String, _ digests: [String: String]) -> NodeStatus {
        var node = NodeStatus()
        (node.name, node.modelDigests) = (name, digests)
        return node
    }

    @Test func `status names the node whose model differs from the others`() {
        let nodes = [
            node("a", ["eng": "1", "deu": "5"]), node("b", ["eng": "2", "deu": "5"]),
            node("c", ["eng": "1", "best/deu": "6"]), node("idle", [:]),
        ]
        let sentences = StatusReport.mixedModels(on: nodes).map(\.sentence)
        #expect(sentences.count == 1)
        #expect(sentences.first?.hasPrefix("the model eng on b differs from that on a") == true)
        #expect(StatusReport.mixedModels(on: nodes.filter { $0.name != "b" }).isEmpty)
    }
}
