// One record with the stub of its result, as the summary of a segment stores it
// (docs/reference/formats.md#sink-layout).

import ClusterModel
internal import FoundationEssentials
internal import SwiftProtobuf

extension CoordinationCodec {
    /// The bytes of a record and its result, which `copy(from:)` reads.
    package static func bytes(of copy: RecordCopy) throws(PacketError) -> [UInt8] {
        do {
            return try message(of: copy).serializedBytes()
        } catch {
            throw .malformed("record")
        }
    }

    /// Reads what `bytes(of:)` wrote, with the checks that a peer's copy gets.
    package static func copy(from bytes: [UInt8]) throws(PacketError) -> RecordCopy {
        guard let message = try? Ocr_V1_CopyMessage(serializedBytes: bytes) else { throw .malformed("record") }
        return try decode(message)
    }

    /// Decodes the already delivered record that accompanies a submitted job. Throws if it is pending or has another
    /// key.
    static func sinkEntry(_ message: Ocr_V1_CopyMessage, of key: JobKey) throws(PacketError) -> RecordCopy {
        let copy = try decode(message)
        guard copy.record.key == key, copy.record.outcome != .pending else { throw .malformed("record of a sink") }
        return copy
    }

    static func message(of copy: RecordCopy) -> Ocr_V1_CopyMessage {
        var message = Ocr_V1_CopyMessage()
        message.sequence = copy.sequence
        message.record = encode(copy.record)
        if let result = copy.result { message.result = Data(result.body) }
        return message
    }
}
