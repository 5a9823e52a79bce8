// The options of a batch in messages.

import ClusterModel
import SwiftProtobuf
import TestHarness
import Testing

@testable import Wire

@Suite(.computes) struct ProfileCodecTests {
    private let unusual = Profile(
        pageSegmentationMode: 6, dpi: 300, outputs: [.text, .pdf], models: .best, rotatesPages: true, deskews: true,
        quality: .better, shrinks: true, reader: "paddle")

    private func batch(_ profile: Profile) -> Batch {
        Batch(
            id: BatchID(name: "b"), profile: profile, language: "eng", version: 1,
            writer: NodeID(Bits128(high: 1, low: 1)), createdSeconds: 0)
    }

    @Test func `a batch keeps its options, also those that this release does not know`() throws {
        let later = try #require(Profile(pairs: unusual.pairs + [OptionPair("word_list", "names")]))
        for profile in [Profile.standard, unusual, later] {
            let message = CoordinationCodec.encode(batch(profile))
            #expect(try CoordinationCodec.decode(message) == batch(profile))
            #expect(!message.options.isEmpty, "release 0.4 needs a pair")
            var detail = Ocr_V1_BatchDetail()
            detail.profile = profile
            #expect(detail.profile == profile)
        }
    }

    @Test func `a stored batch without pairs has the standard options`() throws {
        var message = CoordinationCodec.encode(batch(.standard))
        message.options = []
        #expect(try CoordinationCodec.decode(message) == batch(.standard))
    }

    @Test func `a request with options that are not pairs is refused, and never ignored`() throws {
        let qualityField: [UInt8] = [10 << 3 | 2, 6] + "better".utf8
        var submit = try Ocr_V1_ProfileMessage(serializedBytes: qualityField)
        var redo = try Ocr_V1_RedoRequest(serializedBytes: qualityField)
        #expect(throws: OperationError.self) { try submit.applied(to: .standard) }
        #expect(throws: OperationError.self) { try redo.asked }

        (submit.options, redo.options) = (.init(["quality": "better"]), .init(["quality": "better"]))
        #expect(try submit.applied(to: .standard) == Profile(quality: .better))
        #expect(try redo.asked == ["quality": "better"])
    }
}
