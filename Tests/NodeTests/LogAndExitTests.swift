// A log that is blocked or rotated, and a shutdown that hangs.

import Foundation
import Glibc
@testable import NodeSupport
import TestHarness
import Testing

@Suite(.computes) struct LogBufferTests {
    @Test func `lines that do not fit are counted where they are missing, and the last words are always kept`() {
        var buffer = LogBuffer(byteLimit: 6)
        let kept = ["one", "too long", "too long", "two", "six"].map { buffer.append($0) }
        #expect(kept == [true, false, false, true, false])
        let first = buffer.takeAll()
        #expect(first.map(\.text) == ["one", "two", ""] && first.map(\.droppedBefore) == [0, 2, 1])
        #expect(buffer.isEmpty)
        let isKept = buffer.append("the last words", isLast: true)
        #expect(isKept)
    }
}

@Suite(.waits)
struct LogAndExitTests {
    /// Makes the node log one line: a job fails.
    private func failJob(_ name: String, at node: RunningNode) throws {
        let image = try Data(
            contentsOf: URL(fileURLWithPath: TestPaths.repository + "/Tests/Fixtures/images/deu_sign.png"))
        let path = node.directory + "/\(name).png"
        try image.prefix(60).write(to: URL(fileURLWithPath: path))
        try #require(node.command("submit", path, "--batch", name).exitCode == 0)
        node.command("wait", "--batch", name)
    }

    private func text(_ path: String) -> String { (try? String(contentsOfFile: path, encoding: .utf8)) ?? "" }

    @Test func `a JSON log has one object per line, with the job and the reason of an exit as fields`() throws {
        let cluster = try RunningCluster()
        let path = cluster.directory + "/json.log"
        let node = try cluster.add("a", configuration: "[log]\nformat = \"json\"\nfile = \"\(path)\"\n")
        try failJob("broken", at: node)
        let second = node.command("start", "--config", node.directory + "/test.conf")
        #expect(second.exitCode == 3 && node.end(SIGTERM) == 0)
        let lines = try text(path).split(separator: "\n").map { line in
            try #require(try JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: String], "\(line)")
        }
        #expect(lines.allSatisfy { $0["time"] != nil && $0["level"] != nil && $0["message"] != nil })
        let failed = try #require(lines.first { $0["job"] != nil })
        #expect(
            failed["job"]?.count == 32 && failed["source"] == node.directory + "/broken.png" && failed["node"] == "a")
        #expect(lines.contains { $0["level"] == "critical" && $0["error"] == "refused" })
    }

    @Test(.systemTier)
    func `a node whose log is a full pipe works, and exits on SIGTERM`() throws {
        let cluster = try RunningCluster()
        let path = cluster.directory + "/log.fifo"
        try #require(mkfifo(path, 0o600) == 0)
        let pipe = open(path, O_RDWR | O_NONBLOCK | O_CLOEXEC)
        defer { close(pipe) }
        while write(pipe, "\n", 1) == 1 {}
        try #require(errno == EAGAIN)
        let node = try cluster.add("a", configuration: "[log]\nfile = \"\(path)\"\n")
        try failJob("broken", at: node)
        #expect(node.command("submit", try cluster.blankPages(2), "--batch", "after").exitCode == 0)
        #expect(node.command("wait", "--batch", "after").exitCode == 0)
        node.signal(SIGTERM)
        #expect(node.exitCode() == 0)
    }

    @Test func `a log file that is renamed or deleted is reopened`() throws {
        let cluster = try RunningCluster()
        let path = cluster.directory + "/rotated.log"
        let node = try cluster.add("a", configuration: "[log]\nfile = \"\(path)\"\n")
        try node.wait("the start is logged") { text(path).contains("is ready") }
        try #require(rename(path, path + ".1") == 0)
        try failJob("renamed", at: node)
        try node.wait("the new file has the line") { text(path).contains("renamed.png") }
        try #require(unlink(path) == 0)
        #expect(node.end(SIGTERM) == 0)
        #expect(text(path).contains("has stopped") && !text(path + ".1").contains("renamed.png"))
    }

    @Test(.systemTier)
    func `a shutdown that hangs on the disk ends after its deadline, and the status says so`() throws {
        let cluster = try RunningCluster()
        // Opening a FIFO without a reader blocks, as a write to a disk that hangs does.
        let configuration = "[work]\nstop_deadline = \"1s\"\n"
        let nodes = try ["a", "b"].map { name in
            try cluster.add(
                name, configuration: configuration, prepare: { try #require(mkfifo($0 + "/members.new", 0o600) == 0) })
        }
        for node in nodes { try node.wait("both have met") { RunningCluster.members(node).count == 2 } }
        nodes[0].signal(SIGTERM)
        let stop = nodes[1].command("stop", "--deadline", "1s")
        #expect(stop.exitCode == 2 && stop.output.contains("NOT safe to terminate"), "\(stop.output) \(stop.errors)")
        #expect(nodes[1].exitCode() == 2)
        // Status 0 is right only if the other node took everything over first.
        let (status, log) = (nodes[0].exitCode(), nodes[0].log)
        #expect(log.contains("did not shut down by its deadline"), "\(log)")
        #expect(status == (log.contains("other nodes have all its data") ? 0 : 2), "\(log)")
    }
}
