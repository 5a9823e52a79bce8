// Two clusters with histories of their own meet: no live batch loses a job, and no pause takes over the other side.

import ClusterModel
import Coordination
import MemoryLedger
import TestHarness
import Testing

@Suite(.computes) struct HistoryTests {
    /// Members 0 and 1 are a cluster, and member 2 is alone until `tellMembers`.
    private func apart() throws -> (cluster: MiniCluster, stranger: MiniCluster.Member) {
        let cluster = try MiniCluster(2)
        let stranger = cluster.addMember(2)
        try cluster.step(stranger, [.members([ClusterMember(id: stranger.id, boot: Boot(1))])])
        return (cluster, stranger)
    }

    private func meet(_ cluster: MiniCluster) throws {
        try cluster.tellMembers()
        try cluster.advance(.seconds(40))
    }

    private func remove(at member: MiniCluster.Member, _ cluster: MiniCluster) throws {
        let removal = BatchRemoval(seconds: 1_800_000_000, nodeName: "n9")
        try cluster.step(member, [.removeBatch(cluster.request(), MiniCluster.batch.name, removal: removal)])
        try cluster.settle()
    }

    @Test func `two nodes that do the same apart make different creations and cohorts`() throws {
        let (cluster, stranger) = (try MiniCluster(1), try MiniCluster(0))
        let (first, second) = (cluster.members[0], stranger.addMember(1))
        try stranger.tellMembers()
        for (side, member) in [(cluster, first), (stranger, second)] {
            try side.open(at: member)
            try side.submit([1], at: member)
        }
        #expect(try first.ledger.batches().map(\.creations) != second.ledger.batches().map(\.creations))
        #expect(try cluster.record(1, at: first)?.cohorts != stranger.record(1, at: second)?.cohorts)
    }

    @Test(arguments: [false, true])
    func `a removal spares the other side's batch of the same name`(_ isRemovedInCluster: Bool) throws {
        let (cluster, stranger) = try apart()
        let (remover, keeper) = isRemovedInCluster ? (cluster.members[0], stranger) : (stranger, cluster.members[0])
        try cluster.open(at: keeper)
        try cluster.submit(0..<40, at: keeper)
        try cluster.open(at: remover)
        try cluster.submit([100], at: remover)
        try remove(at: remover, cluster)
        try meet(cluster)
        for member in cluster.members {
            #expect(try member.ledger.batches().map(\.isRemoved) == [false])
            #expect(try member.ledger.counts(MiniCluster.batch).total == 40)
        }
        try remove(at: stranger, cluster)
        for member in cluster.members {
            #expect(try member.ledger.counts(MiniCluster.batch).total == 0)
            guard case .batchRemoved(let batch)? = member.events.last else {
                Issue.record("every node reports the removal")
                continue
            }
            #expect(batch.latestRemoval == BatchRemoval(seconds: 1_800_000_000, nodeName: "n9"))
        }
    }

    @Test func `batches of one name stay apart if their options differ, and are one if they do not`() throws {
        let (cluster, stranger) = try apart()
        try cluster.open(at: cluster.members[0], "same", sink: "/a")
        try cluster.open(at: stranger, "same", sink: "/a")
        try cluster.open(at: cluster.members[0], "twin", sink: "/a")
        try cluster.open(at: stranger, "twin", sink: "/b")
        try meet(cluster)
        for member in cluster.members {
            #expect(try member.ledger.batches().map(\.id.name) == ["same", "twin", "twin"])
            #expect(try Set(member.ledger.batches().compactMap(\.sink)) == ["/a", "/b"])
        }
    }

    @Test(arguments: [false, true])
    func `a pause stays on its side, until one is ordered after the merge`(_ isClusterPaused: Bool) throws {
        let (cluster, stranger) = try apart()
        try cluster.open(at: cluster.members[0])
        // The stranger's setting has the higher version, so it would win.
        for isPaused in [true, false, !isClusterPaused] {
            try cluster.step(stranger, [.setClusterPaused(cluster.request(), isPaused)])
        }
        try cluster.step(cluster.members[1], [.setClusterPaused(cluster.request(), isClusterPaused)])
        try meet(cluster)
        #expect(cluster.members.map(\.core.isPaused) == [isClusterPaused, isClusterPaused, !isClusterPaused])
        try cluster.restart(cluster.members[0])
        #expect(cluster.members[0].core.isPaused == isClusterPaused)
        for isPaused in [true, false] {
            try cluster.step(stranger, [.setClusterPaused(cluster.request(), isPaused)])
            try cluster.settle()
            #expect(cluster.members.allSatisfy { $0.core.isPaused == isPaused })
        }
    }

    @Test func `a removal by an earlier release applies to the creation that it knew, and to no other`() {
        let node = NodeID(Bits128(high: 1, low: 1))
        let batch = Batch(
            id: MiniCluster.batch, profile: .standard, language: "eng", version: 1, writer: node, createdSeconds: 500,
            creations: [BatchCreation(seconds: 500, nonce: 77)])
        var echo = batch
        echo.creations = []
        #expect(Batch.merge(batch, echo) == batch)
        (echo.isRemoved, echo.version) = (true, 2)
        #expect(Batch.merge(batch, echo).isRemoved)
        echo.createdSeconds = 501
        #expect(!Batch.merge(batch, echo).isRemoved && Batch.merge(batch, echo) == Batch.merge(echo, batch))
    }
}
