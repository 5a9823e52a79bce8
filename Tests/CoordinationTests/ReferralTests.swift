// A machine that passes its own tests and fails real pages ends no job.

import ClusterModel
import Coordination
import MemoryLedger
import TestHarness
import Testing

@Suite(.computes) struct ReferralTests {
    private static let codes: [Failure.Code] = [.workerCrashed, .timeout, .sourceUnreadable, .outOfMemory]

    /// Nodes that never steal, like nodes with enough work of their own.
    private func busyCluster(_ count: Int, maximumFailures: UInt32 = 3) throws -> MiniCluster {
        let cluster = try MiniCluster(count) { $1.maximumFailures = maximumFailures }
        try cluster.open(at: cluster.members[0])
        for member in cluster.members { try cluster.step(member, [.setStealing(false)]) }
        try cluster.advance(.seconds(3))
        return cluster
    }

    private func submit(_ count: Int, of primary: MiniCluster.Member, in cluster: MiniCluster) throws -> [Int] {
        var numbers: [Int] = []
        while numbers.count < count { numbers.append(cluster.number(withPrimary: primary, after: numbers.last ?? -1)) }
        try cluster.submit(numbers, at: primary)
        return numbers
    }

    /// Ends jobs for some time, with a failure on the faulty nodes. Returns the node of each failure.
    @discardableResult
    private func work(
        _ cluster: MiniCluster, seconds: Int = 60, failing code: Failure.Code, on faulty: [MiniCluster.Member]
    ) throws -> [NodeID] {
        var failed: [NodeID] = []
        for _ in 0..<seconds {
            for member in cluster.members where member.isUp {
                let isFaulty = faulty.contains { $0 === member }
                for running in member.running {
                    if isFaulty { failed.append(member.id) }
                    try cluster.end(running, at: member, isFaulty ? .failed(Failure(code, "only here")) : nil)
                }
            }
            try cluster.advance(.seconds(1))
        }
        return failed
    }

    @Test(arguments: codes, [1, 3] as [UInt32])
    func `a job that fails on its primary is finished by a busy peer`(code: Failure.Code, attempts: UInt32) throws {
        let cluster = try busyCluster(3, maximumFailures: attempts)
        let degraded = cluster.members[0]
        let number = try submit(1, of: degraded, in: cluster)[0]
        #expect(degraded.running.first?.assignment.canRetryElsewhere == true)
        #expect(try work(cluster, failing: code, on: [degraded]) == [degraded.id])
        #expect(try cluster.record(number, at: degraded)?.outcome == .done)
    }

    @Test func `each attempt goes to another node`() throws {
        let cluster = try busyCluster(5)
        let number = try submit(1, of: cluster.members[0], in: cluster)[0]
        let failed = try work(cluster, failing: .workerCrashed, on: cluster.members)
        #expect(failed.count == 3 && Set(failed).count == 3)
        #expect(try cluster.record(number, at: cluster.members[0])?.outcome == .failed)
    }

    @Test func `a timeout on two nodes fails the job`() throws {
        let cluster = try busyCluster(3)
        let number = try submit(1, of: cluster.members[0], in: cluster)[0]
        let failed = try work(cluster, failing: .timeout, on: cluster.members)
        #expect(failed.count == 2 && Set(failed).count == 2)
        #expect(try cluster.record(number, at: cluster.members[0])?.reason?.code == .timeout)
    }

    @Test func `a job that no peer accepts ends on its primary`() throws {
        let cluster = try busyCluster(3)
        let primary = cluster.members[0]
        for peer in cluster.members.dropFirst() { try cluster.step(peer, [.pause(cluster.request())]) }
        let number = try submit(1, of: primary, in: cluster)[0]
        #expect(try work(cluster, failing: .workerCrashed, on: [primary]).count == 3)
        #expect(try cluster.record(number, at: primary)?.reason?.code == .workerCrashed)
    }

    @Test func `a restarted primary still leaves the job to others`() throws {
        let cluster = try busyCluster(3)
        let degraded = cluster.members[0]
        let number = try submit(1, of: degraded, in: cluster)[0]
        try cluster.end(try #require(degraded.running.first), at: degraded, .failed(Failure(.timeout, "only here")))
        try cluster.restart(degraded)
        #expect(try work(cluster, failing: .timeout, on: [degraded]).isEmpty)
        #expect(try cluster.record(number, at: degraded)?.outcome == .done)
    }

    @Test func `a node whose failures others finish rests, is reported, and recovers by itself`() throws {
        let cluster = try busyCluster(3)
        let degraded = cluster.members[0]
        _ = try submit(400, of: degraded, in: cluster)
        // Without rests, its two slots would fail 120 jobs.
        #expect(try work(cluster, failing: .sourceUnreadable, on: [degraded]).count < 40)
        #expect(cluster.members.map(\.core.snapshot.machineFault?.code) == [.sourceUnreadable, nil, nil])
        try work(cluster, seconds: 300, failing: .sourceUnreadable, on: [])
        #expect(degraded.core.snapshot.machineFault == nil)
        #expect(try degraded.ledger.counts(MiniCluster.batch).done == 400)
    }

    @Test func `jobs that fail everywhere blame no machine`() throws {
        let cluster = try busyCluster(3)
        _ = try submit(20, of: cluster.members[0], in: cluster)
        try work(cluster, failing: .workerCrashed, on: cluster.members)
        #expect(cluster.members.allSatisfy { $0.core.snapshot.machineFault == nil })
        #expect(try cluster.members[0].ledger.counts(MiniCluster.batch).failed == 20)
    }
}
