// An adapted model in transit: between nodes, from a command, or in a backup. Nothing here interprets its bytes.

import ClusterModel
internal import Crypto
internal import FoundationEssentials

/// The bytes of a model, which are known to have its digest and to be within the size limit.
package struct ModelFile: Sendable {
    private static let chunkByteCount: Int = 512 << 10

    package let model: AdaptedModel
    package let bytes: [UInt8]

    /// Computes the digest of an installed model.
    package init(named name: String, _ bytes: [UInt8]) throws(OperationError) {
        guard bytes.count <= AdaptedModel.byteLimit else { throw Self.tooLarge(name) }
        let digest: Substring = HexText.text(SHA256.hash(data: bytes)).prefix(AdaptedModel.digestLength)
        guard let model = AdaptedModel("\(name)@\(digest)") else {
            throw .refused("model-name", "an adapted model cannot be named '\(name)'", hint: "rename its file")
        }
        (self.model, self.bytes) = (model, bytes)
    }

    /// Nil unless these are the bytes of the model.
    package init?(_ model: AdaptedModel, _ bytes: [UInt8]) {
        guard let file = try? ModelFile(named: model.name, bytes), file.model == model else { return nil }
        self = file
    }

    /// The messages that carry it.
    package var chunks: [Ocr_V1_ModelChunk] {
        stride(from: 0, to: bytes.count, by: Self.chunkByteCount).map { start in
            var chunk = Ocr_V1_ModelChunk()
            (chunk.model, chunk.bytes) = (model.description, Data(bytes[start...].prefix(Self.chunkByteCount)))
            return chunk
        }
    }

    private static func tooLarge(_ name: String) -> OperationError {
        .refused(
            "too-large", "the model \(name) is larger than \(AdaptedModel.byteLimit >> 20) MiB",
            hint: "adapt a smaller model")
    }

    /// Collects the chunks of one model.
    package struct Receiver: Sendable {
        private var model: AdaptedModel?
        private var bytes: [UInt8] = []

        /// - Parameter model: the one that was asked for; nil accepts any.
        package init(of model: AdaptedModel? = nil) { self.model = model }

        /// Takes the next chunk.
        package mutating func add(_ chunk: Ocr_V1_ModelChunk) throws(OperationError) {
            guard let named = AdaptedModel(chunk.model), named == model ?? named else {
                throw .badUsage("a chunk does not name its model")
            }
            guard bytes.count + chunk.bytes.count <= AdaptedModel.byteLimit else { throw tooLarge(named.name) }
            model = named
            chunk.bytes.withUnsafeBytes { bytes.append(contentsOf: $0) }
        }

        /// Throws unless all of the model has arrived undamaged.
        package func finish() throws(OperationError) -> ModelFile {
            guard let model else { throw .badUsage("no model was sent") }
            guard let file = ModelFile(model, bytes) else {
                throw OperationError("the model \(model) does not have its digest", hint: "try again")
            }
            return file
        }
    }
}
