// A submission goes as fast as its cluster, and no chunk waits until its time for copies is over.

import ClusterModel
import Coordination
import TestHarness
import Testing

@Suite(.computes) struct SubmissionWindowTests {
    /// 1,000 chunks through a cluster that takes them one after the other, and is 100 ms away.
    private func submit(each: Duration, nodeCount: Int = 3) -> (longest: Duration, total: Duration, most: Int) {
        var window = SubmissionWindow()
        var flights: [(flight: SubmissionWindow.Flight, end: Instant)] = []
        var (now, longest, most) = (Instant.origin, Duration.zero, 0)
        for _ in 0..<1_000 {
            while let flight = window.begin(at: now, nodeCount: nodeCount) {
                let end = max(now + .milliseconds(100), flights.last?.end ?? now) + each
                flights.append((flight, end))
                longest = max(longest, end - now)
            }
            most = max(most, flights.count)
            let first = flights.removeFirst()
            now = first.end
            window.end(first.flight, at: now)
        }
        return (longest, now - .origin, most)
    }

    @Test(arguments: [10, 50, 300, 2_000])
    func `answers come in time, and the cluster has always work`(milliseconds: Int) {
        let run = submit(each: .milliseconds(milliseconds))
        #expect(run.longest < .seconds(2.5))
        #expect(run.total < .milliseconds(milliseconds * 1_100))
        #expect(run.most <= Limits.submissionFlightCount)
    }

    @Test func `a node alone takes as many as may share a commit`() {
        #expect(submit(each: .milliseconds(300), nodeCount: 1).most == Limits.submissionFlightCount)
    }

    @Test func `a large cluster gets its chunks in bursts`() {
        var window = SubmissionWindow()
        var flights: [SubmissionWindow.Flight] = []
        var bursts: [Int] = []
        for _ in 0...30 {
            let before = flights.count
            while let flight = window.begin(at: .origin, nodeCount: 200) { flights.append(flight) }
            if flights.count > before { bursts.append(flights.count - before) }
            window.end(flights.removeFirst(), at: .origin + .seconds(10))
        }
        #expect(bursts == [20, 15, 15])
    }

    @Test(arguments: [(19, 1), (200, 20), (5_000, Limits.submissionFlightCount)])
    func `a slow cluster gets about a hundred jobs per node at a time`(nodeCount: Int, chunkCount: Int) {
        #expect(submit(each: .seconds(2), nodeCount: nodeCount).most == chunkCount)
    }
}
