// The real binary, as a user runs it: real processes, real Tesseract, a data directory of its own.

import Foundation
import Glibc
import NodeObservation
import TestHarness
import Testing

/// What a command printed.
struct CommandResult {
    let exitCode: Int32
    let output: String
    let errors: String

    /// One JSON document.
    var json: [String: Any] {
        (try? JSONSerialization.jsonObject(with: Data(output.utf8))) as? [String: Any] ?? [:]
    }

    /// Runs the binary and waits for its end.
    ///
    /// - Parameters:
    ///   - base: the variables to which `environment` is added.
    ///   - files: a directory for what it reads and writes: files, not pipes, because a pipe that nobody reads would stop a
    ///     command that prints much.
    static func run(
        _ words: [String], program: String = TestPaths.binary, input: String = "", environment: [String: String] = [:],
        base: [String: String] = TestEnvironment.inherited, files: String
    ) -> CommandResult {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: program)
        process.arguments = words
        process.environment = base.merging(environment) { $1 }
        let name = files + "/" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        for suffix in [".in", ".out", ".err"] {
            _ = FileManager.default.createFile(
                atPath: name + suffix, contents: suffix == ".in" ? Data(input.utf8) : nil)
        }
        process.standardInput = FileHandle(forReadingAtPath: name + ".in")
        process.standardOutput = FileHandle(forWritingAtPath: name + ".out")
        process.standardError = FileHandle(forWritingAtPath: name + ".err")
        do { try process.runUntilExit() } catch { return CommandResult(exitCode: -1, output: "", errors: "\(error)") }
        func text(_ suffix: String) -> String {
            String(decoding: FileManager.default.contents(atPath: name + suffix) ?? Data(), as: UTF8.self)
        }
        return CommandResult(exitCode: process.terminationStatus, output: text(".out"), errors: text(".err"))
    }

    /// JSON Lines.
    var lines: [[String: Any]] {
        output.split(separator: "\n").compactMap {
            (try? JSONSerialization.jsonObject(with: Data($0.utf8))) as? [String: Any]
        }
    }
}

struct TimedOut: Error, CustomStringConvertible {
    let description: String
}

/// Polls until the condition holds; a generous deadline, no race.
///
/// - Parameter log: is shown when it never does.
func waitUntil(
    _ what: String, seconds: Double = 300, log: @autoclosure () -> String, _ condition: () throws -> Bool
) throws {
    let end = Date(timeIntervalSinceNow: seconds)
    while true {
        let began = ContinuousClock.now
        if try condition() { return }
        guard Date() < end else { throw TimedOut(description: "\(what): not within \(seconds) s\n\(log())") }
        // Many conditions ask a node, and that one all others: polls must not take the processor from what is waited for.
        let milliseconds = (ContinuousClock.now - began) / .milliseconds(1)
        poll(nil, 0, Int32(min(max(50, 10 * milliseconds), 1_000)))
    }
}

/// The paths of the repository, the built binary and the other files that the tests use.
enum TestPaths {
    static let repository = Checkout.root
    static let binary = Checkout.product("node")

    /// Directory of the installed language models; nil where there is none.
    static let models: String? = [
        "/usr/share/tesseract-ocr/5/tessdata", "/usr/share/tesseract-ocr/4.00/tessdata", "/usr/share/tessdata",
    ].first { FileManager.default.fileExists(atPath: $0 + "/eng.traineddata") }

    /// The generated corpus of that name in Tests/Fixtures, and one of real files if it is present.
    static func corpora(_ fixture: String, _ variable: String) -> [String] {
        [repository + "/Tests/Fixtures/" + fixture] + [Checkout.corpus(variable)].compactMap(\.self)
    }
}

/// A node in a directory that is removed with it.
final class RunningNode {
    /// Workers with the default niceness would starve beside the other tests.
    static let fullPriority = "\n[worker]\nnice = 0\n"

    let directory: String
    let dataDirectory: String
    private var process: Process?
    private let workers: Int
    /// What stands before and after the flags that every node gets: `start`, or `join` with its seeds.
    var words: [String]
    var flags: [String]
    /// Over that of the tests, for the node and for its commands.
    var environment: [String: String]
    private let observer: NodeObserver

