// Submissions that stop early, and inputs that cannot be submitted: neither leaves a batch that calls itself complete.

import Foundation
import Glibc
import NodeObservation
import TestHarness
import Testing

/// A command that runs beside the test, with its standard input open until it is killed.
final class BackgroundCommand {
    private let process: Process = Process()
    private let input: Pipe = Pipe()
    private let log: URL

    init(_ words: [String], at node: RunningNode, input text: String = "") throws {
        log = URL(filePath: node.directory + "/errors-\(UUID())")
        try Data().write(to: log)
        process.executableURL = URL(fileURLWithPath: TestPaths.binary)
        process.arguments = words + ["--data-dir", node.dataDirectory]
        process.environment = TestEnvironment.inherited.merging(node.environment) { $1 }
        process.standardInput = input
        process.standardOutput = FileHandle.nullDevice
        process.standardError = try FileHandle(forWritingTo: log)
        try process.run()
        if !text.isEmpty { try input.fileHandleForWriting.write(contentsOf: Data(text.utf8)) }
    }

    deinit { kill() }

    /// What it has written to standard error so far.
    var errors: String { (try? String(contentsOf: log, encoding: .utf8)) ?? "" }

    func kill() {
        guard process.isRunning else { return }
        Glibc.kill(process.processIdentifier, SIGKILL)
        process.waitUntilExit()
    }
}

extension RunningNode {
    /// Copies a blank page to each name below the node's directory, and returns the paths.
    @discardableResult
    func blankFiles(_ names: [String]) throws -> [String] {
        try names.map { name in
            let file = URL(fileURLWithPath: directory + "/" + name)
            try FileManager.default.createDirectory(
                at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try FileManager.default.copyItem(atPath: TestPaths.repository + "/Samples/zxx_blank.tif", toPath: file.path)
            return file.path
        }
    }

    /// The number of jobs that `status` counts.
    var jobCount: Int? { (status()["work"] as? [String: Any])?["total"] as? Int }
}

@Suite(.waits)
struct SubmissionRecordTests {
    /// Kills a `submit` whose list on standard input has not ended.
    private func interrupt(_ list: [String], at node: RunningNode) throws {
        let command = try BackgroundCommand(
            ["submit", "-", "--batch", "b"], at: node, input: list.joined(separator: "\n") + "\n")
        try node.wait("the first entries are jobs") { node.jobCount == list.count }
        command.kill()
        #expect(node.command("wait", "--timeout", "300s").exitCode == 2)
    }

    private func export(_ node: RunningNode) -> Int32 {
        node.command("export", "--batch", "b", "--format", "jsonl").exitCode
    }

    @Test func `an interrupted submission is reported until the same command finishes it`() throws {
        let node = try RunningNode()
        let files = try node.blankFiles(["1.tif", "2.tif", "3.tif"])
        try interrupt([files[0]], at: node)
        #expect(export(node) == 2)
        #expect(node.command("status").output.contains("submit --batch b --language eng -"))
        // Another list is another submission.
        #expect(node.command("submit", "-", "--batch", "b", input: files[1] + "\n").exitCode == 0)
        #expect(node.command("wait", "--timeout", "300s").exitCode == 2)
        #expect(node.command("submit", "-", "--batch", "b", input: files.joined(separator: "\n")).exitCode == 0)
        #expect(node.command("wait", "--timeout", "300s").exitCode == 0)
        #expect(export(node) == 0)
    }

    @Test func `a shorter list does not finish a submission, and accepting it needs confirmation`() throws {
        let node = try RunningNode()
        #expect(node.command("pause").exitCode == 0)
        // The last entries do not fill a chunk, and count all the same.
        let list = (0..<1_005).map { "http://127.0.0.1:1/\($0).png" }
        let command = try BackgroundCommand(
            ["submit", "-", "--batch", "b"], at: node, input: list.joined(separator: "\n") + "\n")
        try node.wait("all entries are jobs") { node.jobCount == list.count }
        command.kill()
        try node.wait("it is interrupted") { node.command("batch", "accept", "b").exitCode == 3 }
        let shorter = node.command("submit", "-", "--batch", "b", input: list[0] + "\n")
        #expect(shorter.exitCode == 1)
        #expect(shorter.errors.contains("named 1005 inputs, and this one only 1"), "\(shorter.errors)")
        let unconfirmed = node.command("batch", "accept", "b")
        #expect(unconfirmed.exitCode == 3 && unconfirmed.errors.contains("stopped after 1,005 inputs"))
        let accepted = node.command("batch", "accept", "b", "--yes", "--json").json
        #expect((accepted["submissions"] as? [[String: Any]])?.map { $0["inputs"] as? Int } == [1_005])
        #expect(node.command("batch", "accept", "b").output == "batch b: nothing to accept\n")
        #expect((node.status()["work"] as? [String: Any])?["complete"] as? Bool == true)
    }

