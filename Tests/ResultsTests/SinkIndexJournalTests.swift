// How the journal of a sink and its segments merge in an index.

import ClusterModel
import Foundation
import ResultDatabases
import Results
import TestHarness
import Testing
import Wire

@Suite(.computes) struct SinkIndexJournalTests {
    private static func index() throws -> SinkIndex { try SinkIndex(path: NSTemporaryDirectory() + "index-\(UUID())") }

    private static func record(_ file: Int, epoch: UInt32 = 0, _ outcome: Outcome = .pending) -> Record {
        let job = JobSpecification(
            batch: BatchID(name: "b"), source: SourceReference(path: "/\(file)"), language: "eng")
        return Record(
            key: JobKeys.key(batch: job.batch, source: job.source, pages: .all), specification: job, epoch: epoch,
            outcome: outcome)
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `in any order, the index has what the merge of the records gives, and prefers lines`(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let index = try Self.index()
        var (merged, lines): ([JobKey: Record], Set<Record>) = ([:], [])
        for number in 0..<30 {
            let outcome: Outcome = Bool.random(using: &random) ? .pending : .cancelled
            let record = Self.record(
                .random(in: 0..<8, using: &random), epoch: .random(in: 0..<3, using: &random), outcome)
            merged[record.key] = Record.merge(merged[record.key] ?? record, record)
            var bytes = try SinkJournal.bytes(of: [record])
            if outcome == .cancelled, Bool.random(using: &random) {
                var summary = SegmentSummary()
                try summary.add(SinkEntry(kind: .whole, record: record, stub: nil))
                bytes = try summary.finish()
                lines.insert(record)
            }
            #expect(try index.add("\(number)", summary: bytes))
        }
        for record in merged.values {
            let expected = SinkEntry(kind: lines.contains(record) ? .whole : .journalled, record: record, stub: nil)
            #expect(try index.jobs(of: record.specification.source) == [expected])
        }
        let journalled = merged.values.count { !lines.contains($0) }
        let counts = try index.counts()
        #expect(counts.jobs == merged.count && counts.files == merged.count && counts.undelivered == journalled)
        #expect(try index.sources(after: nil, limit: 99).count(where: \.isJournalled) == journalled)
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `in any order, the index finds the newest text of a job whose rerun has ended without one`(seed: UInt64) throws
    {
        var random = SeededGenerator(seed: seed)
        let index = try Self.index()
        let result = JobResult(
            pages: [
                PageResult(
                    text: "a", confidence: 90, wordCount: 1, width: 9, height: 9, dpi: 300, rotationDegrees: 0,
                    isBlank: false)
            ], sourceSHA256: Array(repeating: 1, count: 32), engine: "e", models: "m", profileDigest: "p",
            node: NodeID(Bits128(high: 0, low: 1)), milliseconds: 1)
        var expected: [String] = []
        var entries: [SinkEntry] = []
        for file in 0..<8 {
            let outcomes: [Outcome] = (0..<4).map { _ in [.pending, .cancelled, .done].randomElement(using: &random)! }
            for (epoch, outcome) in outcomes.enumerated() {
                var record = Self.record(file, epoch: UInt32(epoch), outcome)
                let stub = outcome == .done ? ResultCodec.stub(of: try ResultCodec.encode(result)) : nil
                record.resultDigest = stub?.digest
                entries.append(SinkEntry(kind: outcome == .pending ? .journalled : .whole, record: record, stub: stub))
            }
            if outcomes.last == .cancelled, let epoch = outcomes.lastIndex(of: .done) {
                expected.append("/\(file) \(epoch)")
            }
        }
        for (number, entry) in entries.shuffled(using: &random).enumerated() {
            var summary = SegmentSummary()
            try summary.add(entry)
            #expect(try index.add("\(number)", summary: try summary.finish()))
        }
        var found: [String] = []
        var page = try index.displaced(after: 0, limit: 2)
        while !page.lines.isEmpty {
            found += page.lines.map { "\($0.latest.specification.source.text) \($0.earlier.epoch)" }
            page = try index.displaced(after: page.position, limit: 2)
        }
        #expect(found.sorted() == expected)
    }

    @Test func `only a file that an earlier listing had makes the index obsolete by its absence`() throws {
        let index = try Self.index()
        #expect(try index.add("own", summary: try SinkJournal.bytes(of: [Self.record(1)]), isListed: false))
        #expect(try index.missing(of: ["other"]) == ["other"])
        #expect(try index.missing(of: ["other", "own"]) == ["other"])
        #expect(try index.missing(of: ["other"]) == nil)
    }
}
