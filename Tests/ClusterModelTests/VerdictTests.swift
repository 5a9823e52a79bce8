// Success needs a proof of every subject that a claim requires.

import ClusterModel
import TestHarness
import Testing

@Suite(.computes) struct VerdictTests {
    private struct Stated: Claim {
        let findings: [Subject: Finding]

        func requirement(of subject: Subject) -> Requirement {
            findings[subject].map(Requirement.required) ?? .irrelevant
        }
    }

    private static let idle = IdleClaim(
        shutdown: ShutdownClaim(
            work: BatchClaim(
                accounting: Completeness.Evidence(membership: .proved("joined"), unknownShards: 0, isCurrent: true),
                pendingCount: 0, unreplicatedCount: 0, inheritedShardCount: 0, undeliveredCount: 0,
                sink: .proved("closed")), disks: .proved("empty"), requestCount: 0), runningWatchCount: 0)

    @Test(arguments: Subject.allCases) func `one item that is not proved prevents success`(subject: Subject) {
        var findings = Dictionary(uniqueKeysWithValues: Subject.allCases.map { ($0, Finding.proved("yes")) })
        #expect(Verdict(Stated(findings: findings)).success != nil)
        for finding in [Finding.unknown("why"), .refuted("why"), .none(nil as Int?, "why"), .none(1, "why")] {
            findings[subject] = finding
            let verdict = Verdict(Stated(findings: findings))
            #expect(verdict.success == nil && verdict.unproved.map(\.subject) == [subject])
            #expect(verdict.reason.contains("why"))
        }
    }

    @Test func `a claim without evidence is not proved`() {
        #expect(Verdict(Stated(findings: [:])).success == nil)
        #expect(Verdict(Stated(findings: [:]))[.sink].state == .unknown)
    }

    @Test func `each kind of unfinished work defeats the claims that depend on it`() {
        let cases: [(change: (inout IdleClaim) -> Void, subject: Subject, holds: [Bool])] = [
            ({ $0.shutdown.work.accounting.membership = .unknown("") }, .membership, [false, false, false]),
            ({ $0.shutdown.work.accounting.unknownShards = 1 }, .shards, [false, false, false]),
            ({ $0.shutdown.work.accounting.submissions.interruptedCount = 1 }, .submissions, [false, false, false]),
            ({ $0.shutdown.work.accounting.watches.activeCount = 1 }, .watches, [false, false, false]),
            ({ $0.shutdown.work.accounting.uploads.activeCount = 1 }, .uploads, [false, false, false]),
            ({ $0.shutdown.work.pendingCount = 1 }, .jobs, [false, false, false]),
            ({ $0.shutdown.work.undeliveredCount = 1 }, .outputs, [false, false, false]),
            ({ $0.shutdown.work.sink = .sinkUnchecked }, .sink, [false, false, false]),
            ({ $0.shutdown.work.unreplicatedCount = 1 }, .replication, [false, true, true]),
            ({ $0.shutdown.disks = .unknown("") }, .disks, [true, false, false]),
            ({ $0.shutdown.requestCount = nil }, .requests, [true, false, false]),
            ({ $0.runningWatchCount = 1 }, .watches, [true, true, false]),
        ]
        #expect(Verdict(Self.idle).isProved)
        for (change, subject, holds) in cases {
            var claim = Self.idle
            change(&claim)
            let verdicts = [Verdict(claim.shutdown.work), Verdict(claim.shutdown), Verdict(claim)]
            #expect(verdicts.map(\.isProved) == holds, "\(subject)")
            #expect(Set(verdicts.flatMap(\.unproved).map(\.subject)) == [subject])
        }
    }

    @Test func `an empty backup replaces none that has batches, or that cannot be read`() {
        func holds(_ completeness: Completeness?, _ count: Int, _ replaces: Bool?) -> Bool {
            Verdict(
                BackupClaim(
                    completeness: completeness, batchCount: count, replacesBatches: replaces, lostBatches: [],
                    models: .proved("none"), sinks: .proved("read"))
            ).isProved
        }
        #expect(holds(.complete, 0, false) && holds(.complete, 1, true) && holds(.short(1), 1, true))
        #expect(!holds(.complete, 0, true) && !holds(.complete, 0, nil))
        #expect(!holds(.unknown(.notJoined), 1, false) && !holds(nil, 1, false))
    }
}
