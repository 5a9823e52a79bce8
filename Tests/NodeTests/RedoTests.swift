// `node redo` with real nodes and models: a second pass improves low-confidence results, and nothing else.

import Foundation
import TestHarness
import Testing

/// Two sets of models for English: the ordinary ones, and Hebrew ones under their name, which read English badly.
private struct ModelSets {
    let good: String
    let bad: String

    /// - Parameter directory: where to put them; copies, since a worker may read nothing else.
    init(in directory: String) throws {
        let files = FileManager.default
        let models = try #require(TestPaths.models)
        good = directory + "/good"
        bad = directory + "/bad"
        for (location, model) in [(good, "eng"), (bad, "heb")] {
            try files.createDirectory(atPath: location, withIntermediateDirectories: true)
            try files.copyItem(atPath: "\(models)/\(model).traineddata", toPath: location + "/eng.traineddata")
        }
        // A second language, which both have.
        try files.copyItem(atPath: models + "/deu.traineddata", toPath: bad + "/deu.traineddata")
    }

    func configuration(fast: String, best: String?) -> String {
        "[ocr]\ntessdata = \"\(fast)\"\n" + (best.map { "tessdata_best = \"\($0)\"\n" } ?? "")
    }
}

@Suite(.waits)
struct RedoTests {
    private static let samples = TestPaths.repository + "/Samples"
    private static let image = samples + "/eng_notice.webp"
    private let directory = NSTemporaryDirectory() + "redo-" + String(UInt64.random(in: 0 ..< .max), radix: 36)

    private func confidence(_ node: RunningNode, _ batch: String = "letters") throws -> Double {
        try #require(node.rows(batch).first?["confidence"] as? Double)
    }

    private func text(_ node: RunningNode) -> String { node.rows("letters").first?["text"] as? String ?? "" }

    @Test func `better models replace a low-confidence result, and doing it again adds nothing`() throws {
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let sets = try ModelSets(in: directory)
        let node = try RunningNode(configuration: sets.configuration(fast: sets.bad, best: sets.good))
        let blank = Self.samples + "/zxx_blank.tif"
        #expect(node.command("submit", Self.image, blank, "--batch", "letters", "--language", "eng").exitCode == 0)
        #expect(node.command("wait", "--batch", "letters").exitCode == 0)
        let lowConfidence = text(node)
        let preview = node.command("redo", "--batch", "letters", "--below-confidence", "99", "--dry-run", "--json")
        #expect(preview.json["redone"] as? Int == 1, "\(preview.output) \(preview.errors)")
        #expect(node.command("batches", "--json").output.contains("letters.redo") == false, "nothing was changed")

        let before = try confidence(node)
        let redo = node.command("redo", "--batch", "letters", "--below-confidence", "99", "--model", "best")
        #expect(redo.exitCode == 0 && redo.output.contains("1 to recognise again"), "\(redo.output) \(redo.errors)")
        #expect(redo.errors.contains("node wait --batch letters"))
        #expect(node.command("wait", "--batch", "letters").exitCode == 0)
        #expect(try confidence(node) > before && text(node) != lowConfidence)
        #expect(node.rows("letters").count == 2, "a batch has its own jobs, and not those of the second pass")
        let shown = node.command("show", Self.image, "--batch", "letters", "--json").json
        #expect(shown["second_batch"] as? String == "letters.redo-best" && shown["outcome"] as? String == "done")

        let again = node.command("redo", "--batch", "letters", "--below-confidence", "99.9", "--json").json
        let pass = try #require((again["batches"] as? [[String: Any]])?.first)
        #expect(again["redone"] as? Int == 0 && pass["known"] as? Int == pass["found"] as? Int)
        let batches = try #require(node.command("batches", "--json").json["batches"] as? [[String: Any]])
        let second = try #require(batches.first { $0["name"] as? String == "letters.redo-best" })
        #expect(second["improves"] as? String == "letters" && second["models"] as? String == "best")
        #expect(node.command("redo", "--batch", "letters.redo-best", "--below-confidence", "60").exitCode == 3)

        let removal = node.command("batch", "rm", "letters", "--yes", "--json").json
        #expect(removal["removed"] as? Int == 3)
        #expect((node.command("batches", "--json").json["batches"] as? [Any])?.isEmpty == true)
    }

