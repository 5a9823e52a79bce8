// A file that appears under its name when it is complete.

internal import CShims
import ClusterModel
internal import Glibc
import SystemPackage
import SystemSupport

/// Buffered output to PATH.partial, which becomes PATH when it is complete, or to standard output.
package final class OutputFile: ByteOutput {
    private let path: [UInt8]?
    /// Nil for standard output, and after the end.
    private var file: AtomicFile?
    private var descriptor: CInt { file?.descriptor.rawValue ?? (path == nil ? STDOUT_FILENO : -1) }
    private var isFinished: Bool = false
    private var buffer: [UInt8] = []
    package private(set) var digest = StreamDigest()
    /// Whether an existing file that no `OutputFile` has left that way is kept as PATH~.
    package var keepsEdits: Bool = false
    /// A number for what the file is made from, and a file that records it with the digest, as extended attributes would on
    /// only some file systems. With `keepsEdits`, a file of another owner is kept too.
    package var owner: (id: UInt64, recordPath: [UInt8])?
    /// Where `finish` has put that file.
    package private(set) var editsPath: [UInt8]?
    private static let bufferByteCount = 256 << 10
    /// Backups of one name.
    private static let setAsideLimit: Int = 100

    /// - Parameters:
    ///   - path: nil is standard output.
    ///   - kept: bytes of an earlier PATH.partial that stay; what is behind them goes.
    ///   - isSecret: only the owner may read it, whatever the umask or the folder's ACL allows.
    ///
    /// Throws when another export writes to the same path, and when fewer bytes than `kept` are there.
    package init(path: [UInt8]?, keeping kept: Int = 0, isSecret: Bool = false) throws(ExportError) {
        self.path = path
        guard let path else { return }
        let name = SourceReference(bytes: path).text
        // The rename at the end would replace a device or a pipe, or a link such as /dev/stdout.
        if let status = FileStatus(path, followsLinks: !path.starts(with: "/dev/".utf8)), !status.isFile {
            throw ExportError(
                "\(name) exists and is not a regular file", hint: "specify a file, or - for standard output")
        }
        do throws(Errno) {
            file = try AtomicFile(
                path, temporary: Self.partialName(for: path), options: [], permissions: isSecret ? 0o600 : 0o666)
            // PATH.partial may have been there, with another mode.
            if isSecret { fchmod(descriptor, 0o600) }
        } catch {
            throw .system("\(name) cannot be written", error.rawValue)
        }
        do throws(ExportError) {
            guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
                throw ExportError(
                    "\(name) is locked by another export", hint: "wait for it to finish, or choose another path")
            }
            try readKept(kept, name)
            guard ftruncate(descriptor, off_t(kept)) == 0 else { throw .system("\(name) cannot be written") }
        } catch {
            close(descriptor)
            throw error
        }
    }

    /// PATH.partial
    package static func partialName(for path: [UInt8]) -> [UInt8] { path + Array(".partial".utf8) }

    private func readKept(_ count: Int, _ name: String) throws(ExportError) {
        while digest.byteCount < count {
            let piece = try? file?.descriptor.readSome(upTo: min(Self.bufferByteCount, count - digest.byteCount))
            guard let piece, !piece.isEmpty else { throw ExportError("\(name): the partial output no longer exists") }
            digest.update(piece)
        }
    }

    package func write(_ bytes: [UInt8]) throws(ExportError) {
        digest.update(bytes)
        buffer += bytes
        if buffer.count >= Self.bufferByteCount { try flush() }
    }

    private func flush() throws(ExportError) {
        try Self.writeAll(buffer, to: descriptor, name: path)
        buffer.removeAll(keepingCapacity: true)
    }

    package func synchronise() throws(ExportError) {
        try flush()
        guard let path else { return }
        guard fdatasync(descriptor) == 0 else { throw .unwritable(path) }
    }

    static func writeAll(_ bytes: [UInt8], to descriptor: CInt, name: [UInt8]?) throws(ExportError) {
        do throws(Errno) {
            try FileDescriptor(rawValue: descriptor).write(all: bytes)
        } catch {
            throw .system(
                "\(name.map { SourceReference(bytes: $0).text } ?? "standard output") cannot be written", error.rawValue
            )
        }
    }

    package func finish() throws(ExportError) {
        try flush()
        guard let path else { return }
        if keepsEdits { try keepEdits(at: path) }
        if let owner { try Self.replace(owner.recordPath, with: Self.record(of: digest, owner: owner.id)) }
        do throws(Errno) {
            try file?.commit()
        } catch {
            throw .unwritable(path, error.rawValue)
        }
        (file, isFinished) = (nil, true)
    }

    private func keepEdits(at path: [UInt8]) throws(ExportError) {
        file_set_mark(descriptor, digest.prefix)
        // Without a record or extended attributes, every earlier output would look like an edit.
        guard owner != nil || file_mark(descriptor) == digest.prefix,
            let earlier = try? FileDescriptor.open(bytes: path)
        else { return }
        defer { earlier.release() }
        let found: StreamDigest = try FileDigest.of(earlier.rawValue)
        var isOwn: Bool = file_mark(earlier.rawValue) == found.prefix
        if let owner {
            let record: [UInt8] = Self.record(of: found, owner: owner.id)
            isOwn = CPath.contents(of: owner.recordPath, limit: record.count) == record
        }
        guard found.byteCount > 0, found.prefix != digest.prefix, !isOwn else { return }
        editsPath = Self.setAside(path, in: AT_FDCWD)
        guard editsPath == nil else { return }
        throw ExportError("\(SourceReference(bytes: path).text) is in the way", hint: "move it, or add --overwrite")
    }

    private static func record(of digest: StreamDigest, owner: UInt64) -> [UInt8] {
        Array("\(String(owner, radix: 16)) \(String(digest.prefix, radix: 16))\n".utf8)
    }

    /// Renames a file to the first free name of NAME~, NAME~2, …, and returns that name; nil if it cannot.
    static func setAside(_ name: [UInt8], in folder: CInt) -> [UInt8]? {
        for number in 1...setAsideLimit {
            let other = name + Array((number == 1 ? "~" : "~\(number)").utf8)
            if CPath.with(other, { faccessat(folder, $0, F_OK, AT_SYMLINK_NOFOLLOW) }) == 0 { continue }
            guard errno == ENOENT else { return nil }
            return CPath.with(name, { from in CPath.with(other) { renameat(folder, from, folder, $0) } }) == 0
                ? other : nil
        }
        return nil
    }

    package func abandon() {
        // After its end, PATH.partial may be another writer's.
        guard let path, !isFinished else { return }
        CPath.with(Self.partialName(for: path)) { _ = unlink($0) }
        suspend()
    }

    package func suspend() {
        if let file { Self.release(file.descriptor.rawValue) }
        file = nil
    }

    /// Closes a file or folder and lets the next export have it at once: a child that was just forked holds the descriptor,
    /// and with it the lock, until it runs its own program.
    static func release(_ descriptor: CInt) {
        _ = flock(descriptor, LOCK_UN)
        close(descriptor)
    }

    /// Writes a small file: it appears under its name when it is complete, synced.
    static func replace(_ path: [UInt8], with bytes: [UInt8]) throws(ExportError) {
        let file = try OutputFile(path: path)
        do throws(ExportError) {
            try file.write(bytes)
            try file.finish()
        } catch {
            file.abandon()
            throw error
        }
    }
}

extension CPath {

    /// The whole of a small file; nil where it is not there, cannot be read or is larger than `limit`.
    package static func contents(of path: [UInt8], limit: Int) -> [UInt8]? {
        guard let file = try? FileDescriptor.open(bytes: path) else { return nil }
        defer { file.release() }
        return (try? file.read(upTo: limit + 1)).flatMap { $0.count <= limit ? $0 : nil }
    }
}
