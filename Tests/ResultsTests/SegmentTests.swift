// What a sink has of a batch: lines that give the rows back, and their merge.

import ClusterModel
import Foundation
import ResultDatabases
import Results
import TestHarness
import Testing
import Wire

@Suite(.computes) struct SegmentTests {
    private static func digest(_ number: UInt64) -> Bits128 { Bits128(high: number, low: 7) }

    private static func segment(_ records: [SegmentRecord]) throws -> [UInt8] {
        let writer = try SegmentWriter()
        for record in records { try writer.add(record) }
        return try writer.finish()
    }

    private static func merged(_ segments: [[UInt8]]) throws -> [ExportRecord] {
        let merge = try SegmentMerge()
        for segment in segments {
            try merge.beginSegment()
            // In odd pieces, as they come from a network.
            for start in stride(from: 0, to: segment.count, by: 97) {
                try merge.add(Array(segment[start..<min(start + 97, segment.count)]))
            }
            try merge.endSegment()
        }
        var found: [ExportRecord] = []
        let count = try merge.finish()
        while let record = try merge.next() { found.append(record) }
        #expect(found.count == count)
        return found
    }

    @Test func `a line gives back the row that it was made of, whatever its source is called`() throws {
        var records = ExportSamples.records(30).map(ExportSamples.withOutputs)
        records[1].source = SourceReference(bytes: Array("/scans/".utf8) + [0xFF, 0x0A])
        records[2].result?.pages.append(
            PageResult(
                text: "\u{0C}\"\\ ü", confidence: 33.333332, wordCount: 2, width: 1, height: 2, dpi: 72,
                rotationDegrees: 180, isBlank: false))
        records[2].result?.pages[0].confidence = nil
        for index in 2...4 {
            records[index].result?.pages[0].findings = PageFindings(
                script: index == 3 ? nil : "Fraktur", scriptConfidence: 1.25, skewDegrees: -0.75, language: "frk")
        }
        // Of several pages, and of one.
        records[2].result?.pages[0].notes.damage = "5 of 940 rows of pixels are damaged"
        records[2].result?.pages.append(.unread(Failure(.tooManyPixels, "9 × 9 pixels")))
        records[2].result?.pages[0].notes.enhancement = PageEnhancement(readings: 2)
        for index in 3...4 where records[index].result?.pages.count == 1 {
            records[index].result?.pages[0].notes = PageNotes(
                damage: "a \"row\"", hasUnreadInk: true,
                enhancement: PageEnhancement(scale: 2, readings: 3, droppedLines: 1),
                fallbackReading: FallbackReading(reader: "qwen", isKept: true, costMicros: 2_500, milliseconds: 4_200))
        }
        // Unread ink on a page without words, and above on one with some.
        records[4].result?.pages[0].isBlank = true
        records[4].result?.pages[0].wordCount = 0
        records[4].result?.pages[0].confidence = nil
        records[2].result?.pages[1].notes.fallbackReading = FallbackReading(
            reader: "qwen", problem: "refused: I'm sorry")
        for index in [2, 5] {
            records[index].result?.pages[0].notes.fallbackReading = FallbackReading(
                reader: "paddle", isKept: true, milliseconds: 900)
            records[index].result?.pages[0].notes.otherReadings = [
                FallbackReading(reader: "qwen", costMicros: 2_000, milliseconds: 3_100),
                FallbackReading(reader: "qwen", problem: "refused: no", costMicros: 500),
            ]
        }
        for record in records {
            let line = SegmentRecord(record: record, epoch: 3, digest: Self.digest(1)).line
            let read = try SegmentRecord(line: line)
            var expected = record
            expected.epoch = 3
            // The name stands for it.
            expected.result?.node = NodeID(Bits128(high: 0, low: 0))
            #expect(read.record == expected && read.epoch == 3 && read.digest == Self.digest(1))
        }
        #expect(throws: ExportError.self) { try SegmentRecord(line: Array("{\"job\":\"1\"}".utf8)) }
    }

