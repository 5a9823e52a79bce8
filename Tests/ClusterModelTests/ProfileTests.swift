// The table of options is how a profile reaches a worker: one that it lacks would be ignored in silence.

import ClusterModel
import Testing

@Suite struct ProfileTests {
    private let unusual = Profile(
        pageSegmentationMode: 6, dpi: 300, outputs: [.text, .pdf, .hocr], models: .best, rotatesPages: true,
        deskews: true, quality: .better, shrinks: true, reader: "paddle")

    @Test func `every property of a profile is an option`() {
        #expect(Set(Profile.options.map(\.name)).count == Mirror(reflecting: unusual).children.count)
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

    @Test func `a text that is no value changes nothing`() {
        for option in Profile.options where option.name != "reader" {
            var profile = unusual
            let isSet = option.set(&profile, "text,?")
            #expect(!isSet && profile == unusual, "\(option.name)")
        }
    }
}
