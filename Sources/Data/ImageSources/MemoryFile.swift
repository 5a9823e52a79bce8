// An image that came from another machine, in memory. A worker gets its descriptor as it would get that of a file.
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

    init() throws(Failure) {
        descriptor = memory_file_create("image")
        guard descriptor >= 0 else {
            throw Failure(
                .sourceUnreachable, "cannot create an in-memory file for an image: \(Errno.latest)")
        }
    }

    deinit { close(descriptor) }

    /// Appends bytes. After an error the file is of no use.
    mutating func append(_ bytes: UnsafeRawBufferPointer) throws(Failure) {
        do throws(Errno) {
            _ = try Errno.catching {
                try FileDescriptor(rawValue: descriptor).writeAll(toAbsoluteOffset: byteCount, bytes)
            }
        } catch {
            throw Failure(.sourceUnreachable, "no memory for an image: \(error)")
        }
        byteCount += Int64(bytes.count)
    }

    /// The file, unchangeable from now on.
    consuming func sealed() throws(Failure) -> OpenFile {
        guard memory_file_seal(descriptor) == 0 else {
            throw Failure(.sourceUnreachable, "cannot seal a file in memory: \(Errno.latest)")
        }
        let own = fcntl(descriptor, F_DUPFD_CLOEXEC, 0)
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
