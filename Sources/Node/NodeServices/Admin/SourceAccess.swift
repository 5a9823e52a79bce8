// The system service runs as another user than those who submit to it, and often cannot read their files.

import ClusterModel
import Glibc
import SystemSupport

/// Finds out at submission that every job would fail. All calls block.
package enum SourceAccess {
    /// Sources, and entries of a folder, that are tried.
    static let sampleCount: Int = 16

    /// Refuses sources that this process is denied, as far as a sample shows. If any is readable, the others become failed jobs.
    ///
    /// - Parameter dataDirectory: only a node that accepts commands of its group is checked.
    static func require(_ sources: [SourceReference], dataDirectory: String) throws(OperationError) {
        guard (FileStatus(dataDirectory)?.permissions ?? 0) & S_ISGID != 0, let first = sources.first,
            sources.allSatisfy({ $0.isPath && isDenied($0.bytes) })
        else { return }
        let user: String = UserName.of(geteuid())
        throw .refused(
            "source-unreadable", "the node runs as the user \(user), who cannot read \(first.text): permission denied",
            hint: "give \(user) read access to the files and every folder above them, or use `node run`")
    }

    /// Whether a source is a path that names nothing, and is not named like an image.
    package static func isMissingFolder(_ source: SourceReference) -> Bool {
        source.isPath && !ImageFormat.hasExtension(source.bytes)
            && CPath.with(source.bytes) { access($0, F_OK) != 0 && errno == ENOENT }
    }

    /// The refusal of a command whose sources are all missing.
    package static func refusal(_ absence: String) -> OperationError {
        OperationError(absence, hint: "nothing was submitted; check the name, and the mount", code: "unprocessable")
    }

    /// Whether a file cannot be read, or a folder, or any of its first entries.
    private static func isDenied(_ path: [UInt8]) -> Bool {
        if isClosed(path) { return true }
        guard let folder = CPath.with(path, { opendir($0) }) else { return false }
        defer { closedir(folder) }
        var count: Int = 0
        while count < sampleCount, let entry = readdir(folder) {
            let name: [UInt8] = withUnsafeBytes(of: &entry.pointee.d_name) { Array($0.prefix { $0 != 0 }) }
            if name.first == UInt8(ascii: ".") { continue }
            guard isClosed(path + [UInt8(ascii: "/")] + name) else { return false }
            count += 1
        }
        return count > 0
    }

    private static func isClosed(_ path: [UInt8]) -> Bool {
        let mode: CInt = FileStatus(path)?.isFolder == true ? R_OK | X_OK : R_OK
        return CPath.with(path) { access($0, mode) != 0 && errno == EACCES }
    }
}

/// Names of users, for messages.
package enum UserName {
    private static let entryByteCount: Int = 4 << 10

    /// The number, where it has no name.
    package static func of(_ user: UInt32) -> String {
        var (entry, found): (passwd, UnsafeMutablePointer<passwd>?) = (passwd(), nil)
        return withUnsafeTemporaryAllocation(of: CChar.self, capacity: entryByteCount) { room in
            guard let start = room.baseAddress, getpwuid_r(user, &entry, start, room.count, &found) == 0, found != nil
            else { return "\(user)" }
            return String(cString: entry.pw_name)
        }
    }
}