    /// - Parameters:
    ///   - prepare: gets the data directory before the node does.
    ///   - waits: whether the node must answer before this returns.
    init(
        workers: Int = 1, configuration: String? = nil, words: [String] = ["start"], flags: [String] = [],
        environment: [String: String] = [:], prepare: (String) throws -> Void = { _ in }, waits: Bool = true
    ) throws {
        directory = NSTemporaryDirectory() + "node-test-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        dataDirectory = directory + "/data"
        observer = NodeObserver(dataDirectory: dataDirectory)
        self.workers = workers
        self.words = words
        self.flags = flags
        self.environment = environment
        try FileManager.default.createDirectory(atPath: dataDirectory, withIntermediateDirectories: true)
        try ((configuration ?? "") + Self.fullPriority).write(
            toFile: directory + "/test.conf", atomically: true, encoding: .utf8)
        try prepare(dataDirectory)
        try start(waits: waits)
    }

    deinit {
        kill(SIGKILL)
        try? FileManager.default.removeItem(atPath: directory)
    }

    var processID: Int32 { process?.processIdentifier ?? -1 }

    /// Wherever the tests run: what is not told to listen to a fake cloud listens to none.
    private var baseEnvironment: [String: String] {
        let configured = (try? String(contentsOfFile: directory + "/test.conf", encoding: .utf8)) ?? ""
        var variables = TestEnvironment.inherited
        if configured.contains("[cloud]") { variables[TestEnvironment.cloudProvider] = nil }
        return variables
    }

    func start(waits: Bool = true) throws {
        let started = Process()
        started.executableURL = URL(fileURLWithPath: TestPaths.binary)
        let usual = [
            "--data-dir", dataDirectory, "--config", directory + "/test.conf", "--workers", "\(workers)",
        ]
        started.arguments = words + usual + flags
        started.environment = baseEnvironment.merging(environment) { $1 }
        let log = directory + "/node.log"
        if !FileManager.default.fileExists(atPath: log) {
            _ = FileManager.default.createFile(atPath: log, contents: nil)
        }
        let handle = try #require(FileHandle(forWritingAtPath: log))
        handle.seekToEndOfFile()
        started.standardOutput = handle
        started.standardError = handle
        try started.run()
        process = started
        guard waits else { return }
        try wait("the node answers") {
            guard status().isEmpty else { return true }
            try #require(started.isRunning, "the node has exited: \(self.log)")
            return false
        }
    }

    func kill(_ signal: Int32) {
        guard let process else { return }
        Glibc.kill(process.processIdentifier, signal)
        process.waitUntilExit()
        self.process = nil
    }

    /// Sends a signal and does not wait for what it does.
    func signal(_ number: Int32) { if let process { Glibc.kill(process.processIdentifier, number) } }

    /// Waits for the process to end by itself and gives its exit code. One that goes on is a failure of the test, and is killed.
    func exitCode() -> Int32 {
        guard let ending = process else { return -1 }
        do {
            try wait("the node ends") { !ending.isRunning }
        } catch {
            Issue.record(error)
            return end(SIGKILL)
        }
        process = nil
        return ending.terminationStatus
    }

    /// Ends the node by a signal and gives its exit code.
    func end(_ signal: Int32) -> Int32 {
        let ending = process
        kill(signal)
        return ending?.terminationStatus ?? -1
    }

    var log: String { (try? String(contentsOfFile: directory + "/node.log", encoding: .utf8)) ?? "" }

    /// What `node status --json` prints, without its program; empty when the node does not answer.
    func status() -> [String: Any] { observer.statusNow() }

    @discardableResult
    func command(_ words: String..., input: String = "") -> CommandResult { command(words, input: input) }

    /// Runs a command of the binary against this node.
    @discardableResult
    func command(_ words: [String], input: String = "") -> CommandResult {
        CommandResult.run(
            words + ["--data-dir", dataDirectory], input: input, environment: environment, base: baseEnvironment,
            files: directory)
    }

    /// See `waitUntil`.
    func wait(_ what: String, seconds: Double = 300, _ condition: () throws -> Bool) throws {
        try waitUntil(what, seconds: seconds, log: log, condition)
    }

    func rows(_ batch: String) -> [[String: Any]] {
        command("export", "--batch", batch, "--format", "jsonl", "--partial").lines
    }
}
