// Two nodes whose views differ must not each rely on the other's copy.

import ClusterModel
import Coordination
import MemoryLedger
import TestHarness
import Testing

@Suite(.computes) struct EntrustedRecordTests {
    @Test func `a node keeps what a draining node sent it before it heard of the drain`() throws {
        let cluster = try MiniCluster(2, replicas: 1)
        let (leaving, staying) = (cluster.members[0], cluster.members[1])
        try cluster.open(at: leaving)
        try cluster.advance(.seconds(3))
        let number = cluster.number(withPrimary: leaving)
        try cluster.submit([number], at: leaving)
        try cluster.step(leaving, [.drain(DrainDirective(mode: .leave, deadline: .seconds(60)))])
        try cluster.end(try #require(leaving.running.first), at: leaving)
        try cluster.advance(.seconds(15))
        #expect(try cluster.record(number, at: staying)?.outcome == .done)
    }

    @Test func `the last node stops handing over what it kept for a member that is forgotten`() throws {
        let cluster = try MiniCluster(2, replicas: 1)
        let (lost, last) = (cluster.members[0], cluster.members[1])
        try cluster.open(at: last)
        let number = cluster.number(withPrimary: lost)
        try cluster.crash(lost)
        try cluster.submit([number], at: last)
        try cluster.advance(.seconds(30))
        #expect(!last.core.snapshot.strayShards.isEmpty)
        cluster.left = [lost.id]
        try cluster.tellMembers()
        try cluster.advance(.seconds(1))
        #expect(last.core.snapshot.strayShards.isEmpty)
    }
}
