// Which result of two passes is the better one.

import ClusterModel
import TestHarness
import Testing
import Wire

@Suite("The result of a second pass", .computes) struct ResultComparisonTests {
    private static func stored(
        _ confidence: Float?, words: Int = 100, source: UInt8 = 1, pages: Int = 1, width: Int = 640,
        errors: Float? = nil
    ) throws -> StoredResult {
        var page = PageResult(
            text: "Text", confidence: confidence, wordCount: confidence == nil ? 0 : words, width: width, height: 480,
            dpi: 300, rotationDegrees: 0, isBlank: confidence == nil)
        page.notes.estimate = errors.map { ErrorEstimate(rate: $0, cause: .words) }
        var result = ResultCodecTests.result
        result.pages = Array(repeating: page, count: pages)
        result.sourceSHA256 = Array(repeating: source, count: 32)
        return try ResultCodec.encode(result)
    }

    private static func quality(_ second: StoredResult, _ first: StoredResult, at source: String = "/a.png") -> Int? {
        ResultCodec.quality(of: second, betterThan: first, at: SourceReference(text: source))
    }

    @Test func `is better with fewer estimated errors whatever its confidence, and its quality is its accuracy`() throws
    {
        let (ordered, torn) = (try Self.stored(94, errors: 0.02), try Self.stored(96, errors: 0.2))
        #expect(Self.quality(ordered, torn) == 980 && Self.quality(torn, ordered) == nil)
        #expect(Self.quality(try Self.stored(52, words: 200, errors: 0.6), torn) == nil)
    }

    @Test func `is compared by confidence with a result that has no estimate`() throws {
        #expect(Self.quality(try Self.stored(80, errors: 0.01), try Self.stored(90)) == nil)
        #expect(Self.quality(try Self.stored(71.26), try Self.stored(71.2)) == 725)
        #expect(Self.quality(try Self.stored(71.2), try Self.stored(71.2)) == nil)
        #expect(Self.quality(try Self.stored(50), try Self.stored(71.2)) == nil)
    }

    @Test func `is not better with a few words of many`() throws {
        #expect(Self.quality(try Self.stored(99, words: 10), try Self.stored(50)) == nil)
        #expect(Self.quality(try Self.stored(99, words: 25), try Self.stored(50)) == 998)
    }

    @Test func `is better than an empty page, and an empty page than nothing`() throws {
        #expect(Self.quality(try Self.stored(40), try Self.stored(nil)) == 171)
        #expect(Self.quality(try Self.stored(nil), try Self.stored(10)) == nil)
    }

    @Test func `is not compared with that of another file`() throws {
        #expect(Self.quality(try Self.stored(99, source: 2), try Self.stored(50)) == nil)
        #expect(Self.quality(try Self.stored(99, pages: 2), try Self.stored(50)) == nil)
    }

    @Test func `is compared with another download of a URL only if the pages have the same size`() throws {
        let (first, stamped) = (try Self.stored(50), try Self.stored(99, source: 2))
        #expect(Self.quality(stamped, first, at: "http://host/a.png") == 998)
        #expect(Self.quality(stamped, first, at: "s3://bucket/a.png") == nil)
        #expect(Self.quality(try Self.stored(99, source: 2, width: 600), first, at: "http://host/a.png") == nil)
    }

    @Test func `replaces a damaged one, and never when damaged itself`() throws {
        let damaged = StoredResult(digest: Bits128(high: 1, low: 1), body: [1, 2, 3])
        #expect(Self.quality(try Self.stored(10), damaged) == 0)
        #expect(Self.quality(damaged, try Self.stored(10)) == nil)
    }
}
