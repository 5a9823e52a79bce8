// Options between this release and 0.1, which reads only its own fields.

import ClusterModel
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

    @Test func `release 0.1 reads a batch whose options it knows`() throws {
        var message = CoordinationCodec.encode(batch(unusual))
        #expect(try CoordinationCodec.decode(message) == batch(unusual))
        message.options = []
        #expect(try CoordinationCodec.decode(message) == batch(unusual))
    }

    @Test func `a batch with a later option passes through this release, and is refused by 0.1`() throws {
        let later = batch(try #require(Profile(pairs: unusual.pairs + [OptionPair("word_list", "names")])))
        var message = CoordinationCodec.encode(later)
        #expect(try CoordinationCodec.decode(message) == later)
        message.options = []
        #expect(throws: PacketError.malformed("set of models")) { try CoordinationCodec.decode(message) }
    }

    @Test func `release 0.1 understands a request or refuses it, and never ignores a part`() throws {
        let known = Dictionary(uniqueKeysWithValues: unusual.pairs.map { ($0.name, $0.value) })
        var submit = Ocr_V1_ProfileMessage()
        submit.asked = known
        submit.options = []
        #expect(try submit.applied(to: .standard) == unusual)
        submit.asked = ["word_list": "names"]
        submit.options = []
        #expect(throws: OperationError.self) { try submit.applied(to: .standard) }

        var redo = Ocr_V1_RedoRequest()
        redo.asked = ["quality": "better", "rotate_pages": "true"]
        redo.options = []
        #expect(redo.asked == ["quality": "better", "rotate_pages": "true"])
        redo.asked = ["psm": "6"]
        #expect(redo.asked == ["psm": "6"])
        redo.options = []
        #expect(throws: OperationError.self) { try Profile.standard.applying(redo.asked) }
    }

    /// Early builds of 0.1 have no field for the quality, and would run these as plain.
    @Test func `release 0.1 refuses the best quality in every message`() throws {
        let best: Batch = batch(Profile(quality: .best))
        let message = CoordinationCodec.encode(best)
        #expect(try CoordinationCodec.decode(message) == best)
        var (submit, redo) = (Ocr_V1_ProfileMessage(), Ocr_V1_RedoRequest())
        (submit.asked, redo.asked) = (["quality": "best"], ["quality": "best"])
        #expect(submit.asked == ["quality": "best"] && redo.asked == ["quality": "best"])
        for models in [message.models, submit.models, redo.models] {
            #expect(!models.isEmpty && Profile.ModelSet(rawValue: models) == nil)
        }
    }

    @Test func `a listing has the same profile with and without pairs`() {
        var detail = Ocr_V1_BatchDetail()
        detail.profile = unusual
        #expect(detail.profile == unusual)
        detail.options = []
        #expect(detail.profile == unusual)
    }
}
