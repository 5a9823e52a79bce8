// A folder that an export has written before, and to which the same command is applied again.

import ClusterModel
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
        guard FileStatus(tree)?.isFolder == true else {
            guard let wanted = try? FileDigest.of(tree).sha256 else { return false }
            return (try? FileDigest.of(path).sha256) == wanted
        }
        guard let names = try? Files.names(in: tree) else { return false }
        return names.map { [UInt8(ascii: "/")] + $0 }.allSatisfy { at(path + $0, hasAllOf: tree + $0) }
    }
}
