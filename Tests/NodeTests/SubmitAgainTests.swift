// The same submission again, and what people type for languages and names.

import ClusterModel
import Foundation
@testable import NodeEngine
@testable import NodeServices
import TestHarness
import Testing

@Suite(.waits)
struct SubmitAgainTests {
    private func folder(_ node: RunningNode, _ names: [String]) throws -> String {
        let folder = node.directory + "/scans"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        for name in names {
            try FileManager.default.copyItem(
                atPath: TestPaths.repository + "/Tests/Fixtures/images/deu_sign.png", toPath: folder + "/" + name)
        }
        return folder
    }

    @Test func `a folder that is submitted again without a batch finds its earlier one, also after a restart`() throws {
        let node = try RunningNode()
        #expect(node.command("pause").exitCode == 0)
        let scans = try folder(node, ["1.png", "2.png"])
        let first = node.command("submit", scans, "--json").json
        let batch = try #require(first["batch"] as? String)
        #expect(first["new"] as? Int == 2)
        func again(_ words: String...) -> (batch: String?, new: Int?, known: Int?) {
            let json = node.command(["submit", scans, "--json"] + words).json
            return (json["batch"] as? String, json["new"] as? Int, json["known"] as? Int)
        }
        #expect(again() == (batch, 0, 2))
        #expect(again("--dry-run") == (batch, 0, 2))
        #expect(again("--psm", "3") == (batch, 0, 2))
        #expect(node.end(SIGTERM) == 0)
        try node.start()
        _ = try folder(node, ["3.png"])
        #expect(again() == (batch, 1, 2))

        // Other options are another wish; without them, the latest is meant.
        let other = again("--psm", "6")
        #expect(other.batch != batch && other.new == 3)
        #expect(again("--psm", "6") == (other.batch, 0, 3))
        let german = again("-l", "de")
        #expect(german.batch != batch && german.new == 3)
        #expect(again("--language", "German") == (german.batch, 0, 3))

        // What comes by standard input is new each time.
        let list = scans + "/1.png\n"
        let named = (0..<2).map { _ in node.command("submit", "-", "--json", input: list).json["batch"] as? String }
        #expect(Set(named + [batch]).count == 3)
        #expect(node.command("batch", "rm", batch, "--yes").exitCode == 0)
        let resubmitted = node.command("submit", scans, "--json", "--psm", "4").json
        #expect(resubmitted["new"] as? Int == 3 && resubmitted["batch"] as? String != batch)
    }

    @Test func `a document on standard input is refused, and leaves no batch`() throws {
        let node = try SharedNode.idle
        let refused = node.command("submit", "-", "--batch", "x", input: "%PDF-1.7\n")
        #expect(refused.exitCode == 1 && refused.errors.contains("not a list of names"), "\(refused.errors)")
        #expect(node.command("status", "--batch", "x").errors.contains("there is no batch x"))
    }

    @Test func `a source that is named and missing ends the command with 1, and other files are counted`() throws {
        let node = try RunningNode()
        #expect(node.command("pause").exitCode == 0)
        let scans = try folder(node, ["1.png"])
        for number in 1...5 { try Data().write(to: URL(filePath: "\(scans)/\(number).xml")) }
        try Data().write(to: URL(filePath: "\(scans)/._1.png"))
        let missing = node.command("submit", scans + "/1.png", scans + "/no.png", "--batch", "m")
        #expect(missing.exitCode == 1)
        #expect(missing.output.hasPrefix("batch m: 1 submitted"))
        #expect(missing.errors.contains("/no.png: does not exist"))
        let all = node.command("submit", scans, "--batch", "m")
        #expect(all.exitCode == 0)
        #expect(all.errors.contains("skipped 5 files, each not an image: 5 *.xml\n"))
        #expect(all.errors.contains("/._1.png: a macOS, Windows or NAS"))
        #expect(all.output.contains("1 already submitted, 6 skipped"))
    }

