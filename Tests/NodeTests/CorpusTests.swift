import ClusterModel
import Foundation
import TestHarness
import Testing

/// Rows of a manifest by column. The corpora's manifests quote with double quotes only.
private func manifest(_ path: String) throws -> [[String: String]] {
    let text = try String(contentsOfFile: path + "/manifest.csv", encoding: .utf8)
    var rows: [[String]] = [[""]]
    var isQuoted = false
    for character in text {
        if character == "\"" {
            isQuoted.toggle()
        } else if character == ",", !isQuoted {
            rows[rows.count - 1].append("")
        } else if character.isNewline, !isQuoted {
            rows.append([""])
        } else {
            rows[rows.count - 1][rows[rows.count - 1].count - 1].append(character)
        }
    }
    let header = rows.removeFirst()
    return rows.filter { $0.count == header.count }.map { Dictionary(uniqueKeysWithValues: zip(header, $0)) }
}

@Suite(.waits)
struct CorpusTests {
    /// Pages of the corpus with their languages: all with OCR_LONG, else those that take little time.
    private static func pages() throws -> [(path: String, language: String)] {
        try TestPaths.corpora("corpus", "OCR_CORPUS").flatMap { corpus in
            // Generated pages are all quick and state no time.
            try manifest(corpus).filter { Tier.isLong || (Double($0["cpu_seconds"] ?? "0") ?? 99) <= 0.4 }
                .map { (path: "\(corpus)/\($0["path"] ?? "")", language: $0["language"] ?? "") }
        }
    }

    /// What a plain loop over the C API makes of them, by path; the same for all numbers of slots.
    private static let plainTexts = Result {
        let pages = try CorpusTests.pages()
        let output = NSTemporaryDirectory() + "plain-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: output, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: output) }
        let loop = Process()
        loop.executableURL = URL(fileURLWithPath: TestPaths.binary).deletingLastPathComponent()
            .appendingPathComponent("bare-loop")
        loop.arguments = ["--tessdata", "/usr/share/tesseract-ocr/5/tessdata", "--jobs", "2", "--output", output]
        let input = output + "/in"
        try pages.map { "\($0.language)\t\($0.path)\n" }.joined().write(
            toFile: input, atomically: true, encoding: .utf8)
        loop.standardInput = FileHandle(forReadingAtPath: input)
        loop.standardOutput = FileHandle.nullDevice
        try loop.runUntilExit()
        try #require(loop.terminationStatus == 0)
        return try Dictionary(
            uniqueKeysWithValues: pages.enumerated().map { index, page in
                (page.path, try String(contentsOfFile: "\(output)/\(index).txt", encoding: .utf8))
            })
    }

    @Test(.longTier, arguments: [1, 4])
    func `the node's text is that of the plain loop, whatever the order and the number of slots`(slots: Int) throws {
        let pages = try Self.pages()
        #expect(pages.count > 20)
        let node = try RunningNode(workers: slots)
        var random = SeededGenerator(seed: UInt64(slots))
        let lines = pages.shuffled(using: &random).map { "\($0.path),\($0.language)" }
        try (["source,language"] + lines).joined(separator: "\n").write(
            toFile: node.directory + "/manifest.csv", atomically: true, encoding: .utf8)
        #expect(node.command("submit", "--manifest", node.directory + "/manifest.csv", "--batch", "c").exitCode == 0)
        #expect(node.command("wait", "--batch", "c").exitCode == 0)
        var texts: [String: String] = [:]
        for row in node.rows("c") { texts[row["source"] as? String ?? ""] = row["text"] as? String }
        #expect(texts.count == pages.count)
        let plain = try Self.plainTexts.get()
        for page in pages { #expect(texts[page.path] == plain[page.path], "\(page.path)") }
    }

    @Test(.systemTier, arguments: TestPaths.corpora("hostile", "OCR_CORPUS_BAD").suffix(Tier.isLong ? 2 : 1))
    func `every hostile file ends as its manifest says, and the node goes on`(corpus: String) throws {
        let expected = try manifest(corpus)
        let node = try RunningNode(configuration: "[limits]\npage_timeout = \"20s\"\n[work]\nmax_attempts = 1\n")
        let submitted = node.command("submit", corpus + "/files", "--batch", "bad", "--json")
        #expect(submitted.exitCode == 0)
        let good = TestPaths.repository + "/Tests/Fixtures/images/deu_sign.png"
        #expect(node.command("submit", good, "--batch", "good", "--language", "deu").exitCode == 0)
        #expect(node.command("wait", "--batch", "good").exitCode == 0)
        #expect(node.command("wait", "--batch", "bad").exitCode == 1)
        var rows: [String: [String: Any]] = [:]
        for row in node.rows("bad") { rows[row["source"] as? String ?? ""] = row }
        #expect(rows.count == expected.count)
        for entry in expected {
            let path = entry["path"] ?? ""
            let row = try #require(rows["\(corpus)/\(path)"], "\(path)")
            let outcome = row["outcome"] as? String
            switch entry["expected"] {
            case "ok": #expect(outcome == "done", "\(path): \(row["reason"] ?? "")")
            // Tesseract cannot read it; a node can, whatever its name.
            case "error" where path.contains("pdf-named"): #expect(outcome == "done", "\(path)")
            case "error": #expect(outcome == "failed", "\(path)")
            default: #expect(outcome == "done" || outcome == "failed", "\(path)")
            }
            if outcome == "failed" { #expect((row["reason"] as? String)?.isEmpty == false, "\(path)") }
        }
        let health = node.status()["nodes"] as? [[String: Any]]
        #expect(health?.first?["state"] as? String == "alive")
    }
}
