// `node run` that is asked to end, that loses its node, or that leaves nothing in the node of somebody else.

import Foundation
import Glibc
import MetadataFixture
import NodeObservation
import Synchronization
import TestHarness
import Testing

@Suite(.serialized, .waits) struct RunInterruptionTests {
    /// A shell's command beside the test, with "$0" "$@" for `node run …`.
    private final class Command {
        private let process = Process()
        private let log: String

        init(_ home: RunCommandTests.Home, _ words: [String], shell: String = #"exec "$0" "$@""#) throws {
            log = home.path + "/errors"
            try #require(FileManager.default.createFile(atPath: log, contents: nil))
            process.executableURL = URL(fileURLWithPath: "/bin/sh")
            process.arguments = ["-c", shell, TestPaths.binary, "run"] + words
            process.environment = TestEnvironment.inherited.merging(home.environment) { $1 }
            process.standardInput = FileHandle.nullDevice
            process.standardOutput = FileHandle.nullDevice
            process.standardError = FileHandle(forWritingAtPath: log)
            try process.run()
        }

        func send(_ signal: Int32) { kill(process.processIdentifier, signal) }

        /// Once it has ended.
        var exitCode: Int32 {
            process.waitUntilExit()
            return process.terminationStatus
        }

        var errors: String { (try? String(contentsOfFile: log, encoding: .utf8)) ?? "" }
    }

    /// A web server that has a page, which it does not give before it is told to.
    private final class PageServer: Sendable {
        private let isOpen: Flag
        private let service: FakeService
        private final class Flag: Sendable { let value = Mutex(false) }

        init() async throws {
            let flag = Flag()
            let page = TestPaths.repository + "/Samples/" + RunCommandTests.sample
            let image = Array(try #require(FileManager.default.contents(atPath: page)))
            isOpen = flag
            service = try await FakeService { _ in
                guard flag.value.withLock({ $0 }) else { return FakeAnswer(manner: .closed) }
                var answer = FakeAnswer()
                answer.content = image
                return answer
            }
        }

        var page: String { service.endpoint + "/page.png" }
        var wasAsked: Bool { !service.requests.isEmpty }
        func open() { isOpen.value.withLock { $0 = true } }
    }

    @Test func `Ctrl-C ends it and its node, and the same command goes on`() async throws {
        let (server, home) = (try await PageServer(), try RunCommandTests.Home(["a.png": RunCommandTests.sample]))
        let words = [server.page, home.path + "/scans", "--to", home.path + "/text"]
        let command = try Command(home, words)
        try waitUntil("the page is asked for", log: command.errors) { server.wasAsked }
        command.send(SIGINT)
        #expect(command.exitCode == 130, "\(command.errors)")
        #expect(try home.hasNodeEnded())
        server.open()
        let again = try Command(home, words)
        #expect(again.exitCode == 0, "\(again.errors)")
        #expect(again.errors.contains("2 done, 0 failed"), "\(again.errors)")
    }

    @Test(arguments: [false, true])
    func `Ctrl-C cancels its jobs in a running node, unless they were there before`(isShared: Bool) throws {
        let home = try RunCommandTests.Home(["a.tif": "zxx_blank.tif"])
        let node = try RunningNode()
        func count(_ outcome: String) -> Int? { (node.status()["work"] as? [String: Any])?[outcome] as? Int }
        node.command("pause")
        if isShared { node.command("submit", home.path + "/scans") }
        try FileManager.default.copyItem(atPath: home.path + "/scans/a.tif", toPath: home.path + "/scans/b.tif")
        let words = [home.path + "/scans", "--to", home.path + "/text", "--data-dir", node.dataDirectory]
        let command = try Command(home, words)
        try waitUntil("the jobs are submitted", log: command.errors) { count("pending") == 2 }
        command.send(SIGINT)
        #expect(command.exitCode == 130 && count("pending") == (isShared ? 2 : 0), "\(command.errors)")
        #expect(command.errors.contains(isShared ? "cancel --batch" : "cancelled 2 jobs"), "\(command.errors)")
        node.command("resume")
        let again = try Command(home, words)
        #expect(again.exitCode == 0 && again.errors.contains("2 done, 0 failed;"), "\(again.errors)")
    }

    @Test func `a list from a pipe is read whole`() throws {
        let home = try RunCommandTests.Home(["a.tif": "zxx_blank.tif", "b.tif": "zxx_blank.tif"])
        // More than is read to tell a list from an image, and than a pipe holds.
        let shell = #"(echo "$HOME/scans/a.tif"; yes "" | head -n 100000; echo "$HOME/scans/b.tif") | "$0" "$@""#
        let command = try Command(home, ["-", "--to", home.path + "/text", "-j1"], shell: shell)
        #expect(command.exitCode == 0 && command.errors.contains("2 done, 0 failed"), "\(command.errors)")
    }

    /// For a command whose temporary files are below its home.
    private static let withOwnFolder = #"export TMPDIR="$HOME/tmp"; mkdir "$TMPDIR"; exec "$0" "$@""#

    /// The node that has a data directory.
    private func process(of directory: String) throws -> pid_t {
        let lock = try String(contentsOfFile: directory + "/lock", encoding: .utf8)
        return try #require(pid_t(lock.trimmingCharacters(in: .whitespacesAndNewlines)))
    }

