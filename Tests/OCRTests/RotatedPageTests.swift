import ClusterModel
import Foundation
import PageFormats
import PageModel
import TestHarness
import Testing

@testable import OCR

/// Detection of a page's orientation, skew and language before it is recognised.
@Suite("A rotated or skewed page", .serialized, .computes)
struct RotatedPageTests {
    private let pooled: PooledRecogniser
    private var recogniser: Recogniser { pooled.recogniser }

    init() throws {
        pooled = try PooledRecogniser()
        try #require(ModelDirectory.hasOrientationModel(in: recogniser.tessdata), "install tesseract-ocr-osd")
    }

    private static let turning = Profile(outputs: [.words, .hocr, .pdf], rotatesPages: true)

    private func page(_ file: Data, language: String = "eng", profile: Profile) throws -> PageResult {
        try #require(try recognise(recogniser, file, language: language, profile: profile).get().pages.first)
    }

    @Test("is read as if it had come upright, with all outputs, and says by how much it was turned")
    func turned() throws {
        // This one lies on its side: three quarter turns make it upright.
        let image = try Samples.fixture("eng_sideways.png")
        let plain = Profile(outputs: Self.turning.outputs)
        let expected = try recognise(
            recogniser, try RotatedPage.file(of: image, quarterTurns: 3), profile: plain
        ).get()
        #expect(expected.pages.first?.text.contains("reading room") == true)
        for turns in 0..<4 {
            let file = try RotatedPage.file(of: image, quarterTurns: turns)
            let recognition = try recognise(recogniser, file, profile: Self.turning).get()
            let page = try #require(recognition.pages.first)
            #expect(page.rotationDegrees == (270 - 90 * turns + 360) % 360)
            #expect(page.findings?.script == "Latin")
            #expect(page.findings?.language == nil)
            #expect(try #require(page.findings?.orientationConfidence) > 8)
            // Boxes are those of the upright page. The other outputs also have the angle.
            let boxes = try #require(recognition.outputs.first { $0.kind == .words })
            #expect(expected.outputs.contains(boxes), "\(turns) quarter turns")
            var upright = page
            upright.rotationDegrees = 0
            upright.findings = nil
            // The stored model knows how the page lies in its file.
            #expect(upright.stored?.page == expected.pages[0].stored?.page)
            upright.model = expected.pages[0].model
            #expect(upright == expected.pages.first)
            #expect(recognition.models.wholeMatch(of: /eng:[0-9a-f]{16},osd:[0-9a-f]{16}/) != nil)
        }
    }

    @Test("is left alone where nobody asks, and where it has too little text to tell")
    func alone() throws {
        let image = try Samples.fixture("eng_sideways.png")
        let turned = try page(image, profile: .standard)
        #expect(turned.rotationDegrees == 0)
        #expect(turned.findings == nil)
        // Its own tag says how it lies; one word tells nothing more.
        let tagged = try page(try Samples.fixture("eng_simple_rot90.jpg"), profile: Profile(rotatesPages: true))
        #expect(tagged.text == "Lighthouse\n")
        #expect(tagged.rotationDegrees == 90)
        let blank = try page(try Samples.fixture("zxx_blank.tif"), language: "auto", profile: Profile(deskews: true))
        #expect(blank.isBlank)
        #expect(blank.rotationDegrees == 0)
        #expect(blank.findings == PageFindings(language: "eng"))
    }

    @Test("is deskewed", arguments: (Tier.isLong ? [-5, 2, 6] : [-5]) as [Float])
    func skewed(degrees: Float) throws {
        let upright = try RotatedPage.file(of: try Samples.fixture("eng_sideways.png"), quarterTurns: 3)
        let profile = Profile(rotatesPages: true, deskews: true)
        let level = try page(upright, profile: profile)
        #expect(level.findings?.skewDegrees == 0)
        let skewed = try page(try RotatedPage.file(of: upright, degrees: degrees), profile: profile)
        let findings = try #require(skewed.findings)
        #expect(abs(findings.skewDegrees + degrees) < 0.2, "\(findings)")
        let expected = CharacterErrorRate.normalised(level.text)
        #expect(
            CharacterErrorRate.distance(expected, CharacterErrorRate.normalised(skewed.text), limit: 6) != nil,
            "\(skewed.text)")
    }

    @Test("needs the detector's model, and says which package has it")
    func missingModel() throws {
        let directory = FileManager.default.temporaryDirectory.appendingPathComponent("models-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: directory, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: directory) }
        try FileManager.default.createSymbolicLink(
            atPath: directory.path + "/eng.traineddata", withDestinationPath: recogniser.tessdata + "/eng.traineddata")
        let unequipped = Recogniser(tessdata: directory.path)
        let image = try Samples.fixture("eng_simple.gif")
        for (language, profile) in [("eng", Profile(rotatesPages: true)), ("eng", Profile(quality: .better))] {
            guard case .failure(let failure) = recognise(unequipped, image, language: language, profile: profile) else {
                Issue.record("recognised without a detector")
                continue
            }
            #expect(failure.code == .languageUnavailable)
            #expect(failure.detail.contains("models install fast osd"))
        }
        #expect(try recognise(unequipped, image, profile: Profile(deskews: true)).get().pages.first?.wordCount == 1)
    }

    @Test("is in one of the languages that were named, else of those that are installed")
    func candidates() throws {
        #expect(LanguageCandidates.names("auto+fra+deu", in: recogniser.tessdata) == ["fra", "deu"])
        let all = LanguageCandidates.names("auto", in: recogniser.tessdata)
        #expect(all.first == "eng")
        #expect(!all.contains("osd"))
        #expect(Set(all).isSubset(of: ModelDirectory.installed(in: recogniser.tessdata)))
        let image = try Data(contentsOf: Samples.root.appendingPathComponent("Samples/fra_typescript.jpg"))
        let (free, bound) = (
            try page(image, language: "auto", profile: .standard),
            try page(image, language: "auto+deu+eng", profile: .standard)
        )
        #expect(free.findings?.language == "fra")
        #expect(free.text == (try page(image, language: "fra", profile: .standard).text))
        #expect(["deu", "eng"].contains(bound.findings?.language ?? ""))
    }
}
