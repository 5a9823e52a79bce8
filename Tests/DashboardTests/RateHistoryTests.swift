import Foundation
import TestHarness
import Testing

@testable import Dashboard

@Suite(.computes) struct RateHistoryTests {
    private let start: Int64 = 1_800_000_000

    @Test func `the curve has the throughput between polls, and a bounded number of points`() {
        var history = RateHistory()
        for minute in 0..<2_000 { history.note(done: UInt64(minute * 120), at: start + Int64(minute * 60)) }
        let now = start + 1_999 * 60
        let points = history.points
        #expect((100...240).contains(points.count))
        #expect(points.allSatisfy { $0.perSecond == 2 })
        #expect(points.map(\.at) == points.map(\.at).sorted())
        #expect((points.first?.at ?? 0) >= now - 86_400 && (points.last?.at ?? .max) <= now)
    }

    @Test func `jobs that are to be done again leave the curve as it was`() {
        var history = RateHistory()
        for minute in 0..<5 { history.note(done: UInt64(1_000 + minute * 60), at: start + Int64(minute * 60)) }
        history.note(done: 10, at: start + 300)
        #expect(history.points.map(\.perSecond) == [1, 1, 1, 1, 0])
    }

    @Test func `pages per second are unknown, not 0, for the time in which pages were not counted`() {
        var history = RateHistory()
        let counts: [UInt64?] = [nil, 600, 720, 840]
        for (minute, pages) in counts.enumerated() {
            history.note(done: 0, pages: pages, at: start + Int64(minute * 60))
        }
        #expect(history.points.map(\.pagesPerSecond) == [nil, 2, 2])
        #expect(RateHistory(text: history.text).points == history.points)
    }

    @Test func `a clock that was put back takes away what it had not reached`() {
        var history = RateHistory()
        for minute in 0..<5 { history.note(done: UInt64(minute * 60), at: start + Int64(minute * 60)) }
        history.note(done: 300, at: start + 130)
        history.note(done: 300, at: start + 190)
        #expect(history.points.map(\.at) == [start + 60, start + 120, start + 190])
    }

    @Test func `the next start of a node finds the curve, and passes over what is damaged`() async throws {
        let path = NSTemporaryDirectory() + "curve-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        defer { try? FileManager.default.removeItem(atPath: path) }
        let file = RateFile(path: path)
        #expect(await file.read().points.isEmpty)
        var history = RateHistory()
        for minute in 0..<2_000 { history.note(done: UInt64(minute * 120), at: start + Int64(minute * 60)) }
        await file.write(history)
        #expect(await file.read().points == history.points)

        let damaged = [
            "x", "\(start) 0", "\(start + 60) 60", "-1 5", "\(Int64.max) 7", "\(start + 61) 9",
            "\(start + 120) \(UInt64.max)", "\(start + 180) 180", "\(start + 240)",
        ]
        try damaged.joined(separator: "\n").write(toFile: path, atomically: true, encoding: .utf8)
        #expect(await file.read().points.map(\.at) == [start + 60, start + 180])
    }
}
