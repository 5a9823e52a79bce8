import CTesseract
import ClusterModel
import Foundation
import PageFormats
import PageModel
import TestHarness
import Testing

@testable import OCR

/// Further recognition passes over a page, as selected by `Profile.quality` and `Profile.shrinks`.
@Suite("A page that may get further recognition passes", .serialized, .computes)
struct RecognitionPassTests {
    private let pooled: PooledRecogniser
    private var recogniser: Recogniser { pooled.recogniser }

    init() throws {
        pooled = try PooledRecogniser()
        try #require(ModelDirectory.hasOrientationModel(in: recogniser.tessdata), "install tesseract-ocr-osd")
    }

    private static let all: [Profile.Output] = [.text, .hocr, .alto, .tsv, .words, .pdf]

    private func recognition(
        _ file: Data, language: String = "eng", _ change: (inout Profile) -> Void
    ) throws -> (recognition: Recognition, page: PageResult) {
        var profile = Profile(outputs: Self.all)
        change(&profile)
        let recognition = try recognise(recogniser, file, language: language, profile: profile).get()
        return (recognition, try #require(recognition.pages.first))
    }

    private func words(_ recognition: Recognition) throws -> [OutputReader.Word] {
        try #require(try OutputReader(recognition).wordPages().first)
    }

    @Test("is read once where it was read with certainty")
    func certain() throws {
        let image = try Samples.fixture("eng_harbour.jpg")
        let plain = try recognition(image) { _ in }
        let better = try recognition(image) { $0.quality = .better }
        #expect(better.page.text == plain.page.text && better.page.notes.enhancement == nil)
        try OutputReader(better.recognition).expectAgreement("certain")
        let blank = try recognition(try Samples.fixture("zxx_blank.tif")) { $0.quality = .better }
        #expect(blank.page.isEmpty && blank.page.notes.enhancement == nil)
    }

    @Test("is enlarged where its letters are small, and has its boxes where the words are on the scan")
    func small() throws {
        let image = try Samples.fixture("eng_harbour_small.png")
        let plain = try recognition(image) { _ in }
        let better = try recognition(image) { $0.quality = .better }
        #expect(!plain.page.text.contains("four hundred and twelve"))
        #expect(better.page.text.contains("four hundred and twelve"))
        #expect(try #require(better.page.confidence) > 90)
        let enhancement = try #require(better.page.notes.enhancement)
        #expect(enhancement.scale == 2 && enhancement.readings > 1)
        #expect((better.page.width, better.page.height) == (plain.page.width, plain.page.height))
        try OutputReader(better.recognition).expectAgreement("enlarged")
        // The page was made of this one at three tenths of its size.
        let large = try words(try recognition(try Samples.fixture("eng_harbour.jpg")) { _ in }.recognition)
        let small = try words(better.recognition)
        #expect(small.count == large.count)
        for (small, large) in zip(small, large) {
            for (edge, expected) in zip(small.box, large.box) {
                #expect(abs(Double(edge) - 0.3 * Double(expected)) <= 3, "\(small.text)")
            }
        }
        // The PDF shows the scan and not its copy, once.
        let pdf = try #require(better.recognition.outputs.first { $0.kind == .pdf })
        let again = try recognise(recogniser, Data(pdf.bytes), profile: .standard).get()
        #expect(again.pageCount == 1)
        #expect((again.pages[0].width, again.pages[0].height) == (plain.page.width, plain.page.height))
    }

    @Test("is reduced where its letters are large and somebody asks for it")
    func large() throws {
        let image = try RotatedPage.file(of: try Samples.fixture("eng_harbour.jpg"), scale: 2.5)
        let plain = try recognition(image) { _ in }
        let shrunk = try recognition(image) { $0.shrinks = true }
        let enhancement = try #require(shrunk.page.notes.enhancement)
        #expect(enhancement.scale < 1 && enhancement.readings == 1)
        #expect((shrunk.page.width, shrunk.page.height) == (plain.page.width, plain.page.height))
        #expect(shrunk.page.text.contains("four hundred and twelve"))
        try OutputReader(shrunk.recognition).expectAgreement("reduced")
        // Letters of the usual size stay as they are.
        let usual = try recognition(try Samples.fixture("eng_harbour.jpg")) { $0.shrinks = true }
        #expect(usual.page.notes.enhancement == nil)
    }

    @Test("is turned upright where next to nothing can be read")
    func turned() throws {
        let headlong = try RotatedPage.file(of: try Samples.fixture("eng_harbour.jpg"), quarterTurns: 2)
        #expect(try recognition(headlong) { _ in }.page.text.contains("Kingsbridge") == false)
        let better = try recognition(headlong) { $0.quality = .better }
        #expect(better.page.text.contains("Kingsbridge"))
        #expect(better.page.rotationDegrees == 180)
        try OutputReader(better.recognition).expectAgreement("turned")
    }

    @Test("loses lines of dirt in all outputs")
    func dirt() throws {
        let image = try Samples.fixture("eng_scribbles.png")
        let profile = Profile(outputs: Self.all)
        let engine = try recogniser.engine(for: "eng", in: recogniser.tessdata)
        func read(certain: Float) throws -> (dropped: Int, words: Int, outputs: [OutputBody]) {
            try image.withUnsafeBytes { (bytes: UnsafeRawBufferPointer) in
                let page = try ImageDecoder(bytes, pages: .all, limits: RecognitionLimits()).decode(page: 1)
                var outputs = OutputCollector(profile.outputs)
                var pass = ocr_look()
                (pass.page, pass.certain_confidence) = (page.image, certain)
                let job = PageJob(
                    number: 1, language: "eng", directory: engine.tessdata, profile: profile,
                    limits: RecognitionLimits(), deadline: ProcessorClock.now + .seconds(60))
                let reading = try engine.read(
                    ocr_image_prepared(page.image, 2), of: page, job, pass: pass, resolution: 600)
                let model = try reading.model()
                try outputs.take(StoredPage(model))
                return (
                    Int(reading.page.dropped_line_count), model.words.count, try outputs.finish { _ in [] }
                )
            }
        }
        let (all, rest) = (try read(certain: 0), try read(certain: 100))
        #expect(all.dropped == 0 && rest.dropped > 0)
        #expect(rest.words < all.words)
        let reader = OutputReader(rest.outputs)
        let texts = try reader.wordPages().map { $0.map(\.text) }
        #expect(texts.first?.count == rest.words)
        // Tesseract's TSV has a blank in place of a picture or a rule.
        let table = reader.tsvPages().map { page in page.filter { $0 != " " } }
        for (name, pages) in [("hOCR", try reader.hocrPages()), ("ALTO", try reader.altoPages()), ("TSV", table)] {
            #expect(pages == texts, "\(name)")
        }
    }

    @Test(
        "has the letters that the Fraktur model takes for signs",
        .enabled(
            if: Samples.tessdata.map { ModelDirectory.installed(in: $0).contains("frk") } == true,
            "tesseract-ocr-frk is not installed"))
    func fraktur() throws {
        let image = try Samples.fixture("frk_ligatures.png")
        #expect(try recognition(image, language: "frk") { _ in }.page.text.contains("der Kir<e"))
        let better = try recognition(image, language: "frk") { $0.quality = .better }
        #expect(better.page.text.contains("der Kirche"))
        #expect(try words(better.recognition).contains { $0.text == "Kirche" })
        try OutputReader(better.recognition).expectAgreement("mended")
    }
}
