// The S3 requests and fees that `node plan` predicts. Tests/API/test_documents_plan.py runs the command.

import ClusterModel
@testable import Operations
import Submission
import TestHarness
import Testing

@testable import node

@Suite(.computes) struct S3ForecastTests {
    private static let mebibyte: Int64 = 1 << 20

    /// Objects of one class and size under one prefix.
    private func sources(_ count: Int, _ storageClass: StorageClass, byteCount: Int64) -> S3Sources {
        var sources = S3Sources()
        sources.prefixCount = 1
        sources.keyCount = count
        sources.totals[storageClass] = S3Sources.Total(objectCount: count, byteCount: Int64(count) * byteCount)
        return sources
    }

    private func entry(_ path: String, _ storageClass: StorageClass?) -> FeedItem {
        .entry(
            SourceEntry(
                source: SourceReference(path: path), language: nil, priority: nil,
                fingerprint: SourceFingerprint(byteCount: 10, modifiedNanoseconds: 0), storageClass: storageClass))
    }

    private func isClose(_ value: Double, to expected: Double) -> Bool { abs(value - expected) < 1e-6 }

    @Test func `only sources in S3 are counted, and skipped objects only for the listing`() {
        var found = S3Sources()
        found.add(entry("/scans/a.png", nil))
        found.add(entry("gs://bucket/a.png", .standard))
        #expect(S3Forecast(found, sample: [], machines: 1, hours: 1) == nil)
        found.add(entry("s3://bucket/a.png", .deepArchive))
        found.add(entry("s3://bucket/b.png", nil))
        found.add(.skipped(source: SourceReference(path: "s3://bucket/notes.txt"), reason: "not an image"))
        #expect(found.objectCount == 2)
        #expect(found.keyCount == 3)
        #expect(found.unknownClassCount == 1)
        #expect(found.totals[.deepArchive] == S3Sources.Total(objectCount: 1, byteCount: 10))
        #expect(found.listCount == 0, "a manifest needs no listing")
    }

    @Test func `a listing takes one request for each thousand keys`() {
        let counts = [1, 1_000, 1_001].map { sources($0, .standard, byteCount: 1).listCount }
        #expect(counts == [1, 1, 2])
    }

    @Test func `a million single pages cost what the cost guide says`() throws {
        let rows: [(storageClass: StorageClass, gets: Double, retrieval: Double)] = [
            (.standard, 0.4, 0), (.standardInfrequentAccess, 1, 9.765625), (.oneZoneInfrequentAccess, 1, 9.765625),
            (.glacierInstantRetrieval, 10, 29.296875), (.glacierFlexibleRetrieval, 0.4, 0), (.deepArchive, 0.4, 0),
        ]
        for row in rows {
            let found = sources(1_000_000, row.storageClass, byteCount: Self.mebibyte)
            let sample = [S3Forecast.File(byteCount: Self.mebibyte, pageCount: 1)]
            let forecast = try #require(S3Forecast(found, sample: sample, machines: 20, hours: 1))
            // 20 machines write 12 segments each, with their summaries, and the journal has a file for each 1,000 jobs.
            #expect(
                [forecast.text.listCount, forecast.text.getCount, forecast.text.putCount] == [1_000, 1_000_000, 1_480])
            #expect([forecast.pdfLayer.getCount, forecast.pdfLayer.putCount] == [1_000_000, 1_001_480])
            #expect(isClose(forecast.text.requestDollars, to: row.gets + 0.0124))
            #expect(isClose(forecast.text.retrievalDollars, to: row.retrieval))
            #expect(isClose(forecast.pdfLayer.dollars, to: forecast.text.dollars + 5))
            let coldCount = row.storageClass == .standard ? 0 : 1
            #expect(forecast.coldStorage.count == coldCount)
        }
    }

    @Test func `a split file is retrieved by each machine that has a part, and once more for its PDF`() throws {
        let found = sources(2, .standardInfrequentAccess, byteCount: 512 * Self.mebibyte)
        let sample = [
            S3Forecast.File(byteCount: 0, pageCount: 8),
            S3Forecast.File(byteCount: 1_024 * Self.mebibyte, pageCount: 40),
        ]
        let forecast = try #require(S3Forecast(found, sample: sample, machines: 4, hours: nil))
        #expect([forecast.text.getCount, forecast.text.putCount] == [5, 9])
        #expect(isClose(forecast.text.retrievalDollars, to: 0.04), "all bytes are in the file that four machines read")
        // GET: 6 downloads and 10 layers. PUT: 9 for the text, 10 layers, the small PDF, and 64 + 2 for the large one.
        #expect([forecast.pdfLayer.getCount, forecast.pdfLayer.putCount] == [16, 86])
        #expect(isClose(forecast.pdfLayer.retrievalDollars, to: 0.05))
        let large = try #require(S3Forecast(found, sample: sample, machines: 200, hours: nil))
        #expect(large.text.getCount == 11, "ten parts keep only ten machines busy")
    }

    @Test func `without a sample or a duration, files are single pages and segments are full`() throws {
        let found = sources(100_000, .standard, byteCount: 0)
        let forecast = try #require(S3Forecast(found, sample: [], machines: 1, hours: nil))
        #expect([forecast.text.getCount, forecast.text.putCount] == [100_000, 110])
    }

    @Test func `the text warns of retrieval fees, of archives, and when S3 costs more than the machines`() throws {
        var found = sources(1_024, .glacierInstantRetrieval, byteCount: Self.mebibyte)
        found.totals[.deepArchive] = S3Sources.Total(objectCount: 3, byteCount: 30)
        let forecast = try #require(S3Forecast(found, sample: [], machines: 1, hours: nil))
        let warnings = forecast.lines(recognitionDollars: 0.01).filter { $0.hasPrefix("warning: ") }
        let expected = [
            "warning: objects in Glacier Instant Retrieval: 1,024 (1,024 MiB); with retrieval fees, reading them costs about 0.0402 dollars",
            "warning: objects in Glacier Deep Archive: 3 (30 B); they cannot be read without a restore, which is billed separately",
            "warning: S3 costs more than the recognition",
        ]
        #expect(warnings == expected)
        #expect(forecast.lines(recognitionDollars: 1).last == expected[1])
        let warm = try #require(S3Forecast(sources(9, .standard, byteCount: 1), sample: [], machines: 1, hours: nil))
        let warmWarnings = warm.lines(recognitionDollars: 0).filter { $0.hasPrefix("warning: ") }
        #expect(warmWarnings.isEmpty)
    }
}