    @Test func `worse models change nothing`() throws {
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let sets = try ModelSets(in: directory)
        let node = try RunningNode(configuration: sets.configuration(fast: sets.good, best: sets.bad))
        #expect(node.command("submit", Self.image, "--batch", "letters", "--language", "eng").exitCode == 0)
        #expect(node.command("wait").exitCode == 0)
        let first = node.rows("letters").first?["models"] as? String
        let before = text(node)
        #expect(node.command("redo", "--below-confidence", "100").exitCode == 0)
        #expect(node.command("wait").exitCode == 0)
        #expect(text(node) == before && node.rows("letters").first?["models"] as? String == first)
        #expect(
            node.rows("letters.redo-best").first?["models"] as? String != first, "it was recognised with the others")
        let shown = node.command("show", Self.image, "--batch", "letters", "--json").json
        #expect(shown["second_batch"] is NSNull)
    }

    @Test func `another language betters what had the wrong one, and its name goes with the text`() throws {
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let node = try RunningNode()
        let german = TestPaths.repository + "/Tests/Fixtures/images/deu_sign.png"
        #expect(node.command("submit", german, "--batch", "letters", "--language", "heb").exitCode == 0)
        #expect(node.command("wait").exitCode == 0)
        let before = try confidence(node)
        let turned = node.command("redo", "--below-confidence", "99", "--rotate-pages", "--dry-run")
        #expect(turned.output.contains("letters.redo-turned"), "\(turned.output) \(turned.errors)")
        #expect(node.command("redo", "--below-confidence", "99", "--language", "deu").exitCode == 0)
        #expect(node.command("wait").exitCode == 0)
        #expect(try confidence(node) > before)
        #expect(node.rows("letters").first?["language"] as? String == "deu")
        let same = node.command("redo", "--below-confidence", "99.9", "--language", "deu", "--json").json
        let pass = try #require((same["batches"] as? [[String: Any]])?.first)
        #expect(pass["same"] as? Int == pass["found"] as? Int, "it is recognised in that language already")
    }

    @Test func `what cannot be done again says why`() throws {
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let sets = try ModelSets(in: directory)
        let node = try RunningNode(configuration: sets.configuration(fast: sets.good, best: nil))
        let submitted = node.command("submit", Self.image, "--batch", "letters", "--language", "eng", "--model", "best")
        #expect(submitted.exitCode == 3 && submitted.errors.contains("no tessdata_best models"))
        #expect(node.command("submit", Self.image, "--batch", "letters", "--language", "eng").exitCode == 0)
        let redo = node.command("redo", "--batch", "letters", "--below-confidence", "60", "--model", "best")
        #expect(redo.exitCode == 3 && redo.errors.contains("[ocr] tessdata_best"), "\(redo.errors)")
        let language = node.command("redo", "--below-confidence", "60", "--language", "fra")
        #expect(language.exitCode == 3 && language.errors.contains("'fra'"), "\(language.errors)")
        #expect(node.command("redo", "--batch", "nothing", "--below-confidence", "60").exitCode == 1)
        for words in [[], ["--below-confidence", "0"], ["--below-confidence", "101"]] {
            #expect(node.command(["redo"] + words).exitCode == 64)
        }
        #expect(node.command("redo", "--below-confidence", "60", "--model", "finest").exitCode == 64)
    }

    @Test(.systemTier)
    func `a cluster betters results wherever they are, from a file that one node has`() throws {
        defer { try? FileManager.default.removeItem(atPath: directory) }
        let sets = try ModelSets(in: directory)
        let cluster = try RunningCluster()
        let settings = sets.configuration(fast: sets.bad, best: sets.good) + "[cluster]\nreplicas = 1\n"
        for name in ["a", "b", "c"] { try cluster.add(name, configuration: settings) }
        let (a, c) = (cluster.nodes[0], cluster.nodes[2])
        for node in cluster.nodes {
            try node.wait("all are alive") {
                RunningCluster.states(node).values.filter { $0 == "alive" }.count == 3
            }
        }
        let folder = directory + "/scans"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        for number in 0..<6 {
            // Different bytes: none gets the result of another.
            var bytes = try Data(contentsOf: URL(fileURLWithPath: Self.samples + "/eng_letter.png"))
            bytes.append(UInt8(number))
            try bytes.write(to: URL(fileURLWithPath: folder + "/\(number).png"))
        }
        #expect(a.command("submit", folder, "--batch", "letters", "--language", "eng").exitCode == 0)
        #expect(c.command("wait", "--batch", "letters").exitCode == 0)
        let before = a.rows("letters").compactMap { $0["confidence"] as? Double }
        let redo = c.command("redo", "--batch", "letters", "--below-confidence", "99", "--json")
        #expect(redo.json["redone"] as? Int == 6, "\(redo.output) \(redo.errors)")
        #expect(a.command("wait", "--batch", "letters").exitCode == 0)
        let after = a.rows("letters").compactMap { $0["confidence"] as? Double }
        #expect(after.count == 6 && zip(before, after).allSatisfy(<), "\(before) \(after)")
    }
}
