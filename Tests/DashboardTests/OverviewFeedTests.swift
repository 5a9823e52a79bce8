import NIOCore
import Synchronization
import TestHarness
import Testing

@testable import Dashboard

@Suite(.waits) struct OverviewFeedTests {
    private final class Counter: Sendable {
        private let count = Mutex(0)
        var value: Int { count.withLock { $0 } }
        func add() { count.withLock { $0 += 1 } }
    }

    @Test func `pages that come at once share one poll of the cluster`() async throws {
        let polls = Counter()
        let feed = OverviewFeed(FixedAnswers(onOverview: { polls.add() }), interval: .seconds(3_600))
        try await withThrowingTaskGroup(of: ByteBuffer.self) { group in
            for _ in 0..<10 { group.addTask { try await feed.recent() } }
            for try await json in group { #expect(String(buffer: json).contains("\"cluster\":\"archive\"")) }
        }
        #expect(polls.value == 1)
        // Who asks for it by its address gets what is true now.
        _ = try await feed.poll()
        #expect(polls.value == 2)
    }
}
