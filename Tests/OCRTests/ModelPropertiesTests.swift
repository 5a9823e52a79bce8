// What models say about themselves, and what recognition makes of it, whatever their names.

import ClusterModel
import Foundation
import TestHarness
import Testing

@testable import OCR

@Suite(.serialized, .computes) final class ModelPropertiesTests {
    private let installed: String
    private let directory: String = FileManager.default.temporaryDirectory.path + "/models-\(UUID().uuidString)"

    init() throws {
        installed = try #require(Samples.tessdata)
        try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    }

    deinit { try? FileManager.default.removeItem(atPath: directory) }

    /// The version is a model's last component, so a declaration is appended to the file.
    private func copy(_ model: String, as name: String, declaring line: String = "") throws {
        let bytes = try Data(contentsOf: URL(filePath: ModelDirectory.path(of: model, in: installed)))
        try (bytes + Data(line.utf8)).write(to: URL(filePath: ModelDirectory.path(of: name, in: directory)))
    }

    @Test(arguments: [
        ("eng", "Latin"), ("deu", "Latin"), ("frk", "Fraktur"), ("heb", "Hebrew"), ("ara", "Arabic"),
        ("hin", "Devanagari"), ("jpn", "Japanese"), ("chi_sim", "Han"),
    ])
    func `a renamed model keeps its properties`(model: String, script: String) throws {
        try copy(model, as: "other")
        let properties = try #require(ModelProperties(of: "other", in: directory))
        #expect(properties.script == script && properties.base == model && !properties.isAdapted)
        #expect(properties.suitsLineModel == (script == "Latin"))
        #expect(properties.needsLigatureRepair == (model == "frk"))
        #expect(properties.keepsAccents == (model != "eng"))
    }

    @Test(arguments: [
        ("aäß", "Latin", true), ("aſ", "Latin", false), ("aș", "Latin", false), ("aſß", "Fraktur", false),
    ])
    func `an alphabet alone describes a model`(letters: String, script: String, suitsLineModel: Bool) {
        let lines = letters.map { "\n\($0) 3 Latin 1" }.joined()
        let properties = ModelProperties(name: "own", version: "5.0.0-alpha", unicharset: "9" + lines)
        #expect(properties.script == script && properties.suitsLineModel == suitsLineModel)
        #expect(properties.base == "own" && !properties.needsLigatureRepair)
    }

    @Test func `a declaration may be appended without a line feed, and name its script in any case`() {
        let properties = ModelProperties(name: "own", version: "4:danocr-cluster: script=fraktur\n", unicharset: "")
        #expect(properties.script == "Fraktur" && properties.base == "dan")
    }

    @Test func `the last valid declaration counts, and carries every property over`() throws {
        let base = try #require(ModelProperties(of: "frk", in: installed))
        let version = "5\nocr-cluster: script=Greek" + base.adaptedDeclaration + " new=1 base=../x script= ="
        let adapted = ModelProperties(name: "own", version: version, unicharset: "")
        #expect(adapted.isAdapted && adapted.adaptedDeclaration == base.adaptedDeclaration)
    }

    @Test func `a replaced model is read again, and a truncated one has no properties`() throws {
        for model in ["eng", "heb"] {
            try copy(model, as: "own")
            #expect(NamedModel("own", in: directory).properties.base == model)
        }
        #expect(truncate(ModelDirectory.path(of: "own", in: directory), 1_000) == 0)
        #expect(ModelProperties(of: "own", in: directory) == nil)
    }

    @Test func `auto chooses an adapted model only where it is named`() throws {
        for model in ["eng", "deu", "osd"] { try copy(model, as: model) }
        try copy("deu", as: "copy")
        try copy("deu", as: "letters", declaring: "\nocr-cluster: adapted=1")
        #expect(LanguageCandidates.names("auto", in: directory) == ["eng", "copy", "deu"])
        #expect(LanguageCandidates.models("auto+deu+copy", in: directory).map(\.name) == ["deu", "copy"])
        let recogniser = Recogniser(tessdata: directory)
        let image = try Samples.fixture("../corpus/images/deu_library.png")
        for (language, expected) in [("auto", "deu"), ("auto+eng+deu+letters", "letters")] {
            let read = try recognise(recogniser, image, language: language, profile: Profile()).get()
            #expect(read.pages.first?.findings?.language == expected)
        }
    }

    @Test func `a Fraktur model of any name is repaired`() throws {
        try copy("frk", as: "deu_latf")
        try copy("osd", as: "osd")
        var profile = Profile()
        profile.quality = .better
        let image = try Samples.fixture("frk_ligatures.png")
        let read = try recognise(Recogniser(tessdata: directory), image, language: "deu_latf", profile: profile).get()
        #expect(read.pages.first?.text.contains("der Kirche") == true)
    }
}
