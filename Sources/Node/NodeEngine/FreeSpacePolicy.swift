// Whether a disk has room for a node's work. A trial of a few bytes says nothing: it finds a place where a result does not.

import ClusterModel
import Glibc

enum FreeSpacePolicy {
    /// Takes and gives back `Limits.ledgerRoomByteCount` bytes: that knows of quotas, too. Blocks for a moment.
    static func isThere(in directory: String) -> Bool {
        let path = directory + "/room-probe"
        let file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard file >= 0 else { return false }
        defer {
            close(file)
            unlink(path)
        }
        return posix_fallocate(file, 0, off_t(Limits.ledgerRoomByteCount)) == 0
    }
}
