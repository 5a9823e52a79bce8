// Which folder a path names, and whether somebody still writes a file.

internal import CShims
package import ClusterModel
internal import Glibc
internal import SystemSupport

package enum FolderFacts {
    /// The folder at a path, as this machine sees it.
    ///
    /// Throws when there is none, or it cannot be read; the message fits after its path.
    package static func identity(of path: [UInt8]) throws(SubmissionError) -> FolderIdentity {
        var number: UInt64 = 0
        var made: Int64 = 0
        let result = CPath.with(path) { folder_identity($0, &number, &made) }
        guard result == 0 else {
            throw SubmissionError(errno == ENOTDIR ? "is not a folder" : FileSystem.reason(errno))
        }
        guard CPath.with(path, { access($0, R_OK | X_OK) }) == 0 else {
            throw SubmissionError(FileSystem.reason(errno))
        }
        guard !ProtectedFiles.isDataDirectory(path) else {
            throw SubmissionError("is the node's data directory; keep scans in another folder")
        }
        return FolderIdentity(number: number, madeNanoseconds: made)
    }

    /// The folder at `path`, or the one that contains the file there; nil when this process cannot read it.
    package static func identity(around path: [UInt8]) -> FolderIdentity? {
        let isFolder = FileFacts.examine(at: path, followLinks: true)?.kind == .directory
        return try? identity(of: isFolder ? path : RawPath.folder(of: path))
    }

    /// Whether a path names a folder without any scan that a watch would take, as a bare mount point is. Blocks.
    package static func lacksWatchedScans(_ path: [UInt8]) -> Bool {
        lacksScans(path) { FolderWatch.isTemporary($0, below: path) }
    }

    /// The same for a submission, which also takes hidden and partial files. Blocks.
    package static func lacksScans(_ path: [UInt8]) -> Bool { lacksScans(path) { _ in false } }

    private static func lacksScans(_ path: [UInt8], ignoring isIgnored: ([UInt8]) -> Bool) -> Bool {
        FileFacts.examine(at: path, followLinks: true)?.kind == .directory
            && DirectoryWalk.walk(path) {
                if case .file(let file, _) = $0 { isIgnored(file) } else { true }
            }
    }

    /// The mount points below a folder, and the expected ones on which nothing is mounted. One that was removed is neither,
    /// unless it was inside a lost mount.
    package static func mounts(below root: [UInt8], expecting expected: Set<[UInt8]>) -> (
        present: Set<[UInt8]>, lost: Set<[UInt8]>
    ) {
        let present: Set<[UInt8]> = MountLocation.points(below: root)
        let absent: Set<[UInt8]> = expected.subtracting(present)
        let bare: Set<[UInt8]> = absent.filter { CPath.with($0) { access($0, F_OK) == 0 || errno != ENOENT } }
        return (
            present,
            absent.filter { point in bare.contains { (point + [RawPath.slash]).starts(with: $0 + [RawPath.slash]) } }
        )
    }

    /// When a file was last written, moved or linked, in nanoseconds since 1970; nil when it is not there. Unlike the
    /// modification time, this is not preserved by `cp -p`, `rsync` or `mv`.
    package static func statusChangeNanoseconds(of path: [UInt8]) -> Int64? {
        var status = stat()
        guard CPath.with(path, { lstat($0, &status) }) == 0 else { return nil }
        return Int64(status.st_ctim.tv_sec) &* 1_000_000_000 &+ Int64(status.st_ctim.tv_nsec)
    }

    /// Whether this machine has the very version of a job's file. Blocks.
    package static func hasFile(of job: JobSpecification) -> Bool {
        job.source.isPath && job.fingerprint != nil
            && FileFacts.examine(at: job.source.bytes, followLinks: true)?.fingerprint == job.fingerprint
    }

    /// Whether a path is on a network file system. Blocks.
    package static func isOnNetwork(_ path: [UInt8]) -> Bool {
        let descriptor: CInt = ProtectedFiles.open(path, flags: O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        return is_on_network(descriptor) == 1
    }

    /// Whether a file has a writer.
    enum Writer {
        case some, none, unknown
        /// It is one of this node's own databases.
        case node
    }

    static func writer(of path: [UInt8]) -> Writer {
        let descriptor = ProtectedFiles.open(path, flags: O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)
        guard descriptor >= 0 else { return errno == ProtectedFiles.refusal ? .node : .unknown }
        defer { close(descriptor) }
        // A network file system knows of this machine's writers only.
        if is_on_network(descriptor) == 1 { return .unknown }
        switch has_writer(descriptor) {
        case 0: return .none
        case 1: return .some
        default: return .unknown
        }
    }
}
