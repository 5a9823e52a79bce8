// What a sink has accepted is never forgotten: real nodes, a folder (docs/guides/sinks.md#the-journal).

import Foundation
import Glibc
import PageFiles
import Results
import TestHarness
import Testing

@Suite(.systemTier, .waits) struct SinkJournalTests {
    private let site: SinkSite

    init() throws {
        site = try SinkSite()
        for name in ["a", "b"] { try site.add(name) }
    }

    private func node(_ name: String, isPaused: Bool = false) throws -> RunningNode {
        let node = try RunningNode(flags: ["--name", name])
        if isPaused { try #require(node.command("pause").exitCode == 0) }
        return node
    }

    private func submit(_ name: String, to node: RunningNode) -> Int32 {
        node.command("submit", "\(site.sources)/\(name).pbm", "--batch", "b", "--sink", site.sink).exitCode
    }

    private func wait(_ node: RunningNode) -> Int32 { node.command("wait", "--timeout", "300s").exitCode }

    private func remove(_ paths: [String]) throws {
        for path in paths { try FileManager.default.removeItem(atPath: path) }
    }

    @Test(arguments: ["old", "new"]) func `the jobs of a lost segment run again, although nobody names them`(
        on name: String
    ) throws {
        try Data(PDFBuilder.text(pageCount: 9, lineCount: 0)).write(to: URL(filePath: site.sources + "/book.pdf"))
        var node = try node("old")
        #expect(node.command(site.submit).exitCode == 0 && wait(node) == 0, "\(node.log)")
        if name == "new" { node = try self.node(name) }
        try remove(try site.files(SegmentWriter.nameEnding))
        try site.add("c")
        #expect(submit("c", to: node) == 0 && wait(node) == 0, "\(node.log)")
        #expect(try site.verdict() == "0 true")
        #expect(
            site.rows()
                == ["a.pbm 1", "b.pbm 1", "book.pdf 1", "book.pdf 5", "book.pdf 9", "c.pbm 1"].map { "\($0) \(name)" })
    }

    @Test func `a sink without a journal stays incomplete after it has lost a segment`() throws {
        let old = try node("old")
        #expect(submit("a", to: old) == 0 && wait(old) == 0, "\(old.log)")
        old.kill(SIGKILL)
        try remove(try site.files(SegmentWriter.nameEnding) + site.files(".journal"))
        let new = try node("new")
        #expect(submit("b", to: new) == 0 && wait(new) == 2, "\(new.log)")
        #expect(try site.verdict() == "2 false")
        #expect(submit("a", to: new) == 0 && wait(new) == 0, "\(new.log)")
        #expect(try site.verdict() == "0 true")
    }

    @Test func `a new cluster keeps the options and job commands of the old one, and reports a source that has gone`()
        throws
    {
        for name in ["cancelled", "relabelled"] { try site.add(name) }
        let old = try node("old", isPaused: true)
        #expect(old.command(site.submit).exitCode == 0)
        #expect(old.command("cancel", site.sources + "/cancelled.pbm").exitCode == 0)
        #expect(old.command("relabel", "--language", "deu", "--match", "*relabelled*").exitCode == 0)
        old.kill(SIGKILL)
        try remove([site.sources + "/b.pbm"] + site.files(SegmentWriter.nameEnding))

        let new = try RunningNode(configuration: "[work]\nmax_attempts = 1\n")
        #expect(new.command(site.submit + ["--language", "fra"]).exitCode == 3)
        #expect(new.command(site.submit).exitCode == 0 && wait(new) == 1, "\(new.log)")
        let rows = site.export("--allow-failed").lines.map { "\($0["outcome"] ?? "") \($0["language"] ?? "")" }
        #expect(rows == ["done eng", "failed eng", "cancelled eng", "done deu"])
    }

