// A new cluster continues from the sink of one that is gone: real nodes, a folder (docs/guides/sinks.md#resuming-on-a-new-cluster).

import Foundation
import Glibc
import PageFiles
import Results
import TestHarness
import Testing

@Suite(.systemTier, .waits)
struct SinkResumeTests {
    private func node(_ name: String) throws -> RunningNode { try RunningNode(workers: 1, flags: ["--name", name]) }

    private func wait(_ node: RunningNode) -> Int32 { node.command("wait", "--timeout", "300s").exitCode }

    @Test func `a new node recognises only what is new or has changed, and refuses other options`() throws {
        let site = try SinkSite()
        for name in ["a", "b", "c"] { try site.add(name) }
        try "no image".write(toFile: site.sources + "/broken.png", atomically: true, encoding: .utf8)
        let old = try node("old")
        #expect(old.command(site.submit).exitCode == 0 && wait(old) == 1, "\(old.log)")
        old.kill(SIGKILL)
        try site.add("b", "changed")
        try site.add("d")

        let new = try node("new")
        let refused = new.command(site.submit + ["--psm", "6"])
        #expect(refused.exitCode == 3 && refused.errors.contains("psm 3, not 6"), "\(refused.errors)")
        for flags in [["--dry-run"], []] {
            let counts = new.command(site.submit + flags).json
            #expect(["new", "changed", "known", "in_sink"].map { counts[$0] as? Int } == [1, 1, 3, 3], "\(counts)")
        }
        #expect(wait(new) == 1, "\(new.log)")
        #expect(site.rows() == ["a.pbm 1 old", "b.pbm 1 new", "broken.png 0 -", "c.pbm 1 old", "d.pbm 1 new"])
        #expect(new.command("export", "--batch", "b").output == site.export().output)
    }

    @Test(arguments: [1, 5])
    func `the sink of an earlier release is resumed, whichever part of a file it lacks`(lacking: Int) throws {
        let site = try SinkSite()
        try Data(PDFBuilder.text(pageCount: 9, lineCount: 0)).write(to: URL(fileURLWithPath: site.sources + "/a.pdf"))
        let old = try node("old")
        #expect(old.command(site.submit).exitCode == 0 && wait(old) == 0, "\(old.log)")
        old.kill(SIGKILL)
        try site.makeEarlier { ($0.page ?? 1) != lacking }
        #expect(site.export().exitCode == 0)

        let new = try node("new")
        #expect(new.command(site.submit + ["--psm", "6"]).exitCode == 3)
        #expect(new.command(site.submit).exitCode == 0 && wait(new) == 0, "\(new.log)")
        #expect(site.rows() == [1, 5, 9].map { "a.pdf \($0) \($0 == lacking ? "new" : "old")" })
    }

    @Test func `nodes that all get SIGTERM leave everything that was done in the sink`() throws {
        let site = try SinkSite()
        let cluster = try RunningCluster()
        for name in ["a", "b", "c"] { try cluster.add(name) }
        let first = cluster.nodes[0]
        try first.wait("all are alive") { RunningCluster.states(first).values.filter { $0 == "alive" }.count == 3 }
        for number in 0..<12 { try site.add("\(number)") }
        // Nothing can be written before the signal: the writers keep failing until then.
        #expect(first.command("pause", "--cluster").exitCode == 0)
        #expect(first.command(site.submit).exitCode == 0)
        let folder = site.sink + "/b"
        try FileManager.default.moveItem(atPath: folder, toPath: folder + ".away")
        #expect(first.command("resume", "--cluster").exitCode == 0)
        try first.wait("all are done") { (first.status()["work"] as? [String: Any])?["done"] as? Int == 12 }
        for node in cluster.nodes { node.signal(SIGSTOP) }
        try FileManager.default.moveItem(atPath: folder + ".away", toPath: folder)
        for signal in [SIGTERM, SIGCONT] { for node in cluster.nodes { node.signal(signal) } }
        for node in cluster.nodes { _ = node.exitCode() }
        #expect(site.rows().count == 12, "\(first.log)")
    }

