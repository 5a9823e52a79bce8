// Which model `plan --truth` recommends, and where `models install` gets a contributed one.

import ClusterModel
import NodeEngine
import OCR
import Submission
import TestHarness
import Testing

@testable import Operations

@Suite(.computes) struct ModelChoiceTests {
    /// A reading that has found some of 1,000 words.
    private func level(finding count: Int) -> PlanLevel {
        var measurement = PlanMeasurement(seconds: 1, confidence: nil, isFirst: false)
        measurement.texts = [String(repeating: "a ", count: count)]
        var level = PlanLevel(quality: "plain", reader: nil)
        level.accuracy = PlanAccuracy(
            [PlanImage(source: SourceReference(path: "/a"), language: "eng")], [truth], [measurement])
        return level
    }

    private let truth: Transcription

    init() throws { truth = try Transcription(Array(String(repeating: "a ", count: 1_000).utf8), name: "a.txt") }

    @Test(arguments: [(500, "c"), (899, "eng"), (950, "eng")])
    func `only the best models read the whole sample, and one must clearly win`(found: Int, recommended: String) {
        let words = ["a": 10, "b": 800, "c": 900, "d": 700]
        var imageCounts: [String: Int] = [:]
        let comparison = ModelComparison(
            requested: ModelComparison.Entry(language: "eng", level: level(finding: found)),
            rivals: words.keys.sorted(),
            imageCount: 20
        ) { model, positions in
            imageCounts[model, default: 0] += positions.count
            return level(finding: words[model, default: 0])
        }
        #expect(comparison.entries.map(\.language) == ["eng", "c", "b", "d"] && comparison.eliminated == ["a"])
        #expect(imageCounts == ["a": 3, "b": 23, "c": 23, "d": 23])
        #expect(comparison.recommended?.language == recommended)
    }

    @Test func `frak2021 has a pinned download and no Debian package`() throws {
        let download = try ModelDownload.tessdata("frak2021", of: .fast)
        #expect(download.url.contains(/tessdata_fast_ubma\/[0-9a-f]{40}\/script\/frak2021.traineddata$/))
        #expect(throws: OperationError.self) { try download.verify([1]) }
        #expect(throws: OperationError.self) { try ModelDownload.tessdata("frak2021", of: .best) }
        #expect(LanguageWords.isModel("frak2021"))
        #expect(
            !ModelDirectory.installHint(for: ["frak2021"], in: "/usr/share/tesseract-ocr/5/tessdata").contains("apt"))
    }
}
