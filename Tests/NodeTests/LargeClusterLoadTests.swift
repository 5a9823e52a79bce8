// Work that must not grow with the cluster: surveys of `wait`, placement changes during formation, and idle wake-ups.

import ClusterModel
import Coordination
import Membership
import NodeCore
@testable import NodeEngine
@testable import NodeServices
import TestHarness
import Testing

@Suite(.computes) struct LargeClusterLoadTests {
    @Test(arguments: [25, 200, 1_000])
    func `far from the end, wait makes ten requests a second`(nodeCount: Int) {
        for remaining: Duration? in [nil, .seconds(7_200)] {
            let pause = WaitInterval.pause(nodeCount: nodeCount, waited: .seconds(1_000), remaining: remaining)
            #expect(pause == .seconds(1) * nodeCount / 10)
        }
    }

    @Test func `wait polls often near the end, and soon after its start`() {
        #expect(WaitInterval.pause(nodeCount: 200, waited: .seconds(100), remaining: .seconds(1)) == .seconds(2))
        #expect(WaitInterval.pause(nodeCount: 200, waited: .seconds(1), remaining: .seconds(7_200)) == .seconds(2))
        #expect(
            WaitInterval.pause(nodeCount: 3, waited: .seconds(1_000), remaining: .seconds(7_200)) == .milliseconds(500))
        #expect(WaitInterval.pause(nodeCount: 1, waited: .seconds(1), remaining: nil) == .milliseconds(50))
    }

    private func views(_ count: Int, dead: Int? = nil) -> [MemberView] {
        (0..<count).map { index in
            MemberView(
                identity: MemberIdentity(id: NodeID(Bits128(high: 1, low: UInt64(index))), boot: Boot(1), session: 1),
                incarnation: 0, status: index == dead ? .dead : .alive,
                facts: MemberFacts(
                    name: "n\(index)", endpoint: Endpoint(ipv4: 0x7F00_0001, port: 7_400), zone: "", version: "0.4.0"),
                since: .origin, isSelf: index == 0)
        }
    }

    @Test func `arrivals in a large cluster are collected, and a death is told at once`() {
        var memberChanges = MemberChangeTracker()
        func isTold(_ views: [MemberView], after milliseconds: Int) -> Bool {
            memberChanges.take(views, at: .origin + .seconds(100) + .milliseconds(milliseconds)) != nil
        }
        let told = [
            isTold(views(3), after: 0), isTold(views(100), after: 1), isTold(views(101), after: 2),
            isTold(views(102), after: 1_000), isTold(views(102), after: 3_000),
            isTold(views(103, dead: 5), after: 3_001),
        ]
        #expect(told == [true, true, false, false, true, true])
    }

    @Test func `a waiter wakes at the first snapshot that meets its condition`() async {
        let waiters = SnapshotWaiters()
        var snapshot = Coordinator(
            configuration: CoordinatorConfiguration(node: NodeID(Bits128(high: 1, low: 1)), slotCount: 1, seed: 1)
        ).snapshot
        waiters.publish(snapshot)
        let (polls, poll) = AsyncStream<Int>.makeStream()
        async let waiting: Void = waiters.wait { snapshot in
            poll.yield(snapshot.undeliveredCount)
            return snapshot.undeliveredCount > 0
        }
        var seen = polls.makeAsyncIterator()
        #expect(await seen.next() == 0)
        snapshot.undeliveredCount = 1
        waiters.publish(snapshot)
        await waiting
        #expect(await seen.next() == 1)
    }
}
