// Who may read what a command creates (docs/operating/security.md#file-permissions).

import ClusterModel
import Glibc
import Submission
import SystemSupport

/// Sets the process's umask, which covers every file and folder, including those that libraries create.
enum FileMask {
    /// The umask with which the command was started.
    private static let inherited: mode_t = umask(0o077)

    /// Closes new files to everyone but their owner.
    static func makePrivate() { umask(inherited | 0o077) }

    /// Lets the service's user read what root installs.
    static func makePublic() { umask(0o022) }

    /// Leaves the group its usual access if the output goes below a folder that is shared by its setgid bit.
    ///
    /// - Parameter path: an output, or the folder that gets it. It need not exist.
    static func share(at path: [UInt8]) throws {
        var folder: [UInt8] = try SourceFeed.absolute(path)
        while FileStatus(folder)?.isFolder != true, folder.count > 1 { folder = RawPath.folder(of: folder) }
        if let status = FileStatus(folder), status.permissions & S_ISGID != 0 { umask(inherited | 0o007) }
    }
}
