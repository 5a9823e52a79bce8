// The real Paddle reader, as an operator installs it. Needs PyPI, and some minutes for the first page.

import Foundation
import MetadataFixture
import Synchronization
import TestHarness
import Testing

@Suite(.waits, .systemTier)
struct PaddleTests {
    @Test func `is installed, reads a page, and betters a batch, and its text passes a server with faults`()
        async throws
    {
        // Most of what pip would compile is never imported.
        let node = try RunningNode(environment: ["PIP_NO_COMPILE": "false"])
        let installed = node.command("readers", "install", "paddle")
        try #require(installed.exitCode == 0, "\(installed.errors)")
        let image = TestPaths.repository + "/Tests/Fixtures/formats/eng_harbour_small.png"
        let tested = node.command("readers", "test", "paddle", image)
        #expect(tested.output.contains("The lantern on the north pier was mended on Tuesday."), "\(tested.errors)")
        node.kill(15)
        try node.start()
        #expect(node.command("submit", "--reader", "paddle", "--batch", "letters", image).exitCode == 0)
        #expect(node.command("wait", "--batch", "letters", "--timeout", "600s").exitCode == 0, "\(node.log)")
        let row = try #require(node.rows("letters").first)
        #expect((row["text"] as? String)?.contains("four hundred and twelve") == true, "\(row)")
        #expect(row["reader"] as? String == "paddle" && (row["confidence"] as? Double ?? 0) > 95)
        try await Self.readFromServer(tested.output)
    }

    /// Has pages read by a server that answers as vLLM's does, with that text and its faults: each page meets another one.
    private static func readFromServer(_ text: String) async throws {
        let found = ChatServer.completion(text)
        let answers = [
            ChatServer.problem(429, "Too many requests", headers: ["Retry-After": "1"]), found,
            ChatServer.problem(503, "The engine starts"), found,
            ChatServer.problem(500, "CUDA out of memory"), found,
            FakeAnswer(manner: .closed), found,
            ChatServer.completion(String(repeating: "in the harbour ", count: 80), finish: "length"), found,
            ChatServer.completion("I'm sorry, but I can't help with that."),
            ChatServer.completion(String(text.prefix(40)), finish: "length"),
            // For a page alone: an empty one is read.
            ChatServer.problem(400, "This model's maximum context length is 4096 tokens."),
            ChatServer.completion("[BLANK]"),
        ]
        let left = Mutex(answers[...])
        let server = try await FakeService { _ in
            left.withLock { $0.popFirst() } ?? FakeAnswer(500, "asked too often")
        }
        // One worker: one page after the other.
        let node = try RunningNode(
            workers: 1, configuration: "[readers.chat]\nurl = \"\(server.endpoint)/v1\"\nmodel = \"reader-7b\"\n")
        let pages = try HarbourPages.write(8, to: node.directory)
        #expect(node.command(["submit", "--reader", "chat", "--batch", "letters"] + pages).exitCode == 0)
        #expect(node.command("wait", "--batch", "letters", "--timeout", "600s").exitCode == 0, "\(node.log)")
        #expect(server.requests.count == answers.count)
        #expect(node.rows("letters").count { $0["reader_kept"] as? Bool == true } == 5)
        let problems = node.rows("letters.redo-chat").compactMap { $0["reader_trouble"] as? String }
        #expect(problems.compactMap { $0.split(separator: ":").first }.sorted() == ["cut", "refused", "rejected"])
    }
}
