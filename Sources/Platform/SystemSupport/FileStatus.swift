import CShims
import ClusterModel
import Glibc

/// What there is at a path.
///
/// Not by `stat` of Swift's C library: packages bring modules that declare the type again, and which of them a file of this
/// target or of `node` finds depends on what the other files import.
package struct FileStatus {
    private let typeAndPermissions: UInt32
    package let owner: UInt32
    package let group: UInt32

    /// Reads the status of a path. Returns nil, with errno set, if that fails.
    ///
    /// - Parameter followsLinks: false describes a symbolic link itself.
    package init?(_ path: [UInt8], followsLinks: Bool = true) {
        var (mode, owner, group): (UInt32, UInt32, UInt32) = (0, 0, 0)
        guard CPath.with(path, { file_status($0, followsLinks ? 1 : 0, &mode, &owner, &group) }) == 0 else {
            return nil
        }
        (typeAndPermissions, self.owner, self.group) = (mode, owner, group)
    }

    package init?(_ path: String) { self.init(Array(path.utf8)) }

    /// As `chmod` takes them.
    package var permissions: UInt32 { typeAndPermissions & 0o7777 }
    package var isFolder: Bool { typeAndPermissions & S_IFMT == S_IFDIR }
    package var isFile: Bool { typeAndPermissions & S_IFMT == S_IFREG }
}
