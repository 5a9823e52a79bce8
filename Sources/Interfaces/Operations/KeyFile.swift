// Files with a cluster key.

import ClusterModel
import NodeCluster
import Results
import SystemPackage
import SystemSupport
import Wire

/// Reads key files.
package enum KeyFile {
    /// Far above the 65 bytes of a key file.
    private static let byteLimit = 4_096

    /// Whether the node of a data directory has a cluster key, rather than only the one that it made for loopback.
    package static func isLoaded(in directory: String) -> Bool { ClusterFiles.hasKeyring(directory: directory) }

    /// Throws `OperationError` when the file cannot be read or holds no key.
    package static func read(_ path: String) throws -> ClusterKey {
        let data: [UInt8]
        do throws(Errno) {
            data = try Files.read(path, upTo: byteLimit)
        } catch {
            throw OperationError(
                "the key file \(HumanText.printable(path)) cannot be read: \(error)",
                hint: "create one with `node keygen FILE`", kind: .refused)
        }
        guard let key = ClusterKey(text: String(decoding: EncodedText.utf8(data), as: UTF8.self)) else {
            throw OperationError(
                "\(HumanText.printable(path)) is not a cluster key: expected 64 hexadecimal digits",
                hint: "create one with `node keygen FILE`", kind: .refused)
        }
        return key
    }

    /// Says that a node which starts there will ignore its key file, or change its key; nil if it will do neither.
    package static func warning(about file: String?, in directory: String) -> String? {
        ClusterFiles.keyWarning(directory: directory, file: file)
    }
}
