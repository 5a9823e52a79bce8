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
        let (requester, deaf) = (cluster.members[0], cluster.members[2])
        try cluster.open(at: requester)
        cluster.cuts = [[requester.id, deaf.id]]
        try cluster.submit(0..<20, at: requester)
        try run(cluster, seconds: 18)
        #expect(requester.core.snapshot.links == LinkReport(silent: [deaf.id], broken: [deaf.id], reach: .partial))
        cluster.cuts = []
        try run(cluster, seconds: 3)
        #expect(requester.core.snapshot.links == LinkReport())
    }

    @Test func `a node whose own timers are late gives its peers more time`() throws {
        let cluster = try MiniCluster(3)
        let (requester, deaf) = (cluster.members[0], cluster.members[2])
        try cluster.open(at: requester)
        cluster.cuts = [[requester.id, deaf.id]]
        try cluster.submit(0..<20, at: requester)
        func runLate(seconds: Int) throws {
            let end = cluster.now + .seconds(seconds)
            while cluster.now < end {
                cluster.now = try #require(requester.core.nextDeadline) + .milliseconds(300)
                try cluster.settle()
            }
        }
        try runLate(seconds: 18)
        #expect(requester.core.snapshot.links == LinkReport())
        try runLate(seconds: 70)
        #expect(requester.core.snapshot.links.broken == [deaf.id])
    }

    @Test func `a submission waits for as long as its primaries keep answering`() throws {
        let cluster = try MiniCluster(3, replicas: 1)
        let (requester, slow, slower) = (cluster.members[0], cluster.members[1], cluster.members[2])
        try cluster.open(at: requester)
        cluster.cuts = [[requester.id, slow.id], [requester.id, slower.id]]
        try cluster.submit([slow, slower].map { cluster.number(withPrimary: $0) }, at: requester)
        for primary in [slow, slower] {
            try run(cluster, seconds: 33)
            cluster.cuts.remove([requester.id, primary.id])
        }
        try run(cluster, seconds: 6)
        let answers = requester.replies.compactMap { if case .submitted(let admission) = $0 { admission } else { nil } }
        #expect(answers.map(\.new) == [2] && answers.map(\.unanswered) == [0])
    }

    @Test func `a submission waits until its silent primary is passed over`() throws {
        let cluster = try MiniCluster(3)
        let (requester, deaf) = (cluster.members[0], cluster.members[2])
        try cluster.open(at: requester)
        cluster.cuts = [[requester.id, deaf.id]]
        try cluster.submit([cluster.number(withPrimary: deaf)], at: requester)
        try run(cluster, seconds: 25)
        cluster.serviceStates[deaf.id] = .failing
        try cluster.tellMembers()
        try run(cluster, seconds: 1)
        guard case .submitted(let admission) = requester.replies.last else {
            Issue.record("the submission was not answered")
            return
        }
        #expect(admission.new == 1 && admission.unanswered == 0)
    }
}
