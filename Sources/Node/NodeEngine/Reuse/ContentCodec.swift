// Contents on the wire.

import ClusterModel
import FoundationEssentials
import Wire

package enum ContentCodec {
    package static func encode(_ contents: ContentMessage) -> Ocr_V1_ContentsRequest {
        var message = Ocr_V1_ContentsRequest()
        message.wanted = contents.wanted.map { Data($0.bits.bytes) }
        message.notes = contents.notes.map(encode)
        return message
    }

    /// Throws for more than `Limits.contentCallCount` of either kind, and for keys of another length.
    package static func decode(_ message: Ocr_V1_ContentsRequest) throws -> ContentMessage {
        guard message.wanted.count <= Limits.contentCallCount, message.notes.count <= Limits.contentCallCount else {
            throw OperationError.badUsage("at most \(Limits.contentCallCount) content digests are allowed per call")
        }
        let wanted = message.wanted.compactMap { Bits128(bytes: $0).map(ContentKey.init) }
        let notes = message.notes.compactMap(decode)
        guard wanted.count == message.wanted.count, notes.count == message.notes.count else {
            throw OperationError.badUsage("invalid content or job keys")
        }
        return ContentMessage(wanted: wanted, notes: notes)
    }

    package static func encode(found: [ContentNote]) -> Ocr_V1_ContentsResponse {
        var message = Ocr_V1_ContentsResponse()
        message.found = found.map(encode)
        return message
    }

    /// What makes no sense, or was not asked for, is left out.
    package static func decode(_ message: Ocr_V1_ContentsResponse, wanted: [ContentKey]) -> [ContentNote] {
        let wanted = Set(wanted)
        return message.found.prefix(Limits.contentCallCount).compactMap(decode).filter { wanted.contains($0.content) }
    }

    private static func encode(_ note: ContentNote) -> Ocr_V1_ContentNote {
        var message = Ocr_V1_ContentNote()
        message.content = Data(note.content.bits.bytes)
        message.job = Data(note.job.bits.bytes)
        return message
    }

    private static func decode(_ message: Ocr_V1_ContentNote) -> ContentNote? {
        guard let content = Bits128(bytes: message.content), let job = Bits128(bytes: message.job) else { return nil }
        return ContentNote(content: ContentKey(content), job: JobKey(job))
    }
}