    @Test func `segments in any order have each job once, by its newest line, in source order`() throws {
        let records = ExportSamples.records(200)
        func line(_ index: Int, epoch: UInt32, text: String, digest: UInt64 = 1) -> SegmentRecord {
            var record = records[index]
            record.result?.pages[0].text = text
            return SegmentRecord(record: record, epoch: epoch, digest: record.result == nil ? nil : Self.digest(digest))
        }
        let all = records.indices.map { line($0, epoch: 1, text: "new") }
        let older = records.indices.filter { $0 % 2 == 0 }.map { line($0, epoch: 0, text: "old", digest: 9) }
        var lost = line(0, epoch: 1, text: "")
        lost.record.outcome = .failed
        lost.record.result = nil
        lost.digest = nil
        let other = line(1, epoch: 1, text: "greater digest", digest: 2)
        let segments = [
            try Self.segment(Array(all[100...].reversed())), try Self.segment(older),
            try Self.segment(Array(all[..<120])), try Self.segment([lost, other]),
        ]
        for order in [segments, segments.reversed()] {
            let found = try Self.merged(order)
            #expect(
                found.map(\.job) == records.sorted { ($0.source, $0.page ?? 0) < ($1.source, $1.page ?? 0) }.map(\.job))
            for record in found {
                guard let text = record.result?.pages[0].text else { continue }
                #expect(text == (record.job == records[1].job ? "greater digest" : "new"))
            }
            #expect(found.first { $0.job == records[0].job }?.outcome == .done)
        }
    }

    @Test func `what fallback engines cost after the text had gone to the sink is added to it`() throws {
        let reading = FallbackReading(reader: "qwen", costMicros: 2_000, milliseconds: 3_100)
        let records = ExportSamples.records(3)
        func lines(epoch: UInt32, _ readings: [FallbackReading], isWhole: Bool) -> [SegmentRecord] {
            records.map { record in
                var record = record
                record.result?.pages[0].notes.otherReadings = readings
                if !isWhole { record.result?.wholeDigest = Self.digest(1) }
                return SegmentRecord(record: record, epoch: epoch, digest: Self.digest(1))
            }
        }
        let whole = try Self.segment(lines(epoch: 1, [], isWhole: true))
        let changes = try Self.segment(lines(epoch: 3, [reading], isWhole: false))
        let older = try Self.segment(lines(epoch: 2, [reading, reading], isWhole: false))
        for segments in [[whole, changes, older], [older, changes, whole]] {
            let found = try Self.merged(segments)
            #expect(found.map(\.result?.text) == records.map(\.result?.text))
            #expect(found.map { $0.result?.pages[0].notes.readings } == records.map { _ in [reading] })
        }
        // A later text brings its own.
        let later = try Self.segment(lines(epoch: 4, [], isWhole: true))
        #expect(try Self.merged([changes, later]).allSatisfy { $0.result?.pages[0].notes == PageNotes.none })
        // A stub of which no reader had a page has no line.
        #expect(lines(epoch: 5, [], isWhole: false).allSatisfy { $0.line.isEmpty })
    }

    @Test func `lines of one source and range are one job, whatever key a cluster gave it`() throws {
        let old = ExportSamples.records(1)[0]
        var new = old
        new.job = String(repeating: "f", count: 32)
        let lines = [(old, 0), (new, 1)].map {
            SegmentRecord(record: $0.0, epoch: UInt32($0.1), digest: Self.digest(1))
        }
        #expect(try Self.merged([try Self.segment(lines)]).map(\.job) == [new.job])
    }

    @Test func `an index has the newest state of each job, from lines and from summaries, and trusts no damaged one`()
        throws
    {
        let records = ExportSamples.records(14)
        let lines = records.map { SegmentRecord(record: $0, epoch: 1, digest: $0.result.map { _ in Self.digest(1) }) }
        let index = try SinkIndex(path: NSTemporaryDirectory() + "index-\(UInt64.random(in: 0 ... .max))")
        #expect(try !index.add("lines", segment: Array(try Self.segment(lines).dropLast())))
        #expect(try index.counts().jobs == 0)
        #expect(try index.add("lines", segment: try Self.segment(lines)))
        let sources = try index.sources(after: nil, limit: 5)
        let all = try sources + index.sources(after: sources.last?.source, limit: 100)
        let jobs = try all.flatMap { try index.jobs(of: $0.source) }
        #expect(sources.count == 5 && all.flatMap(\.pages) == records.map(\.pageRange))
        #expect(jobs.map(\.record.outcome) == records.map(\.outcome))
        #expect(jobs.map(\.record.reason) == records.map(\.failure))

        var summary = SegmentSummary()
        var (newer, older) = (jobs[2], jobs[3])
        (newer.kind, newer.record.epoch, older.kind, older.record.epoch) = (.whole, 2, .whole, 0)
        newer.record.specification.fingerprint = SourceFingerprint(byteCount: 1, modifiedNanoseconds: 2, tag: [3])
        // Readings whose text is nowhere make no job.
        var textless = jobs[2]
        textless.kind = .readings
        (textless.record.specification.source, textless.record.epoch) = (SourceReference(path: "/none"), 5)
        let specification = textless.record.specification
        textless.record = Record(
            key: JobKeys.key(batch: specification.batch, source: specification.source, pages: .all),
            specification: specification, outcome: .done, resultDigest: textless.record.resultDigest)
        for job in [newer, older, textless] { try summary.add(job) }
        let bytes = try summary.finish()
        #expect(try !index.add("summary", summary: Array(bytes.dropLast())))
        #expect(try index.missing(of: ["lines", "summary"]) == ["summary"])
        #expect(try index.add("summary", summary: bytes))
        newer.stub = newer.stub.map { ResultCodec.locating($0, in: "summary") }
        #expect(newer.stub.flatMap { ResultCodec.segment(of: $0.body) } == "summary")
        #expect(try index.jobs(of: newer.record.specification.source) == [newer])
        #expect(try index.jobs(of: older.record.specification.source) == [jobs[3]])
        #expect(try index.jobs(of: specification.source).isEmpty)
    }

    @Test func `a segment that was cut or damaged is refused`() throws {
        let segment = try Self.segment(
            ExportSamples.records(50).map { SegmentRecord(record: $0, epoch: 0, digest: Self.digest(1)) })
        for end in [0, 1, segment.count / 2, segment.count - 1] {
            #expect(throws: ExportError.self, "\(end)") { try Self.merged([Array(segment[..<end])]) }
        }
        var damaged = segment
        damaged[segment.count / 2] ^= 0x10
        #expect(throws: ExportError.self) { try Self.merged([damaged]) }
        #expect(throws: ExportError.self) { try Self.merged([Array("{}\n".utf8)]) }
    }
}