    @Test func `a submission whose node was killed is unfinished after the restart`() throws {
        let node = try RunningNode()
        let files = try node.blankFiles(["1.tif"])
        let command = try BackgroundCommand(["submit", "-", "--batch", "b"], at: node, input: files[0] + "\n")
        try node.wait("the first entry is a job") { node.jobCount == 1 }
        node.kill(SIGKILL)
        command.kill()
        try node.start()
        #expect(node.command("wait", "--timeout", "300s").exitCode == 2)
        #expect(node.command("batch", "accept", "b", "--yes").exitCode == 0)
        #expect(node.command("wait", "--timeout", "300s").exitCode == 0)
    }

    @Test func `every row of a manifest is a job or a failure, and the corrected manifest clears the failures`() throws
    {
        let node = try RunningNode()
        try node.blankFiles(["good.tif", "language.tif", "priority.tif", "typo.tif", "quote.tif"])
        let manifest = node.directory + "/list.csv"
        func submit(_ rows: String) throws -> CommandResult {
            let text = "source,language,priority\ngood.tif,,\nlate.tif,,\npriority.tif,,#N/A\n" + rows
            try text.write(toFile: manifest, atomically: true, encoding: .utf8)
            return node.command("submit", "--manifest", manifest, "--batch", "b", "--json")
        }
        func outcomes() -> [String: String] {
            Dictionary(
                uniqueKeysWithValues: node.rows("b").map { row in
                    let name = (row["source"] as? String ?? "").split(separator: "/").last ?? ""
                    return (String(name), row["outcome"] as? String ?? "")
                })
        }
        let broken = "language.tif,qqq,\ntpyo.tif,,\n\"quote\".tif,,\n"
        let first = try submit(broken)
        #expect(first.exitCode == 1 && first.json["new"] as? Int == 2 && first.json["failed"] as? Int == 4)
        #expect(first.errors.contains("note: priority '#N/A' is not a whole number"))
        #expect(node.command("wait", "--timeout", "300s").exitCode == 1)
        #expect(export(node) == 2)
        let failures = [
            "good.tif": "done", "priority.tif": "done", "late.tif": "failed", "language.tif": "failed",
            "tpyo.tif": "failed", "list.csv line 7": "failed",
        ]
        #expect(outcomes() == failures)
        // A retry would read the page in a language that nobody asked for.
        #expect(node.command("retry", "--batch", "b", "--json").json["retried"] as? Int == 0)

        try node.blankFiles(["late.tif"])
        #expect(try submit("language.tif,eng,\ntypo.tif,,\nquote.tif,,\n").exitCode == 0)
        #expect(node.command("wait", "--timeout", "300s").exitCode == 0)
        #expect(export(node) == 0)
        #expect(outcomes().filter { $0.value != "done" } == ["tpyo.tif": "cancelled", "list.csv line 7": "cancelled"])
        #expect(outcomes().count == 8)

        // The mistakes count again when they come back.
        #expect(try submit(broken).exitCode == 1)
        #expect(node.command("wait", "--timeout", "300s").exitCode == 1)
        let cancelled = node.command("cancel", "--json", node.directory + "/tpyo.tif", manifest + " line 7")
        #expect(cancelled.json["cancelled"] as? Int == 2)
        #expect(node.command("wait", "--timeout", "300s").exitCode == 0)
    }

    @Test func `run exits with 1 for a missing row, writes the rest, and with 0 after the correction`() throws {
        let node = try RunningNode()
        try node.blankFiles(["good.tif", "typo.tif"])
        let manifest = node.directory + "/list.csv"
        func run(_ row: String) throws -> CommandResult {
            try "source\ngood.tif\n\(row)\n".write(toFile: manifest, atomically: true, encoding: .utf8)
            return node.command("run", "--manifest", manifest, "--to", node.directory + "/out", "--json")
        }
        let first = try run("tpyo.tif")
        #expect(first.exitCode == 1, "\(first.errors)")
        #expect(["done", "failed", "written"].map { first.json[$0] as? Int } == [1, 1, 1])
        let second = try run("typo.tif")
        #expect(second.exitCode == 0, "\(second.errors)")
        #expect(["done", "failed", "cancelled"].map { second.json[$0] as? Int } == [2, 0, 0])
    }
}
