// Commands report success only with proof that includes the sink: real nodes, a folder (docs/guides/sinks.md).

import Foundation
import Glibc
import Results
import TestHarness
import Testing

@Suite(.systemTier, .waits) struct SinkVerdictTests {
    private let site: SinkSite

    init() throws {
        site = try SinkSite()
        for name in ["a", "b"] { try site.add(name) }
    }

    private func wait(_ node: RunningNode) -> Int32 { node.command("wait", "--timeout", "300s").exitCode }

    private func finished() throws -> RunningNode {
        let node = try RunningNode(configuration: "[work]\nmax_attempts = 1\n")
        try #require(node.command(site.submit).exitCode == 0 && wait(node) == 0, "\(node.log)")
        return node
    }

    private func remove(_ endings: String...) throws {
        for path in try endings.flatMap(site.files) { try FileManager.default.removeItem(atPath: path) }
    }

    /// The exit status of `status --why`, and the state of the first batch's sink.
    private func why(_ node: RunningNode) -> String {
        let result = node.command("status", "--why", "--json")
        let evidence = (result.json["verdicts"] as? [[String: Any]])?.first?["evidence"] as? [[String: Any]]
        return "\(result.exitCode) \(evidence?.first { $0["subject"] as? String == "sink" }?["state"] ?? "")"
    }

    @Test
    func `a loss after closing is reported and repaired, even without the label, but an empty sink is not refilled`()
        throws
    {
        let node = try finished()
        #expect(why(node) == "0 proved")
        try remove("batch.json", SegmentWriter.nameEnding)
        #expect(why(node) == "2 refuted")
        #expect(wait(node) == 0 && site.export().lines.count == 2, "\(node.log)")

        try remove("")
        #expect(wait(node) == 2 && node.command("drain", "--cluster", "--dry-run").exitCode == 2)
        #expect(try site.files("").isEmpty && "\(node.status()["troubles"] ?? "")".contains("is empty or not mounted"))
        try FileManager.default.removeItem(atPath: site.sink + "/b")
        #expect(node.command(site.submit).exitCode == 3, "a missing mount looks the same")
        try FileManager.default.createDirectory(atPath: site.sink + "/b", withIntermediateDirectories: false)
        #expect(node.command(site.submit).exitCode == 0 && wait(node) == 0, "\(node.log)")
        #expect(site.export().lines.count == 2)
    }

    @Test func `a segment that is away for a while keeps its text, although the scans are gone`() throws {
        let node = try finished()
        let segments = try site.files(SegmentWriter.nameEnding)
        try FileManager.default.removeItem(atPath: site.sources)
        for path in segments { try FileManager.default.moveItem(atPath: path, toPath: path + ".away") }
        #expect(wait(node) == 2, "\(node.log)")
        try FileManager.default.createDirectory(atPath: site.sources, withIntermediateDirectories: false)
        try site.add("c")
        #expect(node.command(site.submit).exitCode == 0 && wait(node) == 2, "\(node.log)")
        for path in segments { try FileManager.default.moveItem(atPath: path + ".away", toPath: path) }
        #expect(wait(node) == 0 && site.export().lines.map { $0["outcome"] as? String } == ["done", "done", "done"])
    }

    @Test func `jobs without scans fail only when their loss is accepted, although the inventory is lost too`() throws {
        let node = try finished()
        try FileManager.default.removeItem(atPath: site.sources)
        try remove("inventory.json", SegmentWriter.nameEnding)
        #expect(wait(node) == 2 && (node.status()["work"] as? [String: Any])?["done"] as? Int == 2, "\(node.log)")
        #expect(node.command("batch", "accept", "b", "--yes", "--json").json["missing"] as? Int == 2)
        #expect(wait(node) == 1, "\(node.log)")
    }

