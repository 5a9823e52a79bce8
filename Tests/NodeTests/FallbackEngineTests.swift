// Fallback engines on real nodes: which engine reads a page, which text is kept, where pages are sent, and what a crash
// costs.

import Foundation
import Glibc
import MetadataFixture
import TestHarness
import Testing

@Suite(.waits)
struct FallbackEngineTests {
    private static let image = HarbourPages.image
    private static let phrase = "four hundred and twelve"
    /// What is on the image, and what no reader of it could have made up.
    private static let text = """
        Harbour Office, Kingsbridge
        The lantern on the north pier was mended on Tuesday.
        Fishing boats in the harbour: twenty-nine.
        Visitors to the museum: four hundred and twelve.
        """

    /// A program for the shell that says the same of every page.
    ///
    /// - Parameter gate: a pipe; as long as it is there, no page is answered.
    private static func script(_ text: String, gate: String = "/nonexistent") throws -> String {
        let answer = try JSONSerialization.data(withJSONObject: ["ok": true, "text": text] as [String: Any])
        let body = String(decoding: answer, as: UTF8.self).dropFirst()
        let script = """
            number=0
            while read -r line; do
                number=$((number + 1))
                if [ -p '\(gate)' ]; then read -r end < '\(gate)'; fi
                printf '{"id":%d,%s\\n' $number "$ANSWER"
            done
            """
        return "ANSWER='\(body.replacing("'", with: "'\\''"))'\n\(script)\n"
    }

    /// The configuration of a reader that is such a program.
    private static func program(_ text: String, in directory: String) throws -> String {
        let file = directory + "/reader.sh"
        try script(text, gate: directory + "/gate").write(toFile: file, atomically: true, encoding: .utf8)
        return """
            [readers.script]
            command = ["/bin/sh", "\(file)"]
            readable = ["\(directory)"]
            parallel = 1

            """
    }

    private static func scratch() throws -> String {
        let directory = NSTemporaryDirectory() + "readers-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        return directory
    }

    @Test func `a low-confidence page gets the reader's text, and says whose it is`() throws {
        let directory = try Self.scratch()
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let node = try RunningNode(configuration: try Self.program(Self.text, in: directory))
        #expect(node.command("submit", "--reader", "script", "--batch", "letters", Self.image).exitCode == 0)
        #expect(node.command("wait", "--batch", "letters", "--timeout", "300s").exitCode == 0, "\(node.log)")
        let row = try #require(node.rows("letters").first)
        #expect((row["text"] as? String)?.contains(Self.phrase) == true, "\(row)")
        #expect(row["reader"] as? String == "script" && row["reader_kept"] as? Bool == true)
        let shown = node.command("show", Self.image, "--batch", "letters")
        #expect(shown.output.contains("read by script") && shown.output.contains("its text is kept"))
        let other = node.command("show", Self.image, "--batch", "letters", "--other-text").output
        #expect(!other.isEmpty && !other.contains(Self.phrase))
        let batches = node.command("batches", "--json").json["batches"] as? [[String: Any]]
        #expect(batches?.compactMap { $0["name"] as? String }.sorted() == ["letters", "letters.redo-script"])
        for question in [["search", "museum", "--json"], ["show", Self.image, "--json"]] {
            #expect(node.command(question).lines.map { $0["batch"] as? String } == ["letters"])
            #expect(node.command(question + ["--batch", "letters.redo-script"]).lines.count == 1)
        }
    }

    @Test func `a text that is not of the page replaces nothing, and the batch tells what it cost`() throws {
        let directory = try Self.scratch()
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let text = "Dear Sir, we regret to say"
        let node = try RunningNode(
            configuration: try Self.program(text, in: directory) + "price_per_page = 0.01\n")
        #expect(node.command("submit", "--batch", "letters", Self.image).exitCode == 0)
        #expect(node.command("wait", "--batch", "letters", "--timeout", "300s").exitCode == 0, "\(node.log)")
        let before = node.rows("letters").first?["text"] as? String
        let redo = node.command(
            "redo", "--batch", "letters", "--below-confidence", "88", "--reader", "script", "--json")
        #expect(redo.json["redone"] as? Int == 1, "\(redo.output) \(redo.errors)")
        #expect(node.command("wait", "--batch", "letters", "--timeout", "300s").exitCode == 0, "\(node.log)")
        let row = try #require(node.rows("letters").first)
        #expect(row["text"] as? String == before)
        #expect(row["reader"] as? String == "script" && row["reader_kept"] as? Bool == false, "\(row)")
        #expect(row["reader_cost"] as? Double == 0.01 && row["spent"] as? Double == 0.01, "\(row)")
        let shown = node.command("show", Self.image, "--batch", "letters").output
        #expect(shown.contains("read by script for 0.01 dollars") && shown.contains("Tesseract's text is kept"))
        #expect(!shown.contains("produced this result"))
        #expect(node.command("show", Self.image, "--batch", "letters", "--other-text").output.contains(text))
        let second = node.rows("letters.redo-script").first
        #expect(second?["reader_kept"] as? Bool == false)
        #expect(node.command("jobs", "--below", "100", "--json").lines.map { $0["batch"] as? String } == ["letters"])
    }

