// A file that appears under its name only when it is complete, so that a crash leaves the old contents or the new.

import ClusterModel
import Glibc
import SystemPackage

/// A temporary file that `commit` renames. End it with `commit` or `abandon`, or close `descriptor` to keep it. Calls block.
package struct AtomicFile: Sendable {
    /// Open for writing, and also for reading unless the file was truncated.
    package let descriptor: FileDescriptor
    private let path: [UInt8]
    private let temporary: [UInt8]

    /// Opens the temporary file, and creates it if needed.
    ///
    /// - Parameter temporary: on the same file system as `path`.
    package init(
        _ path: [UInt8], temporary: [UInt8], options: FileDescriptor.OpenOptions = .truncate,
        permissions: UInt32 = 0o600
    ) throws(Errno) {
        self.path = path
        self.temporary = temporary
        let mode: FileDescriptor.AccessMode = options.contains(.truncate) ? .writeOnly : .readWrite
        descriptor = try .open(bytes: temporary, mode, options: options.union(.create), permissions: permissions)
    }

    /// Renames the file and closes it; after an error it is still open. The new name is durable only after
    /// `Files.synchroniseFolder`.
    ///
    /// - Parameter synchronises: false for a cache, which a crash may leave empty.
    package func commit(synchronises: Bool = true) throws(Errno) {
        if synchronises { try descriptor.synchronise() }
        // Some file systems report a full disk only on close. Closing a duplicate keeps a lock on the file.
        let duplicate: CInt = fcntl(descriptor.rawValue, F_DUPFD_CLOEXEC, 0)
        if duplicate >= 0, close(duplicate) != 0 { throw .latest }
        guard CPath.with(temporary, { from in CPath.with(path) { rename(from, $0) } }) == 0 else { throw .latest }
        descriptor.release()
    }

    /// Removes the temporary file and closes it.
    package func abandon() {
        CPath.with(temporary) { _ = unlink($0) }
        descriptor.release()
    }

    /// Replaces a whole file, and leaves nothing behind after an error.
    ///
    /// - Parameters:
    ///   - temporary: by default the path with ".new" appended.
    ///   - prepare: gets the empty temporary file.
    package static func replace(
        _ path: String, with bytes: some Sequence<UInt8>, temporary: String? = nil, permissions: UInt32 = 0o600,
        synchronises: Bool = true, prepare: (FileDescriptor) -> Void = { _ in }
    ) throws(Errno) {
        let file = try AtomicFile(
            Array(path.utf8), temporary: Array((temporary ?? path + ".new").utf8), permissions: permissions)
        prepare(file.descriptor)
        do throws(Errno) {
            try file.descriptor.write(all: bytes)
            try file.commit(synchronises: synchronises)
        } catch {
            file.abandon()
            throw error
        }
    }
}
