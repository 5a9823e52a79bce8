// Results that leave the cluster as they are made: a real node, real segments in a folder and in a store, the export that is
// made of them alone (docs/guides/sinks.md).

import Foundation
import Glibc
import SystemSupport
import TestHarness
import Testing

@Suite(.waits)
struct SinkTests {
    private static let images = TestPaths.repository + "/Tests/Fixtures/images"

    /// Images, and a file that is none.
    private func folder(_ directory: String) throws -> String {
        let folder = directory + "/in"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        for name in ["eng_simple.gif", "deu_sign.png"] {
            try FileManager.default.copyItem(atPath: Self.images + "/" + name, toPath: folder + "/" + name)
        }
        try FileManager.default.copyItem(
            atPath: TestPaths.repository + "/Samples/zxx_blank.tif", toPath: folder + "/blank.tif")
        try "no image".write(toFile: folder + "/broken.png", atomically: true, encoding: .utf8)
        return folder
    }

    /// What two exports of the same images have in common: everything but batch, job, time and node.
    private func rows(_ result: CommandResult) -> [String] {
        result.lines.map { row in
            let kept = row.filter {
                !["batch", "job", "milliseconds", "node", "reused", "attempts"].contains($0.key)
            }
            let data = try? JSONSerialization.data(withJSONObject: kept, options: .sortedKeys)
            return String(decoding: data ?? Data(), as: UTF8.self)
        }
    }

