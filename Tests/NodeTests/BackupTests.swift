// Backups of real clusters, restored into empty ones (docs/operating/backup.md).

import Foundation
import Glibc
import PageFiles
import TestHarness
import Testing

@Suite(.waits) struct BackupTests {
    /// Two nodes that each hold only their own half.
    private func halves(_ names: [String]) throws -> RunningCluster {
        let cluster = try RunningCluster()
        let configuration = "[cluster]\nreplicas = 1\n" + RunningCluster.timeout
        for name in names { try cluster.add(name, configuration: configuration) }
        for node in cluster.nodes {
            try node.wait("both are alive") { RunningCluster.states(node).values.count { $0 == "alive" } == 2 }
        }
        return cluster
    }

    /// A TIFF whose pages are narrow strips.
    private func write(pages: Int, to path: String) throws {
        let original = try Data(contentsOf: URL(fileURLWithPath: TestPaths.repository + "/Samples/eng_two_pages.tif"))
        let bytes = TIFFRepeater.file(from: Array(original), pageCount: pages, height: 30)
        try Data(bytes).write(to: URL(fileURLWithPath: path))
    }

    @discardableResult
    private func run(_ node: RunningNode, _ words: String..., exits status: Int32 = 0) throws -> CommandResult {
        let result = node.command(words)
        try #require(result.exitCode == status, "\(words): \(result.output)\(result.errors)")
        return result
    }

    private func contents(_ node: RunningNode) -> [String] {
        ["books", "later"].map { node.command("export", "--batch", $0, "--format", "jsonl", "--partial").output }
            + [node.command("batches", "--json").output]
            + node.command("jobs", "--json").output.split(separator: "\n").map { String($0) }.sorted()
    }

    @Test(.systemTier)
    func `an empty cluster becomes what the backup was taken of, and an incomplete backup never succeeds`() throws {
        let old = try halves(["a", "b"])
        let (a, scans, file) = (old.nodes[0], try old.blankPages(0), old.directory + "/ocr.backup")
        try write(pages: 9, to: scans + "/book.tif")
        try "not an image".write(toFile: scans + "/broken.png", atomically: true, encoding: .utf8)
        let waiting = (0..<12).map { old.directory + "/waiting-\($0).png" }
        for path in waiting { try "not an image".write(toFile: path, atomically: true, encoding: .utf8) }
        // The IDs of jobs depend on how often the batch's name was used.
        try run(a, "submit", scans + "/broken.png", "--batch", "books")
        try run(a, "batch", "rm", "books", "--yes")
        try run(a, "submit", scans, "--batch", "books", "--psm", "6", "--outputs", "text,hocr")
        try run(a, "wait", "--batch", "books", exits: 1)
        for node in old.nodes { try run(node, "pause") }
        #expect(a.command(["submit", "--batch", "later", "--priority", "7"] + waiting).exitCode == 0)
        try run(a, "cancel", waiting[0], "--batch", "later")
        let before = contents(a)
        #expect(before[0].contains("\"failed\"") && before[1].contains("\"cancelled\""), "\(before)")
        #expect(try run(a, "backup", file, "--json").json["complete"] as? Bool == true)

        let new = try halves(["c", "d"])
        let c = new.nodes[0]
        for node in new.nodes { try run(node, "pause") }
        try run(c, "restore", file)
        #expect(contents(new.nodes[1]) == before)

        old.nodes[1].kill(SIGKILL)
        let partial = old.directory + "/partial.backup"
        try run(a, "backup", partial, "--batch", "later", "--partial", exits: 2)
        a.kill(SIGKILL)

        for node in new.nodes { try run(node, "resume") }
        try run(c, "wait", "--batch", "later", exits: 1)
        #expect(c.rows("later").count { ($0["reason"] as? String)?.contains("source-") == true } == 0)
        let finished = contents(c)
        try run(c, "restore", file)
        #expect(contents(c) == finished, "a repeated restore undoes nothing")

        try run(c, "batch", "rm", "later", "--yes")
        try run(c, "restore", partial, exits: 2)
        try run(c, "status", exits: 2)
        let earlier = FileManager.default.contents(atPath: file)
        try run(c, "backup", file, exits: 2)
        #expect(FileManager.default.contents(atPath: file) == earlier)

        try run(c, "batch", "rm", "books", "--yes")
        try run(c, "submit", scans + "/broken.png", "--batch", "books")
        try run(c, "restore", file, "--batch", "books", exits: 3)
    }

    @Test(.systemTier)
    func `a batch is restored with its watch and its sink, and results that the sink has lost are reported`()
        throws
    {
        let (old, new) = (try RunningNode(workers: 1), try RunningNode(workers: 1))
        let (scans, sink, file) = (old.directory + "/scans", old.directory + "/sink", old.directory + "/ocr.backup")
        let inbox = old.directory + "/inbox"
        for folder in [scans, inbox, sink] {
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        }
        try write(pages: 2, to: scans + "/letter.tif")
        try run(old, "submit", scans, "--batch", "sunk", "--sink", sink)
        try run(old, "wait")
        try run(old, "submit", inbox, "--batch", "watched", "--watch")
        let before = try run(old, "export", "--batch", "sunk", "--format", "jsonl").output
        try run(old, "backup", file)
        old.kill(SIGKILL)

        try run(new, "restore", file)
        #expect(try run(new, "export", "--batch", "sunk", "--format", "jsonl").output == before)
        #expect(try run(new, "watch", "list").output.contains(inbox))
        new.kill(SIGKILL)

        for name in try FileManager.default.subpathsOfDirectory(atPath: sink) where name.hasSuffix(".zst") {
            try FileManager.default.removeItem(atPath: sink + "/" + name)
        }
        let third = try RunningNode(workers: 1)
        #expect(try run(third, "restore", file, exits: 2).errors.contains("missing from its sink"))
    }
}
