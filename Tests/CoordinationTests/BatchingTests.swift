// What a busy node puts off, and what a large cluster does not do between all pairs (docs/internals/coordination.md).

import ClusterModel
import Coordination
import MemoryLedger
import TestHarness
import Testing

@Suite("Batched replication", .computes)
struct BatchingTests {
    /// Three nodes with one slot each. The first is primary of `count` jobs, and nobody steals them.
    private func busyCluster(jobs count: Int) throws -> (cluster: MiniCluster, busy: MiniCluster.Member) {
        let cluster = try MiniCluster(3, slots: 1)
        let busy = cluster.members[0]
        try cluster.open(at: busy)
        try cluster.advance(.seconds(30))
        let numbers = (0..<1_000).filter { cluster.primary(of: $0) === busy }
        try cluster.submit(numbers.prefix(count), at: busy)
        cluster.sent = []
        return (cluster, busy)
    }

    private func finish(_ count: Int, at member: MiniCluster.Member, in cluster: MiniCluster) throws -> [JobKey] {
        try (0..<count).map { _ in
            let running = try #require(member.running.first)
            try cluster.end(running, at: member)
            return running.assignment.key
        }
    }

    private func copyMessages(_ cluster: MiniCluster) -> Int {
        cluster.sent.count { if case .copies = $0.message { true } else { false } }
    }

    private func isDoneEverywhere(_ keys: [JobKey], in cluster: MiniCluster) throws -> Bool {
        try cluster.members.allSatisfy { member in
            try keys.allSatisfy { try member.ledger.record($0)?.outcome == .done }
        }
    }

    @Test func `results of a busy node reach each replica in one message`() throws {
        let (cluster, busy) = try busyCluster(jobs: 20)
        let keys = try finish(5, at: busy, in: cluster)
        #expect(copyMessages(cluster) == 0)
        try cluster.advance(.milliseconds(250))
        #expect(copyMessages(cluster) == 2)
        #expect(try isDoneEverywhere(keys, in: cluster))
        try cluster.advance(.seconds(6))
        #expect(try busy.ledger.outboxCount(nil) == 0)
        #expect(copyMessages(cluster) == 2, "copies whose receipts were put off are not sent again")
    }

    @Test func `the last result of a node leaves at once`() throws {
        let (cluster, busy) = try busyCluster(jobs: 3)
        let keys = try finish(3, at: busy, in: cluster)
        #expect(try isDoneEverywhere(keys, in: cluster))
        #expect(try busy.ledger.outboxCount(nil) == 0)
    }

    @Test func `a drain does not wait for the batch`() throws {
        let (cluster, busy) = try busyCluster(jobs: 20)
        let keys = try finish(2, at: busy, in: cluster)
        try cluster.step(busy, [.drain(DrainDirective(mode: .leave, deadline: .seconds(30)))])
        try cluster.settle()
        #expect(try isDoneEverywhere(keys, in: cluster))
    }

    @Test func `a submission to a busy node is confirmed without delay`() throws {
        let (cluster, busy) = try busyCluster(jobs: 20)
        _ = try finish(1, at: busy, in: cluster)
        busy.replies = []
        try cluster.submit(2_000..<2_030, at: busy)
        let copies = busy.replies.compactMap {
            if case .submitted(let admission) = $0 { admission.copies } else { nil }
        }
        #expect(copies == [3])
    }

    @Test func `a job that starts at once is confirmed without delay, beside a result`() throws {
        let cluster = try MiniCluster(3, slots: 2)
        let primary = cluster.members[0]
        try cluster.open(at: primary)
        try cluster.advance(.seconds(30))
        let numbers = cluster.members.map { member in (0..<100).filter { cluster.primary(of: $0) === member } }
        try cluster.submit(numbers.flatMap { $0.prefix(2) }, at: primary)
        _ = try finish(1, at: primary, in: cluster)
        primary.replies = []
        try cluster.submit([numbers[0][2]], at: primary)
        #expect(primary.replies.map { if case .submitted(let admission) = $0 { admission.copies } else { 0 } } == [3])
    }

    @Test func `after a death, replicas hear of an attempt as it starts`() throws {
        let (cluster, busy) = try busyCluster(jobs: 20)
        try cluster.crash(cluster.members[2])
        _ = try finish(2, at: busy, in: cluster)
        let started = try #require(busy.running.first).assignment.key
        #expect(try cluster.members[1].ledger.record(started)?.attempts == 1)
    }
}

@Suite("Traffic of a large cluster", .systemTier, .computes)
struct LargeClusterTrafficTests {
    @Test func `a newcomer gets the catalogue without meeting every member`() throws {
        let cluster = try MiniCluster(40)
        try cluster.open(at: cluster.members[0])
        cluster.sent = []
        let newcomer = cluster.addMember(40)
        try cluster.tellMembers()
        #expect(try newcomer.ledger.batch(MiniCluster.batch) != nil)
        let met = Set(
            cluster.sent.filter { $0.from == newcomer.id || $0.to == newcomer.id }.flatMap { [$0.from, $0.to] })
        #expect(met.count < 15)
    }

