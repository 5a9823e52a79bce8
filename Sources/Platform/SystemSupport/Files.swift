// Whole files and folders by their paths. All calls block.

import ClusterModel
import Glibc
import SystemPackage

/// Operations on small files and on folders.
package enum Files {
    /// The first `limit` bytes of a file. Pass one more than you accept to detect a longer file.
    package static func read(
        _ path: String, upTo limit: Int, options: FileDescriptor.OpenOptions = []
    ) throws(Errno) -> [UInt8] {
        let file = try FileDescriptor.open(bytes: Array(path.utf8), options: options)
        defer { file.release() }
        return try file.read(upTo: limit)
    }

    /// Writes a file that only this user can read. Never replaces one, and leaves nothing after an error.
    package static func createSecret(_ path: String, _ text: String) throws(Errno) {
        let file = try FileDescriptor.open(
            bytes: Array(path.utf8), .writeOnly, options: [.create, .exclusiveCreate], permissions: 0o600)
        defer { file.release() }
        do throws(Errno) {
            try file.write(all: text.utf8)
            try file.synchronise()
        } catch {
            unlink(path)
            throw error
        }
    }

    /// The names in a folder, without "." and "..", in no order.
    package static func names(in folder: String) throws(Errno) -> [String] {
        try names(in: Array(folder.utf8)).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The same for names that need not be UTF-8.
    package static func names(in folder: [UInt8]) throws(Errno) -> [[UInt8]] {
        guard let stream = CPath.with(folder, { opendir($0) }) else { throw .latest }
        defer { closedir(stream) }
        var names: [[UInt8]] = []
        while true {
            // Only errno tells a failed read from the end of the folder.
            errno = 0
            guard let entry = readdir(stream) else {
                if errno != 0 { throw .latest }
                return names
            }
            let name: [UInt8] = withUnsafeBytes(of: &entry.pointee.d_name) { Array($0.prefix { $0 != 0 }) }
            if !name.elementsEqual(".".utf8), !name.elementsEqual("..".utf8) { names.append(name) }
        }
    }

    /// Creates a folder and its missing parents. Only the folder itself gets `permissions`.
    package static func makeFolder(_ path: String, permissions: UInt32) throws(Errno) {
        if FileStatus(path)?.isFolder == true { return }
        let isMissing: Bool = errno == ENOENT
        let parent: FilePath = FilePath(path).removingLastComponent()
        if isMissing, !parent.isEmpty { try makeFolder(parent.string, permissions: 0o777) }
        guard mkdir(path, permissions) != 0 else { return }
        let error = Errno.latest
        if FileStatus(path)?.isFolder != true { throw error }
    }

    /// The folder for temporary files: `TMPDIR`, else /var/tmp if it can be written, else /tmp, which is often in memory.
    package static func temporaryFolder(
        named: String? = getenv("TMPDIR").map { String(cString: $0) },
        isWritable: (String) -> Bool = { access($0 + "/.", W_OK | X_OK) == 0 }
    ) -> String {
        if let named, !named.isEmpty { return named }
        return isWritable("/var/tmp") ? "/var/tmp" : "/tmp"
    }

    /// Makes the names in a folder durable.
    package static func synchroniseFolder(_ path: String) throws(Errno) {
        let folder = try FileDescriptor.open(bytes: Array(path.utf8), options: .directory)
        defer { folder.release() }
        // Some network file systems have no such call for folders: their names are as durable as they get.
        if fsync(folder.rawValue) != 0, errno != EINVAL { throw .latest }
    }
}
