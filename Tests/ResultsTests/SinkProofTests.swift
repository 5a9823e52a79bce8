// Whether a sink alone proves that it is complete (docs/guides/sinks.md#exporting-without-a-cluster).

import ClusterModel
import ResultDatabases
import Results
import TestHarness
import Testing
import Wire

@Suite(.computes) struct SinkProofTests {
    private static let held = SinkHoldings(keys: KeyTally(count: 10, checksum: 0xAB))

    private static func submission(_ id: UInt64, node: UInt64 = 1) -> SinkSubmission {
        SinkSubmission(SubmissionRecord(id: id, owner: NodeID(Bits128(high: 0, low: node)), boot: Boot(1)))
    }

    private func proof(opened: String?, closed: String?, jobs: Int = 10, checksum: UInt64? = 0xAB) -> SinkProof {
        SinkProof(
            opening: opened.map { SinkOpening(token: $0, submissions: []) },
            inventory: closed.map {
                SinkInventory(token: $0, generation: 0, jobs: jobs, checksum: checksum, submissions: [])
            })
    }

    @Test func `only an inventory of the latest opening proves anything`() {
        #expect(proof(opened: "a", closed: "a").completeness(of: Self.held) == .complete)
        for (opened, closed) in [("b", "a"), ("a", nil), (nil, "a"), (nil, nil)] as [(String?, String?)] {
            #expect(
                proof(opened: opened, closed: closed).completeness(of: Self.held) == .unknown(.submissionInterrupted))
        }
    }

    @Test func `the segments must hold exactly the jobs of the inventory`() {
        #expect(proof(opened: "a", closed: "a", jobs: 13).completeness(of: Self.held) == .short(3))
        #expect(proof(opened: "a", closed: "a", checksum: 1).completeness(of: Self.held) == .short(1))
        #expect(proof(opened: "a", closed: "a", jobs: 9).completeness(of: Self.held) == .unknown(.inventoryStale))
        let partless = SinkHoldings(keys: Self.held.keys, lackingPartCount: 2)
        #expect(proof(opened: "a", closed: "a").completeness(of: partless) == .short(2))
    }

    @Test func `a submission is unfinished until an inventory names its very run`() throws {
        let opening = SinkOpening(token: "b", submissions: [Self.submission(1), Self.submission(2, node: 2)])
        let inventory = SinkInventory(
            token: "a", generation: 0, jobs: 1, checksum: nil, submissions: [Self.submission(1), Self.submission(2)])
        let read = SinkProof(
            opening: SinkOpening.decoded(opening.json), inventory: SinkInventory.decoded(inventory.json))
        #expect(read.unfinished == [Self.submission(2, node: 2)])
        #expect(SinkOpening.decoded(Array(opening.json.dropLast(3))) == nil)
    }

    @Test(arguments: [false, true])
    func `a merge tallies the keys of the inventory's batch, and the parts that are absent`(isNatural: Bool) throws {
        let batch = BatchID(name: "b", generation: 3)
        var first = ExportSamples.records(2)[2]
        first.result?.filePageCount = 13
        var part = first
        (part.page, part.lastPage) = (9, 12)
        let writer = try SegmentWriter()
        for record in [first, part, part] {
            try writer.add(SegmentRecord(record: record, epoch: 0, digest: Bits128(high: 1, low: 1)))
        }
        let merge = try SegmentMerge(isNatural: isNatural, batch: batch)
        try merge.beginSegment()
        try merge.add(try writer.finish())
        try merge.endSegment()
        _ = try merge.finish()
        var keys = KeyTally(JobKeys.key(batch: batch, source: first.source, pages: .all))
        keys += KeyTally(JobKeys.key(batch: batch, source: first.source, pages: part.pageRange))
        #expect(try merge.holdings() == SinkHoldings(keys: keys, lackingPartCount: 2))
    }
}
