// Which result of two passes is the better one.

import ClusterModel
import TestHarness
import Testing
import Wire

@Suite("The result of a second pass", .computes) struct ResultComparisonTests {
    private static func stored(
        _ confidence: Float?, words: Int = 100, source: UInt8 = 1, pages: Int = 1, width: Int = 640
    ) throws -> StoredResult {
        let page = PageResult(
            text: "Text", confidence: confidence, wordCount: confidence == nil ? 0 : words, width: width, height: 480,
            dpi: 300, rotationDegrees: 0, isBlank: confidence == nil)
        var result = ResultCodecTests.result
        result.pages = Array(repeating: page, count: pages)
        result.sourceSHA256 = Array(repeating: source, count: 32)
        return try ResultCodec.encode(result)
    }

    private static func quality(_ second: StoredResult, _ first: StoredResult, at source: String = "/a.png") -> Int? {
        ResultCodec.quality(of: second, betterThan: first, at: SourceReference(text: source))
    }

    @Test func `is better with more confidence, and its quality is that`() throws {
        #expect(Self.quality(try Self.stored(71.26), try Self.stored(71.2)) == 713)
        #expect(Self.quality(try Self.stored(71.2), try Self.stored(71.2)) == nil)
        #expect(Self.quality(try Self.stored(50), try Self.stored(71.2)) == nil)
    }

    @Test func `is not better with a few words of many`() throws {
        #expect(Self.quality(try Self.stored(99, words: 24), try Self.stored(50)) == nil)
        #expect(Self.quality(try Self.stored(99, words: 25), try Self.stored(50)) == 990)
    }

    @Test func `is better than an empty page, and an empty page than nothing`() throws {
        #expect(Self.quality(try Self.stored(10), try Self.stored(nil)) == 100)
        #expect(Self.quality(try Self.stored(nil), try Self.stored(10)) == nil)
    }

    @Test func `is not compared with that of another file`() throws {
        #expect(Self.quality(try Self.stored(99, source: 2), try Self.stored(50)) == nil)
        #expect(Self.quality(try Self.stored(99, pages: 2), try Self.stored(50)) == nil)
    }

    @Test func `is compared with another download of a URL only if the pages have the same size`() throws {
        let (first, stamped) = (try Self.stored(50), try Self.stored(99, source: 2))
        #expect(Self.quality(stamped, first, at: "http://host/a.png") == 990)
        #expect(Self.quality(stamped, first, at: "s3://bucket/a.png") == nil)
        #expect(Self.quality(try Self.stored(99, source: 2, width: 600), first, at: "http://host/a.png") == nil)
    }

    @Test func `replaces a damaged one, and never when damaged itself`() throws {
        let damaged = StoredResult(digest: Bits128(high: 1, low: 1), body: [1, 2, 3])
        #expect(Self.quality(try Self.stored(10), damaged) == 100)
        #expect(Self.quality(damaged, try Self.stored(10)) == nil)
    }
}
