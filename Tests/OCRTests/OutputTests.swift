import ClusterModel
import Foundation
import OCR
import Synchronization
import TestHarness
import Testing

/// What a profile asks for besides the text says the same as the text.
@Suite("Outputs", .serialized, .computes)
struct OutputTests {
    private let pooled: PooledRecogniser
    private var recogniser: Recogniser { pooled.recogniser }

    init() throws { pooled = try PooledRecogniser() }

    private static let all = Profile(outputs: Profile.Output.allCases)

    /// Scans: grey, colour, two-valued, several pages, right to left, without spaces between words, without text.
    static let scans: [(path: String, language: String)] = {
        let samples = Samples.root.appendingPathComponent("Samples").path
        var scans = [
            ("\(samples)/eng_letter.png", "eng"), ("\(samples)/eng_two_pages.tif", "eng"),
            ("\(samples)/deu_directory.tif", "deu"), ("\(samples)/zxx_blank.tif", "eng"),
            ("\(samples)/eng_notice.webp", "eng"),
        ]
        scans += ["ara", "heb", "jpn"].map { ("\(Samples.corpus.path)/images/\($0)_library.png", $0) }
        if Tier.isLong, let corpus = Samples.realCorpus?.appendingPathComponent("images").path {
            scans += [
                ("\(corpus)/heb_typo_scan.jpg", "heb"),
                ("\(corpus)/deu_bebel_multipage_g4.tif", "deu"), ("\(corpus)/ara_arabic_1bit.png", "ara"),
                ("\(corpus)/lat_cat_035.jpg", "lat"), ("\(corpus)/eng_tyger.jpg", "eng"),
            ]
        }
        let installed = ModelDirectory.installed(in: Samples.tessdata ?? "")
        return scans.filter { installed.contains($0.1) }
    }()

    /// Each scan with all outputs, recognised once: several tests look at them.
    private static let recognised = scans.indices.map { _ in Recognised() }

    private final class Recognised: Sendable { let value = Mutex<Recognition?>(nil) }

    /// What the recogniser makes of a scan when everything is asked for.
    static func recognition(of index: Int, by recogniser: Recogniser) throws -> Recognition {
        try recognised[index].value.withLock { known in
            if let known { return known }
            let data = try Data(contentsOf: URL(fileURLWithPath: scans[index].path))
            let made = try recognise(recogniser, data, language: scans[index].language, profile: all).get()
            known = made
            return made
        }
    }

    static func packed(_ text: some StringProtocol) -> String {
        text.precomposedStringWithCanonicalMapping.filter { !$0.isWhitespace }
    }

    private func bodies(_ data: Data, language: String, pages: PageRange = .all) throws -> (
        recognition: Recognition, bodies: [Profile.Output: String]
    ) {
        try bodies(recognise(recogniser, data, language: language, profile: Self.all, pages: pages).get())
    }

    private func bodies(_ recognition: Recognition) throws -> (
        recognition: Recognition, bodies: [Profile.Output: String]
    ) {
        #expect(recognition.outputs.map(\.kind) == [.hocr, .alto, .tsv, .words, .pdf, .pdfLayer])
        let texts = recognition.outputs.filter { $0.kind != .pdf }.map { output in
            (output.kind, String(validating: output.bytes, as: UTF8.self) ?? "not UTF-8")
        }
        return (recognition, Dictionary(uniqueKeysWithValues: texts))
    }

    @Test("of each kind have the words of the text, in its order, page by page", arguments: scans.indices)
    func texts(index: Int) throws {
        let (path, language) = Self.scans[index]
        let data = try Data(contentsOf: URL(fileURLWithPath: path))
        let plain = try recognise(recogniser, data, language: language).get()
        #expect(plain.outputs.isEmpty)
        let (recognition, bodies) = try bodies(Self.recognition(of: index, by: recogniser))
        #expect(recognition.pages == plain.pages, "asking for outputs changes the text of \(path)")
        let expected = recognition.pages.map { Self.packed($0.text) }
        let file = OutputReader(bodies)
        #expect(try file.hocrPages().map { Self.packed($0.joined()) } == expected, "hOCR of \(path)")
        #expect(try file.altoPages().map { Self.packed($0.joined()) } == expected, "ALTO of \(path)")
        #expect(file.tsvPages().map { Self.packed($0.joined()) } == expected, "TSV of \(path)")
        let words = try file.wordPages()
        #expect(words.map { Self.packed($0.map(\.text).joined()) } == expected, "words of \(path)")
        #expect(words.map(\.count) == recognition.pages.map(\.wordCount))
    }

