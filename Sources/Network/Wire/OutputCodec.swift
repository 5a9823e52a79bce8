// What a result has besides its text, packed with Zstandard.

internal import CCompression
import ClusterModel
internal import FoundationEssentials

/// Packs and unpacks `OutputBody`.
enum OutputCodec {
    /// Throws when there is no memory for it.
    static func encode(_ output: OutputBody) throws(ResultCodecError) -> Ocr_V1_OutputMessage {
        let packed = Zstandard.pack(output.bytes)
        guard !packed.isEmpty else { throw ResultCodecError("output \(output.kind.rawValue) cannot be packed") }
        var message = Ocr_V1_OutputMessage()
        message.kind = output.kind.rawValue
        message.zstandard = .init(packed)
        return message
    }

    /// - Parameter limit: bytes that it may have; no more are allocated, whatever it says of itself.
    static func decode(_ message: Ocr_V1_OutputMessage, limit: Int) throws(ResultCodecError) -> OutputBody {
        let kind = try kind(of: message)
        let packed = Array(message.zstandard)
        let size = zstandard_declared_size(packed, packed.count)
        guard (0...Int64(limit)).contains(size) else {
            throw ResultCodecError("output \(kind.rawValue) that claims \(size) bytes")
        }
        guard let bytes = Zstandard.unpack(packed, sizes: 0...limit) else {
            throw ResultCodecError("output \(kind.rawValue) is damaged")
        }
        return OutputBody(kind: kind, bytes: bytes)
    }

    static func kind(of message: Ocr_V1_OutputMessage) throws(ResultCodecError) -> Profile.Output {
        guard let kind = Profile.Output(rawValue: message.kind), kind != .text else {
            throw ResultCodecError("an output of a kind that is not known")
        }
        return kind
    }

    /// Whether every kind is there once at most, in the order of `Profile.Output`, and none is the text.
    static func isOrdered(_ kinds: [Profile.Output]) -> Bool {
        kinds == Profile.Output.allCases.filter { $0 != .text && kinds.contains($0) }
    }
}
