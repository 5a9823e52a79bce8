// A node that fails jobs which others finish is named.

@testable import Reports
import AdminCodec
import TestHarness
import Testing
import Wire

@Suite(.computes) struct FailingMachineTests {
    @Test func `status names the node, its failure and what to check`() {
        var fault = Ocr_V1_WaitingStatus()
        (fault.kind, fault.what, fault.reason) = ("jobs", "source-unreadable", "AccessDenied")
        var (degraded, healthy) = (Ocr_V1_NodeStatus(), Ocr_V1_NodeStatus())
        (degraded.name, degraded.waits, healthy.name) = ("b", [fault], "a")
        let problems = StatusReport.failingMachines(on: [healthy, degraded].map(NodeStatus.init))
        #expect(problems.map(\.text) == ["b fails jobs that other nodes finish: source-unreadable: AccessDenied"])
        #expect(problems.first?.sentence.contains("permissions") == true)
    }
}