    @Test func `a relabel that fails keeps the text, in a sink, in the cluster and in a backup`() throws {
        let (node, restored, backup) = (try finished(), try RunningNode(), site.directory + "/local.backup")
        #expect(node.command("submit", site.sources, "--batch", "local").exitCode == 0 && wait(node) == 0)
        try FileManager.default.removeItem(atPath: site.sources + "/a.pbm")
        #expect(node.command("pause").exitCode == 0)
        #expect(node.command("relabel", "--match", "*a.pbm", "--language", "deu", "--redo").exitCode == 0)
        #expect(node.command("backup", backup, "--batch", "local").exitCode == 0)
        #expect(node.command("resume").exitCode == 0 && restored.command("restore", backup).exitCode == 0)
        for (node, batch) in [(node, "b"), (node, "local"), (restored, "local")] {
            let waited = node.command("wait", "--batch", batch)
            #expect(waited.exitCode == 1 && (waited.output + waited.errors).contains("1 job not relabelled"))
            let rows = node.command("export", "--batch", batch).lines
            #expect(rows.map { "\($0["outcome"] ?? "") \($0["language"] ?? "")" } == ["done eng", "done eng"])
            #expect(!waited.errors.contains("other nodes finish"))
        }
    }

    @Test(arguments: [[], ["--watch"]])
    func `new jobs do not make up for those that a sink has lost with their journal`(flags: [String]) throws {
        let first = try RunningNode()
        #expect(first.command(site.submit + flags).exitCode == 0 && wait(first) == 0)
        first.kill(SIGKILL)
        try remove(SegmentWriter.nameEnding, ".journal")
        for name in ["a", "b"] { try FileManager.default.removeItem(atPath: "\(site.sources)/\(name).pbm") }
        for name in ["a", "c", "d"] { try site.add(name) }
        let node = try RunningNode()
        #expect(node.command(site.submit + flags).exitCode == 0 && wait(node) == 2 && site.export().exitCode == 2)
        #expect(node.command("export", "--batch", "b").exitCode == 2)
        try site.add("b")
        #expect(node.command(site.submit).exitCode == 0 && wait(node) == 0, "\(node.log)")
        #expect(node.command("export", "--batch", "b").lines.count == 4)
    }

    @Test func `the change of one file does not make up for the lost change of another`() throws {
        let first = try finished()
        let earlier = Set(try site.files(""))
        try site.add("a", "changed")
        #expect(first.command(site.submit).exitCode == 0 && wait(first) == 0)
        first.kill(SIGKILL)
        for path in Set(try site.files("")).subtracting(earlier) { try FileManager.default.removeItem(atPath: path) }
        try FileManager.default.removeItem(atPath: site.sources + "/a.pbm")
        try site.add("b", "changed")
        let node = try RunningNode()
        #expect(node.command(site.submit).exitCode == 0 && wait(node) == 2, "\(node.log)")
        #expect(node.command("batch", "accept", "b", "--yes").exitCode == 0 && wait(node) == 0, "\(node.log)")
    }

    @Test func `a relabel that a new cluster inherits and cancels never reaches the sink`() throws {
        let first = try finished()
        #expect(first.command("pause").exitCode == 0)
        #expect(first.command("relabel", "--match", "*", "--language", "deu", "--redo").exitCode == 0)
        first.kill(SIGKILL)
        let node = try RunningNode()
        #expect(node.command("pause").exitCode == 0 && node.command(site.submit).exitCode == 0)
        #expect(node.command("cancel", "--batch", "b").exitCode == 0)
        #expect((node.status()["work"] as? [String: Any])?["done"] as? Int == 2)
        #expect(wait(node) == 0 && site.export().lines.map { $0["language"] as? String } == ["eng", "eng"])
    }

    @Test func `the backup of a cluster that resumed a removed batch keeps the text of both`() throws {
        let (first, backup) = (try finished(), site.directory + "/b.backup")
        #expect(first.command("batch", "rm", "b", "--yes").exitCode == 0)
        try site.add("c")
        #expect(try finished().command("backup", backup).exitCode == 0)
        try FileManager.default.removeItem(atPath: site.sources)
        #expect(first.command("restore", backup, "--batch", "b").exitCode == 0 && wait(first) == 0, "\(first.log)")
        #expect(site.export().lines.map { $0["outcome"] as? String } == ["done", "done", "done"])
    }

