// An image that came from another machine: in memory, or a large one on disk.
// A worker gets its descriptor as it would get that of a file.
// Errors are the machine's fault, not the job's: they use no attempt.

import CShims
package import ClusterModel
import Glibc
import SystemPackage
internal import SystemSupport

/// A file without a name, written once. After `seal` nobody can change it, a worker that has its descriptor included.
struct MemoryFile: ~Copyable {
    private let descriptor: CInt
    private(set) var byteCount: Int64 = 0

    /// Of a file on disk, a descriptor that only reads.
    private let reading: CInt?

    /// Larger files belong on a disk.
    static let byteLimit: Int = 256 << 20

    /// - Parameter folder: where the file is kept in place of memory.
    init(onDiskIn folder: String? = nil) throws(Failure) {
        var created: (descriptor: CInt, reading: CInt?) = (-1, nil)
        if let folder {
            let path: String = "\(folder)/fetch-\(String(UInt64.random(in: 0 ... .max), radix: 16))"
            created.descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
            if created.descriptor >= 0 {
                created.reading = open(path, O_RDONLY | O_CLOEXEC)
                unlink(path)
            }
        } else {
            created.descriptor = memory_file_create("image")
        }
        guard created.descriptor >= 0 else {
            throw Failure(
                .sourceUnreachable,
                "cannot create \(folder.map { "a file in \($0)" } ?? "an in-memory file") for an image: \(Errno.latest)"
            )
        }
        descriptor = created.descriptor
        reading = created.reading
    }

    deinit {
        close(descriptor)
        if let reading { close(reading) }
    }

    /// Appends bytes. After an error the file is of no use.
    mutating func append(_ bytes: UnsafeRawBufferPointer) throws(Failure) {
        do throws(Errno) {
            _ = try Errno.catching {
                try FileDescriptor(rawValue: descriptor).writeAll(toAbsoluteOffset: byteCount, bytes)
            }
        } catch {
            throw Failure(.sourceUnreachable, "no \(reading == nil ? "memory" : "disk space") for an image: \(error)")
        }
        byteCount += Int64(bytes.count)
    }

    /// The file, unchangeable from now on.
    consuming func sealed() throws(Failure) -> OpenFile {
        guard reading != nil || memory_file_seal(descriptor) == 0 else {
            throw Failure(.sourceUnreachable, "cannot seal a file in memory: \(Errno.latest)")
        }
        let own = fcntl(reading ?? descriptor, F_DUPFD_CLOEXEC, 0)
        guard own >= 0, let facts = FileFacts(of: own) else {
            let cause = Errno.latest.description
            if own >= 0 { close(own) }
            throw Failure(.sourceUnreachable, "no file descriptor for an image: \(cause)")
        }
        return OpenFile(descriptor: own, facts: facts)
    }
}

extension OpenFile {
    /// A sealed file in memory with these bytes.
    package static func holding(_ bytes: UnsafeRawBufferPointer) throws(Failure) -> OpenFile {
        var file = try MemoryFile()
        try file.append(bytes)
        return try file.sealed()
    }
}
