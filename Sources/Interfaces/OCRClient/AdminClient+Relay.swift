// Passes the encoded calls of remote commands (`--server`) on to a node.

import AdminCodec
import ClusterModel
import FoundationEssentials
import GRPCCore
import SwiftProtobuf
internal import Wire

/// Throws for what a remote caller may not name.
package protocol SubmissionRules: Sendable {
    func check(sources: [SourceReference]) async throws
    func check(sink: String) async throws
}

extension AdminClient {
    /// Takes one encoded message.
    package typealias MessageWriter = @Sendable ([UInt8]) async throws -> Void

    /// Makes a call with the messages of `request`. Submissions are checked, and responses have no signed URLs.
    package func relay(
        _ method: String, rules: some SubmissionRules,
        request: @escaping @Sendable (MessageWriter) async throws -> Void, respond: @escaping MessageWriter
    ) async throws {
        let stream = StreamingClientRequest<[UInt8]> { writer in
            try await request { bytes in
                try await writer.write(method == "Submit" ? try await Self.checked(submission: bytes, rules) : bytes)
            }
        }
        try await connection.bidirectionalStreaming(
            request: stream, descriptor: MethodDescriptor(service: Ocr_V1_Admin.descriptor, method: method),
            serializer: OpaqueMessages(), deserializer: OpaqueMessages(), options: options
        ) { response in
            for try await message in response.messages {
                try await respond(method == "Show" ? try Self.withoutSecrets(shown: message) : message)
            }
        }
    }

    private static func withoutSecrets(shown bytes: [UInt8]) throws -> [UInt8] {
        var response = try Ocr_V1_ShowResponse(serializedBytes: bytes)
        for index in response.jobs.indices {
            (response.jobs[index].signedURL, response.jobs[index].companion) = (Data(), Data())
        }
        return try response.serializedBytes()
    }

    /// A message of a submission, with its paths marked as uploads. Throws if it names what callers may not.
    private static func checked(submission bytes: [UInt8], _ rules: some SubmissionRules) async throws -> [UInt8] {
        guard let given = try? Ocr_V1_SubmitMessage(serializedBytes: bytes) else {
            throw OperationError.badUsage("the submission is malformed")
        }
        func urls(_ sources: [Data]) -> [SourceReference] {
            sources.map { SourceReference(bytes: Array($0)) }.filter { $0.remoteScheme != nil }
        }
        // A new message, so that nothing passes that is not checked here, such as a block of a backup.
        var message = Ocr_V1_SubmitMessage()
        message.kind = given.kind
        switch given.kind {
        case .header(var header):
            try await rules.check(sources: urls(header.recipe.sources))
            if !header.sink.isEmpty { try await rules.check(sink: header.sink) }
            header.confine()
            message.header = header
        case .chunk(let chunk):
            try await rules.check(sources: urls(chunk.entries.map(\.source)))
            for (index, entry) in chunk.entries.enumerated() {
                guard let url = Companion(stored: Array(entry.companion))?.source, !url.isPath else { continue }
                // The image is still recognised.
                if (try? await rules.check(sources: [url])) == nil { message.chunk.entries[index].companion = Data() }
            }
        case .end, nil: break
        }
        return try message.serializedBytes()
    }

}

/// Passes encoded messages through.
private struct OpaqueMessages: MessageSerializer, MessageDeserializer {
    func serialize<Bytes: GRPCContiguousBytes>(_ message: [UInt8]) -> Bytes { Bytes(message) }

    func deserialize<Bytes: GRPCContiguousBytes>(_ bytes: Bytes) -> [UInt8] { bytes.withUnsafeBytes { Array($0) } }
}
