// The table of options is how a profile reaches a worker: one that it lacks would be ignored in silence.

import ClusterModel
import TestHarness
import Testing

@Suite(.computes) struct ProfileTests {
    private let unusual = Profile(
        pageSegmentationMode: 6, dpi: 300, outputs: [.text, .pdf, .hocr], models: .best, rotatesPages: true,
        deskews: true, quality: .better, shrinks: true, reader: "paddle")

    @Test func `every property of a profile is an option`() {
        let properties = Mirror(reflecting: unusual).children.filter { $0.label != "unknownOptions" }
        #expect(Set(Profile.storedOptions.map(\.name)).count == properties.count)
    }

    @Test func `auto and its recorded models are later pairs, which no user can set`() {
        var profile = Profile(quality: .auto)
        profile.autoModels = ["deu", "script/Latin", Profile.lineModel]
        #expect(
            profile.laterPairs.map(\.name) == ["auto_models", "quality"] && Profile(pairs: profile.pairs) == profile)
        #expect(profile.needsLineModel && profile.autoLanguages == ["deu", "script/Latin"])
        #expect(
            SinkLabel(batch: "b", created: 0, profile: profile, language: "auto").differences(
                from: Profile(quality: .auto), language: "auto"
            ).isEmpty)
        #expect(throws: OperationError.self) { try profile.applying(["auto_models": "eng"]) }
    }

    @Test func `the texts of its options make one profile of any other`() {
        for (wanted, start) in [(unusual, Profile.standard), (.standard, unusual)] {
            var profile = start
            for option in Profile.options {
                let isSet = option.set(&profile, option.text(wanted))
                #expect(isSet, "\(option.name)")
            }
            #expect(profile == wanted)
        }
    }

    @Test func `pairs name only what differs from the defaults, and give the profile back`() {
        #expect(Profile.standard.pairs.isEmpty)
        #expect(Profile(deskews: true).pairs == [OptionPair("deskew", "true")])
        #expect(Profile(pairs: unusual.pairs) == unusual && unusual.laterPairs.isEmpty)
    }

    @Test(arguments: [
        ("existing_text", "keep"), ("pdfa", "true"), ("coordinates", "source"), ("variables", "a=1"),
        ("user_words", "a"), ("user_patterns", "a"), ("quality", "best"), ("outputs", "text,pdf-layer"),
    ])
    func `each option without a term of its own in digests is a later pair`(name: String, value: String) throws {
        #expect(try Profile.standard.applying([name: value]).laterPairs == [OptionPair(name, value)])
    }

    @Test func `options and values of a later release are kept, and change the digest`() throws {
        let later = [OptionPair("quality", "superb"), OptionPair("word_list", "a=b c")]
        let profile = try #require(Profile(pairs: later + [OptionPair("psm", "6")]))
        #expect(profile.pageSegmentationMode == 6 && profile.laterPairs == later)
        #expect(Profile(pairs: profile.pairs) == profile)
        #expect(
            profile.canonicalText(language: "eng")
                == "v1;language=eng;psm=6;dpi=auto;outputs=text;quality=superb;word_list=a=b c")
    }

    @Test(arguments: [[("", "1")], [("A", "1")], [("a=b", "1")], [("a", "1\u{1F}")], [("a", "1"), ("a", "2")]])
    func `pairs that could not be stored are malformed`(pairs: [(String, String)]) {
        #expect(Profile(pairs: pairs.map(OptionPair.init)) == nil)
    }

    @Test(arguments: [
        ("word_list", "a", "option-unknown"), ("psm", "2", "psm"), ("dpi", "9", "dpi"),
        ("outputs", "pdf,x", "output-unknown"), ("models", "x", "models-unknown"), ("oem", "0", "oem"),
    ])
    func `a request for what does not exist is refused`(name: String, value: String, code: String) {
        let error = #expect(throws: OperationError.self) { try Profile.standard.applying([name: value]) }
        #expect(error?.code == code && error?.kind == .refused)
    }

    @Test func `Tesseract's default engine mode is the standard profile`() throws {
        #expect(try Profile.standard.applying(["oem": "3"]) == .standard)
    }

    @Test func `variables and word lists have one form, and those that touch files are refused`() throws {
        let asked = ["variables": "b=1\na=2=3\nb=4", "user_words": "\u{FEFF}one \r\n \r\n two\r\n"]
        let profile = try Profile.standard.applying(asked)
        #expect(profile.variables == "a=2=3\nb=4" && profile.userWords == "one\ntwo")
        #expect(Profile(pairs: profile.pairs) == profile)
        for variable in [
            "debug_file=/x", "user_words_file=/x", "tessedit_write_images=1", "tessedit_create_pdf=1", "a",
        ] {
            #expect(throws: OperationError.self) { try Profile.standard.applying(["variables": variable]) }
        }
    }

    @Test func `a text that is no value changes nothing`() {
        for option in Profile.options where option.name != "reader" && option.kind != .lines {
            var profile = unusual
            let isSet = option.set(&profile, "text,?")
            #expect(!isSet && profile == unusual, "\(option.name)")
        }
    }
}