    @Test func `a new cluster withdraws the failure of a manifest row that was corrected`() throws {
        let manifest = site.directory + "/list.csv"
        let submit = ["submit", "--manifest", manifest, "--batch", "b", "--sink", site.sink]
        try "path\nin/a.pbm\nin/typo.pbm\n".write(toFile: manifest, atomically: true, encoding: .utf8)
        let old = try node("old", isPaused: true)
        #expect(old.command(submit).exitCode == 1)
        old.kill(SIGKILL)
        try "path\nin/a.pbm\nin/b.pbm\n".write(toFile: manifest, atomically: true, encoding: .utf8)
        let new = try node("new")
        #expect(new.command(submit).exitCode == 0 && wait(new) == 0, "\(new.log)")
        #expect(try site.verdict() == "0 true")
    }

    @Test func `a sink is open while jobs that were relabelled have not run again`() throws {
        let node = try node("one")
        #expect(
            node.command(site.submit + ["--dry-run"]).json["new"] as? Int == 2, "a dry run needs no folder of the batch"
        )
        #expect(node.command(site.submit).exitCode == 0 && wait(node) == 0 && node.command("pause").exitCode == 0)
        #expect(node.command("relabel", "--language", "deu", "--redo", "--match", "*").exitCode == 0)
        #expect(try site.verdict() == "2 false")
        #expect(node.command("resume").exitCode == 0 && wait(node) == 0, "\(node.log)")
        #expect(site.export().lines.map { $0["language"] as? String } == ["deu", "deu"])
    }

    @Test func `a batch inherits nothing from a removed one of its name`() throws {
        let node = try node("one", isPaused: true)
        #expect(submit("a", to: node) == 0 && node.command("batch", "rm", "b", "--yes").exitCode == 0)
        #expect(submit("b", to: node) == 0 && node.command("resume").exitCode == 0)
        #expect(wait(node) == 0, "\(node.log)")
        #expect(try site.verdict() == "0 true" && site.rows() == ["b.pbm 1 one"])
    }

    @Test func `restoring an older backup repeats nothing and leaves the sink complete`() throws {
        let (old, backup) = (try node("old", isPaused: true), site.directory + "/backup")
        #expect(submit("a", to: old) == 0 && old.command("backup", backup).exitCode == 0)
        #expect(old.command("resume").exitCode == 0 && submit("b", to: old) == 0 && wait(old) == 0, "\(old.log)")
        old.kill(SIGKILL)
        let (new, segments) = (try node("new"), try site.files(SegmentWriter.nameEnding))
        #expect(new.command("restore", backup).exitCode == 0 && wait(new) == 0, "\(new.log)")
        #expect(try Set(site.files(SegmentWriter.nameEnding)) == Set(segments))
        #expect(try site.verdict() == "0 true" && site.rows() == ["a.pbm 1 old", "b.pbm 1 old"])
    }

    @Test func `a batch does not recognise its own PDFs`() throws {
        let node = try node("one")
        let submit = ["submit", site.sources, site.sink, "--batch", "b", "--sink", site.sink, "--outputs", "pdf-layer"]
        for _ in 0..<2 { #expect(node.command(submit).exitCode == 0 && wait(node) == 0, "\(node.log)") }
        #expect(site.rows() == ["a.pbm 1 one", "b.pbm 1 one"])
    }

    @Test func `a fleet that cannot progress shrinks to its replicas, and its sink says why`() throws {
        let cluster = try RunningCluster()
        for name in ["a", "b"] {
            try cluster.add(name, configuration: "[cluster]\nreplicas = 1\n[work]\nexit_when_idle = \"5s\"\n")
        }
        let first = cluster.nodes[0]
        try first.wait("both are alive") { RunningCluster.states(first) == ["a": "alive", "b": "alive"] }
        #expect(first.command("submit", "http://127.0.0.1:9/a.png", "--batch", "b", "--sink", site.sink).exitCode == 0)
        try first.wait("one has left") { cluster.nodes.count { $0.status().isEmpty } == 1 }
        let exported = site.export()
        #expect(
            exported.exitCode == 2 && exported.errors.contains("stalled at 0 done, 0 failed, 1 remaining"),
            "\(exported.errors)")
        #expect(exported.errors.contains("127.0.0.1:9"))
    }
}
