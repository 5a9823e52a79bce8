// What a batch must contain reaches every node, and a leaving node leaves nothing behind that a live node could take.

import ClusterModel
import Coordination
import MemoryLedger
import TestHarness
import Testing

@Suite(.computes) struct InventorySpreadTests {
    private func weights(_ cluster: MiniCluster) throws -> [Int] {
        try cluster.members.map { member in
            try member.ledger.inventory(of: MiniCluster.batch).cells.values.reduce(0) { $0 + $1.weight }
        }
    }

    @Test func `an announcement is answered once every member has the marks of the submission`() throws {
        let cluster = try MiniCluster(6, replicas: 1)
        let asked = cluster.members[0]
        try cluster.open(at: asked)
        try cluster.submit(0..<50, at: asked)
        cluster.holds = { _, to, message in
            if case .inventory = message { to == cluster.members[5].id } else { false }
        }
        let record = SubmissionRecord(id: 1, state: .finished, owner: asked.id, boot: Boot(1))
        asked.replies = []
        try cluster.step(asked, [.announce(cluster.request(), MiniCluster.batch, Inventory(submissions: [record]))])
        try cluster.settle()
        #expect(asked.replies.isEmpty)
        cluster.holds = nil
        cluster.release()
        try cluster.settle()
        #expect(asked.replies == [.done])
        #expect(try weights(cluster) == Array(repeating: 50, count: 6))
    }

    @Test(arguments: [(6, 4), (130, 1)])
    func `a large cluster does not repeat an announcement to slow members`(nodeCount: Int, sendCount: Int) throws {
        let cluster = try MiniCluster(nodeCount, replicas: 1)
        let (asked, slow) = (cluster.members[0], cluster.members[5])
        try cluster.open(at: asked)
        cluster.holds = { _, to, message in if case .inventory(.update) = message { to == slow.id } else { false } }
        let record = SubmissionRecord(id: 1, state: .finished, owner: asked.id, boot: Boot(1))
        asked.replies = []
        try cluster.step(asked, [.announce(cluster.request(), MiniCluster.batch, Inventory(submissions: [record]))])
        try cluster.advance(.seconds(2))
        let announcements = cluster.heldBack.count {
            if case .inventory(.update(let update)) = $0.message { update.number != 0 } else { false }
        }
        #expect(announcements == sendCount)
        #expect(asked.replies == [.done])
    }

    @Test func `a replica raises a base whose author has not seen all jobs`() throws {
        let cluster = try MiniCluster(2, replicas: 1)
        let (primary, author) = (cluster.members[0], cluster.members[1])
        try cluster.open(at: primary)
        try cluster.submit([cluster.number(withPrimary: primary)], at: primary)
        try cluster.advance(.seconds(30))
        let lowered = try primary.ledger.inventory(of: MiniCluster.batch).cells.compactMapValues {
            $0.waiver(CellHoldings())
        }
        #expect(lowered.values.map(\.weight) == [0])
        let batch = try #require(try primary.ledger.batch(MiniCluster.batch))
        let update = InventoryUpdate(batch: batch, inventory: Inventory(cells: lowered))
        try cluster.step(primary, [.message(.inventory(.update(update)), from: author.id)])
        try cluster.advance(.seconds(5))
        #expect(try weights(cluster) == [1, 1])
    }

    @Test func `a rejected input is a failed job until it is submitted without the rejection`() throws {
        let cluster = try MiniCluster(3)
        let asked = cluster.members[0]
        try cluster.open(at: asked)
        var entry = MiniCluster.submission(1)
        entry.rejection = Failure(.languageUnavailable, "und")
        try cluster.step(asked, [.submit(cluster.request(), [entry])])
        try cluster.settle()
        #expect(
            try cluster.members.map { try cluster.record(1, at: $0)?.reason }
                == Array(repeating: entry.rejection, count: 3))
        try cluster.submit([1], at: asked)
        #expect(try cluster.record(1, at: asked)?.outcome == .pending)
    }

    @Test func `a leaving node gives a shard to any live node while its replicas are dead`() throws {
        let cluster = try MiniCluster(4, replicas: 1)
        let (leaving, staying) = (cluster.members[0], cluster.members[3])
        try cluster.open(at: leaving)
        try cluster.step(leaving, [.setClusterPaused(cluster.request(), true)])
        try cluster.submit(0..<200, at: leaving)
        let own = try (0..<200).filter { try cluster.record($0, at: leaving) != nil }
        try cluster.crash(cluster.members[1])
        try cluster.crash(cluster.members[2])
        try cluster.step(leaving, [.drain(DrainDirective(mode: .leave, deadline: .seconds(30)))])
        cluster.serviceStates[leaving.id] = .draining
        try cluster.tellMembers()
        try cluster.advance(.seconds(15))
        #expect(own.contains { cluster.replicaSet(of: $0).allSatisfy(cluster.dead.contains) })
        #expect(leaving.core.snapshot.drain?.phase == .safe)
        #expect(try own.allSatisfy { try cluster.record($0, at: staying) != nil })
    }
}
