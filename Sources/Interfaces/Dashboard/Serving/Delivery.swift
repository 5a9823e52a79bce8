// How a download goes to its reader.

import ClusterModel
import Hummingbird
import NIOCore
import Results
import Synchronization

/// Sends a file while it is made, and ends with a reader who takes nothing any more: a download that somebody has paused
/// would keep others from theirs (docs/reference/http.md#routes).
package struct Delivery: Sendable {
    /// The default for how long a client may read nothing before its download is ended.
    package static let usualTimeout: Duration = .seconds(300)

    let connection: any Channel
    /// How long the client may read nothing before the download is ended.
    let timeout: Duration

    package init(connection: any Channel, timeout: Duration = usualTimeout) {
        self.connection = connection
        self.timeout = timeout
    }

    /// The export of a batch, which a browser saves under the batch's name.
    package func response(of download: Download, batch: String, format: ExportFormat, isPartial: Bool) -> Response {
        response(
            of: download, type: format.mediaType,
            fileName: batch + (isPartial ? ".partial" : "") + format.downloadEnding)
    }

    /// A file that a browser saves instead of showing it.
    package func response(of download: Download, type: String, fileName: String) -> Response {
        let name: String = fileName.utf8.map { byte in
            let character = Character(Unicode.Scalar(byte))
            return character.isASCII && (character.isLetter || character.isNumber || character == ".")
                ? String(character) : "%" + HexText.text([byte]).uppercased()
        }.joined()
        return Response(
            status: .ok, headers: [.contentType: type, .contentDisposition: "attachment; filename*=UTF-8''\(name)"],
            body: body(of: download)
        ).warning(download.warnings)
    }

    /// The download ends with the body, or with the connection.
    package func body(of download: Download) -> ResponseBody {
        ResponseBody { writer in
            let wait = ReaderWait()
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    while wait.length < timeout { try await Task.sleep(for: timeout / 10) }
                    // What is being sent ends with an error.
                    connection.close(promise: nil)
                }
                defer { group.cancelAll() }
                for try await piece in download.pieces {
                    wait.begin()
                    try await writer.write(ByteBuffer(bytes: piece))
                    wait.end()
                }
                // A cancelled stream ends like a whole one.
                try Task.checkCancellation()
                wait.begin()
                try await writer.finish(nil)
            }
        }
    }
}

/// For how long a reader has not taken what is there. Waiting for the file itself does not count.
private final class ReaderWait: Sendable {
    private let start = Mutex<ContinuousClock.Instant?>(nil)

    func begin() { start.withLock { $0 = .now } }
    func end() { start.withLock { $0 = nil } }

    var length: Duration { start.withLock { $0 }.map { ContinuousClock.now - $0 } ?? .zero }
}
