// What is admitted for a source of which a sink has jobs (docs/guides/sinks.md#resuming-on-a-new-cluster).

import ClusterModel
import Coordination
import NodeCore
@testable import NodeServices
import Results
import TestHarness
import Testing
import Wire

@Suite(.computes) struct AdoptionTests {
    private static let source = SourceReference(path: "/scans/book.pdf")
    private static let batch = BatchID(name: "b")
    private static let pageCount = 20
    private static let ranges = PageSplit.furtherParts(pageCount: pageCount)

    private static func version(_ seconds: Int64) -> SourceFingerprint {
        SourceFingerprint(byteCount: 9, modifiedNanoseconds: seconds * 1_000_000_000)
    }

    /// A done job of a cluster that had the batch under other keys.
    private func sinkEntry(
        _ pages: PageRange, version: Int64 = 1, epoch: UInt32 = 0, kind: SinkEntry.Kind = .whole, confidence: Float = 95
    ) throws -> SinkEntry {
        let page = PageResult(
            text: "a", confidence: confidence, wordCount: 1, width: 1, height: 1, dpi: 300, rotationDegrees: 0,
            isBlank: false)
        let whole = try ResultCodec.encode(
            JobResult(
                pages: [page], sourceSHA256: [UInt8](repeating: 1, count: 32), engine: "e", models: "m",
                profileDigest: "p", node: NodeID(Bits128(high: 0, low: 1)), milliseconds: 1,
                filePageCount: Self.pageCount))
        let earlier = BatchID(name: "b", generation: 7)
        let specification = JobSpecification(
            batch: earlier, source: Self.source, pages: pages, language: "eng",
            fingerprint: kind == .unversioned ? nil : Self.version(version))
        var record = Record(
            key: JobKeys.key(batch: earlier, source: Self.source, pages: pages), specification: specification,
            epoch: epoch, attempts: 1)
        record.end(with: whole, damage: nil)
        return SinkEntry(kind: kind, record: record, stub: ResultCodec.stub(of: whole))
    }

    private func adoption(_ jobs: [SinkEntry], version: Int64 = 1) -> Adoption {
        let entry = Submission(
            key: JobKeys.key(batch: Self.batch, source: Self.source, pages: .all),
            specification: JobSpecification(
                batch: Self.batch, source: Self.source, language: "eng", fingerprint: Self.version(version)))
        return Adoption(of: entry, jobs, createdSeconds: 100, formats: .standard)
    }

    @Test func `a first part that is done brings all further parts, under this cluster's keys`() throws {
        let found = adoption([try sinkEntry(.all), try sinkEntry(Self.ranges[1])])
        #expect(found.isAdopted && found.parts.map(\.specification.pages) == Self.ranges)
        #expect(found.parts.map { $0.sinkEntry != nil } == Self.ranges.indices.map { $0 == 1 })
        for entry in found.parts + [found.first] {
            #expect(entry.key == JobKeys.key(batch: Self.batch, source: Self.source, pages: entry.specification.pages))
            #expect(entry.sinkEntry?.record.key ?? entry.key == entry.key)
            #expect(entry.specification.fingerprint == Self.version(1))
        }
    }

    @Test func `further parts are restored without their first part, which runs`() throws {
        let found = adoption([try sinkEntry(Self.ranges[0])])
        #expect(!found.isAdopted && found.first.sinkEntry == nil && found.first.fileEpoch == 0)
        #expect(found.parts.map(\.sinkEntry?.record.outcome) == [.done])
    }

    @Test func `a part that has yet to run keeps its version, although its first part is pending too`() throws {
        let pending = try [.all, Self.ranges[0]].map { pages in
            let done = try sinkEntry(pages).record
            return SinkEntry(
                kind: .journalled, record: Record(key: done.key, specification: done.specification, epoch: 1), stub: nil
            )
        }
        #expect(adoption(pending).parts.map(\.specification.fingerprint) == [Self.version(1)])
    }

    @Test func `of a source that has changed no part is made, and none goes back to the old version`() throws {
        let found = adoption([try sinkEntry(.all), try sinkEntry(Self.ranges[0])], version: 2)
        #expect(!found.isAdopted && found.first.sinkEntry?.record.specification.fingerprint == Self.version(1))
        #expect(found.parts.map(\.specification.fingerprint) == [nil])
        // Its run must look for parts beyond its new end.
        #expect(NextEpoch.hasRestarted(adoption([try sinkEntry(Self.ranges[0])], version: 2).first.fileEpoch))
    }

    @Test func `parts get the epoch of the file's version, not that of a better result`() throws {
        let changed = NextEpoch.changedFile(after: 0)
        for block in [0, changed] {
            let better = NextEpoch.betterResult(quality: 900, in: "deu", after: block)
            #expect(Set(adoption([try sinkEntry(.all, epoch: better)]).parts.map(\.fileEpoch)) == [block])
        }
    }

    @Test func `a line of an earlier release is adopted only for a source that is older than its batch`() throws {
        let line = try sinkEntry(.all, kind: .unversioned)
        #expect(adoption([line], version: 100).isAdopted)
        #expect(!adoption([line], version: 101).isAdopted)
    }

    @Test func `low-confidence pages that no fallback engine has read are named with their range`() throws {
        let found = adoption([try sinkEntry(.all, confidence: 10), try sinkEntry(Self.ranges[0])])
        #expect(found.unread.map(\.pages) == [PageSplit.firstPart(pageCount: Self.pageCount)])
    }
}
