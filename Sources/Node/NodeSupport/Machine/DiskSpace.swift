// Room on the disk where a node keeps its data.

import Glibc

/// What a disk has, in bytes.
package struct DiskSpace {
    /// For this user.
    package let free: UInt64
    package let size: UInt64

    /// Nil where the disk does not tell.
    package init?(below directory: String) {
        var facts = statvfs()
        guard statvfs(directory, &facts) == 0 else { return nil }
        free = UInt64(facts.f_bavail) * UInt64(facts.f_frsize)
        size = UInt64(facts.f_blocks) * UInt64(facts.f_frsize)
    }
}
