// A job that runs again keeps its text unless the rerun gives a new one.

import ClusterModel
import Coordination
import MemoryLedger
import TestHarness
import Testing

@Suite(.computes) struct EarlierResultTests {
    private static let jobs = 0..<12
    private static let missing = WorkOutcome.failed(Failure(.sourceMissing, "gone"))

    /// A body has the confidence of each of three pages, 0 for one that was not read, and then the remark.
    @Sendable private static func decode(_ stored: StoredResult) -> JobResult {
        var pages = stored.body.prefix(3).map {
            PageResult(
                text: "a", confidence: $0 == 0 ? nil : Float($0), wordCount: $0 == 0 ? 0 : 9, width: 9, height: 9,
                dpi: 300,
                rotationDegrees: 0, isBlank: $0 == 0,
                notes: $0 == 0 ? PageNotes(damage: PageNotes.unreadMark + "timeout", isUnread: true) : PageNotes())
        }
        if stored.body.count > 3 { pages[0].notes.remark = String(decoding: stored.body[3...], as: UTF8.self) }
        return JobResult(
            pages: pages, sourceSHA256: [], engine: "", models: "", profileDigest: "",
            node: NodeID(Bits128(high: 0, low: 0)), milliseconds: 0)
    }

    private static func read(_ confidences: UInt8...) -> WorkOutcome {
        .recognised(StoredResult(digest: Bits128(high: 0, low: InventoryHash.of(confidences)), body: confidences))
    }

    private func finished(_ count: Int = 3, with outcome: WorkOutcome = read(1, 2, 3)) throws -> MiniCluster {
        let cluster = try MiniCluster(count, replicas: 2) { _, configuration in
            configuration.decodeSummary = Self.decode
            configuration.damage = { Self.decode($0).recordedDamage(firstPage: $1.firstPage) }
            configuration.keepResult = { earlier, rerun in
                var result = Self.decode(earlier.result)
                result.keep(from: earlier.language, after: rerun)
                let remark = result.pages[0].notes.remark ?? ""
                return StoredResult(
                    digest: earlier.result.digest, body: Array(earlier.result.body[..<3]) + Array(remark.utf8))
            }
        }
        try cluster.open(at: cluster.members[0])
        try cluster.submit(Self.jobs, at: cluster.members[0])
        _ = try end(cluster, with: outcome)
        return cluster
    }

    private func operate(_ kind: ClusterModel.Operation.Kind, _ cluster: MiniCluster) throws {
        try cluster.step(cluster.members[0], [.operate(cluster.request(), .init(kind: kind, selection: .allBatches))])
        try cluster.settle()
    }

    private func relabel(_ cluster: MiniCluster, to language: String = "deu") throws {
        try operate(.relabel(language: language, pattern: Array("*".utf8), redo: true), cluster)
    }

    /// Ends every job in one way. Returns what the replicas have then, with the confidences that stand for the text.
    private func end(_ cluster: MiniCluster, with outcome: WorkOutcome) throws -> Set<String> {
        for _ in 0..<20 {
            for member in cluster.members where member.isUp {
                for running in member.running { try cluster.end(running, at: member, outcome) }
            }
            try cluster.advance(.seconds(1))
        }
        var states: Set<String> = []
        for number in Self.jobs {
            for member in cluster.replicaSet(of: number).map({ cluster[$0] }) {
                let record = try #require(try cluster.record(number, at: member))
                let text = Array(try member.ledger.result(record.key)?.body.prefix(3) ?? [])
                #expect(try member.ledger.earlierResult(record.key) == nil)
                states.insert("\(record.outcome) \(record.specification.language) \(text) \(record.part.verdict)")
            }
        }
        return states
    }

    @Test func `a relabel that fails leaves the text, and fails the batch until it succeeds or is withdrawn`() throws {
        let cluster = try finished()
        try relabel(cluster)
        #expect(try end(cluster, with: Self.missing) == ["done deu [1, 2, 3] lacksOutput"])
        try operate(.retry(onlyFailed: true), cluster)
        #expect(try end(cluster, with: Self.read(9, 9, 0)) == ["done deu [1, 2, 3] lacksOutput"])
        try relabel(cluster, to: "eng")
        #expect(try end(cluster, with: Self.missing) == ["done eng [1, 2, 3] whole"])
        try relabel(cluster)
        #expect(try end(cluster, with: Self.read(1, 1, 1)) == ["done deu [1, 1, 1] whole"])
    }

    @Test func `a retry replaces a result with an unread page only by one that is no worse`() throws {
        let cluster = try finished(with: Self.read(90, 90, 0))
        for (rerun, expected) in [
            (Self.missing, "[90, 90, 0] lacksPages"), (Self.read(95, 0, 0), "[90, 90, 0] lacksPages"),
            (Self.read(40, 40, 0), "[90, 90, 0] lacksPages"), (Self.read(80, 80, 80), "[80, 80, 80] whole"),
        ] {
            try operate(.retry(onlyFailed: true), cluster)
            #expect(try end(cluster, with: rerun) == ["done eng \(expected)"])
        }
    }

    @Test func `relabelling back keeps a text that is better than the rerun's`() throws {
        let cluster = try finished(with: Self.read(90, 90, 90))
        try relabel(cluster)
        _ = try end(cluster, with: Self.missing)
        try relabel(cluster, to: "eng")
        #expect(try end(cluster, with: Self.read(40, 40, 40)) == ["done eng [90, 90, 90] whole"])
    }

    @Test func `a rerun that is cancelled leaves the job as it was`() throws {
        let cluster = try finished()
        try relabel(cluster)
        try operate(.cancel, cluster)
        #expect(try end(cluster, with: Self.missing) == ["done eng [1, 2, 3] whole"])
    }

    @Test func `the text of a file that has changed does not return`() throws {
        let cluster = try finished()
        try relabel(cluster)
        let changed = Self.jobs.map { number in
            var job = MiniCluster.submission(number).specification
            job.fingerprint = SourceFingerprint(byteCount: 2, modifiedNanoseconds: 1)
            return Submission(key: MiniCluster.key(number), specification: job)
        }
        try cluster.step(cluster.members[0], [.submit(cluster.request(), changed)])
        #expect(try end(cluster, with: Self.missing) == ["failed eng [] lacksPages"])
    }

    @Test func `the text moves with its job when every node is replaced`() throws {
        let cluster = try finished(2)
        try cluster.step(cluster.members[0], [.setClusterPaused(cluster.request(), true)])
        try cluster.advance(.seconds(5))
        try relabel(cluster)
        for number in 2..<4 {
            cluster.addMember(number)
            try cluster.tellMembers()
            let leaving = cluster.members[number - 2]
            cluster.serviceStates[leaving.id] = .draining
            try cluster.step(leaving, [.drain(DrainDirective(mode: .leave, deadline: .seconds(60)))])
            try cluster.tellMembers()
            try cluster.advance(.seconds(30))
            try #require(leaving.core.snapshot.drain?.phase == .safe)
            leaving.isUp = false
            cluster.left.insert(leaving.id)
            try cluster.tellMembers()
        }
        try cluster.step(cluster.members[2], [.setClusterPaused(cluster.request(), false)])
        #expect(try end(cluster, with: Self.missing) == ["done deu [1, 2, 3] lacksOutput"])
    }
}