    @Test func `a removed batch that is restored keeps the text of its sink`() throws {
        let (node, backup) = (try finished(), site.directory + "/b.backup")
        #expect(node.command("backup", backup).exitCode == 0 && node.command("batch", "rm", "b", "--yes").exitCode == 0)
        try FileManager.default.removeItem(atPath: site.sources)
        #expect(node.command("restore", backup, "--batch", "b").exitCode == 0 && wait(node) == 0, "\(node.log)")
        #expect(site.export().lines.map { $0["outcome"] as? String } == ["done", "done"])
    }

    @Test func `an export notices jobs that were accepted under an opening which was rolled back`() throws {
        let node = try finished()
        let opening = URL(filePath: site.sink + "/b/opened.json")
        let earlier = try Data(contentsOf: opening)
        try site.add("c")
        #expect(node.command("pause").exitCode == 0 && node.command(site.submit).exitCode == 0)
        try earlier.write(to: opening)
        #expect(site.export().exitCode == 2)
        #expect(node.command("resume").exitCode == 0 && wait(node) == 0 && site.export().lines.count == 3)
    }

    @Test func `a job command that the sink has not recorded exits with 2 until it is repeated`() throws {
        let node = try RunningNode()
        #expect(node.command("pause").exitCode == 0 && node.command(site.submit).exitCode == 0)
        try FileManager.default.moveItem(atPath: site.sink + "/b", toPath: site.sink + "/away")
        #expect(node.command("cancel", "--batch", "b").exitCode == 2)
        #expect(node.command("retry", "--batch", "b").exitCode == 2)
        try FileManager.default.moveItem(atPath: site.sink + "/away", toPath: site.sink + "/b")
        let journalCount = try site.files(".journal").count
        #expect(node.command("cancel", "--batch", "b").exitCode == 0)
        #expect(try site.files(".journal").count > journalCount)
    }

    @Test func `a restarted cluster adopts what another has finished, and a drain closes the sink of a watch`() throws {
        let old = try RunningNode(flags: ["--name", "old"])
        #expect(old.command("pause", "--cluster").exitCode == 0 && old.command(site.submit).exitCode == 0)
        old.kill(SIGKILL)
        let new = try RunningNode(flags: ["--name", "new"])
        #expect(new.command(site.submit).exitCode == 0)
        #expect(new.command(site.submit + ["--watch"]).exitCode == 0 && wait(new) == 0, "\(new.log)")
        #expect(new.command("drain", "--cluster").exitCode == 0 && site.export().lines.count == 2, "\(new.log)")
        try FileManager.default.removeItem(atPath: site.sources)
        try old.start()
        #expect(old.command("retry", "--failed").exitCode == 0 && old.command("resume", "--cluster").exitCode == 0)
        #expect(wait(old) == 0 && site.rows() == ["a.pbm 1 new", "b.pbm 1 new"], "\(old.log)")
    }

    @Test func `neither a node that has not joined nor an empty one replaces a backup`() throws {
        let path = site.directory + "/nightly.backup"
        #expect(try finished().command("backup", path).exitCode == 0)
        let backup = try Data(contentsOf: URL(filePath: path))
        let seeds = "[cluster]\nseeds = [\"127.0.0.1:\(try LoopbackPort.free())\"]\n"
        let alone = try RunningNode(configuration: seeds, flags: ["--listen", "127.0.0.1:0"])
        #expect(alone.command("status").exitCode == 2 && alone.command("wait", "--batch", "b").exitCode == 2)
        #expect(alone.command("drain", "--cluster", "--dry-run").exitCode == 2)
        #expect(try alone.command("backup", path).exitCode == 2 && RunningNode().command("backup", path).exitCode == 2)
        #expect(try Data(contentsOf: URL(filePath: path)) == backup)
        #expect(alone.command("submit", site.sources, "--batch", "own").exitCode == 0)
        #expect(alone.command("wait", "--batch", "own").exitCode == 0 && alone.command("backup", path).exitCode == 2)
    }
}