    @Test func `a sink has what a reader cost whose text came after the first one had gone there`() throws {
        let directory = try Self.scratch()
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let sink = directory + "/sink"
        try FileManager.default.createDirectory(atPath: sink, withIntermediateDirectories: true)
        let node = try RunningNode(
            configuration: try Self.program("Dear Sir", in: directory) + "price_per_page = 0.01\n")
        #expect(node.command("submit", "--batch", "letters", "--sink", sink, Self.image).exitCode == 0)
        #expect(node.command("wait", "--batch", "letters", "--timeout", "300s").exitCode == 0, "\(node.log)")
        let before = try #require(node.rows("letters").first?["text"] as? String)
        let redo = node.command("redo", "--batch", "letters", "--below-confidence", "88", "--reader", "script")
        #expect(redo.exitCode == 0, "\(redo.errors)")
        #expect(node.command("wait", "--batch", "letters", "--timeout", "300s").exitCode == 0, "\(node.log)")
        #expect(node.end(SIGTERM) == 0)
        let rows = CommandResult.run(["export", "--from", sink, "--batch", "letters"], files: node.directory).lines
        #expect(rows.count == 1 && rows.first?["text"] as? String == before, "\(rows)")
        #expect(rows.first?["reader"] as? String == "script" && rows.first?["spent"] as? Double == 0.01, "\(rows)")
    }

    @Test func `node run starts a node that has what is installed for the machine's own`() throws {
        let directory = try Self.scratch()
        defer { try? FileManager.default.removeItem(atPath: directory) }
        // As `node readers install paddle` leaves it, with a shell for Python.
        let paddle = directory + "/machine/readers/paddle"
        for folder in ["bin", "program"] {
            try FileManager.default.createDirectory(atPath: "\(paddle)/\(folder)", withIntermediateDirectories: true)
        }
        try FileManager.default.createSymbolicLink(atPath: paddle + "/bin/python", withDestinationPath: "/bin/sh")
        let configuration = "data_dir = \"\(directory)/machine\"\n[readers.paddle]\nparallel = 1\n"
        for (file, text) in [
            (paddle + "/program/paddle_reader.py", try Self.script(Self.text)), (paddle + "/installed", ""),
            (directory + "/cluster.conf", configuration),
        ] {
            try text.write(toFile: file, atomically: true, encoding: .utf8)
        }
        let result = CommandResult.run(
            ["run", Self.image, "--reader", "paddle", "--config", directory + "/cluster.conf", "--workers", "1"],
            environment: [
                "HOME": directory, "XDG_STATE_HOME": "", "NODE_DATA_DIR": "", "NODE_CLOUD_PROVIDER": "none",
            ], files: directory)
        #expect(result.exitCode == 0 && result.output.contains(Self.phrase), "\(result.errors)")
    }

    @Test func `node run says that its reader refuses the key, and ends with the first text`() async throws {
        let server = try await FakeService { _ in ChatServer.problem(401, "wrong key") }
        let node = try RunningNode(configuration: "[readers.chat]\nurl = \"\(server.endpoint)/v1\"\nmodel = \"m\"\n")
        let result = node.command(
            "run", Self.image, "--reader", "chat", "--source-patience", "100ms", "--to", node.directory + "/text",
            "--json")
        #expect(result.exitCode == 2 && result.json["written"] as? Int == 1, "\(result.errors)")
        #expect(result.errors.contains("waiting: fallback engine chat: ") && result.errors.contains("401"))
        let waiting = try BackgroundCommand(["wait"], at: node)
        try node.wait("node wait says so, too") { waiting.errors.contains("waiting: fallback engine chat: ") }
        #expect(!server.requests.isEmpty)
    }

    @Test(.systemTier)
    func `pages go to the one node of three that has the reader`() throws {
        let directory = try Self.scratch()
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let cluster = try RunningCluster()
        try cluster.add("a")
        try cluster.add("b")
        let unknown = cluster.nodes[0].command("submit", "--reader", "script", "--batch", "letters", Self.image)
        #expect(unknown.exitCode == 3 && unknown.errors.contains("no node has the fallback engine 'script'"))
        try cluster.add("c", configuration: try Self.program(Self.text, in: directory))
        try cluster.nodes[0].wait("all are alive") {
            RunningCluster.states(cluster.nodes[0]).values.count { $0 == "alive" } == 3
        }
        let node = cluster.nodes[0]
        #expect(node.command("submit", "--reader", "script", "--batch", "letters", Self.image).exitCode == 0)
        #expect(node.command("wait", "--batch", "letters", "--timeout", "300s").exitCode == 0, "\(node.log)")
        let row = try #require(node.rows("letters").first)
        #expect(row["reader_kept"] as? Bool == true && row["node"] as? String == "c", "\(row)")
    }

