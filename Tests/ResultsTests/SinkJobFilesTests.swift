// Which objects of a listing belong to a batch, and how a stub leads to its line.

import ClusterModel
import ResultDatabases
import Results
import TestHarness
import Testing
import Wire

@Suite(.computes) struct SinkJobFilesTests {
    private static let (live, removed): (String, String) = ("00000000000000aa", "00000000000000bb")

    private static let untagged: String = "b52955e9-c0814613d7361eee-000001.jsonl.zst"

    private static var label: SinkLabel {
        var label = SinkLabel(batch: "b", created: 0, profile: .standard, language: "eng")
        label.removed = [removed]
        return label
    }

    private static func files(_ objects: [(String, Int64)]) -> SinkJobFiles {
        SinkJobFiles(objects.map { SinkObject(name: $0, byteCount: $1) }, of: label)
    }

    @Test func `objects of a removed batch are ignored, even under the journal name of its successor`() {
        let journal = SinkJournal(of: Self.label)
        func written(by identity: String) -> [String] {
            [
                SinkName.segment("n-1", identity: identity, byteCount: 9),
                journal.name(Bits128(high: 1, low: 2), identity: identity),
            ]
        }
        let released: [String] = [Self.untagged, "jobs-0-b1.journal"]
        let names: [String] = written(by: Self.live) + written(by: Self.removed) + released + ["jobs-7-1.journal"]
        let found: SinkJobFiles = Self.files(names.map { ($0, 9) })
        #expect(found.files.map(\.name) == written(by: Self.live) + released && found.damaged.isEmpty)
        #expect(found.files.map(\.hasProvenSize) == [true, false, false, false])
        #expect(found.listing.segments == 2 && found.listing.bytes == 18 && found.listing.journals == 2)
    }

    @Test(arguments: [0, 8, 10] as [Int64]) func `a segment of another size than its name says is damaged`(size: Int64)
    {
        let name: String = SinkName.segment("n-1", identity: Self.live, byteCount: 9)
        let summary: (String, Int64) = (SegmentSummary.name(ofSegment: name), 5)
        let (before, after) = (Self.files([(name, 9), summary]), Self.files([(name, size), summary]))
        #expect(after.files.isEmpty && after.damaged == [name] && after.listing != before.listing)
        #expect(!after.preserves(before) && before.preserves(after))
        #expect(!Self.files([(name, 9), (summary.0, size)]).preserves(before))
    }

    @Test(arguments: ["all", "all.backup", "2027-01-08", "all.b1.s9"])
    func `an export beside the segments is not one of them`(stem: String) {
        #expect(Self.files([(stem + SegmentWriter.nameEnding, 9)]) == Self.files([]))
    }

    @Test func `a listing of any length changes with the tag and the storage class of each object`() {
        let journal = SinkJournal(of: Self.label)
        let others: [SinkObject] = (0...100_000).map {
            SinkObject(name: journal.name(Bits128(high: 0, low: $0), identity: Self.live), byteCount: 9)
        }
        let name: String = SinkName.segment("n-1", identity: Self.live, byteCount: 9)
        let listings: [SinkListing] = [("a", false), ("b", false), ("a", true)].map { tag, isArchived in
            let segment = SinkObject(name: name, byteCount: 9, tag: tag, isArchived: isArchived)
            return SinkJobFiles(others + [segment], of: Self.label).listing
        }
        #expect(Set(listings.map(\.versions)).count == 3 && listings.map(\.archived) == [nil, nil, name])
        var inventory = SinkInventory(token: "", generation: 0, jobs: 1, checksum: nil, submissions: [])
        (inventory.listing, inventory.identity) = (listings[0], Self.live)
        let rest = SinkJobFiles(others, of: Self.label)
        #expect(inventory.hasLostObjects(rest.listing) && rest.files(of: inventory).count == others.count)
    }

    @Test func `empty files of earlier releases are damaged`() {
        let names: [String] = [Self.untagged, "jobs-0-1.journal"]
        #expect(Self.files(names.map { ($0, 0) }).damaged == names)
    }

    @Test func `a segment without its summary does not prove that a PDF was delivered`() throws {
        var record: ExportRecord = ExportSamples.records(1)[0]
        record.result?.outputs = [OutputBody(kind: .pdfLayer, bytes: [0x0A])]
        let writer = try SegmentWriter()
        try writer.add(SegmentRecord(record: record, epoch: 0, digest: Bits128(high: 1, low: 1)))
        let scratch = try ScratchFolder()
        let index = try SinkIndex(path: String(decoding: scratch.path, as: UTF8.self) + "/index")
        #expect(try index.add("a.jsonl.zst", segment: try writer.finish(), lacksSummary: true))
        #expect(try index.counts().jobs == 0 && index.damagedSummaries() == ["a.summary"])
        withExtendedLifetime(scratch) {}
    }

    @Test func `a stub keeps the latest name of its segment, and none that leaves the folder`() throws {
        let whole: StoredResult = try ResultCodec.encode(try #require(ExportSamples.records(1)[0].result))
        let stub: StoredResult = try #require(ResultCodec.stub(of: ResultCodec.locating(whole, in: "first")))
        #expect(ResultCodec.segment(of: whole.body) == nil && ResultCodec.segment(of: stub.body) == "first")
        let moved: StoredResult = ResultCodec.locating(stub, in: "second")
        #expect(ResultCodec.segment(of: moved.body) == "second" && ResultCodec.stub(of: moved) == moved)
        #expect(try ResultCodec.decode(moved.body) == ResultCodec.decode(stub.body))
        for name in ["", "../x", String(repeating: "x", count: 256)] {
            #expect(ResultCodec.locating(stub, in: name) == stub)
        }
    }

    @Test func `a search finds the lines of its sources only, and refuses a truncated segment`() throws {
        let records: [ExportRecord] = ExportSamples.records(400).filter { $0.result != nil }
        let writer = try SegmentWriter()
        for (number, record) in records.enumerated() {
            try writer.add(SegmentRecord(record: record, epoch: 0, digest: Bits128(high: UInt64(number), low: 0)))
        }
        let segment: [UInt8] = try writer.finish()
        let sources = Set(stride(from: 0, to: records.count, by: 2).map { records[$0].source })
        let found: [Int] = try SegmentSearch.results(of: sources, in: segment).keys.map { Int($0.high) }.sorted()
        #expect(found == records.indices.filter { sources.contains(records[$0].source) })
        #expect(throws: ExportError.self) { try SegmentSearch.results(of: sources, in: segment.dropLast()) }
    }
}
