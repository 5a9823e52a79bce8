// What `node run` delivers when sources, options and targets change between runs.

import Foundation
import Glibc
import TestHarness
import Testing

@Suite(.serialized, .waits) struct RunDeliveryTests {
    /// Two small scans with different texts.
    private static let first = "../Tests/Fixtures/images/eng_hyphenated.png"
    private static let second = "../Tests/Fixtures/images/eng_simple.gif"

    private typealias Home = RunCommandTests.Home

    private func counts(_ result: CommandResult, _ keys: String...) -> [Int?] { keys.map { result.json[$0] as? Int } }

    @Test func `a deleted scan is not delivered, and its document is stale until it is pruned`() throws {
        let (home, node) = (
            try Home(["a.png": Self.first, "old/b.gif": Self.second, "c.gif": Self.second]), try RunningNode()
        )
        func run(_ target: String, _ flags: String...) -> CommandResult {
            node.command(["run", home.path + "/scans", "--to", home.path + "/" + target, "--json"] + flags)
        }
        #expect(run("one").json["node"] is String)
        try home.remove("scans/old", "scans/c.gif")
        try home.write("edited", to: "one/c.gif.txt")
        #expect(counts(run("two"), "done", "unchanged", "written", "stale") == [1, 1, 1, 0])
        #expect(home.names(in: "two") == ["a.png.txt"])
        #expect(node.command("run", home.path + "/scans").output == home.text("two/a.png.txt"))
        #expect((node.command("batches", "--json").json["batches"] as? [Any])?.count == 1)
        #expect(counts(run("one"), "done", "stale", "pruned") == [1, 2, 0])
        #expect(counts(run("one", "--prune"), "stale", "pruned") == [1, 1])
        #expect(home.names(in: "one") == ["a.png.txt", "c.gif.txt"])
    }

    @Test func `a named file that is gone or corrupt fails, and its earlier text is not delivered`() throws {
        let (home, node) = (
            try Home(["a.png": Self.first, "b.gif": Self.second, "c.gif": Self.second]), try RunningNode()
        )
        func run(_ target: String) -> CommandResult {
            node.command(
                ["run", "--to", home.path + "/" + target, "--json"]
                    + ["a.png", "b.gif", "c.gif"].map { home.path + "/scans/" + $0 })
        }
        #expect(run("one").exitCode == 0)
        try home.remove("scans/b.gif")
        try home.write("GIF89a and nothing else", to: "scans/c.gif")
        let again = run("one")
        #expect(again.exitCode == 1 && counts(again, "done", "failed", "stale") == [1, 2, 2], "\(again.errors)")
        #expect(run("two").exitCode == 1 && home.names(in: "two") == ["a.png.txt"])
    }

    @Test func `an omitted option has the node's default`() throws {
        let home = try Home(["a.png": Self.first])
        let node = try RunningNode(configuration: "[ocr]\npsm = 6\n")
        func run(_ flags: String...) -> String? {
            node.command(["run", home.path + "/scans", "--to", home.path + "/text", "--json"] + flags).json["batch"]
                as? String
        }
        let others = [run("--psm", "7"), run("-l", "deu"), run("--language-for", "*.png=deu")]
        let plain = try #require(run())
        #expect(!others.contains(plain) && !others.contains(nil))
        #expect(run("--psm", "6", "-l", "eng") == plain)
    }

    @Test func `a manifest row gets its corrected language`() throws {
        let (home, node) = (try Home(["a.png": Self.first]), try RunningNode())
        func run(_ language: String) throws -> CommandResult {
            try home.write("source,language\nscans/a.png,\(language)\n", to: "list.csv")
            return node.command("run", "--manifest", home.path + "/list.csv", "--to", home.path + "/text", "--json")
        }
        let batch = try #require(try run("German").json["batch"] as? String)
        #expect(counts(try run("German"), "recognised", "unchanged") == [0, 1])
        #expect(counts(try run(""), "recognised", "unchanged") == [1, 0])
        #expect(node.rows(batch).map { $0["language"] as? String } == ["eng"])
    }

