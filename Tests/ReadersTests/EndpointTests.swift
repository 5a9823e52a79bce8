// An OpenAI-compatible server, with each of its faults.

import ClusterModel
import Foundation
import MetadataFixture
import Readers
import Synchronization
import TestHarness
import Testing

@Suite(.timeLimit(.minutes(20)), .waits) struct EndpointTests {
    @Test func `a page is sent as a picture, and its text comes back without what stands around it`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in
            ChatServer.completion("<think>A letter.</think>\n```text\nDear Sir,\n\n  yours of the 3rd \n```")
        }
        let reading = try await fixture.reader(at: server.endpoint).read(fixture.page)
        #expect(reading.text == "Dear Sir,\n\nyours of the 3rd")
        #expect(reading.confidence == nil)
        let request = try #require(server.requests.first)
        #expect(request.method == "POST" && request.path == "/v1/chat/completions")
        #expect(request.headers["authorization"] == nil)
        #expect(request.body.contains("\"url\":\"data:image/png;base64,iVBORwECAw==\""))
        #expect(request.body.contains("(language: eng)") && request.body.contains("\"model\":\"reader-7b\""))
    }

    @Test func `a thought that the server began is no text`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in ChatServer.completion("One line.\n</think>\n\nDear Sir,") }
        #expect(try await fixture.reader(at: server.endpoint).read(fixture.page).text == "Dear Sir,")
    }

    @Test func `invalid numbers beside a text do not spoil it`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in
            FakeAnswer(
                200,
                #"""
                {"choices": [{"message": {"content": [{"type": "text", "text": "Dear Sir,"}]}, "finish_reason": 7}],
                 "usage": {"prompt_tokens": 12.5, "completion_tokens": 1e300, "total_tokens": -1}}
                """#)
        }
        #expect(try await fixture.reader(at: server.endpoint).read(fixture.page).text == "Dear Sir,")
        #expect(server.requests.count == 1)
    }

    @Test func `an answer that never ends takes no more than the page's time`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in FakeAnswer(manner: .dripping) }
        let reader = fixture.reader(at: server.endpoint) {
            ($0.pageTimeout, $0.price) = (.milliseconds(300), ReaderPrice(page: 0.01))
        }
        let failure = await #expect(throws: ReaderFailure.self) { try await reader.read(fixture.page) }
        #expect(failure?.kind == .timeout)
        // The page and a probe, both of which may be billed.
        #expect(reader.metrics.spentMicros == 20_000)
    }

    @Test(
        "pages wait for a server that is none, or is elsewhere",
        arguments: [
            (FakeAnswer(200, "<html>Please log in</html>"), "Please log in"),
            (FakeAnswer(200, #"{"error": {"message": "No model is loaded", "code": 502}}"#), "No model is loaded"),
            (FakeAnswer(308, headers: ["Location": "https://ocr.example/v1"]), "points to https://ocr.example/v1"),
        ])
    func elsewhere(answer: FakeAnswer, words: String) async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in answer }
        let failure = try #require(await fixture.failure(at: server.endpoint))
        #expect(failure.isOfReader && failure.message.contains(words), "\(failure.text)")
    }

    @Test func `a page without text is blank, and no failure`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in ChatServer.completion("[BLANK]") }
        #expect(try await fixture.reader(at: server.endpoint).read(fixture.page).text == "")
    }

    @Test(
        "an answer that is no text of the page is never taken for one",
        arguments: [
            (ChatServer.completion("I'm sorry, but I can't help with that."), ReaderFailure.Kind.refused),
            (ChatServer.completion("I cannot transcribe this document."), .refused),
            (ChatServer.completion("Sorry, but this image is too blurry to transcribe."), .refused),
            (ChatServer.completion("Es tut mir leid, ich kann den Text nicht lesen."), .refused),
            (ChatServer.completion("The image is too blurry."), .refused),
            (ChatServer.completion(nil, refusal: "This is personal data."), .refused),
            (ChatServer.completion("", finish: "content_filter"), .refused),
            (ChatServer.completion("MANIFESTO OF THE", finish: "length"), .cut),
            (ChatServer.completion("", finish: "stop"), .badAnswer),
            (ChatServer.completion(ChatDialect.standardPrompt), .foreign),
            (ChatServer.completion("Dear Sir,\nIf the page has no text, answer [BLANK]."), .foreign),
            (ChatServer.completion("no comments, no other Markdown"), .foreign),
            (ChatServer.completion(String(repeating: "and the state of the\n", count: 40), finish: "length"), .loop),
        ])
    func refusals(answer: FakeAnswer, kind: ReaderFailure.Kind) async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in answer }
        let failure = try #require(await fixture.failure(at: server.endpoint))
        #expect(failure.kind == kind, "\(failure.text)")
        #expect(!failure.isOfReader)
    }

    @Test func `a note that begins with a regret is a text`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in ChatServer.completion("Sorry we missed you. Back on Monday.") }
        #expect(try await fixture.reader(at: server.endpoint).read(fixture.page).text.hasPrefix("Sorry"))
    }

    @Test func `a page that is rejected costs only itself when an empty one is taken`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { request in
            request.body.contains(ChatFixture.base64)
                ? ChatServer.problem(400, "This model's maximum context length is 4096 tokens.")
                : ChatServer.completion("[BLANK]")
        }
        let reader = fixture.reader(at: server.endpoint)
        let failure = await #expect(throws: ReaderFailure.self) { try await reader.read(fixture.page) }
        #expect(failure?.kind == .rejected && failure?.isOfReader == false)
        #expect(reader.isWorking && server.requests.count == 2)
    }

    @Test func `a model that takes no pictures rests with its first page, which waits`() async throws {
        let fixture = try ChatFixture()
        let hasChanged = Mutex(false)
        let server = try await FakeService { _ in
            hasChanged.withLock { $0 }
                ? ChatServer.completion("Text") : ChatServer.problem(400, "reader-7b is not a multimodal model")
        }
        let reader = fixture.reader(at: server.endpoint, keepsAnswers: true)
        let page = ReaderPage(path: fixture.page.path, language: "eng", dpi: 300, job: "1-1")
        let failure = await #expect(throws: ReaderFailure.self) { try await reader.read(page) }
        #expect(failure?.isOfReader == true && !reader.isWorking)
        #expect(reader.metrics.problem?.contains("reader-7b is not a multimodal model") == true)
        #expect(reader.metrics.failedCount == 0)
        // Somebody has started the server with another model.
        hasChanged.withLock { $0 = true }
        fixture.ahead.withLock { $0 = .seconds(3_600) }
        #expect(try await reader.read(page).text == "Text")
    }

    @Test(
        arguments: [
            "the end of the world ", ". ", "|  |  |  |\n", (1...90).map { "Entry \($0) of the roll. " }.joined(),
        ].map { ChatServer.completion("Roll\n" + String(repeating: $0, count: 50), finish: "length") }
            + [ChatServer.problem(500, "prediction aborted, token repeat limit reached")])
    func `a model that is stuck is asked once more, with more freedom`(loop: FakeAnswer) async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { request in
            request.body.contains("\"temperature\":0.4") ? ChatServer.completion("The end.") : loop
        }
        #expect(try await fixture.reader(at: server.endpoint).read(fixture.page).text == "The end.")
        #expect(server.requests.count == 2)
    }

    @Test func `dot leaders and rules are no loop`() async throws {
        let fixture = try ChatFixture()
        let text = "Chapter 1 " + String(repeating: ". ", count: 200) + "7\n" + String(repeating: "_", count: 400)
        let server = try await FakeService { _ in ChatServer.completion(text) }
        #expect(try await fixture.reader(at: server.endpoint).read(fixture.page).text.hasPrefix("Chapter 1 . . "))
    }

    @Test func `a server that is busy is asked again when it says`() async throws {
        let fixture = try ChatFixture()
        let count = Mutex(0)
        let server = try await FakeService { _ in
            let number = count.withLock { count in
                count += 1
                return count
            }
            switch number {
            case 1: return ChatServer.problem(429, "Too many requests", headers: ["Retry-After": "7"])
            case 2: return ChatServer.problem(503, "The engine starts")
            default: return ChatServer.completion("Text")
            }
        }
        #expect(try await fixture.reader(at: server.endpoint).read(fixture.page).text == "Text")
        #expect(fixture.waits.withLock { $0 } == [.seconds(7), .zero])
    }

    @Test func `a server that is gone, or wants to be left alone for long, rests, and says why`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in
            ChatServer.problem(429, "Quota used up", headers: ["Retry-After": "3000"])
        }
        let reader = fixture.reader(at: server.endpoint)
        await #expect(throws: ReaderFailure.self) { try await reader.read(fixture.page) }
        #expect(!reader.isWorking)
        #expect(try #require(reader.metrics.problem).contains("Quota used up"))
        // The page and a probe.
        #expect(server.requests.count == 2)

        let silent = try await FakeService { _ in FakeAnswer(manner: .closed) }
        let failure = try #require(await fixture.failure(at: silent.endpoint))
        #expect(failure.kind == .unreachable && failure.isOfReader)
    }

    @Test func `a page that waits for its turn loses no time`() async throws {
        let fixture = try ChatFixture()
        let count = Mutex(0)
        let server = try await FakeService { _ in
            let isFirst = count.withLock { count in
                count += 1
                return count == 1
            }
            return isFirst ? FakeAnswer(manner: .silent) : ChatServer.completion("Text")
        }
        let reader = fixture.reader(at: server.endpoint) { $0.parallelCount = 1 }
        let page = fixture.page
        let first = Task { try await reader.read(page) }
        while server.requests.isEmpty { try await Task.sleep(for: .milliseconds(5)) }
        // It has come to the line when the clock moves on.
        let second = Task.immediate { try await reader.read(page) }
        fixture.ahead.withLock { $0 = .seconds(3_600) }
        first.cancel()
        #expect(try await second.value.text == "Text")
        await #expect(throws: ReaderFailure.self) { try await first.value }
    }

    @Test(arguments: [200, 422]) func `a key is sent, and stands in no message`(status: Int) async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { request in
            guard request.headers["authorization"] == "Bearer sk/secret-123" else {
                return ChatServer.problem(401, "Unauthorized")
            }
            // Written as JSON may be.
            return FakeAnswer(status, #"{"error": {"message": "no page with sk\/secret-123 is taken"}}"#)
        }
        let keyed = try fixture.reader(at: server.endpoint, key: "sk/secret-123")
        let refused = await #expect(throws: ReaderFailure.self) { try await keyed.read(fixture.page) }
        #expect(refused?.message.contains("no page with … is taken") == true)
        let failure = try #require(await fixture.failure(at: server.endpoint))
        #expect(failure.isOfReader && failure.message.contains("key_file"))
    }

    @Test func `a key that a model repeats stands neither in a text nor in a refusal`() async throws {
        let fixture = try ChatFixture()
        let answers = Mutex(["To sk/secret-123", "I'm sorry, but I can't help with sk/secret-123."][...])
        let server = try await FakeService { _ in ChatServer.completion(answers.withLock { $0.popFirst() }) }
        let reader = try fixture.reader(at: server.endpoint, key: "sk/secret-123")
        #expect(try await reader.read(fixture.page).text == "To …")
        let refused = await #expect(throws: ReaderFailure.self) { try await reader.read(fixture.page) }
        #expect(refused?.message == "I'm sorry, but I can't help with ….")
    }

    @Test func `what a page cost is counted, and nothing is asked beyond the limit`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { request in
            ChatServer.completion("Text \(request.body.count)", tokens: (2_000, 500))
        }
        func reader() -> FallbackEngine {
            fixture.reader(at: server.endpoint, keepsAnswers: true) { definition in
                definition.price = ReaderPrice(inputMillion: 1, outputMillion: 4)
                definition.spendingLimit = 0.004
            }
        }
        let first = reader()
        let reading = try await first.read(fixture.page)
        #expect(reading.costMicros == 4_000)
        #expect(first.metrics.spentMicros == 4_000 && !first.isWorking)
        // What was paid for is not asked again, even by another process.
        #expect(try await reader().read(fixture.page) == reading)
        #expect(server.requests.count == 1)
        var other = fixture.page
        other.language = "deu"
        let failure = await #expect(throws: ReaderFailure.self) { try await first.read(other) }
        #expect(failure?.kind == .spent)
        #expect(server.requests.count == 1)
    }

    @Test func `a picture that several pages have is paid for by one of them`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in ChatServer.completion("Text") }
        let reader = fixture.reader(at: server.endpoint, keepsAnswers: true) { $0.price = ReaderPrice(page: 0.01) }
        var costs: [Int] = []
        // The job that has paid is run again at the end.
        for owner in ["1-1", "1-2", "2-1", "1-1"] {
            var page = fixture.page
            page.owner = owner
            costs.append(try await reader.read(page).costMicros)
        }
        #expect(costs == [10_000, 0, 0, 10_000] && server.requests.count == 1)
    }

    @Test func `tokens that nobody counts are taken for many, so that the limit holds`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in
            FakeAnswer(
                200,
                #"{"choices": [{"message": {"content": "Dear Sir,", "reasoning_content": "A letter."}, "finish_reason": "stop"}]}"#
            )
        }
        let reader = fixture.reader(at: server.endpoint, keepsAnswers: true) { definition in
            definition.price = ReaderPrice(outputMillion: 1)
            definition.spendingLimit = 0.000_018
        }
        #expect(try await reader.read(fixture.page).costMicros == 18)
        #expect(!reader.isWorking)
        let picture = fixture.reader(at: server.endpoint) { $0.price = ReaderPrice(inputMillion: 1) }
        #expect(try await picture.read(fixture.page).costMicros > 16_384)
    }

    @Test func `a refusal is paid for once by a job, and says what it cost`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in
            ChatServer.completion("I'm sorry, but I can't help with that.", tokens: (2_000, 500))
        }
        let reader = fixture.reader(at: server.endpoint, keepsAnswers: true) {
            $0.price = ReaderPrice(inputMillion: 1, outputMillion: 4)
        }
        for (job, requestCount) in [("1-0", 1), ("1-0", 1), ("1-1", 2)] {
            let page = ReaderPage(path: fixture.page.path, language: "eng", dpi: 300, job: job)
            let failure = await #expect(throws: ReaderFailure.self) { try await reader.read(page) }
            #expect(failure?.kind == .refused && failure?.costMicros == 4_000)
            #expect(server.requests.count == requestCount)
        }
    }

    @Test func `a check finds a model that takes no images, but sends none to a paid one`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { request in
            request.method == "GET"
                ? FakeAnswer(200, #"{"data": [{"id": "reader-7b"}]}"#)
                : ChatServer.problem(500, "image input is not supported")
        }
        let failure = await #expect(throws: ReaderFailure.self) {
            try await fixture.reader(at: server.endpoint).check()
        }
        #expect(failure?.message.contains("image input is not supported") == true)
        let count: Int = server.requests.count
        try await fixture.reader(at: server.endpoint) { $0.price = ReaderPrice(page: 0.01) }.check()
        #expect(server.requests.dropFirst(count).map(\.method) == ["GET"])
    }

    @Test func `a check tells a missing model from a server that is not there`() async throws {
        let fixture = try ChatFixture()
        let server = try await FakeService { _ in
            FakeAnswer(200, #"{"object": "list", "data": [{"id": "other-3b", "object": "model", "owned_by": "vllm"}]}"#)
        }
        let failure = await #expect(throws: ReaderFailure.self) {
            try await fixture.reader(at: server.endpoint).check()
        }
        #expect(failure?.message.contains("it has other-3b") == true)
    }
}
