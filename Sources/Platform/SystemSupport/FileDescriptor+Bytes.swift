// swift-system's descriptors for paths that are raw bytes, with typed errors.

import ClusterModel
import Glibc
import SystemPackage

extension Errno {
    /// The error of the latest system call on this thread.
    package static var latest: Errno { Errno(rawValue: errno) }

    /// The description in lower case, for the end of a sentence.
    package var reason: String { description.lowercased() }

    /// Runs a call of swift-system, which throws nothing but `Errno`.
    package static func catching<Value>(_ call: () throws -> Value) throws(Errno) -> Value {
        do { return try call() } catch { throw error as? Errno ?? .ioError }
    }
}

extension FileDescriptor {
    private static let pieceByteCount: Int = 256 << 10

    /// Opens a file that child processes do not inherit. Refuses `ProtectedFiles`.
    package static func open(
        bytes path: [UInt8], _ mode: AccessMode = .readOnly, options: OpenOptions = [], permissions: UInt32 = 0
    ) throws(Errno) -> FileDescriptor {
        let descriptor: CInt = ProtectedFiles.open(
            path, flags: mode.rawValue | options.rawValue | O_CLOEXEC, mode: permissions)
        guard descriptor >= 0 else { throw .latest }
        return FileDescriptor(rawValue: descriptor)
    }

    /// The bytes of one read; none at the end of the file.
    package func readSome(upTo limit: Int) throws(Errno) -> [UInt8] {
        try Errno.catching {
            try [UInt8](unsafeUninitializedCapacity: limit) { buffer, count in
                count = try read(into: UnsafeMutableRawBufferPointer(start: buffer.baseAddress, count: limit))
            }
        }
    }

    /// The next `limit` bytes, or fewer at the end of the file.
    package func read(upTo limit: Int) throws(Errno) -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count < limit {
            let piece: [UInt8] = try readSome(upTo: min(limit - bytes.count, Self.pieceByteCount))
            if piece.isEmpty { break }
            bytes += piece
        }
        return bytes
    }

    /// Passes the rest of the file to `body`, piece by piece.
    ///
    /// - Parameter failure: converts an error of a read.
    package func readPieces<Failure: Error>(
        failure: (Errno) -> Failure, _ body: ([UInt8]) throws(Failure) -> Void
    ) throws(Failure) {
        while true {
            let piece: [UInt8]
            do throws(Errno) { piece = try readSome(upTo: Self.pieceByteCount) } catch { throw failure(error) }
            if piece.isEmpty { return }
            try body(piece)
        }
    }

    /// Writes all bytes.
    package func write(all bytes: some Sequence<UInt8>) throws(Errno) { _ = try Errno.catching { try writeAll(bytes) } }

    /// Returns when the contents are on disk.
    package func synchronise() throws(Errno) { if fsync(rawValue) != 0 { throw .latest } }

    /// Closes a descriptor whose errors no longer matter.
    package func release() { try? close() }
}
