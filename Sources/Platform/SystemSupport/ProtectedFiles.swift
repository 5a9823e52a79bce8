// Keeps a node from opening its own databases under a path that a user supplied.
//
// SQLite uses POSIX locks, and a process loses all of them on a file when it closes any descriptor of that file. Another
// program, such as `sqlite3` making a backup, then takes itself for the last user and deletes the write-ahead log under the
// running node (sqlite.org/howtocorrupt.html, 2.2).
//
// Invariants:
// - Files are compared by device and inode, so hard links, symbolic links and bind mounts make no difference.
// - The file that is checked is the file that is opened: the path is resolved once, to an O_PATH descriptor, and closing such
//   a descriptor releases no locks.

import CShims
import ClusterModel
import Glibc
import Synchronization

/// The files of this process that only SQLite may open.
package enum ProtectedFiles {
    /// The `errno` with which `open` refuses a protected file. The system call itself never returns it.
    package static let refusal: CInt = EDEADLK
    /// Describes `refusal` after a path.
    package static let refusalText: String = "belongs to the node's own database"

    private struct Paths {
        var directories: [String] = []
        var files: [String] = []
    }

    private static let paths = Mutex(Paths())

    /// Protects files for the rest of the life of this process.
    ///
    /// - Parameters:
    ///   - files: need not exist yet. A file that is renamed to another one must come before it.
    ///   - directory: the data directory that holds them.
    package static func protect(_ files: [String], in directory: String) {
        paths.withLock { paths in
            guard !paths.directories.contains(directory) else { return }
            paths.directories.append(directory)
            paths.files += files
        }
    }

    /// Whether a path leads to a data directory of this process.
    package static func isDataDirectory(_ path: [UInt8]) -> Bool {
        let directories = paths.withLock { $0.directories }
        var status = stat()
        guard !directories.isEmpty, CPath.with(path, { fstatat(AT_FDCWD, $0, &status, 0) }) == 0 else { return false }
        return contains(status, among: directories)
    }

    /// Works like `openat`, but fails with `refusal` for a protected file. Returns a descriptor, or -1 with `errno` set.
    ///
    /// - Parameter directory: what a relative path is relative to; nil is the working directory.
    package static func open(_ path: [UInt8], in directory: CInt? = nil, flags: CInt, mode: UInt32 = 0) -> CInt {
        let directory = directory ?? AT_FDCWD
        let files = paths.withLock { $0.files }
        guard !files.isEmpty else { return CPath.with(path) { openat(directory, $0, flags, mode) } }
        let handle = CPath.with(path) { openat(directory, $0, path_only_flag() | O_CLOEXEC | (flags & O_NOFOLLOW)) }
        guard handle >= 0 else {
            guard errno == ENOENT, flags & O_CREAT != 0 else { return -1 }
            return CPath.with(path) { openat(directory, $0, flags | O_NOFOLLOW, mode) }
        }
        defer {
            let code = errno
            close(handle)
            errno = code
        }
        var status = stat()
        guard fstat(handle, &status) == 0 else { return -1 }
        guard !contains(status, among: files) else {
            errno = refusal
            return -1
        }
        return Glibc.open("/proc/self/fd/\(handle)", flags & ~O_NOFOLLOW, mode)
    }

    /// Looks the paths up every time: indexes are replaced while a node runs, and inode numbers are reused.
    private static func contains(_ status: stat, among paths: [String]) -> Bool {
        paths.contains { path in
            var other = stat()
            return fstatat(AT_FDCWD, path, &other, 0) == 0 && other.st_ino == status.st_ino
                && other.st_dev == status.st_dev
        }
    }
}