    @Test func `a sink is complete only between the end of the work and the next submission, and with all segments`()
        throws
    {
        let site = try SinkSite()
        try site.add("a")
        let node = try self.node("one")
        #expect(node.command(site.submit).exitCode == 0 && wait(node) == 0, "\(node.log)")
        #expect(try site.verdict() == "0 true")
        let early = try site.files(SegmentWriter.nameEnding)
        try site.add("b")
        #expect(node.command("pause").exitCode == 0 && node.command(site.submit).exitCode == 0)
        #expect(try site.verdict() == "2 false")
        #expect(node.command("resume").exitCode == 0)
        try node.wait("the sink is closed without a wait") { site.export().exitCode == 0 }
        #expect(site.rows().count == 2)
        for path in early { try FileManager.default.removeItem(atPath: path) }
        #expect(try site.verdict() == "2 false" && site.export().errors.contains("is short by 1 job;"))
    }

    @Test func `a new node that is given only some of the work keeps the rest, and does not hide what was unfinished`()
        throws
    {
        let site = try SinkSite()
        for name in ["a", "b", "c"] { try site.add(name) }
        func submit(_ name: String, to node: RunningNode) -> Int32 {
            node.command("submit", "\(site.sources)/\(name).pbm", "--batch", "b", "--sink", site.sink).exitCode
        }
        let old = try node("old")
        #expect(submit("a", to: old) == 0 && wait(old) == 0, "\(old.log)")
        #expect(old.command("pause").exitCode == 0 && submit("b", to: old) == 0)
        old.kill(SIGKILL)

        let new = try node("new")
        #expect(submit("c", to: new) == 0)
        let waited = new.command("wait", "--timeout", "300s")
        #expect(waited.exitCode == 2 && waited.errors.contains("b.pbm"), "\(waited.errors)")
        #expect(try site.verdict() == "2 false")
        #expect(submit("b", to: new) == 0 && wait(new) == 0, "\(new.log)")
        #expect(try site.verdict() == "0 true")
        #expect(site.rows() == ["a.pbm 1 old", "b.pbm 1 new", "c.pbm 1 new"])
        #expect(new.command("export", "--batch", "b").output == site.export().output)
    }

    @Test func `a stream that is still running opens the sink again with each input`() throws {
        let site = try SinkSite()
        for name in ["a", "b"] { try site.add(name) }
        let node = try self.node("one")
        let (stream, input) = (Process(), Pipe())
        stream.executableURL = URL(fileURLWithPath: TestPaths.binary)
        stream.arguments = [
            "submit", "--watch", "-", "--batch", "b", "--sink", site.sink, "--data-dir", node.dataDirectory,
        ]
        stream.standardInput = input
        try stream.run()
        defer {
            try? input.fileHandleForWriting.close()
            stream.waitUntilExit()
        }
        input.fileHandleForWriting.write(Data("\(site.sources)/a.pbm\n".utf8))
        try node.wait("the sink is closed") { site.export().lines.count == 1 }
        #expect(node.command("pause").exitCode == 0)
        input.fileHandleForWriting.write(Data("\(site.sources)/b.pbm\n".utf8))
        try node.wait("the sink is open") { site.export().exitCode == 2 }
        #expect(node.command("resume").exitCode == 0)
        try node.wait("the sink is closed again") { site.export().lines.count == 2 }
    }

    @Test func `the same submit on all nodes of a new cluster at once recognises each new source only`() throws {
        let site = try SinkSite()
        for number in 0..<10 { try site.add("\(number)") }
        let old = try node("old")
        #expect(old.command(site.submit).exitCode == 0 && wait(old) == 0, "\(old.log)")
        old.kill(SIGKILL)
        try site.add("new")
        let cluster = try RunningCluster()
        for name in ["a", "b", "c"] { try cluster.add(name) }
        let first = cluster.nodes[0]
        try first.wait("all are alive") { RunningCluster.states(first).values.filter { $0 == "alive" }.count == 3 }
        let submits = try cluster.nodes.map { node in
            try Process.run(
                URL(fileURLWithPath: TestPaths.binary), arguments: site.submit + ["--data-dir", node.dataDirectory])
        }
        for submit in submits { submit.waitUntilExit() }
        #expect(submits.map(\.terminationStatus) == [0, 0, 0] && wait(first) == 0, "\(first.log)")
        #expect(try site.verdict() == "0 true")
        #expect(site.rows().filter { $0.hasSuffix(" old") }.count == 10 && site.rows().count == 11)
    }
}
