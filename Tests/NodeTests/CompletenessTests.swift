// Lost jobs are reported by every command until they are restored, and a removal spares a cluster that is joined later.

import Foundation
import Glibc
import TestHarness
import Testing

@Suite(.waits)
struct CompletenessTests {
    /// A list of distinct blank pages, for `submit -`.
    private func list(_ numbers: Range<Int>, in directory: String) throws -> String {
        try numbers.map { number in
            let path = "\(directory)/page-\(number).pbm"
            if !FileManager.default.fileExists(atPath: path) {
                try (Data("P4\n# \(number)\n32 32\n".utf8) + Data(count: 128)).write(to: URL(fileURLWithPath: path))
            }
            return path + "\n"
        }.joined()
    }

    private func completeness(_ node: RunningNode) -> [String: Any] {
        (node.status()["work"] as? [String: Any])?["completeness"] as? [String: Any] ?? [:]
    }

    /// Takes pending jobs out of the ledger of a killed node, as the loss of their replicas would.
    private func lose(_ count: Int, at node: RunningNode) throws {
        node.kill(SIGKILL)
        let sqlite = Process()
        sqlite.executableURL = URL(fileURLWithPath: "/usr/bin/sqlite3")
        sqlite.arguments = [node.dataDirectory + "/ledger.sqlite", "DELETE FROM records WHERE sequence <= \(count)"]
        try sqlite.runUntilExit()
        try #require(sqlite.terminationStatus == 0)
        try node.start()
    }

    @Test(.systemTier)
    func `a loss is reported until the lost jobs are submitted again, and other jobs do not hide it`() throws {
        let node = try RunningNode(workers: 1)
        let first = try list(0..<12, in: node.directory)
        #expect(node.command("pause").exitCode == 0)
        #expect(node.command("submit", "-", "--batch", "b", input: first).exitCode == 0)
        #expect(node.command("status").exitCode == 0)
        try lose(3, at: node)
        #expect(node.command("resume").exitCode == 0)
        #expect(
            node.command("submit", "-", "--batch", "b", input: try list(100..<120, in: node.directory)).exitCode == 0)

        let waited = node.command("wait", "--batch", "b")
        #expect(waited.exitCode == 2 && waited.errors.contains("29 done") && waited.errors.contains("3 jobs are lost"))
        #expect(completeness(node)["state"] as? String == "short" && completeness(node)["missing"] as? Int == 3)
        let status = node.command("status")
        #expect(status.exitCode == 2 && status.output.contains("batch b: 3 jobs are lost"))
        #expect(!status.output.contains("100.0"))
        #expect(node.command("search", "anything", "--batch", "b").exitCode == 2)
        let path = node.directory + "/out.jsonl"
        #expect(node.command("export", "--batch", "b", "-o", path).exitCode == 2)
        #expect(!FileManager.default.fileExists(atPath: path))
        #expect(node.command("export", "--batch", "b", "-o", path, "--partial").exitCode == 0)
        let manifest = try JSONSerialization.jsonObject(
            with: Data(contentsOf: URL(fileURLWithPath: path + ".manifest.json")))
        #expect((manifest as? [String: Any])?["complete"] as? Bool == false)

        #expect(node.command("submit", "-", "--batch", "b", "--json", input: first).json["new"] as? Int == 3)
        try node.wait("the restored jobs are recognised") { completeness(node)["state"] as? String == "complete" }
        #expect(node.command("wait", "--batch", "b").exitCode == 0)
        #expect(node.rows("b").count == 32)
    }

    @Test(.systemTier)
    func `a machine that removed a batch of the same name joins without deleting the cluster's`() throws {
        let cluster = try RunningCluster()
        let (member, stranger) = (try cluster.add("member"), try cluster.add("stranger", seeds: []))
        let pages = try list(0..<5, in: cluster.directory)
        for node in [member, stranger] {
            #expect(node.command("submit", "-", "--batch", "letters", input: pages).exitCode == 0)
        }
        #expect(member.command("submit", "-", "--batch", "twin", input: pages).exitCode == 0)
        #expect(stranger.command("submit", "-", "--batch", "twin", "--psm", "6", input: pages).exitCode == 0)
        #expect(stranger.command("batch", "rm", "letters", "--yes").exitCode == 0)
        #expect(stranger.log.contains("batch letters was removed, as ordered on node stranger"))
        #expect(stranger.command("join", try cluster.address(of: member)).exitCode == 0)
        try stranger.wait("both histories are known") { (stranger.status()["batches"] as? [Any])?.count == 3 }
        #expect(stranger.command("wait").exitCode == 0)
        #expect(stranger.rows("letters").count == 5)
        #expect(stranger.command("status").output.contains("2 batches are named twin"))
        #expect(stranger.command("export", "--batch", "twin").exitCode == 3)
        #expect(stranger.rows("twin#0").count == 5)
    }
}
