// Standard error as the log's destination. A log file that was renamed or deleted is reopened.

import ClusterModel
import FoundationEssentials
import Glibc
import SystemPackage
import SystemSupport

/// Writes to standard error, for as long as that takes. Used by one thread.
package struct LogOutput: Sendable {
    /// The regular file that standard error is, if it is to be reopened after a rotation.
    private let path: String?

    /// Throws when `file` cannot be opened.
    ///
    /// - Parameters:
    ///   - file: `[log] file`, to which standard error is redirected.
    ///   - inherited: where the log of a detached node is; followed if standard error is that file.
    package init(file: String?, inherited: String) throws(OperationError) {
        if let file {
            try Self.redirect(to: file)
            path = FileStatus(file)?.isFile == true ? file : nil
        } else {
            path = Self.isStandardError(inherited) ? inherited : nil
        }
    }

    /// Opens a log file for appending.
    package static func open(_ path: String) throws(OperationError) -> CInt {
        let log = Glibc.open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard log >= 0 else {
            throw OperationError(
                "the log file \(path) cannot be opened: \(Errno.latest)",
                hint: "its directory must exist and be writable by this user", kind: .configuration)
        }
        return log
    }

    /// Switches to a new file if the path no longer leads to the open one. After an error the old file stays in use.
    func followRotation() throws(OperationError) {
        if let path, !Self.isStandardError(path) { try Self.redirect(to: path) }
    }

    /// Returns false when the text was not written completely.
    package func write(_ text: String) -> Bool {
        var rest = Array(text.utf8)[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(STDERR_FILENO, $0.baseAddress, $0.count) }
            if count > 0 {
                rest = rest.dropFirst(count)
            } else if count < 0, errno == EAGAIN {
                var wanted = pollfd(fd: STDERR_FILENO, events: Int16(POLLOUT), revents: 0)
                poll(&wanted, 1, -1)
            } else if count == 0 || errno != EINTR {
                return false
            }
        }
        return true
    }

    private static func redirect(to path: String) throws(OperationError) {
        let file = try open(path)
        // A process that was started without standard error gets that very descriptor.
        defer { if file != STDERR_FILENO { close(file) } }
        // A detached node has its log as standard output too, which would keep a deleted file on the disk.
        let isShared = FileStatus(link(STDOUT_FILENO))?.isFile == true && name(STDOUT_FILENO) == name(STDERR_FILENO)
        for stream in isShared ? [STDOUT_FILENO, STDERR_FILENO] : [STDERR_FILENO] where dup2(file, stream) < 0 {
            throw OperationError("cannot write the log to \(path): \(Errno.latest)", kind: .configuration)
        }
    }

    private static func link(_ descriptor: CInt) -> String { "/proc/self/fd/\(descriptor)" }

    /// The kernel's name for an open file, which follows a rename and marks a deletion.
    private static func name(_ descriptor: CInt) -> String? {
        try? FileManager.default.destinationOfSymbolicLink(atPath: link(descriptor))
    }

    private static func isStandardError(_ path: String) -> Bool {
        guard let resolved = realpath(path, nil) else { return false }
        defer { free(resolved) }
        return String(cString: resolved) == name(STDERR_FILENO)
    }
}
