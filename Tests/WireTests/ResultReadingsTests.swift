// Whichever result of a job is kept tells what fallback engines made of its pages, and what they cost.

import ClusterModel
import TestHarness
import Testing
import Wire

@Suite("Second readings", .computes) struct ResultReadingsTests {
    private static let qwen = FallbackReading(
        reader: "qwen", otherText: "Dear Madam", costMicros: 2_000, milliseconds: 3_100)
    private static let paddle = FallbackReading(
        reader: "paddle", isKept: true, otherText: "D€ar S1r", milliseconds: 900)
    private static let refusal = FallbackReading(reader: "qwen", problem: "refused: no", costMicros: 500)

    /// Of two pages, of which the first one has the readings.
    private static func stored(_ text: String = "D€ar S1r", _ readings: FallbackReading?...) throws -> StoredResult {
        var result = ResultCodecTests.result
        result.pages[0].text = text
        result.pages[0].notes.fallbackReading = readings.first ?? nil
        result.pages[0].notes.otherReadings = readings.dropFirst().compactMap(\.self)
        return try ResultCodec.encode(result)
    }

    private static func notes(_ stored: StoredResult?) throws -> PageNotes {
        try ResultCodec.decode(#require(stored).body).pages[0].notes
    }

    @Test func `stay with the first result, with the text that was not kept, and leave its digest`() throws {
        let first = try Self.stored()
        let second = try Self.stored("D€ar S1r", Self.qwen)
        let noted = try #require(ResultCodec.adding(readingsOf: second, to: first))
        #expect(noted.digest == first.digest)
        let result = try ResultCodec.decode(noted.body)
        #expect(result.pages[0].notes.fallbackReading == nil && result.pages[0].notes.otherReadings == [Self.qwen])
        #expect(result.pages[1] == ResultCodecTests.result.pages[1])
        #expect(result.otherText == "Dear Madam\u{0C}")
        // It may come twice, and from a node that has died since.
        #expect(ResultCodec.adding(readingsOf: second, to: noted) == nil)
    }

    @Test func `add up, whoever's text is kept`() throws {
        let first = try #require(
            ResultCodec.adding(readingsOf: Self.stored("D€ar S1r", Self.qwen), to: Self.stored()))
        let better = try ResultCodec.adding(readingsOf: first, to: Self.stored("Dear Sir", Self.paddle))
        var older = Self.qwen
        older.otherText = ""
        #expect(try Self.notes(better).readings == [Self.paddle, older])
        let third = try ResultCodec.adding(readingsOf: Self.stored("D€ar S1r", Self.refusal), to: #require(better))
        #expect(try Self.notes(third).readings == [Self.paddle, Self.refusal, older])
        #expect(try Self.notes(third).readings.costMicros == 2_500)
    }

    @Test func `of a text that gave way to another one are those of a text that is not kept`() throws {
        let noted = try ResultCodec.adding(readingsOf: Self.stored("Dear Sir", Self.paddle), to: Self.stored())
        let reading = try #require(try Self.notes(noted).otherReadings.first)
        #expect(!reading.isKept && reading.otherText == "Dear Sir")
    }

    @Test func `are added to a stub without their texts`() throws {
        let stub = try #require(ResultCodec.stub(of: Self.stored("D€ar S1r", nil, Self.qwen)))
        #expect(try Self.notes(stub).otherReadings.map(\.otherText) == [""])
        let noted = try #require(
            ResultCodec.adding(readingsOf: Self.stored("D€ar S1r", Self.refusal), to: stub))
        let result = try ResultCodec.decode(noted.body)
        #expect(!result.isWhole && noted.digest == stub.digest)
        #expect(result.pages[0].notes.otherReadings.map(\.costMicros) == [500, 2_000])
        #expect(result.pages[0].notes.otherReadings.allSatisfy { $0.otherText.isEmpty })
    }

    @Test func `of another file, or of what is no result, are not added`() throws {
        let first = try Self.stored()
        var other = ResultCodecTests.result
        other.pages[0].notes.fallbackReading = Self.qwen
        other.sourceSHA256[0] ^= 1
        #expect(try ResultCodec.adding(readingsOf: ResultCodec.encode(other), to: first) == nil)
        other = ResultCodecTests.result
        other.pages = [other.pages[0]]
        other.pages[0].notes.fallbackReading = Self.qwen
        #expect(try ResultCodec.adding(readingsOf: ResultCodec.encode(other), to: first) == nil)
        let damaged = StoredResult(digest: first.digest, body: [1, 2, 3])
        #expect(ResultCodec.adding(readingsOf: damaged, to: first) == nil)
        #expect(try ResultCodec.adding(readingsOf: Self.stored("", Self.qwen), to: damaged) == nil)
    }

    @Test func `are no more than a limit, the latest`() throws {
        var noted = try Self.stored()
        for number in 1...Limits.pageReadingCount + 1 {
            let reading = FallbackReading(reader: "qwen", costMicros: number)
            noted = try #require(ResultCodec.adding(readingsOf: Self.stored("", reading), to: noted))
        }
        let kept = try Self.notes(noted).otherReadings
        #expect(kept.count == Limits.pageReadingCount && kept.first?.costMicros == Limits.pageReadingCount + 1)
    }
}
