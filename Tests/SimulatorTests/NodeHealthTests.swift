// The health cores of several nodes, with gossip that arrives at once.

import ClusterModel
import Coordination
import Membership
import NodeCore
import TestHarness
import Testing

@Suite(.computes) struct NodeHealthTests {
    private struct Fleet {
        let ids: [NodeID]
        var signs: [HealthObservations]
        private var cores: [NodeHealth]
        private var now = Instant.origin

        init(_ count: Int) {
            ids = (0..<count).map { NodeID(Bits128(high: 1, low: UInt64($0))) }
            signs = ids.map { _ in HealthObservations() }
            cores = ids.map { NodeHealth(node: $0) }
        }

        var aside: [Int] { cores.indices.filter { cores[$0].verdict.isPassedOver } }

        /// Breaks exactly these links.
        mutating func cut(_ pairs: [(Int, Int)]) {
            for index in ids.indices {
                let peers = pairs.compactMap { $0 == index ? ids[$1] : $1 == index ? ids[$0] : nil }.sorted()
                signs[index].links = LinkReport(
                    silent: peers, broken: peers, reach: peers.count == ids.count - 1 ? .isolated : .partial)
            }
        }

        mutating func run(reviews: Int, every interval: Duration = .seconds(1)) {
            for _ in 0..<reviews {
                now = now + interval
                let views = ids.indices.map { view(of: $0) }
                for index in ids.indices { _ = cores[index].review(signs[index], members: views, at: now) }
            }
        }

        private func view(of index: Int) -> MemberView {
            let verdict = cores[index].verdict
            var facts = MemberFacts(
                name: "n\(index)", endpoint: Endpoint(ipv4: 0x7F00_0001, port: 1), zone: "", version: "0.4.0",
                serviceState: verdict.isPassedOver ? .failing : .serving)
            facts.health = verdict.health
            return MemberView(
                identity: MemberIdentity(id: ids[index], boot: Boot(1), session: 1), facts: facts, since: .origin)
        }
    }

    @Test(arguments: [0, 4]) func `a node with bad links evicts only itself`(degraded: Int) {
        var fleet = Fleet(5)
        fleet.cut((0..<5).filter { $0 != degraded }.map { (degraded, $0) })
        fleet.run(reviews: 10)
        #expect(fleet.aside == [degraded])
        fleet.run(reviews: 300)
        #expect(fleet.aside == [degraded])
    }

    @Test func `a healthy node does not step aside for a degraded one whose report lags behind`() {
        var fleet = Fleet(5)
        fleet.cut([(0, 3), (0, 4)])
        fleet.signs[0].links = LinkReport(silent: [fleet.ids[4]], broken: [fleet.ids[4]])
        fleet.run(reviews: 20)
        #expect(fleet.aside.isEmpty)
        fleet.cut([(0, 3), (0, 4)])
        fleet.run(reviews: 10)
        #expect(fleet.aside == [0])
    }

    @Test func `one end of a pairwise cut steps aside`() {
        var fleet = Fleet(3)
        fleet.cut([(0, 1)])
        fleet.run(reviews: 60)
        #expect(fleet.aside == [1])
    }

    @Test func `silence that only one end reports evicts nobody`() {
        var fleet = Fleet(3)
        fleet.signs[0].links = LinkReport(silent: [fleet.ids[1]], broken: [fleet.ids[1]])
        fleet.run(reviews: 60)
        #expect(fleet.aside.isEmpty)
    }

    @Test func `a majority stays when every link is broken`() {
        var fleet = Fleet(5)
        fleet.cut((0..<5).flatMap { first in (0..<first).map { (first, $0) } })
        fleet.run(reviews: 300)
        #expect(fleet.aside.count == 2)
    }

    @Test func `nobody steps aside during a burst in which every node misses many peers`() {
        var fleet = Fleet(12)
        fleet.cut((0..<12).flatMap { first in (1...3).map { (first, (first + $0) % 12) } })
        fleet.run(reviews: 50)
        #expect(fleet.aside.isEmpty)
    }

    @Test func `starved nodes do not blame their links`() {
        var fleet = Fleet(6)
        fleet.cut((0..<6).flatMap { first in (0..<first).map { (first, $0) } })
        for index in fleet.ids.indices { fleet.signs[index].isStarved = true }
        fleet.run(reviews: 300)
        #expect(fleet.aside.isEmpty)
    }

    @Test func `a node that alone is starved and silent steps aside`() {
        var fleet = Fleet(5)
        fleet.cut((1..<5).map { (0, $0) })
        fleet.signs[0].isStarved = true
        fleet.run(reviews: 10)
        #expect(fleet.aside == [0])
    }

    @Test func `a long step on a starved node is no stall, but one that never ends is`() {
        var fleet = Fleet(5)
        fleet.signs[0] = HealthObservations(runningStep: 1, isStarved: true)
        fleet.run(reviews: 100)
        #expect(fleet.aside.isEmpty)
        fleet.run(reviews: 30)
        #expect(fleet.aside == [0])
    }

    @Test func `nobody steps aside when every disk stalls`() {
        var fleet = Fleet(3)
        for index in 0..<3 { fleet.signs[index].runningStep = 1 }
        fleet.run(reviews: 300)
        #expect(fleet.aside.isEmpty)
    }

    @Test func `time in which the process did not run is no stall`() {
        var fleet = Fleet(3)
        fleet.signs[0].runningStep = 1
        fleet.run(reviews: 3, every: .seconds(600))
        #expect(fleet.aside.isEmpty)
    }

    @Test func `a stalled node steps aside, and needs twice as long to return after a relapse`() {
        var fleet = Fleet(3)
        for cleanSeconds in [20, 40] {
            fleet.signs[0].runningStep = UInt64(cleanSeconds)
            fleet.run(reviews: 17)
            #expect(fleet.aside == [0])
            fleet.signs[0].runningStep = nil
            fleet.run(reviews: cleanSeconds - 1)
            #expect(fleet.aside == [0])
            fleet.run(reviews: 3)
            #expect(fleet.aside.isEmpty)
        }
    }
}
