// A model arrives whole and under a safe name, or not at all.

import ClusterModel
import FoundationEssentials
import TestHarness
import Testing
import Wire

@Suite(.computes) struct ModelFileTests {
    private func received(_ chunks: some Sequence<Ocr_V1_ModelChunk>) throws -> ModelFile {
        var receiver = ModelFile.Receiver()
        for chunk in chunks { try receiver.add(chunk) }
        return try receiver.finish()
    }

    @Test func `a model is named by the start of its SHA-256`() throws {
        #expect(try ModelFile(named: "a@b", Array("abc".utf8)).model.description == "a@b@ba7816bf8f01cfea")
    }

    @Test(arguments: ["", "../x", "x/y", ".x", "x+y", String(repeating: "x", count: 190)])
    func `a name that is not one file is refused`(name: String) {
        #expect(AdaptedModel(name + "@ba7816bf8f01cfea") == nil)
    }

    @Test func `missing, reordered and endless chunks are refused`() throws {
        let file = try ModelFile(named: "letters", [1] + [UInt8](repeating: 7, count: 1 << 20))
        let chunks = file.chunks
        #expect(try received(chunks).model == file.model)
        #expect(throws: OperationError.self) { try received(chunks.dropLast()) }
        #expect(throws: OperationError.self) { try received(chunks.reversed()) }
        let endless = #expect(throws: OperationError.self) { try received(repeatElement(chunks[0], count: 1_000)) }
        #expect(endless?.code == "too-large")
    }
}
