// Which result of two passes is the better one.

import ClusterModel
import TestHarness
import Testing
import Wire

@Suite("The result of a second pass", .computes) struct ResultComparisonTests {
    private static func stored(
        _ confidence: Float?, words: Int = 100, source: UInt8 = 1, pages: Int = 1
    ) throws -> StoredResult {
        let page = PageResult(
            text: "Text", confidence: confidence, wordCount: confidence == nil ? 0 : words, width: 640, height: 480,
            dpi: 300, rotationDegrees: 0, isBlank: confidence == nil)
        var result = ResultCodecTests.result
        result.pages = Array(repeating: page, count: pages)
        result.sourceSHA256 = Array(repeating: source, count: 32)
        return try ResultCodec.encode(result)
    }

    private static func quality(_ second: StoredResult, _ first: StoredResult) -> Int? {
        ResultCodec.quality(of: second, betterThan: first)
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

    @Test func `replaces a damaged one, and never when damaged itself`() throws {
        let damaged = StoredResult(digest: Bits128(high: 1, low: 1), body: [1, 2, 3])
        #expect(Self.quality(try Self.stored(10), damaged) == 100)
        #expect(Self.quality(damaged, try Self.stored(10)) == nil)
    }
}
