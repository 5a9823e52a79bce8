// Whether a failure is blamed on the page or on the server. One page never blocks the others, and an outage costs no page.

import Foundation
import MetadataFixture
import Readers
import Synchronization
import TestHarness
import Testing

@Suite(.timeLimit(.minutes(20)), .waits) struct BlameTests {
    private static let faults: [FakeAnswer] =
        [302, 400, 401, 403, 404, 408, 413, 429, 500, 502, 503, 504].map { FakeAnswer($0, "no") } + [
            FakeAnswer(429, headers: ["Retry-After": "3000"]), FakeAnswer(200, "<html>"),
            FakeAnswer(200, #"{"choices": []}"#), ChatServer.completion("Dear", finish: "abort"),
            FakeAnswer(manner: .closed), FakeAnswer(200, "{}", manner: .cut(after: 1)),
        ]

    private static func failure(_ reader: FallbackEngine, _ page: ReaderPage) async throws -> ReaderFailure {
        try #require(await #expect(throws: ReaderFailure.self) { try await reader.read(page) })
    }

    @Test(arguments: faults) func `a page that always fails is given up, and the engine goes on`(fault: FakeAnswer)
        async throws
    {
        let fixture = try ChatFixture()
        let server = try await FakeService { $0.body.contains(ChatFixture.base64) ? fault : ChatServer.completion("") }
        let reader = fixture.reader(at: server.endpoint)
        #expect(try await !Self.failure(reader, fixture.page).isOfReader)
        #expect(reader.isWorking && reader.metrics.failedCount == 1)
    }

    @Test(arguments: faults) func `a page waits through an outage, and is read afterwards`(fault: FakeAnswer)
        async throws
    {
        let fixture = try ChatFixture()
        let isDown = Mutex(true)
        let server = try await FakeService { request in
            if request.method == "GET" { return FakeAnswer(200, #"{"data": [{"id": "reader-7b"}]}"#) }
            return isDown.withLock { $0 } ? fault : ChatServer.completion("Text")
        }
        let reader = fixture.reader(at: server.endpoint, keepsAnswers: true)
        for _ in 1...4 {
            #expect(try await Self.failure(reader, fixture.page).isOfReader)
            #expect(!reader.isWorking)
            fixture.ahead.withLock { $0 += .seconds(3_600) }
        }
        isDown.withLock { $0 = false }
        #expect(try await reader.read(fixture.page).text == "Text")
    }

    @Test func `a page that takes the server down each time is given up`() async throws {
        let fixture = try ChatFixture()
        let isDown = Mutex(false)
        let server = try await FakeService { request in
            isDown.withLock { isDown in
                isDown = isDown || request.body.contains(ChatFixture.base64)
                return isDown ? FakeAnswer(manner: .closed) : ChatServer.completion("[BLANK]")
            }
        }
        let reader = fixture.reader(at: server.endpoint, keepsAnswers: true)
        for round in 1...4 {
            #expect(try await Self.failure(reader, fixture.page).isOfReader == (round < 4))
            isDown.withLock { $0 = false }
            fixture.ahead.withLock { $0 += .seconds(3_600) }
        }
        #expect(reader.metrics.failedCount == 1)
    }

    @Test func `a quota that has room only for probes makes the next page wait`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { request in
            request.body.contains(ChatFixture.base64)
                ? FakeAnswer(429, headers: ["Retry-After": "3000"]) : ChatServer.completion("[BLANK]")
        }
        let reader = fixture.reader(at: server.endpoint)
        _ = try await Self.failure(reader, fixture.page)
        #expect(try await Self.failure(reader, fixture.page).isOfReader)
        fixture.ahead.withLock { $0 = .seconds(1_000) }
        #expect(!reader.isWorking)
    }
}
