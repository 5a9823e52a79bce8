// The bytes of an image from a descriptor. A small file is read into memory. A large one is mapped, because a job needs only
// some of its pages; if it shrinks meanwhile, the worker dies of SIGBUS and the job is tried again.

import CWorkerSandbox
import ClusterModel
import Glibc

/// Owns a copy or a mapping of a file's bytes.
struct ImageBytes: ~Copyable {
    private let memory: UnsafeMutableRawPointer
    private let count: Int
    /// Of a mapped file: device, inode, size and times, which change with its bytes.
    let version: [Int64]?

    /// Larger files are mapped.
    private static let readByteLimit: Int = 4 << 20

    var bytes: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: memory, count: count) }

    /// Reads or maps the whole file and closes the descriptor, whatever happens. The descriptor's offset is not used.
    ///
    /// - Parameter limit: largest size in bytes.
    init(reading descriptor: CInt, limit: Int) throws(Failure) {
        guard descriptor >= 0 else { throw Failure(.sourceUnreadable, "no descriptor came with the job") }
        defer { close(descriptor) }
        var status = stat()
        guard fstat(descriptor, &status) == 0 else {
            throw Failure(.sourceUnreadable, "cannot read the file's metadata: \(Descriptor.message(errno))")
        }
        guard status.st_mode & S_IFMT == S_IFREG else { throw Failure(.notARegularFile, "not a regular file") }
        let size = Int(status.st_size)
        guard size > 0 else { throw Failure(.emptyFile, "the file is empty") }
        guard size <= limit else {
            throw Failure(.tooManyBytes, "\(size) bytes; the limit is \(limit) ([limits] max_bytes)")
        }
        if size > Self.readByteLimit, let mapped = Self.map(descriptor, size) {
            let times: [Int] = [
                status.st_mtim.tv_sec, status.st_mtim.tv_nsec, status.st_ctim.tv_sec, status.st_ctim.tv_nsec,
            ]
            memory = mapped
            count = size
            version =
                [Int64(truncatingIfNeeded: status.st_dev), Int64(truncatingIfNeeded: status.st_ino), Int64(size)]
                + times.map(Int64.init)
            return
        }
        guard let memory = malloc(size) else { throw Failure(.outOfMemory, "no memory for a file of \(size) bytes") }
        var filled = 0
        while filled < size {
            let count = pread(descriptor, memory + filled, size - filled, off_t(filled))
            if count < 0 && errno == EINTR { continue }
            if count <= 0 {
                let reason =
                    count == 0
                    ? Failure(.sourceChanged, "the file shrank from \(size) to \(filled) bytes while it was read")
                    : Failure(.sourceUnreadable, "reading failed: \(Descriptor.message(errno))")
                free(memory)
                throw reason
            }
            filled += count
        }
        self.memory = memory
        self.count = size
        version = nil
    }

    /// Nil on a file system that cannot map.
    private static func map(_ descriptor: CInt, _ size: Int) -> UnsafeMutableRawPointer? {
        guard worker_change_address_space(Int64(size)) == 0 else { return nil }
        if let mapped = mmap(nil, size, PROT_READ, MAP_PRIVATE, descriptor, 0), mapped != MAP_FAILED { return mapped }
        _ = worker_change_address_space(-Int64(size))
        return nil
    }

    deinit {
        if version == nil {
            free(memory)
        } else {
            munmap(memory, count)
            _ = worker_change_address_space(-Int64(count))
        }
    }
}
