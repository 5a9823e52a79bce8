// The curve of the overview on disk: it goes on where it was when the node starts again.

import SystemSupport

/// A small file that is replaced as a whole.
struct RateFile: Sendable {
    let path: String

    /// Above the longest that is written.
    private static let byteCount = 128 << 10
    /// Disks may take their time.
    private static let queue = BlockingQueue("web-curve")

    /// What was kept; an empty curve where there is nothing, or nothing that can be read.
    func read() async -> RateHistory {
        await Self.queue.run {
            RateHistory(text: String(decoding: (try? Files.read(path, upTo: Self.byteCount)) ?? [], as: UTF8.self))
        }
    }

    /// A disk that takes nothing costs the curve of the next start, and is told elsewhere.
    func write(_ history: RateHistory) async {
        await Self.queue.run { _ = try? AtomicFile.replace(path, with: history.text.utf8, synchronises: false) }
    }

}
