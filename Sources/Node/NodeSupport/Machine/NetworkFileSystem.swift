// SQLite's write-ahead log needs shared memory and reliable locks, which network file systems do not provide
// (sqlite.org/wal.html).

import CShims
import Glibc

/// Detects a data directory that is not on a local disk.
package enum NetworkFileSystem {
    /// What to do about the warning.
    package static let advice: String = "put the data directory on a local disk (--data-dir)"

    /// A warning if an existing directory is on a network or FUSE file system; otherwise nil.
    package static func warning(about directory: String) -> String? {
        let descriptor = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        guard is_on_network(descriptor) == 1 else { return nil }
        return "\(directory) is on a network or FUSE file system, where the node's database can be corrupted"
    }
}
