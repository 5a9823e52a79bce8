// How a download goes to its reader.

import Hummingbird
import NIOCore
import Synchronization

/// Sends a file while it is made, and ends with a reader who takes nothing any more: a download that somebody has paused
/// would keep others from theirs (docs/reference/http.md#routes).
struct Delivery: Sendable {
    let connection: any Channel
    /// So long a reader may take nothing.
    let patience: Duration

    /// The download ends with the body, or with the connection.
    func body(of download: Download) -> ResponseBody {
        ResponseBody { writer in
            let wait = ReaderWait()
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    while wait.length < patience { try await Task.sleep(for: patience / 10) }
                    // What is being sent ends with an error.
                    connection.close(promise: nil)
                }
                defer { group.cancelAll() }
                for try await piece in download.pieces {
                    wait.begin()
                    try await writer.write(ByteBuffer(bytes: piece))
                    wait.end()
                }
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
