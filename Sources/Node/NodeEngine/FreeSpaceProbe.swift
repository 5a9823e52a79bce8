// Checks whether a disk has enough free space for a node's work. A test write of a few bytes would prove nothing,
// because it can succeed where a result does not fit.

import ClusterModel
import Glibc

/// Tests a directory's file system for free space by allocating a temporary file.
enum FreeSpaceProbe {
    /// Whether `Limits.ledgerFreeSpaceByteCount` bytes can be allocated in `directory`, which also accounts for quotas.
    /// Frees them again. Blocks briefly.
    static func hasRoom(in directory: String) -> Bool {
        let path = directory + "/room-probe"
        let file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard file >= 0 else { return false }
        defer {
            close(file)
            unlink(path)
        }
        return posix_fallocate(file, 0, off_t(Limits.ledgerFreeSpaceByteCount)) == 0
    }
}
