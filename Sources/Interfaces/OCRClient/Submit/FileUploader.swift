// Sends the local files of a submission to a remote node, each before its entry.

import AsyncHTTPClient
import ClusterModel
import FoundationEssentials
import ImageSources
import NIOCore
import NIOHTTP1
import ObjectStorage
import Submission
import SystemSupport

/// Jobs keep the paths that the files have here. Files that the batch has already recognised are not sent again.
package struct FileUploader: SubmissionFilter {
    let server: RemoteServer
    let isDryRun: Bool
    /// Tells this client from others with the same host name and paths.
    let clientID: String?
    /// Is told of each file that the batch now has.
    let uploaded: @Sendable (SourceReference, SourceFingerprint) -> Void

    /// Files that are sent at the same time.
    static let concurrency: Int = 8
    private static let attemptLimit: Int = 8

    package init(
        server: RemoteServer, isDryRun: Bool, clientID: String? = nil,
        uploaded: @escaping @Sendable (SourceReference, SourceFingerprint) -> Void = { _, _ in }
    ) {
        (self.server, self.isDryRun, self.clientID, self.uploaded) = (server, isDryRun, clientID, uploaded)
    }

    package func adjust(_ header: inout SubmitHeader) {
        // They only name the batch, which must depend on this machine and not on the node that happens to answer.
        let machine = Array("client://\(ProcessInfo.processInfo.hostName)\(clientID.map { "#\($0)" } ?? "")".utf8)
        header.sources = header.sources.map { SourceReference(bytes: $0).isPath ? machine + $0 : $0 }
    }

    package func prepare(_ entries: [SubmitEntry], batch: String) async throws -> [SubmitEntry] {
        try await entries.concurrentMap(limit: Self.concurrency) { try await prepare($0, batch: batch) }
    }

    private func prepare(_ entry: SubmitEntry, batch: String) async throws -> SubmitEntry {
        let source: SourceReference = entry.source
        guard source.isPath, case .input(let found) = entry else { return entry }
        let disk = BlockingQueue("upload")
        do {
            let (file, fingerprint) = try await disk.run {
                let file: OpenFile = try FileSource.openFile(source, maximumBytes: .max).get()
                return (file, try file.uploadFingerprint(name: source))
            }
            let upload: SubmitEntry = .input(
                SourceEntry(
                    source: source, language: found.language, priority: found.priority, fingerprint: fingerprint))
            if isDryRun { return upload }
            let names: [String] = [batch, source.text].map { PercentEncoding.encode($0.utf8, keepsSlash: false) }
            let target: String =
                "/v1/rpc/upload?batch=\(names[0])&source=\(names[1])&bytes=\(fingerprint.byteCount)"
                + "&fingerprint=\(fingerprint.modifiedNanoseconds)"
            try await retrying {
                guard try await exchange(.GET, target) != "done" else { return }
                let body = pieces(of: file, source, disk)
                _ = try await exchange(.PUT, target, body: .stream(body, length: .known(fingerprint.byteCount)))
            }
            uploaded(source, fingerprint)
            return upload
        } catch let failure as Failure {
            return .rejected(source, failure)
        } catch let error as OperationError where error.code == "too-large" || error.code == "source-changed" {
            let code: Failure.Code = error.code == "too-large" ? .tooManyBytes : .sourceChanged
            return .rejected(source, Failure(code, error.message))
        }
    }

    private func exchange(_ method: HTTPMethod, _ target: String, body: HTTPClientRequest.Body? = nil) async throws
        -> String
    {
        let response: HTTPClientResponse = try await server.send(method, target, body: body)
        do { return String(buffer: try await response.body.collect(upTo: 64)) } catch { throw server.lost(error) }
    }

    /// Repeats what failed because the node was overloaded or briefly away, for about two minutes.
    private func retrying(_ attempt: () async throws -> Void) async throws {
        for count in 1... {
            do {
                return try await attempt()
            } catch let error as OperationError where error.kind == .unavailable && count < Self.attemptLimit {
                try await Task.sleep(for: .milliseconds(500 << count))
            }
        }
    }

    private func pieces(of file: OpenFile, _ source: SourceReference, _ disk: BlockingQueue)
        -> AsyncThrowingStream<ByteBuffer, any Error>
    {
        let served = ServedSource(file, of: source)
        return AsyncThrowingStream {
            switch await disk.run({ served.next() }) {
            case .success(let bytes): return bytes.map { ByteBuffer(bytes: $0) }
            case .failure(let failure): throw OperationError.refused("source-changed", failure.detail)
            }
        }
    }
}