    @Test func `the document of another source is replaced only with --overwrite`() throws {
        let (home, node) = (try Home(["1/0001": Self.first, "2/0001": Self.second]), try RunningNode())
        func run(_ box: String, _ flags: String...) -> CommandResult {
            node.command(["run", home.path + "/scans/" + box, "--to", home.path + "/text", "--json"] + flags)
        }
        #expect(run("1").exitCode == 0)
        let text = home.text("text/0001.txt")
        let refused = run("2", "-q")
        #expect(refused.exitCode == 1 && counts(refused, "conflicts", "written") == [1, 0])
        #expect(
            refused.errors.contains("0001.txt is from \(home.path)/scans/1/0001") && home.text("text/0001.txt") == text)
        #expect(run("2", "--overwrite").exitCode == 0 && home.text("text/0001.txt") != text)
    }

    @Test func `scans and targets that were moved are not recognised again`() throws {
        let home = try Home(["a.png": Self.first, "b.gif": Self.second])
        func run(_ scans: String, _ target: String) -> [Int?] {
            counts(
                home.run(home.path + scans, "--to", home.path + target, "--json"), "recognised", "reused", "unchanged",
                "stale")
        }
        #expect(run("/scans", "/text") == [2, 0, 0, 0])
        try home.move(("scans", "moved"), ("moved/a.png", "moved/z.png"), ("text", "text2"))
        #expect(run("/moved", "/text2") == [0, 2, 0, 1])
        #expect(try home.hasNodeEnded(), "in the only state folder")
    }

    @Test func `--checksum finds scans of equal size and time that were swapped`() throws {
        let (home, node) = (try Home(["a": Self.first, "b": Self.second, "c": Self.first]), try RunningNode())
        for name in ["a", "b"] {
            try #require(truncate(home.path + "/scans/" + name, 4_096) == 0)
            try #require(utimes(home.path + "/scans/" + name, [timeval(), timeval()]) == 0)
        }
        func run(_ flags: String...) -> [Int?] {
            counts(
                node.command(["run", home.path + "/scans", "--to", home.path + "/text", "--json"] + flags), "done",
                "unchanged")
        }
        #expect(run() == [3, 0])
        let text = home.text("text/a.txt")
        try home.move(("scans/a", "swap"), ("scans/b", "scans/a"), ("swap", "scans/b"))
        #expect(run("--checksum") == [3, 1] && home.text("text/b.txt") == text)
        #expect(run() == [3, 3])
    }

    @Test func `an output file gets the format of its extension, and survives a failed run`() throws {
        let (home, node) = (try Home(["a.png": Self.first]), try RunningNode())
        let scan = home.path + "/scans/a.png"
        let quiet = node.command("run", scan, "-o", home.path + "/out.pdf", "-q")
        #expect(quiet.exitCode == 0 && quiet.errors.isEmpty && quiet.output.isEmpty, "\(quiet.errors)")
        #expect(FileManager.default.contents(atPath: home.path + "/out.pdf")?.starts(with: "%PDF".utf8) == true)
        #expect(node.command("run", scan, "--to", home.path + "/out.txt").exitCode == 0)
        let text = home.text("out.txt")
        #expect(node.command("run", scan, "-o", scan).exitCode == 3)
        try #require(mkfifo(home.path + "/pipe", 0o600) == 0)
        #expect(node.command("run", scan, "-o", home.path + "/pipe").exitCode == 3)
        try home.write("", to: "scans/a.png")
        #expect(node.command("run", scan, "-o", home.path + "/out.txt").exitCode == 1)
        #expect(!text.isEmpty && home.text("out.txt") == text)
        #expect(!home.names(in: "").contains { $0.hasSuffix(".partial") })
    }

    @Test func `an image on standard input is refused at the size limit, and its copy is removed`() throws {
        let home = try Home(["a.png": Self.first])
        try home.write("[limits]\nmax_bytes = \"1KiB\"\n", to: "test.conf")
        let result = home.run(
            "-", "--to", home.path + "/text", "--config", home.path + "/test.conf",
            input: "GIF89a" + String(repeating: "x", count: 2_048))
        #expect(result.exitCode == 1 && result.errors.contains("max_bytes"), "\(result.errors)")
        #expect(try FileManager.default.contentsOfDirectory(atPath: try home.nodeDirectory()).isEmpty)
    }

    @Test func `a scheduler can repeat an export and tell failed jobs from errors`() throws {
        let (home, node) = (try Home(["a.png": Self.first]), try RunningNode())
        try home.write("", to: "scans/empty.png")
        func submit() {
            node.command("submit", home.path + "/scans", "--batch", "b", "--outputs", "text,words")
            #expect(node.command("wait", "--batch", "b", "--allow-failed").exitCode == 0)
        }
        func export(_ target: String, _ flags: String...) -> Int32 {
            node.command(["export", "--batch", "b", "--format", "words", "-o", home.path + "/" + target] + flags)
                .exitCode
        }
        submit()
        #expect([export("out"), export("out", "--allow-failed"), export("scans", "--overwrite")] == [2, 0, 1])
        let shown = node.command("show", home.path + "/scans/a.png", "--format", "words")
        #expect(!shown.output.isEmpty && shown.output == home.text("out/a.png.words.jsonl"), "\(shown.errors)")
        try home.move(("scans/a.png", "scans/empty.png"))
        submit()
        #expect([export("out"), export("out", "--overwrite")] == [1, 0])
        #expect(home.text("out/empty.png.words.jsonl") == shown.output)
        #expect(!home.names(in: "").contains { $0.contains(".partial") })
        let misspelt = node.command("wait", "--batch", "c", "--json").json["error"] as? [String: Any]
        #expect(misspelt?["code"] as? String == "not-found")
    }
}

extension RunCommandTests.Home {
    /// What a user sees in a folder.
    fileprivate func names(in folder: String) -> [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: path + "/" + folder)) ?? []).filter {
            !$0.hasPrefix(".")
        }.sorted()
    }

    fileprivate func write(_ text: String, to name: String) throws {
        try text.write(toFile: path + "/" + name, atomically: true, encoding: .utf8)
    }

    fileprivate func remove(_ names: String...) throws {
        for name in names { try FileManager.default.removeItem(atPath: path + "/" + name) }
    }

    fileprivate func move(_ moves: (from: String, to: String)...) throws {
        for move in moves { try #require(rename(path + "/" + move.from, path + "/" + move.to) == 0) }
    }
}
