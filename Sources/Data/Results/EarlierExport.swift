// A folder that an export has written before, and to which the same command is applied again.

import ClusterModel
internal import Glibc
import SystemSupport

enum EarlierExport {
    private static let manifestByteLimit: Int = 16 << 20

    /// Whether a folder has the manifest of an export.
    static func exists(at path: [UInt8]) -> Bool {
        CPath.contents(of: path + Array("/\(TreeName.manifest)".utf8), limit: manifestByteLimit)?
            .starts(with: ManifestText.opening.utf8) ?? false
    }

    /// Whether the folder at `path` has every file below `tree`, with the same bytes. False where one cannot be read.
    static func at(_ path: [UInt8], hasAllOf tree: [UInt8]) -> Bool {
        guard let stream = CPath.with(tree, { opendir($0) }) else {
            guard errno == ENOTDIR, let wanted = digest(of: tree) else { return false }
            return digest(of: path) == wanted
        }
        defer { closedir(stream) }
        while true {
            errno = 0
            guard let entry = readdir(stream) else { return errno == 0 }
            let name = withUnsafeBytes(of: &entry.pointee.d_name) { Array($0.prefix { $0 != 0 }) }
            if name == Array(".".utf8) || name == Array("..".utf8) { continue }
            let below: [UInt8] = [UInt8(ascii: "/")] + name
            guard at(path + below, hasAllOf: tree + below) else { return false }
        }
    }

    private static func digest(of path: [UInt8]) -> String? {
        let file = CPath.with(path) { open($0, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC) }
        guard file >= 0 else { return nil }
        defer { close(file) }
        return try? FileDigest.of(file).sha256
    }
}