    private func segments(_ location: String) -> [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: location)) ?? []).filter { $0.hasSuffix(".jsonl.zst") }
    }

    @Test func `results go to a folder, texts leave the ledger, and the export is the same without a node`() throws {
        let node = try RunningNode()
        let sink = node.directory + "/sink"
        let images = try folder(node.directory)
        let refused = node.command("submit", images, "--batch", "b", "--sink", sink)
        #expect(refused.exitCode == 3 && refused.errors.contains("there is no folder \(sink)"), "\(refused.errors)")
        #expect(node.command("batches", "--json").json["batches"] as? [String] == [])
        try FileManager.default.createDirectory(atPath: sink, withIntermediateDirectories: true)
        // Only root can give it to a group that is not its own.
        let group = geteuid() == 0 ? 7_400 : getegid()
        #expect(chown(sink, .max, group) == 0 && chmod(sink, 0o2770) == 0)

        let outputs = ["--outputs", "text,hocr,pdf"]
        #expect(node.command(["submit", images, "--batch", "kept"] + outputs).exitCode == 0)
        #expect(node.command("wait", "--batch", "kept", "--timeout", "300s").exitCode == 1)
        let submitted = node.command(["submit", images, "--batch", "b", "--sink", sink] + outputs)
        #expect(submitted.exitCode == 0, "\(submitted.errors)")
        #expect(node.command("wait", "--batch", "b", "--timeout", "300s").exitCode == 1, "\(node.log)")
        let firstSegment = try #require(segments(sink + "/b").first)
        let access = try #require(FileStatus(sink + "/b/" + firstSegment))
        #expect(access.group == group && access.permissions == 0o660)

        // The cluster keeps the job's statistics, and reads the text from the sink.
        let source = images + "/eng_simple.gif"
        let shown = node.command("show", source, "--batch", "b", "--text")
        #expect(shown.exitCode == 0 && shown.output.contains("Lighthouse"), "\(shown.errors)")
        let job = node.command("show", source, "--batch", "b", "--text", "--json").json
        #expect((job["words"] as? Int ?? 0) > 0 && job["text"] as? String == shown.output)

        let kept = node.command("export", "--batch", "kept", "--partial")
        let through = node.command("export", "--batch", "b")
        #expect(through.exitCode == 2 && rows(through) == rows(kept) && rows(kept).count == 4, "\(through.errors)")
        let line = try #require(node.command("batches").output.split(separator: "\n").first { $0.hasPrefix("b: ") })
        #expect(line == "b: results go to \(sink)")
        #expect(node.end(SIGTERM) == 0)

        func export(_ words: String...) -> CommandResult {
            CommandResult.run(["export", "--from"] + words, files: node.directory)
        }
        let alone = export(sink)
        #expect(alone.exitCode == 2 && alone.output == through.output, "\(alone.errors)")
        for format in ["text", "hocr", "pdf"] {
            let result = export(sink, "--batch", "b", "--format", format, "-o", node.directory + "/" + format)
            #expect(result.exitCode == 2, "\(result.errors)")
        }
        let text = try String(contentsOfFile: node.directory + "/text/eng_simple.gif.txt", encoding: .utf8)
        #expect(!text.isEmpty && alone.output.contains(String(text.prefix(10)).split(separator: "\n")[0]))
        let hocr = try String(contentsOfFile: node.directory + "/hocr/eng_simple.gif.hocr", encoding: .utf8)
        #expect(hocr.contains("ocr_page"))
        for location in [images, node.directory] { #expect(export(location).errors.contains("is not a sink")) }
        #expect(export(sink, "--batch", "x").errors.contains("has no results for batch x"))
    }

    @Test func `a sink that takes nothing keeps results in the cluster, and wait says why`() throws {
        let node = try RunningNode()
        let sink = node.directory + "/sink"
        try FileManager.default.createDirectory(atPath: sink, withIntermediateDirectories: true)
        let source = Self.images + "/eng_simple.gif"
        #expect(node.command("pause").exitCode == 0)
        #expect(node.command("submit", source, "--batch", "b", "--sink", sink).exitCode == 0)
        // As on a machine where it is not mounted.
        try FileManager.default.moveItem(atPath: sink, toPath: sink + ".away")
        #expect(node.command("resume").exitCode == 0)
        try node.wait("the reason is shown") {
            node.command("batches").output.contains("1 not yet delivered: node")
        }
        let waiting = try BackgroundCommand(["wait", "--batch", "b"], at: node)
        try node.wait("wait gives the reason") { waiting.errors.contains("is not visible on this node") }
        #expect(node.command("wait", "--batch", "b", "--timeout", "100ms").exitCode == 2)
        #expect(node.command("show", source, "--text").output.count > 10)
        let early = node.command("export", "--batch", "b")
        #expect(early.exitCode == 2 && early.errors.contains("nothing was written"), "\(early.errors)")
        try FileManager.default.moveItem(atPath: sink + ".away", toPath: sink)
        #expect(node.command("wait", "--batch", "b", "--timeout", "300s").exitCode == 0, "\(node.log)")
        #expect(node.command("export", "--batch", "b").lines.count == 1)
        // Another sink, another batch; and what is there stays another batch's.
        #expect(node.command("submit", source, "--batch", "b", "--sink", "/tmp").exitCode == 3)
        #expect(node.command("batch", "rm", "b", "--yes").exitCode == 0)
        let again = node.command("submit", source, "--batch", "b", "--sink", sink)
        #expect(again.exitCode == 3 && again.errors.contains("an earlier batch b"), "\(again.errors)")
    }

    @Test(.systemTier)
    func `results go to a store, and a store that is away takes them later`() throws {
        let moto = try MotoServer(checksSignatures: false)
        try moto.makeBucket("out")
        let node = try RunningNode(environment: moto.environment)
        let images = try folder(node.directory)
        let lost = node.command("submit", images, "--batch", "b", "--sink", "s3://nowhere/x")
        #expect(lost.exitCode == 3 && lost.errors.contains("there is no bucket nowhere"), "\(lost.errors)")
        #expect(node.command("submit", images, "--batch", "kept").exitCode == 0)
        #expect(node.command("submit", images, "--batch", "b", "--sink", "s3://out/results/").exitCode == 0)
        #expect(node.command("wait", "--timeout", "300s").exitCode == 1, "\(node.log)")
        let keys = try moto.aws("s3", "ls", "--recursive", "s3://out")
        #expect(keys.contains("results/b/batch.json") && keys.contains(".jsonl.zst"), "\(keys)")
        let kept = node.command("export", "--batch", "kept")
        let through = node.command("export", "--batch", "b")
        #expect(rows(through) == rows(kept) && rows(kept).count == 4, "\(through.errors)")
        for location in ["s3://out/results", "s3://out/results/b"] {
            let alone = CommandResult.run(
                ["export", "--from", location], environment: moto.environment, files: node.directory)
            #expect(alone.output == through.output, "\(alone.errors)")
        }
    }

    @Test(.systemTier)
    func `three nodes and a dead one leave every result in the sink once, and no text in their ledgers`() throws {
        let cluster = try RunningCluster()
        for name in ["a", "b", "c"] { try cluster.add(name) }
        let (a, b, c) = (cluster.nodes[0], cluster.nodes[1], cluster.nodes[2])
        for node in cluster.nodes {
            try node.wait("all are alive") {
                RunningCluster.states(node).values.filter { $0 == "alive" }.count == 3
            }
        }
        let sink = cluster.directory + "/sink"
        let folder = cluster.directory + "/in"
        for path in [sink, folder] {
            try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        }
        // Different bytes, so that none is reused.
        let image = try Data(contentsOf: URL(fileURLWithPath: Self.images + "/eng_simple.gif"))
        for number in 0..<60 {
            try (image + Data("\(number)".utf8)).write(to: URL(fileURLWithPath: "\(folder)/\(number + 100).gif"))
        }
        #expect(a.command("submit", folder, "--batch", "b", "--sink", sink).exitCode == 0)
        try a.wait("some have left") { !segments(sink + "/b").isEmpty }
        c.kill(SIGKILL)
        #expect(b.command("wait", "--batch", "b", "--timeout", "300s").exitCode == 0, "\(b.log)")
        let alone = CommandResult.run(["export", "--from", sink], files: cluster.directory)
        let sources = alone.lines.compactMap { $0["source"] as? String }
        #expect(sources == (0..<60).map { "\(folder)/\($0 + 100).gif" }, "\(alone.errors)")
        #expect(Set(alone.lines.compactMap { $0["text"] as? String }).count == 1)
        #expect(a.command("export", "--batch", "b").output == alone.output)
        // The others hear of it at once, or ask.
        try c.start()
        let word = try #require(
            (alone.lines.first?["text"] as? String)?.split(whereSeparator: { !$0.isLetter }).first)
        for node in cluster.nodes {
            try node.wait("no text is left") {
                try count(node, "unsunk") == 0
                    && count(node, "results WHERE instr(body, CAST('\(word)' AS BLOB)) > 0") == 0
            }
            #expect(try count(node, "results") > 0)
        }
    }

    /// Rows in a node's ledger.
    private func count(_ node: RunningNode, _ table: String) throws -> Int {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = [
            "sqlite3", "-readonly", node.dataDirectory + "/ledger.sqlite", "SELECT count(*) FROM \(table)",
        ]
        let output = Pipe()
        process.standardOutput = output
        try process.run()
        let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        return Int(text.trimmingCharacters(in: .whitespacesAndNewlines)) ?? -1
    }
}