    private func temporaryFolders(_ home: RunCommandTests.Home) -> [String] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: home.path + "/tmp")) ?? []
        return names.filter { $0.hasPrefix("node-export-") }
    }

    @Test func `Ctrl-C while its node starts leaves no temporary folder`() async throws {
        // The page never comes: however late the signal is, there is work left.
        let (server, home) = (try await PageServer(), try RunCommandTests.Home([:]))
        try FileManager.default.createDirectory(atPath: home.path, withIntermediateDirectories: true)
        let command = try Command(home, [server.page], shell: Self.withOwnFolder)
        try waitUntil("the folder is there", log: command.errors) { !temporaryFolders(home).isEmpty }
        command.send(SIGINT)
        #expect(command.exitCode == 130, "\(command.errors)")
        #expect(temporaryFolders(home).isEmpty)
    }

    @Test(arguments: 0..<10) func `signals are handled before the first file is created`(round: Int) async throws {
        let (server, home) = (try await PageServer(), try RunCommandTests.Home([:]))
        try FileManager.default.createDirectory(atPath: home.path, withIntermediateDirectories: true)
        // The shell spins, so the signal follows the folder within microseconds.
        let shell = #"""
            export TMPDIR="$HOME/tmp"; mkdir "$TMPDIR"
            (while kill -0 $$; do set -- "$TMPDIR"/node-export-*; [ -e "$1" ] && kill -TERM $$ && break; done) &
            exec "$0" "$@"
            """#
        let command = try Command(home, [server.page, "--source-patience", "1s"], shell: shell)
        #expect(command.exitCode == 130, "\(command.errors)")
        #expect(temporaryFolders(home).isEmpty)
    }

    @Test func `a second Ctrl-C leaves no temporary folder`() async throws {
        let (server, home) = (try await PageServer(), try RunCommandTests.Home([:]))
        try FileManager.default.createDirectory(atPath: home.path, withIntermediateDirectories: true)
        let command = try Command(home, [server.page], shell: Self.withOwnFolder)
        try waitUntil("the page is asked for", log: command.errors) { server.wasAsked }
        let directories = temporaryFolders(home).map { home.path + "/tmp/" + $0 }
        let node = try process(of: try #require(directories.first { access($0 + "/lock", F_OK) == 0 }))
        // It stands still, so that the command still waits for it when the second signal comes.
        kill(node, SIGSTOP)
        do {
            defer { kill(node, SIGCONT) }
            command.send(SIGINT)
            try waitUntil("it stops", log: command.errors) { command.errors.contains("stopping") }
            command.send(SIGINT)
            #expect(command.exitCode == 130, "\(command.errors)")
        }
        // The node ends by itself, and takes its folder along.
        try waitUntil("the folder is gone", log: command.errors) { temporaryFolders(home).isEmpty }
    }

    @Test func `a source that cannot be reached is waited for in vain only for a while`() async throws {
        let (server, home) = (try await PageServer(), try RunCommandTests.Home(["a.png": RunCommandTests.sample]))
        let configuration = home.path + "/test.conf"
        try "[http]\nattempts = 1\n".write(toFile: configuration, atomically: true, encoding: .utf8)
        let words = [server.page, home.path + "/scans", "--to", home.path + "/text", "--config", configuration]
        let command = try Command(home, words + ["--source-patience", "1s"])
        #expect(command.exitCode == 2, "\(command.errors)")
        #expect(command.errors.contains("waiting: ") && command.errors.contains("1 done, 0 failed, 1 remaining"))
        #expect(!home.text("text\(home.path)/scans/a.png.txt").isEmpty, "\(command.errors)")
        server.open()
        let again = try Command(home, words)
        #expect(again.exitCode == 0 && again.errors.contains("2 done, 0 failed"), "\(again.errors)")
    }

    @Test func `what was started with nohup outlives its terminal`() async throws {
        let (server, home) = (try await PageServer(), try RunCommandTests.Home(["a.png": RunCommandTests.sample]))
        let words = [server.page, "--to", home.path + "/text"]
        let command = try Command(home, words, shell: #"trap "" HUP; exec "$0" "$@""#)
        try waitUntil("the page is asked for", log: command.errors) { server.wasAsked }
        command.send(SIGHUP)
        server.open()
        #expect(command.exitCode == 0, "\(command.errors)")
    }

    @Test func `work is left when its node dies`() async throws {
        let (server, home) = (try await PageServer(), try RunCommandTests.Home(["a.png": RunCommandTests.sample]))
        let command = try Command(home, [server.page, "--to", home.path + "/text"])
        try waitUntil("the page is asked for", log: command.errors) { server.wasAsked }
        kill(try process(of: try home.nodeDirectory()), SIGKILL)
        #expect(command.exitCode == 2, "\(command.errors)")
        #expect(command.errors.contains("rerun the command"), "\(command.errors)")
    }

    @Test func `an image of standard input leaves no batch in a node that stays`() throws {
        let home = try RunCommandTests.Home(["a.png": RunCommandTests.sample])
        let node = try RunningNode()
        let text = home.path + "/a.txt"
        let shell = "exec \"$0\" \"$@\" <'\(home.path)/scans/a.png' >'\(text)'"
        let command = try Command(home, ["-", "--data-dir", node.dataDirectory], shell: shell)
        #expect(command.exitCode == 0, "\(command.errors)")
        #expect(!home.text("a.txt").isEmpty)
        #expect((node.command("batches", "--json").json["batches"] as? [Any])?.isEmpty == true)
    }

    @Test func `a PDF cannot write a PDF to a terminal`() throws {
        let home = try RunCommandTests.Home(["a.png": RunCommandTests.sample])
        // script(1) gives its command a terminal.
        let shell = #"export NODE="$0" SCAN="$4"; exec script -qec '"$NODE" run "$SCAN" --format pdf' "$HOME/terminal""#
        let command = try Command(home, ["--format", "pdf", home.path + "/scans/a.png"], shell: shell)
        #expect(command.exitCode == 64, "\(home.text("terminal"))")
        #expect(home.text("terminal").contains("cannot write a PDF to a terminal"))
    }
}