    @Test func `batches have the names that people give them, and each text says of which it is`() throws {
        let node = try RunningNode()
        let scans = try folder(node, ["1.png"])
        let name = "Briefe 1914 – Köln"
        // With the dots of the o apart, as a Mac's file names have them.
        for written in [name, name.decomposedStringWithCanonicalMapping] {
            #expect(node.command("submit", scans, "--batch", written, "-l", "deu").exitCode == 0)
        }
        #expect(node.command("submit", scans, "--batch", "книги", "-l", "deu").exitCode == 0)
        #expect(node.command("wait", "--batch", name).exitCode == 0 && node.command("wait").exitCode == 0)
        let batches = try #require(node.command("batches", "--json").json["batches"] as? [[String: Any]])
        #expect(Set(batches.compactMap { $0["name"] as? String }) == [name, "книги"])
        #expect(node.rows(name).count == 1)
        let shown = node.command("show", scans + "/1.png", "--text")
        #expect(shown.output == "Mühlenstraße\n\u{0C}Mühlenstraße\n")
        #expect(shown.errors.contains("batch \(name):\n") && shown.errors.contains("batch книги:\n"))
        for bad in [
            "a/b", " a", "a ", "a  b", "a\nb", "a\u{202E}b", "-a", ".a", "a\u{A0}b",
        ] {
            #expect(node.command("submit", scans, "--batch=" + bad).exitCode == 3, "\(bad)")
        }
    }

    @Test func `languages are read as people write them, or the right name is asked for`() throws {
        let node = try RunningNode()
        #expect(node.command("pause").exitCode == 0)
        let scans = try folder(node, ["1.png"])
        for (word, language) in [
            ("de", "deu"), ("ENG", "eng"), ("Deutsch, en", "deu+eng"), ("ger", "deu"), ("auto", "auto"),
        ] {
            #expect(node.command("submit", scans, "--batch", language, "--language", word).exitCode == 0, "\(word)")
            let jobs = node.command("jobs", "--batch", language, "--json").lines
            #expect(jobs.map { $0["language"] as? String } == [language], "\(word)")
        }
        let unknown = node.command("submit", scans, "--batch", "x", "--language", "Elbisch")
        #expect(unknown.exitCode == 3)
        #expect(unknown.errors.contains("installed: ") && !unknown.errors.contains("tesseract-ocr-elbisch"))
    }

    @Test func `words for languages lead to their models`() {
        let installed = ["chi_sim", "deu", "eng", "Fraktur"]
        for (word, models) in [
            ("de", ["deu"]), ("de-AT", ["deu"]), ("ger", ["deu"]), ("German", ["deu"]), ("allemand", ["deu"]),
            ("français", ["fra"]), ("francais", ["fra"]), ("русский", ["rus"]), ("fraktur", ["Fraktur"]),
            ("zh", ["chi_sim", "chi_tra"]), ("zh-TW", ["chi_tra"]), ("zh-CN", ["chi_sim"]), ("no", ["nor"]),
            ("xyzzy", []), ("jpn_vert", ["jpn_vert"]), ("chi_tra", ["chi_tra"]), ("deu_AT", ["deu"]),
            ("zho_Hant", ["chi_tra"]),
        ] {
            #expect(LanguageWords.models(for: word, installed: installed) == models, "\(word)")
        }
        #expect(LanguageWords.specification("auto+de+Fraktur", installed: installed) == "auto+deu+Fraktur")
        #expect(LanguageWords.specification("deu+eng", installed: installed) == nil)
        // A model of somebody's own goes by its name.
        #expect(LanguageWords.specification("de", installed: installed + ["de"]) == nil)
        #expect(LanguageSpecification.written("deu, eng") == "deu+eng")
        #expect(LanguageSpecification.written("../x") == nil)
        #expect(LanguageSpecification.written("français;한국어") == "français+한국어")
    }

    @Test func `a node that cannot start in the background says why`() throws {
        let node = try SharedNode.idle
        let second = node.command("start", "--detach", "--listen", "127.0.0.1:0")
        #expect(second.exitCode == 3)
        #expect(second.errors.contains("\(node.processID)"), "\(second.errors)")
    }
}
