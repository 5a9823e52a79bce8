// Probing of links, and submissions while a primary does not answer.

import ClusterModel
import Coordination
import TestHarness
import Testing

@Suite(.computes) struct LinkTests {
    private func run(_ cluster: MiniCluster, seconds: Int) throws {
        for _ in 0..<seconds { try cluster.advance(.seconds(1)) }
    }

    @Test func `healthy nodes send no probes`() throws {
        let cluster = try MiniCluster(3)
        try cluster.open(at: cluster.members[0])
        try cluster.submit(0..<20, at: cluster.members[0])
        try run(cluster, seconds: 60)
        #expect(!cluster.sent.contains { $0.message == .linkProbe(.request) })
    }

    @Test func `a peer that receives nothing is reported until it answers again`() throws {
        let cluster = try MiniCluster(3)
        let (asker, deaf) = (cluster.members[0], cluster.members[2])
        try cluster.open(at: asker)
        cluster.cuts = [[asker.id, deaf.id]]
        try cluster.submit(0..<20, at: asker)
        try run(cluster, seconds: 18)
        #expect(asker.core.snapshot.links == LinkReport(silent: [deaf.id], broken: [deaf.id], reach: .partial))
        cluster.cuts = []
        try run(cluster, seconds: 3)
        #expect(asker.core.snapshot.links == LinkReport())
    }

    @Test func `a node whose own timers are late gives its peers more time`() throws {
        let cluster = try MiniCluster(3)
        let (asker, deaf) = (cluster.members[0], cluster.members[2])
        try cluster.open(at: asker)
        cluster.cuts = [[asker.id, deaf.id]]
        try cluster.submit(0..<20, at: asker)
        func runLate(seconds: Int) throws {
            let end = cluster.now + .seconds(seconds)
            while cluster.now < end {
                cluster.now = try #require(asker.core.nextDeadline) + .milliseconds(300)
                try cluster.settle()
            }
        }
        try runLate(seconds: 18)
        #expect(asker.core.snapshot.links == LinkReport())
        try runLate(seconds: 70)
        #expect(asker.core.snapshot.links.broken == [deaf.id])
    }

    @Test func `a submission waits for as long as its primaries keep answering`() throws {
        let cluster = try MiniCluster(3, replicas: 1)
        let (asker, slow, slower) = (cluster.members[0], cluster.members[1], cluster.members[2])
        try cluster.open(at: asker)
        cluster.cuts = [[asker.id, slow.id], [asker.id, slower.id]]
        try cluster.submit([slow, slower].map { cluster.number(withPrimary: $0) }, at: asker)
        for primary in [slow, slower] {
            try run(cluster, seconds: 33)
            cluster.cuts.remove([asker.id, primary.id])
        }
        try run(cluster, seconds: 6)
        let answers = asker.replies.compactMap { if case .submitted(let admission) = $0 { admission } else { nil } }
        #expect(answers.map(\.new) == [2] && answers.map(\.unanswered) == [0])
    }

    @Test func `a submission waits until its silent primary is passed over`() throws {
        let cluster = try MiniCluster(3)
        let (asker, deaf) = (cluster.members[0], cluster.members[2])
        try cluster.open(at: asker)
        cluster.cuts = [[asker.id, deaf.id]]
        try cluster.submit([cluster.number(withPrimary: deaf)], at: asker)
        try run(cluster, seconds: 25)
        cluster.serviceStates[deaf.id] = .failing
        try cluster.tellMembers()
        try run(cluster, seconds: 1)
        guard case .submitted(let admission) = asker.replies.last else {
            Issue.record("the submission was not answered")
            return
        }
        #expect(admission.new == 1 && admission.unanswered == 0)
    }
}
