// Reading and writing the installed models.

import Adaptation
import Foundation
import OCR
import TestHarness
import Testing

@Suite(.computes) struct TrainedDataTests {
    private static func installed(_ name: String) throws -> [UInt8] {
        let directory: String = try #require(ModelDirectory.locate(configured: nil))
        return Array(try Data(contentsOf: URL(filePath: ModelDirectory.path(of: name, in: directory))))
    }

    @Test func `an adapted model has one declaration and loads no other model`() throws {
        let settings = Array("tessedit_load_sublangs jpn_vert\n".utf8)
        // The other 23 components have one byte each.
        let offsets: [Int64] = [196] + (0..<23).map { Int64(196 + settings.count + $0) }
        let table: [UInt8] = [24, 0, 0, 0] + offsets.withUnsafeBytes(Array.init)
        var model = try TrainedData(table + settings + repeatElement(0x78, count: 23))
        func has(_ text: String) -> Bool { Data(model.bytes).range(of: Data(text.utf8)) != nil }
        #expect(has("tessedit_load_sublangs"))
        for base in ["first", "second"] {
            model = try TrainedData(model.adopting(networkOf: model, declaration: "\nocr-cluster: base=\(base)").bytes)
        }
        #expect(has("\nocr-cluster: base=second") && !has("base=first") && !has("tessedit_load_sublangs"))
    }

    @Test func `a damaged model is an error`() throws {
        let bytes: [UInt8] = try Self.installed("fra")
        for count in [0, 3, 100, 5_000] {
            #expect(throws: TrainingError.self) { try TrainedData(Array(bytes.prefix(count))) }
        }
        let network: Int = try #require(Data(bytes).range(of: Data("Series".utf8))).lowerBound
        for offset in stride(from: network, to: network + 240, by: 8) {
            var damaged: [UInt8] = bytes
            damaged.replaceSubrange(offset..<offset + 64, with: repeatElement(0xFF, count: 64))
            #expect(throws: TrainingError.self) { try TrainedData(damaged).trainableNetwork() }
        }
    }
}