    @Test(arguments: [false, true])
    func `chunks wait for a primary's previous answer, even a lost one, and all arrive`(isLost: Bool) throws {
        let cluster = try MiniCluster(20)
        let asked = cluster.members[0]
        try cluster.open(at: asked)
        asked.replies = []
        cluster.holds = { _, _, message in if case .admit = message { true } else { false } }
        for chunk in 0..<5 { try cluster.submit(chunk * 200..<(chunk + 1) * 200, at: asked) }
        #expect(Set(Dictionary(grouping: cluster.heldBack, by: \.to).values.map(\.count)) == [1])
        cluster.holds = nil
        if isLost { cluster.heldBack = [] }
        cluster.release()
        try cluster.advance(isLost ? .seconds(6) : .zero)
        let counts = asked.replies.map { if case .submitted(let admission) = $0 { admission.new } else { 0 } }
        #expect(counts == Array(repeating: 200, count: 5))
    }

    @Test(arguments: [1, 4]) func `a starved node collects results for longer`(stretch: Int) throws {
        let cluster = try MiniCluster(60, slots: 1)
        try cluster.open(at: cluster.members[0])
        try cluster.advance(.seconds(30))
        let busy = cluster.primary(of: 0)
        try cluster.submit((0..<1_000).filter { cluster.primary(of: $0) === busy }.prefix(20), at: busy)
        try cluster.advance(.seconds(30))
        try cluster.step(busy, [.loads([], stretch: stretch)])
        let running = try #require(busy.running.first)
        try cluster.end(running, at: busy)
        func copyCount() throws -> Int {
            try cluster.members.count { try $0.ledger.record(running.assignment.key)?.outcome == .done }
        }
        try cluster.advance(.seconds(4))
        #expect(try copyCount() == (stretch == 1 ? 3 : 1))
        try cluster.advance(.seconds(4))
        #expect(try copyCount() == 3)
    }

    @Test(arguments: [1, 4]) func `a starved node waits longer before it asks a primary again`(stretch: Int) throws {
        let cluster = try MiniCluster(20)
        let asked = cluster.members[0]
        try cluster.open(at: asked)
        try cluster.step(asked, [.loads([], stretch: stretch)])
        cluster.holds = { _, _, message in if case .admit = message { true } else { false } }
        try cluster.submit(0..<200, at: asked)
        try cluster.advance(.seconds(12))
        #expect(Set(Dictionary(grouping: cluster.heldBack, by: \.to).values.map(\.count)) == [stretch == 1 ? 3 : 1])
    }

    @Test func `a busy thief does not compare the shard that it steals from`() throws {
        let cluster = try MiniCluster(20, slots: 1)
        let (victim, shard) = (cluster.primary(of: 0), cluster.shard(of: 0))
        let thief = try #require(cluster.members.first { !cluster.replicaSet(of: 0).contains($0.id) })
        try cluster.open(at: victim)
        try cluster.advance(.seconds(30))
        try cluster.submit((0...).lazy.filter { cluster.shard(of: $0) == shard }.prefix(200), at: victim)
        cluster.sent = []
        let load = LoadMetrics(workers: 1, busy: 1, backlog: 100, isAccepting: true)
        for _ in 0..<60 {
            try cluster.step(thief, [.loads([MemberLoad(id: victim.id, metrics: load, age: .zero)])])
            try cluster.advance(.seconds(1))
            try cluster.end(try #require(thief.running.first), at: thief)
        }
        let offered = cluster.sent.filter { $0.from == thief.id }.flatMap {
            if case .digests(let offer) = $0.message { offer.shards.map(\.shard) } else { [ShardIndex]() }
        }
        #expect(!offered.contains(shard))
    }

    @Test func `a forming cluster compares with two partners at a time, and ends synced`() throws {
        let cluster = try MiniCluster(20, replicas: 20)
        cluster.holds = { _, _, message in if case .digests = message { true } else { false } }
        try cluster.advance(.seconds(4))
        #expect(Set(Dictionary(grouping: cluster.heldBack, by: \.from).values.map(\.count)) == [2])
        cluster.holds = nil
        cluster.release()
        try cluster.advance(.seconds(1))
        #expect(cluster.members.allSatisfy { $0.core.snapshot.syncedShards == $0.core.snapshot.replicaShards })
    }

    @Test func `idle comparisons do not grow with the number of partners`() throws {
        // Every node is a replica of every shard, and so the partner of all others.
        let cluster = try MiniCluster(20, replicas: 20)
        try cluster.advance(.seconds(30))
        cluster.sent = []
        try cluster.advance(.seconds(600))
        let offers = cluster.sent.filter { if case .digests = $0.message { true } else { false } }
        #expect(offers.count < 20 * 600 / 15, "about one per node every 20 seconds")
        let pairs = Set(offers.map { [$0.from, $0.to] })
        let pairCount: Int = 20 * 19 / 2
        #expect(pairs.count == pairCount, "every pair still compares")
    }
}
