// Sends the local files of a submission to a remote node, each before its entry.

import AsyncHTTPClient
import ClusterModel
import FoundationEssentials
import ImageSources
import NIOCore
import NIOHTTP1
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
            var sent = SourceEntry(
                source: source, language: found.language, priority: found.priority, fingerprint: fingerprint)
            var files: [(file: OpenFile, fingerprint: SourceFingerprint)] = [(file, fingerprint)]
            (sent.companion, sent.terms) = (found.companion, found.terms)
            if let path = found.companion?.source, path.isPath {
                // The job says that it lacks a file which could not be sent.
                let read = try? await disk.run {
                    let file: OpenFile = try FileSource.openFile(path, maximumBytes: Companion.fileByteLimit).get()
                    return (file, try file.uploadFingerprint(name: path))
                }
                sent.companion = Companion(path, read?.1 ?? SourceFingerprint(uploadOf: 0, digestPrefix: 0))
                if let read { files.append(read) }
            }
            let upload: SubmitEntry = .input(sent)
            if isDryRun { return upload }
            let names: [String] = [batch, source.text].map { PercentEncoding.encode($0.utf8, keepsSlash: false) }
            func target(_ fingerprint: SourceFingerprint) -> String {
                "/v1/rpc/upload?batch=\(names[0])&source=\(names[1])&bytes=\(fingerprint.byteCount)"
                    + "&fingerprint=\(fingerprint.modifiedNanoseconds)"
            }
            let question: String =
                target(fingerprint) + "&companion=\(files[files.count - 1].fingerprint.modifiedNanoseconds)"
            try await retrying {
                // A node of 0.4 refuses the second question, and reads no existing OCR.
                if try await exchange(.GET, target(fingerprint)) == "done" {
                    guard files.count > 1, (try? await exchange(.GET, question)) == "wanted" else { return }
                }
                // The existing OCR is kept under the name of its image.
                for (file, fingerprint) in files {
                    let body = pieces(of: file, source, disk)
                    _ = try await exchange(
                        .PUT, target(fingerprint), body: .stream(body, length: .known(fingerprint.byteCount)))
                }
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