    /// Processes of the reader's program in a directory.
    private static func processes(in directory: String) -> Set<pid_t> {
        let words = Data("/bin/sh\0\(directory)/reader.sh\0".utf8)
        let all = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
        return Set(
            all.compactMap { pid_t($0) }.filter { FileManager.default.contents(atPath: "/proc/\($0)/cmdline") == words }
        )
    }

    @Test func `a page has one result though its reader is killed, and its node, with which the reader ends`() throws {
        let directory = try Self.scratch()
        defer { try? FileManager.default.removeItem(atPath: directory) }
        try #require(mkfifo(directory + "/gate", 0o600) == 0)
        let node = try RunningNode(configuration: try Self.program(Self.text, in: directory))
        #expect(node.command("submit", "--reader", "script", "--batch", "letters", Self.image).exitCode == 0)
        try node.wait("the page is being read") { !Self.processes(in: directory).isEmpty }
        let first = Self.processes(in: directory)
        for process in first { kill(process, SIGKILL) }
        try node.wait("another process reads it") { !Self.processes(in: directory).subtracting(first).isEmpty }
        node.kill(SIGKILL)
        try node.wait("the reader has ended") { Self.processes(in: directory).isEmpty }
        try FileManager.default.removeItem(atPath: directory + "/gate")
        try node.start()
        #expect(node.command("wait", "--batch", "letters", "--timeout", "300s").exitCode == 0, "\(node.log)")
        let rows = node.rows("letters")
        #expect(rows.count == 1 && rows.first?["reader_kept"] as? Bool == true, "\(rows)")
    }

    @Test(.systemTier)
    func `a cluster pays for each page once though its one reader and that node are killed`()
        throws
    {
        let directory = try Self.scratch()
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let gate = directory + "/gate"
        try #require(mkfifo(gate, 0o600) == 0)
        let cluster = try RunningCluster()
        let node = try cluster.add("a")
        try cluster.add("b")
        let owner = try cluster.add(
            "c", configuration: try Self.program(Self.text, in: directory) + "price_per_page = 0.01\n")
        try node.wait("all are alive") { RunningCluster.states(node).values.count { $0 == "alive" } == 3 }
        let pages = try HarbourPages.write(4, to: directory)
        #expect(node.command(["submit", "--reader", "script", "--batch", "letters"] + pages).exitCode == 0)
        try owner.wait("one page may pass") {
            let file = open(gate, O_WRONLY | O_NONBLOCK)
            guard file >= 0 else { return false }
            defer { close(file) }
            return write(file, "\n", 1) == 1
        }
        let spent = owner.dataDirectory + "/readers/script.spent"
        try owner.wait("it is read and paid for") {
            let answers = try FileManager.default.contentsOfDirectory(
                atPath: owner.dataDirectory + "/readers/script.answers")
            return !answers.isEmpty && FileManager.default.fileExists(atPath: spent)
        }
        let first = Self.processes(in: directory)
        for process in first { kill(process, SIGKILL) }
        try owner.wait("another process reads the next") {
            !Self.processes(in: directory).subtracting(first).isEmpty
        }
        owner.kill(SIGKILL)
        try FileManager.default.removeItem(atPath: gate)
        try owner.start()
        #expect(node.command("wait", "--batch", "letters", "--timeout", "600s").exitCode == 0, "\(owner.log)")
        let rows = node.rows("letters")
        #expect(rows.count == 4 && rows.allSatisfy { $0["reader_kept"] as? Bool == true }, "\(rows)")
        try owner.wait("all is counted") { try String(contentsOfFile: spent, encoding: .utf8) == "40000\n" }
    }

    @Test func `a node that is killed while a page is being read pays for it once`() async throws {
        let server = try await FakeService { _ in ChatServer.completion(Self.text) }
        let node = try RunningNode(
            configuration: """
                [readers.chat]
                url = "\(server.endpoint)/v1"
                model = "reader-7b"
                price_per_page = 0.01

                """)
        #expect(node.command("submit", "--reader", "chat", "--batch", "letters", Self.image).exitCode == 0)
        let answers = node.dataDirectory + "/readers/chat.answers"
        try node.wait("the answer is kept") {
            // Not the file that becomes it.
            try FileManager.default.contentsOfDirectory(atPath: answers).contains { !$0.hasSuffix(".new") }
        }
        node.kill(SIGKILL)
        try node.start()
        #expect(node.command("wait", "--batch", "letters", "--timeout", "300s").exitCode == 0, "\(node.log)")
        let row = try #require(node.rows("letters").first)
        #expect((row["text"] as? String)?.contains(Self.phrase) == true, "\(row)")
        #expect(row["reader_cost"] as? Double == 0.01)
        #expect(server.requests.count == 1)
    }
}
