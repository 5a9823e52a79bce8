// The fast engine beside Tesseract's own functions: the same bytes for every page, and the library's own path wherever something is
// not as expected. In processes of their own, because the engine changes the library's code.

import ClusterModel
import Foundation
import OCR
import TestHarness
import Testing

@Suite("The fast engine", .serialized, .computes) struct FastEngineTests {
    /// What `compare-engine --json` prints.
    private struct Comparison: Decodable {
        let engine: String
        let pages: Int
        let different: Int
    }

    private static func run(_ program: String, _ arguments: [String], input: String = "") throws -> (Int32, Data) {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("engine-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let (list, output) = (folder.appendingPathComponent("in"), folder.appendingPathComponent("out"))
        try Data(input.utf8).write(to: list)
        try Data().write(to: output)
        let process = Process()
        process.executableURL = URL(filePath: Checkout.product(program))
        process.arguments = arguments
        process.standardInput = try FileHandle(forReadingFrom: list)
        process.standardOutput = try FileHandle(forWritingTo: output)
        process.standardError = FileHandle.nullDevice
        try process.runUntilExit()
        return (process.terminationStatus, try Data(contentsOf: output))
    }

    private static func compare(_ pages: [(path: String, language: String)], _ options: [String] = []) throws
        -> Comparison
    {
        let tessdata = try #require(Samples.tessdata)
        let list = pages.map { "\($0.path)\t\($0.language)\n" }.joined()
        let (_, output) = try run("compare-engine", ["--json", "--tessdata", tessdata] + options, input: list)
        return try JSONDecoder().decode(Comparison.self, from: output)
    }

    /// Pages of a corpus whose models are installed.
    private static func pages(of folder: URL) throws -> [(path: String, language: String, cpuSeconds: Double)] {
        let installed = ModelDirectory.installed(in: try #require(Samples.tessdata))
        return try Samples.manifest(folder).compactMap { row in
            guard let path = row["path"], let language = row["language"],
                Set(language.split(separator: "+").map(String.init)).isSubset(of: installed)
            else { return nil }
            return (folder.appendingPathComponent(path).path, language, Samples.cpuSeconds(row))
        }
    }

    /// The quickest page of each language, and then the next ones.
    private static func sample(of corpus: URL) throws -> [(path: String, language: String)] {
        var wanted: [(path: String, language: String)] = []
        var rest: [(path: String, language: String)] = []
        for page in try pages(of: corpus).sorted(by: { ($0.cpuSeconds, $0.path) < ($1.cpuSeconds, $1.path) }) {
            // The generated corpus has the languages of the slower pages, too.
            guard Tier.isLong || page.cpuSeconds <= 0.3 else { continue }
            let isNew = !wanted.contains { $0.language == page.language }
            if isNew { wanted.append((page.path, page.language)) } else { rest.append((page.path, page.language)) }
        }
        return wanted + rest.prefix(max(0, 10 - wanted.count))
    }

    @Test(
        "gives the same text, TSV, hOCR, ALTO, words and confidences as the library, in every language of the corpus",
        .systemTier, arguments: Tier.isLong ? Samples.corpora : [Samples.corpus])
    func languages(corpus: URL) throws {
        let wanted = try Self.sample(of: corpus)
        let found = try Self.compare(wanted)
        #expect(found.engine == "fast")
        #expect(found.pages >= wanted.count)
        #expect(found.different == 0)
    }

    @Test(
        "gives the same bytes for the rest of the corpus", .longTier,
        arguments: Samples.corpora)
    func whole(corpus: URL) throws {
        let compared: Set<String> = Set(try Self.sample(of: corpus).map(\.path))
        let rest = try Self.pages(of: corpus).filter { !compared.contains($0.path) }
        let found = try Self.compare(rest.map { ($0.path, $0.language) })
        #expect(found.engine == "fast")
        #expect(found.pages >= max(1, rest.count))
        #expect(found.different == 0)
    }

    @Test(
        "stays on for verified variables and for defaults",
        arguments: [
            ("variables", "", true), ("variables", "preserve_interword_spaces=1\ntessedit_char_whitelist=12", true),
            ("variables", "textord_heavy_nr=F\ntextord_min_linesize=1.250\ntextord_min_xheight=10", true),
            ("variables", "preserve_interword_spaces=0\ntextord_heavy_nr=1", false),
            ("variables", "textord_min_linesize=1.26", false), ("variables", "textord_min_xheight=11", false),
            ("variables", "chs_leading_punct=(", false), ("user_words", "a", false), ("user_patterns", "a", false),
        ])
    func variables(option: String, value: String, isVerified: Bool) throws {
        #expect(FastEngine.isVerified(with: try Profile.standard.applying([option: value])) == isVerified)
    }

    @Test("has functions that do what the library's do, on random input and on a page's results")
    func functions() throws {
        let image = Samples.root.appendingPathComponent("Samples/eng_letter.png").path
        let rounds = Tier.isLong ? "3000" : "5"
        let (status, output) = try Self.run("engine-probes", [rounds, "1", "eng", image])
        let lines = String(decoding: output, as: UTF8.self).split(separator: "\n")
        #expect(lines.count == 26)
        #expect(lines.filter { !$0.hasSuffix(" 0") } == [])
        #expect(status == 0)
    }

    /// What `engine-faults` prints: the engine's state, and its result.
    private static func lines(_ fault: String) throws -> (first: String, rest: String) {
        let image = Samples.root.appendingPathComponent("Samples/eng_letter.png").path
        let (status, output) = try run("engine-faults", [fault, try #require(Samples.tessdata), "eng", image])
        try #require(status == 0)
        let text = String(decoding: output, as: UTF8.self)
        let end = try #require(text.firstIndex(of: "\n"))
        return (String(text[..<end]), String(text[end...]))
    }

    private static let faultless: Result<(first: String, rest: String), any Error> = Result { try lines("none") }

    @Test(
        "leaves a library that is not as expected to itself, says why, and the text is right",
        arguments: [
            ("version", "libtesseract 5.9.9 is not known"),
            ("symbol", "the library has no _ZN9tesseract10no_such_nameE"),
            ("member", "fast, networks by the library"), ("result", "results differ from the library's"),
        ])
    func faults(fault: String, reason: String) throws {
        let (well, faulty) = (try Self.faultless.get(), try Self.lines(fault))
        #expect(well.first == "fast")
        #expect(faulty.first == reason)
        #expect(faulty.rest == well.rest)
        #expect(faulty.rest.contains("\t"))
    }
}
