// The directory that belongs to one node: its mode, its lock, the names of its files.

import ClusterModel
import Glibc
import SystemPackage
import SystemSupport

/// An existing data directory, locked for this process until the value is gone.
package final class DataDirectory: Sendable {
    let path: String
    private let lockDescriptor: Int32

    static func ledgerPath(in directory: String) -> String { directory + "/ledger.sqlite" }
    static func searchPath(in directory: String) -> String { directory + "/search.sqlite" }
    static func confidencePath(in directory: String) -> String { directory + "/confidence.sqlite" }
    /// A full-text index that is made while an older one answers.
    static func nextSearchPath(in directory: String) -> String { directory + "/search-next.sqlite" }
    static let exportPrefix = "export-"

    /// The files that a node must not open as sources: its databases and its lock. An index comes before the one it replaces.
    package static func protectedPaths(in directory: String) -> [String] {
        let databases = [nextSearchPath, searchPath, confidencePath, ledgerPath].map { $0(directory) }
        return databases.flatMap { [$0, $0 + "-shm", $0 + "-wal"] } + [directory + "/lock"]
    }

    /// Makes the directory (mode 0700) when it is missing and takes its lock.
    ///
    /// Throws `locked`, naming the process that holds it, and `ioError`.
    init(path: String) throws(LedgerError) {
        self.path = path
        try Self.makeDirectory(path)
        lockDescriptor = try Self.lock(path + "/lock")
    }

    deinit {
        // Closing alone does not do it while a child that was just forked still has its copy.
        unlock()
        close(lockDescriptor)
    }

    /// Lets another process, or another ledger of this one, take the directory.
    package func unlock() { _ = flock(lockDescriptor, LOCK_UN) }

    private static func makeDirectory(_ path: String) throws(LedgerError) {
        func make() -> Bool { mkdir(path, 0o700) == 0 || errno == EEXIST }
        if make() { return }
        if errno == ENOENT, let slash = path.lastIndex(of: "/"), slash != path.startIndex {
            try makeDirectory(String(path[..<slash]))
            if make() { return }
        }
        throw systemError("make the data directory \(path)")
    }

    private static func lock(_ path: String) throws(LedgerError) -> Int32 {
        let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw systemError("open \(path)") }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            let cause = errno
            defer { close(descriptor) }
            guard cause == EWOULDBLOCK else { throw systemError("lock \(path)", cause) }
            throw LedgerError(
                .locked, "the data directory is in use by process \(holder(descriptor)) (lock file \(path))",
                hint: "stop that process, or use another data directory")
        }
        let text = Array("\(getpid())\n".utf8)
        guard ftruncate(descriptor, 0) == 0, pwrite(descriptor, text, text.count, 0) == text.count else {
            let error = systemError("write \(path)")
            close(descriptor)
            throw error
        }
        return descriptor
    }

    /// What the holder of a lock wrote about itself.
    private static func holder(_ descriptor: Int32) -> String {
        var buffer = [UInt8](repeating: 0, count: 20)
        let count = pread(descriptor, &buffer, buffer.count, 0)
        let digits = buffer.prefix(max(0, count)).prefix { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
        return digits.isEmpty ? "(unknown)" : String(decoding: digits, as: UTF8.self)
    }

    /// Makes a file of mode 0600 when it is missing. SQLite gives its `-wal` and `-shm` files the same mode.
    static func makePrivateFile(_ path: String) throws(LedgerError) {
        // Closing a descriptor of an existing database would release the locks of this process's other connections to it.
        guard access(path, R_OK | W_OK) != 0 else { return }
        let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw systemError("make \(path)") }
        close(descriptor)
    }

    /// Removes what exports of an earlier run left when it was killed.
    func removeLeftovers() {
        for name in (try? Files.names(in: path)) ?? [] where name.hasPrefix(Self.exportPrefix) {
            unlink(path + "/" + name)
        }
    }

    /// Makes `<prefix><n>` in the directory, with the first number from 1 on that is free, and returns its path.
    func makeNumberedDirectory(_ prefix: String) throws(LedgerError) -> String {
        var number = 1
        while true {
            let made = "\(path)/\(prefix)\(number)"
            if mkdir(made, 0o700) == 0 { return made }
            guard errno == EEXIST else { throw Self.systemError("make the directory \(made)") }
            number += 1
        }
    }

    /// Moves a file into another directory of the same file system.
    static func move(_ path: String, into directory: String) throws(LedgerError) {
        let name = path.lastIndex(of: "/").map { String(path[$0...]) } ?? "/" + path
        guard rename(path, directory + name) == 0 else {
            throw systemError("move \(path) to \(directory)")
        }
    }

    /// Makes names that were added to or removed from a directory durable.
    static func synchronise(_ directory: String) throws(LedgerError) {
        let descriptor = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw systemError("open \(directory)") }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 else { throw systemError("synchronise \(directory)") }
    }

    static func systemError(_ what: String, _ code: Int32 = errno) -> LedgerError {
        let message = "cannot \(what): \(Errno(rawValue: code))"
        return code == ENOSPC || code == EDQUOT
            ? LedgerError(.diskFull, message, hint: "free space on that disk")
            : LedgerError(.ioError, message, hint: "check the path and its permissions")
    }
}
