// Installs files so that a running node sees all of the old ones or all of the new ones, and only after they passed their test.

import ClusterModel
import FoundationEssentials
import Glibc
import SystemPackage
import SystemSupport

/// A hidden folder inside the destination, and a lock against other installations there. Calls block and throw `OperationError`.
final class ModelStaging: Sendable {
    private static let prefix: String = ".install-"

    let directory: String
    private let destination: String
    private let lock: CInt

    /// - Parameter waits: whether to block, instead of failing, while another installation runs.
    init(in destination: String, waits: Bool = false) throws {
        self.destination = destination
        directory = "\(destination)/\(Self.prefix)\(String(UInt64.random(in: 0 ... .max), radix: 36))"
        try Self.writing(to: destination) { try Files.makeFolder(destination, permissions: 0o755) }
        lock = open(destination, O_RDONLY | O_CLOEXEC)
        // A file system without locks is no reason to refuse.
        guard flock(lock, waits ? LOCK_EX : LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK else {
            throw OperationError.refused(
                "busy", "another installation is writing to \(destination)", hint: "wait for it to finish")
        }
        try Self.writing(to: destination) { try Files.makeFolder(directory, permissions: 0o755) }
    }

    deinit { close(lock) }

    func write(_ bytes: [UInt8], as name: String) throws {
        try Self.writing(to: destination) {
            try Self.makeParent(of: "\(directory)/\(name)")
            try AtomicFile.replace("\(directory)/\(name)", with: bytes, permissions: 0o644)
        }
    }

    /// Moves one file into the destination.
    func publish(file name: String) throws {
        try Self.writing(to: destination) {
            try Self.makeParent(of: "\(destination)/\(name)")
            guard rename("\(directory)/\(name)", "\(destination)/\(name)") == 0 else { throw Errno.latest }
            try Files.synchroniseFolder(destination)
        }
    }

    /// Makes `name` in the destination a symbolic link to the whole folder.
    func publish(as name: String) throws {
        let (path, link) = ("\(destination)/\(name)", directory + ".link")
        try Self.writing(to: destination) {
            try Files.synchroniseFolder(directory)
            guard symlink(FilePath(directory).lastComponent?.string ?? "", link) == 0 else { throw Errno.latest }
            // A link cannot replace a folder, which is what copying an installation by hand leaves.
            if FileStatus(Array(path.utf8), followsLinks: false)?.isFolder == true,
                rename(path, directory + ".old") != 0
            {
                throw Errno.latest
            }
            guard rename(link, path) == 0 else { throw Errno.latest }
            try Files.synchroniseFolder(destination)
        }
    }

    /// Removes what this and interrupted installations have staged, except the folder that `link` points to.
    func clean(keeping link: String? = nil) {
        for name in (try? Files.names(in: destination)) ?? [] where name.hasPrefix(Self.prefix) {
            let path: String = "\(destination)/\(name)"
            if let link, DataDirectories.isSame(path, "\(destination)/\(link)") { continue }
            try? FileManager.default.removeItem(atPath: path)
        }
    }

    private static func makeParent(of path: String) throws(Errno) {
        try Files.makeFolder(FilePath(path).removingLastComponent().string, permissions: 0o755)
    }

    private static func writing(to destination: String, _ body: () throws -> Void) throws {
        do {
            try body()
        } catch let error as Errno {
            throw OperationError(
                "\(destination) cannot be written: \(error.reason)",
                hint: "check the free space, use sudo, or set [ocr] model_dir or tessdata to a writable directory")
        }
    }
}
