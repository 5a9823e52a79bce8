// One copy on its way into the spool.

import CShims
package import ClusterModel
import Glibc
import Synchronization
import SystemPackage
internal import SystemSupport

extension Spool {
    /// Begins a copy: its room is taken, here and on the disk. Blocks.
    ///
    /// - Parameters:
    ///   - fingerprint: of the file as it was submitted.
    ///   - byteCount: of the file as it is now; the copy must have exactly so many.
    package func begin(
        _ key: JobKey, _ fingerprint: SourceFingerprint?, byteCount: Int64
    ) throws(SpoolRefusal) -> SpoolWriter {
        let name = Self.name(key, fingerprint)
        let temporary: String = try state.withLock { state throws(SpoolRefusal) in
            if state.copies[name] != nil { throw SpoolRefusal(.duplicate, "it is in the spool") }
            if state.incoming[name] != nil { throw SpoolRefusal(.duplicate, "it is being written") }
            if let refusal = refusal(of: byteCount, state) { throw refusal }
            state.temporaryCount += 1
            let temporary = "\(directory)/\(Self.temporaryPrefix)\(state.temporaryCount)"
            // The room on the disk is taken under the lock: the next one sees what is left.
            let descriptor = Glibc.open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0o600)
            guard descriptor >= 0 else { throw Self.systemError("make \(temporary)") }
            let isTaken = disk_space_take(descriptor, byteCount) == 0 || errno == EOPNOTSUPP
            let error = Self.systemError("take \(byteCount) bytes of disk")
            close(descriptor)
            guard isTaken else {
                unlink(temporary)
                throw error
            }
            state.incoming[name] = byteCount
            return temporary
        }
        do throws(Errno) {
            let file = try AtomicFile(
                Array("\(directory)/\(name)".utf8), temporary: Array(temporary.utf8), options: .noFollow)
            return SpoolWriter(spool: self, name: name, file: file, byteCount: byteCount)
        } catch {
            release(name)
            unlink(temporary)
            throw Self.systemError("open \(temporary)", error.rawValue)
        }
    }

    fileprivate func release(_ name: String) { state.withLock { $0.incoming[name] = nil } }

    fileprivate func take(_ name: String, byteCount: Int64) {
        state.withLock { state in
            state.incoming[name] = nil
            state.add(name, byteCount: byteCount)
        }
    }
}

/// Writes one copy. Until `commit` has returned nothing is there; a value that ends before it leaves nothing. One thread
/// at a time.
package final class SpoolWriter: Sendable {
    private struct State {
        var file: AtomicFile?
        var written: Int64 = 0
    }

    private let spool: Spool
    private let name: String
    private let byteCount: Int64
    private let state: Mutex<State>
    private let digest = RunningDigest()

    fileprivate init(spool: Spool, name: String, file: AtomicFile, byteCount: Int64) {
        self.spool = spool
        self.name = name
        self.byteCount = byteCount
        state = Mutex(State(file: file))
    }

    deinit { abandon() }

    /// Appends bytes, blocking. After an error the copy is given up.
    package func write(_ bytes: UnsafeRawBufferPointer) throws(SpoolRefusal) {
        try withFile(to: "write a copy") { file, state in
            guard Int64(bytes.count) <= byteCount - state.written else {
                throw SpoolRefusal(.ioError, "more than the \(byteCount) bytes that were announced")
            }
            try file.descriptor.write(all: bytes)
            state.written += Int64(bytes.count)
            digest.update(bytes)
        }
    }

    /// Makes the copy durable and visible, blocking: after it returns, power may fail. After an error the copy is given up.
    /// Returns the digest of what was written.
    @discardableResult
    package func commit() throws(SpoolRefusal) -> SourceDigest {
        try withFile(to: "sync a copy") { file, state in
            guard state.written == byteCount else {
                throw SpoolRefusal(.ioError, "\(state.written) of the \(byteCount) bytes that were announced")
            }
            try file.commit()
            state.file = nil
            // It is counted from here on: it takes its room even when the directory cannot be synced.
            spool.take(name, byteCount: byteCount)
            try Files.synchroniseFolder(spool.directory)
        }
        return digest.digest
    }

    /// Runs `body`, which throws `SpoolRefusal` or `Errno`, under the lock. After an error the copy is given up.
    private func withFile(to action: String, _ body: (AtomicFile, inout State) throws -> Void) throws(SpoolRefusal) {
        do {
            try state.withLock { state in
                guard let file = state.file else { throw SpoolRefusal(.ioError, "the copy was aborted") }
                try body(file, &state)
            }
        } catch {
            abandon()
            throw error as? SpoolRefusal ?? Spool.systemError(action, (error as? Errno ?? .ioError).rawValue)
        }
    }

    /// Gives the copy up and its room back. After `commit` nothing happens.
    package func abandon() {
        guard let file = state.withLock({ $0.file.take() }) else { return }
        file.abandon()
        spool.release(name)
    }
}