    @Test("are numbered as in the whole file, with ids that occur once")
    func numbers() throws {
        let file = try Data(contentsOf: Samples.root.appendingPathComponent("Samples/eng_two_pages.tif"))
        let whole = try bodies(file, language: "eng").bodies
        let second = try bodies(file, language: "eng", pages: .pages(first: 2, last: 2)).bodies
        for kind in [Profile.Output.hocr, .alto, .tsv, .words] {
            let all = try #require(whole[kind])
            let part = try #require(second[kind])
            #expect(all.hasSuffix(part), "\(kind) of page 2 differs where page 1 is not asked for")
            #expect(all.utf8.count > part.utf8.count)
        }
        let hocr = try #require(whole[.hocr])
        let alto = try #require(whole[.alto])
        #expect(hocr.contains("id='page_1'") && hocr.contains("ppageno 0;"))
        #expect(hocr.contains("id='page_2'") && hocr.contains("ppageno 1;"))
        #expect(alto.contains(#"PHYSICAL_IMG_NR="1" ID="page_1""#))
        #expect(alto.contains(#"PHYSICAL_IMG_NR="2" ID="page_2""#))
        for (text, pattern) in [(hocr, #/ id='([^']*)'/#), (alto, #/ ID="([^"]*)"/#)] {
            let ids = text.matches(of: pattern).map(\.1)
            #expect(ids.count > 20)
            #expect(Set(ids).count == ids.count)
        }
        let numbers = Set(try #require(whole[.tsv]).split(separator: "\n").map { $0.split(separator: "\t")[1] })
        #expect(numbers == ["1", "2"])
    }

    @Test("keep the number of each page behind one that cannot be read")
    func unreadPage() throws {
        let good = TIFFBuilder.Page(width: 200, height: 200, samples: [UInt8](repeating: 255, count: 40_000))
        var bad = good
        bad.samples = [1]
        // So high that the bytes of the next page fill next to none of its rows.
        (bad.samplesPerPixel, bad.height) = (3, 5_000)
        let (recognition, bodies) = try bodies(Data(TIFFBuilder().file([good, bad, good])), language: "eng")
        #expect(recognition.pages.map(\.notes.isUnread) == [false, true, false])
        #expect(bodies[.hocr]?.matches(of: #/id='page_(\d)'/#).map(\.1) == ["1", "2", "3"])
        #expect(bodies[.alto]?.matches(of: #/ID="page_(\d)"/#).map(\.1) == ["1", "2", "3"])
        #expect(try OutputReader(bodies).wordPages().count == 3)
        let document = try #require(recognition.outputs.first { $0.kind == .pdf }).bytes
        let again = try recognise(recogniser, Data(document)).get()
        #expect(again.pages.count == 3 && again.pages.allSatisfy(\.isEmpty))
    }

    @Test("of words have boxes inside of the page, confidences, lines and blocks that rise")
    func words() throws {
        let data = try Data(contentsOf: Samples.root.appendingPathComponent("Samples/eng_notice.webp"))
        let (recognition, bodies) = try bodies(data, language: "eng")
        let page = try #require(recognition.pages.first)
        let words = try #require(try OutputReader(bodies).wordPages().first)
        #expect(words.count > 10)
        for word in words {
            #expect(word.box.count == 4)
            #expect(0 <= word.box[0] && word.box[0] < word.box[2] && word.box[2] <= page.width)
            #expect(0 <= word.box[1] && word.box[1] < word.box[3] && word.box[3] <= page.height)
            #expect((0...100).contains(word.confidence))
        }
        let mean = words.map(\.confidence).reduce(0, +) / Double(words.count)
        #expect(abs(mean - Double(try #require(page.confidence))) < 0.01)
        for (before, after) in zip(words, words.dropFirst()) {
            #expect([0, 1].contains(after.line - before.line))
            #expect([0, 1].contains(after.block - before.block))
        }
        #expect(words.first?.line == 1)
        #expect(words.first?.block == 1)
    }

    @Test("of an empty page are an empty page")
    func blank() throws {
        let bodies = try bodies(try Samples.fixture("zxx_blank.tif"), language: "eng").bodies
        let file = OutputReader(bodies)
        #expect(try file.hocrPages() == [[]])
        #expect(try file.altoPages() == [[]])
        #expect(file.tsvPages() == [[]])
        #expect(bodies[.tsv]?.split(separator: "\n").count == 1)
        #expect(bodies[.words] == "[]\n")
    }

    @Test("are the same bytes whenever they are made")
    func determinism() throws {
        let data = try Data(contentsOf: Samples.root.appendingPathComponent("Samples/eng_two_pages.tif"))
        let first = try recognise(recogniser, data, profile: Self.all).get()
        // Another engine, other jobs before; a PDF has room for the second in which it was written.
        let other = Recogniser(tessdata: recogniser.tessdata)
        _ = try recognise(other, try Samples.fixture("eng_simple_rot90.jpg"), profile: Self.all).get()
        #expect(try recognise(other, data, profile: Self.all).get() == first)
        let pdf = String(decoding: try #require(first.outputs.first { $0.kind == .pdf }).bytes, as: UTF8.self)
        #expect(pdf.hasPrefix("%PDF-") && !pdf.contains("CreationDate"))
    }

    @Test("are those that are wanted, each once, in one order")
    func choice() throws {
        let image = try Samples.fixture("eng_simple.gif")
        let profile = Profile(outputs: [.tsv, .text, .hocr, .tsv])
        #expect(try recognise(recogniser, image, profile: profile).get().outputs.map(\.kind) == [.hocr, .tsv])
        #expect(try recognise(recogniser, image, profile: Profile(outputs: [])).get().outputs.isEmpty)
    }

    @Test("as PDF need nothing from the model directory but the model")
    func missingFont() throws {
        let directory = NSTemporaryDirectory() + "tessdata-" + String(UInt64.random(in: 0 ..< .max), radix: 36)
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: directory) }
        try FileManager.default.createSymbolicLink(
            atPath: directory + "/eng.traineddata",
            withDestinationPath: recogniser.tessdata + "/eng.traineddata")
        let recogniser = Recogniser(tessdata: directory)
        let image = try Samples.fixture("eng_simple.gif")
        let result = try recognise(recogniser, image, profile: Profile(outputs: [.pdf])).get()
        #expect(result.outputs.first?.bytes.starts(with: "%PDF-".utf8) == true)
    }
}
