// The cluster-wide metrics that scrapes of `/metrics` share.

import Dashboard
@testable import NodeEngine
@testable import NodeWeb
import Reports
import TestHarness
import Testing

@Suite(.computes) struct ClusterMetricsTests {
    private let start = ContinuousClock.now

    @Test func `the cluster's cost includes machines that have left`() {
        var own = NodeStatus()
        own.costSoFar = 12
        var status = StatusReport()
        status.nodes = [own]
        status.work.costSoFar = 22
        let metrics = NodeMetrics(status, failures: FailureSummary(), MachineGauges(directory: "/") { 0 })
        #expect(metrics.cost == 12 && metrics.clusterCost == 22)
    }

    @Test func `a node that fails the jobs which others finish is an unhealthy member`() {
        var status = StatusReport()
        status.nodes = [NodeStatus(), NodeStatus()]
        status.nodes[1].name = "scan-2"
        status.nodes[1].waits = [.init()]
        status.nodes[1].waits[0].kind = .jobs
        let metrics = NodeMetrics(status, failures: FailureSummary(), MachineGauges(directory: "/") { 0 })
        #expect(metrics.unhealthyMembers.map { [$0.0, $0.1] } == [["scan-2", "failing-jobs"]])
    }

    @Test(arguments: [(1, 0.0), (4, 2), (300, 150)])
    func `the more nodes are scraped, the less often they ask each other`(count: Int, seconds: Double) {
        let metrics = ClusterMetrics()
        var status = StatusReport()
        status.nodes = (0..<count + 2).map { index in
            var node = NodeStatus()
            node.state = index < count ? .alive : index == count ? .left : .dead
            return node
        }
        #expect(metrics.recent(at: start) == nil)
        metrics.keep(status, FailureSummary(), at: start)
        #expect(metrics.recent(at: start + .seconds(seconds)) == nil)
        #expect((metrics.recent(at: start + .seconds(seconds * 0.9)) != nil) == (count > 1))
    }
}
