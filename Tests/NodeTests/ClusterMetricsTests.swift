// The cluster-wide metrics that scrapes of `/metrics` share.

import Dashboard
@testable import NodeWeb
import Reports
import TestHarness
import Testing

@Suite(.computes) struct ClusterMetricsTests {
    private let start = ContinuousClock.now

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
        metrics.keep(Overview(status, failures: FailureSummary()), at: start)
        #expect(metrics.recent(at: start + .seconds(seconds)) == nil)
        #expect((metrics.recent(at: start + .seconds(seconds * 0.9)) != nil) == (count > 1))
    }
}
