// The content index on disk, so that a restarted node still finds the results in its ledger by content. The temporary node
// of `node run` restarts with every command.
//
// Its entries are hints, like those of the index: a lost or damaged one costs a recognition, and nothing else. The files are
// therefore never synced, and errors are ignored.

import ClusterModel
import FoundationEssentials
import Glibc
import Synchronization

/// Two files of (content, job) records, which age like the two tables of `ContentIndex`. Calls block.
final class ContentJournal: Sendable {
    private struct State {
        /// Negative if the file cannot be opened.
        let file: CInt
        var count: Int
    }

    private static let keyByteCount: Int = 16
    private static let recordByteCount: Int = 2 * keyByteCount

    private let young: String
    private let old: String
    /// Records in each of the two files.
    private let fileLimit: Int
    private let state: Mutex<State>

    init(in directory: String, limit: Int = Limits.contentCount) {
        young = directory + "/contents"
        old = young + ".old"
        fileLimit = limit / 2
        state = Mutex(Self.open(young))
    }

    deinit { state.withLock { _ = close($0.file) } }

    /// Passes every record to `body`, the oldest first.
    func replay(_ body: (ContentNote) -> Void) {
        for path in [old, young] {
            let data = try? Data(contentsOf: URL(filePath: path), options: .alwaysMapped)
            var rest = Array(data?.prefix(fileLimit * Self.recordByteCount) ?? Data())[...]
            while let content = Bits128(bytes: rest.prefix(Self.keyByteCount)),
                let job = Bits128(bytes: rest.dropFirst(Self.keyByteCount).prefix(Self.keyByteCount))
            {
                body(ContentNote(content: ContentKey(content), job: JobKey(job)))
                rest = rest.dropFirst(Self.recordByteCount)
            }
        }
    }

    func append(_ note: ContentNote) {
        state.withLock { state in
            if state.count >= fileLimit {
                guard rename(young, old) == 0 else { return }
                close(state.file)
                state = Self.open(young)
            }
            // By position: the next record overwrites one that a crash or a full disk has cut short.
            let record: [UInt8] = note.content.bits.bytes + note.job.bits.bytes
            if pwrite(state.file, record, record.count, state.count * record.count) == record.count { state.count += 1 }
        }
    }

    private static func open(_ path: String) -> State {
        let file = Glibc.open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600)
        return State(file: file, count: max(lseek(file, 0, SEEK_END), 0) / recordByteCount)
    }
}
