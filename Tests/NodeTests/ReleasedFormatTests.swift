// Files that released binaries wrote, opened by the current code. scripts/make-release-fixture.sh records them.

import Foundation
import Glibc
import TestHarness
import Testing

/// An unpacked archive of Tests/Fixtures/releases; removed with this value.
private final class Release {
    /// Where the archives were recorded. Only the state of `run` depends on it.
    static let recordedPath = "/tmp/ocr-cluster-fixture"

    let path: String

    init(_ name: String, at location: String? = nil) throws {
        path = location ?? NSTemporaryDirectory() + "release-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
        let archive = "\(TestPaths.repository)/Tests/Fixtures/releases/\(name).tar.gz"
        try #require(system("tar --no-same-owner -xzf '\(archive)' -C '\(path)'") == 0)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    func text(_ name: String) throws -> String { try String(contentsOfFile: path + "/" + name, encoding: .utf8) }

    /// Copies a recorded data directory into that of a node.
    func restore(_ name: String = "data", to directory: String) throws {
        try #require(system("cp -a '\(path)/\(name)/.' '\(directory)'") == 0)
    }

    /// The output of a program, which must succeed.
    func output(_ words: String...) throws -> String {
        let result = CommandResult.run(words, program: "/usr/bin/env", files: path)
        try #require(result.exitCode == 0, "\(result.errors)")
        return result.output
    }

    /// Compares an export with a recorded one. Later versions may add keys.
    func expect(_ export: CommandResult, matches name: String) throws {
        let recorded = CommandResult(exitCode: 0, output: try text(name), errors: "").lines
        #expect(export.exitCode == 0, "\(export.errors)")
        #expect(recorded.count == 3 && export.lines.count == 3)
        func json(_ value: Any) throws -> String {
            String(decoding: try JSONSerialization.data(withJSONObject: [value], options: .sortedKeys), as: UTF8.self)
        }
        for (old, new) in zip(recorded, export.lines) {
            for (key, value) in old { #expect(try new[key].map(json) == json(value), "\(key)") }
        }
    }
}

@Suite(.waits)
struct ReleasedFormatTests {
    private static let releases = ["0.1.0-dev", "0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0"]
    /// The name that was recorded. A node with a keyring would otherwise listen on every interface.
    private static let flags = ["--name", "fixture", "--listen", "127.0.0.1:0"]

    @Test(
        .bothTiers,
        arguments: Tier.share(of: zip(["0.1.0-dev", "0.1.0", "0.1.0", "0.2.0", "0.5.0"], [6, 7, 8, 12, 13])))
    func `a ledger keeps its results, and its texts are found in every script`(name: String, schema: Int) throws {
        let release = try Release(name)
        let ledger = release.path + "/data/ledger.sqlite"
        if schema == 7 {
            // No binary of schema 7 was kept. Schema 8 added only this column, and checksums ignore it while it is null.
            _ = try release.output(
                "sqlite3", ledger, "ALTER TABLE batches DROP COLUMN reader; PRAGMA user_version = 7")
        }
        #expect(try release.output("sqlite3", ledger, "PRAGMA user_version") == "\(schema)\n")
        let node = try RunningNode(workers: 1, flags: Self.flags) { try release.restore(to: $0) }
        #expect(node.command("search", "petition").output.contains("[Petition]"))
        // It waits until the index has been rebuilt. With a page model, a bare `~` skips words that were read with certainty.
        let near = node.command("search", schema < 13 ? "petltian~" : "petltian~2")
        #expect(near.exitCode == 0 && near.output.contains("[Petition]"), "\(near.errors)")
        try release.expect(node.command("export", "--batch", "letters"), matches: "letters.jsonl")
        if schema > 6 {
            let batches = try #require(node.command("batches", "--json").json["batches"] as? [[String: Any]])
            #expect(batches.first { $0["name"] as? String == "better" }?["quality"] as? String == "better")
        }
        // The search index of schema 6 is of an older version and is rebuilt in the background.
        for (query, hit) in [("图书馆", "[图书馆]收藏了"), ("Strasse", "[Straße]"), ("introduced", "[in- troduced]")] {
            try node.wait("\(query) is found") { node.command("search", query).output.contains(hit) }
        }
        #expect(node.command("submit", release.path + "/scans/eng_hyphenated.png", "--batch", "new").exitCode == 0)
        #expect(node.command("wait", "--batch", "new").exitCode == 0)
    }

    @Test(.bothTiers, arguments: Tier.share(of: releases.reversed()))
    func `sink segments of version 1 are exported`(name: String) throws {
        let release = try Release(name)
        let export = CommandResult.run(["export", "--from", release.path + "/sink"], files: release.path)
        try release.expect(export, matches: "sunk.jsonl")
    }

    @Test(.bothTiers, arguments: Tier.share(of: releases.reversed()))
    func `a sink is resumed, and its documents are read`(name: String) throws {
        let release = try Release(name)
        let (sink, added) = (release.path + "/sink", release.path + "/added.pbm")
        try (Data("P4\n32 32\n".utf8) + Data(count: 128)).write(to: URL(fileURLWithPath: added))
        let node = try RunningNode()
        // The tests' default is `plain`, as it was for the earlier releases.
        let options = name == "0.5.0" ? ["--quality", "auto"] : []
        let submitted = node.command(["submit", added, "--batch", "sunk", "--sink", sink] + options)
        try #require(submitted.exitCode == 0, "\(submitted.errors)")
        try #require(node.command("wait", "--timeout", "300s").exitCode == 0, "\(node.log)")
        let shown = node.command(
            "show", Release.recordedPath + "/scans/eng_hyphenated.png", "--batch", "sunk", "--text")
        #expect(shown.output.contains("Petition"), "\(shown.errors)")
        let export = CommandResult.run(["export", "--from", sink], files: release.path)
        #expect(export.exitCode == 0 && export.lines.count == 4, "\(export.errors)")
    }

    @Test func `a format that a result without page models lacks is refused, with what it has`() throws {
        let release = try Release("0.4.0")
        let path = release.path + "/tree"
        let refused = CommandResult.run(
            ["export", "--from", release.path + "/sink", "--format", "hocr", "-o", path], files: release.path)
        #expect(refused.exitCode == 3)
        #expect(refused.errors.contains("the batch sunk has no hocr: its results have text"), "\(refused.errors)")
        #expect(access(path, F_OK) != 0 && access(path + ".partial", F_OK) != 0)
    }

    @Test func `the receipts of a sink tell a copied PDF from a changed one`() throws {
        let release = try Release("receipts")
        let (sink, added) = (release.path + "/sink", release.path + "/added.pbm")
        try (Data("P4\n32 32\n".utf8) + Data(count: 128)).write(to: URL(fileURLWithPath: added))
        let pdf = URL(fileURLWithPath: "\(sink)/sunk/pdf\(Release.recordedPath)/eng_simple.gif.pdf")
        let recorded: Data = try Data(contentsOf: pdf)
        try (Data("%".utf8) + recorded).write(to: pdf)
        let node = try RunningNode()
        try #require(
            node.command("submit", added, "--batch", "sunk", "--sink", sink, "--outputs", "pdf-layer").exitCode == 0)
        let refused = node.command("wait", "--timeout", "300s")
        #expect(refused.exitCode == 2 && (refused.output + refused.errors).contains("has lost PDFs (1)"))
        try recorded.write(to: pdf)
        #expect(node.command("wait", "--timeout", "300s").exitCode == 0, "\(node.log)")
    }

    @Test(.bothTiers, arguments: Tier.share(of: releases.reversed()))
    func `an export resumes from a state of version 1`(name: String) throws {
        let release = try Release(name)
        // A state is valid only until the machine restarts.
        _ = try release.output(
            "sh", "-c", #"sed -i "1s/BOOT/$(cat /proc/sys/kernel/random/boot_id)/" "$0""#,
            release.path + "/cut.partial.state")
        let node = try RunningNode(workers: 1, flags: Self.flags) { try release.restore("exporting", to: $0) }
        let export = ["export", "--batch", "many", "--format", "text", "-o"]
        let resumed = node.command(export + [release.path + "/cut"])
        #expect(resumed.exitCode == 0 && resumed.errors.contains("resumes after 1,025 jobs"), "\(resumed.errors)")
        #expect(node.command(export + [release.path + "/whole"]).exitCode == 0)
        let (cut, whole) = (release.path + "/cut", release.path + "/whole")
        #expect(try release.output("diff", "-r", "-x", "index.jsonl", "-x", "manifest.json", cut, whole).isEmpty)
        // The entries that the release wrote lack a later key, which also changes the checksum of the index.
        for (file, key) in [("/index.jsonl", "del(.reading)"), ("/manifest.json", "del(.files)")] {
            #expect(try release.output("jq", "-c", key, cut + file) == release.output("jq", "-c", key, whole + file))
        }
        #expect(try release.text("cut/2199.gif.txt").hasPrefix("Lighthouse\n"))
    }

    @Test(.bothTiers, arguments: Tier.share(of: releases.reversed()))
    func `a keyring and key files keep their keys`(name: String) throws {
        let release = try Release(name)
        func digests(_ list: CommandResult) -> [String] {
            (list.json["keys"] as? [[String: Any]] ?? []).compactMap { $0["digest"] as? String }
        }
        let recorded = digests(CommandResult(exitCode: 0, output: try release.text("keys.json"), errors: ""))
        try #require(recorded.count == 2)
        let cluster = try RunningCluster()
        let key = release.path + "/first.key"
        let old = try cluster.add("old", key: key, prepare: { try release.restore(to: $0) })
        #expect(digests(old.command("keys", "list", "--json")) == recorded)
        try cluster.add("new", key: key)
        try old.wait("a node joins with the key file") {
            RunningCluster.states(old) == ["old": "alive", "new": "alive"]
        }
    }

    @Test func `dashboard tokens still open the dashboard`() throws {
        let release = try Release("0.1.0")
        let port = try LoopbackPort.free()
        let node = try RunningNode(
            workers: 1, configuration: "[http]\ntoken_file = \"\(release.path)/data/http.tokens\"\n",
            flags: ["--http", "\(port)"])
        func status(_ token: Substring) throws -> String {
            try release.output(
                "curl", "--silent", "--noproxy", "*", "--output", "/dev/null", "--write-out", "%{http_code}",
                "--header", "Authorization: Bearer \(token)", "http://127.0.0.1:\(port)/api/overview")
        }
        let tokens = try release.text("data/http.tokens").split(separator: "\n").compactMap {
            $0.split(separator: " ").last
        }
        #expect(try tokens.map(status) == ["200", "200"], "\(node.log)")
        #expect(try status("wrong") == "401")
    }

    @Test func `run finds its earlier state, and neither recognizes nor writes anything again`() throws {
        // Test runs on one machine take turns at the fixed path.
        let lock = open("/tmp", O_RDONLY | O_CLOEXEC)
        try #require(lock >= 0 && flock(lock, LOCK_EX) == 0)
        defer { close(lock) }
        try? FileManager.default.removeItem(atPath: Release.recordedPath)
        try Self.runAgain(in: try Release("0.1.0", at: Release.recordedPath))
    }

    private static func runAgain(in release: Release) throws {
        let path = release.path
        let state = path + "/home/.local/state/ocr-cluster"
        let before = try FileManager.default.contentsOfDirectory(atPath: state)
        func results() throws -> [Substring] {
            try release.output(
                "sqlite3", "\(state)/\(try #require(before.first))/ledger.sqlite", "SELECT id, checksum FROM results"
            ).split(separator: "\n")
        }
        let recorded = try results()
        let run = CommandResult.run(
            [
                "run", path + "/scans/eng_hyphenated.png", path + "/scans/deu_directory.tif", "--to", path + "/text",
                "--workers", "1", "--json",
            ], environment: ["HOME": path + "/home", "XDG_STATE_HOME": "", "NODE_DATA_DIR": path + "/no-node"],
            files: path)
        #expect(run.exitCode == 0, "\(run.errors)")
        #expect(run.json["done"] as? Int == 2 && run.json["written"] as? Int == 0, "\(run.output)")
        #expect(try FileManager.default.contentsOfDirectory(atPath: state) == before)
        #expect(recorded.count == 2)
        #expect(try results() == recorded)
    }
}
