// Where nodes keep their data.

import ClusterModel
import FoundationEssentials
import SystemPackage
import SystemSupport

/// The usual data directories, and paths to others.
package enum DataDirectories {
    /// Where a node keeps its data unless told otherwise.
    package static let usualDirectory: String = "./node-data"
    /// That of the packaged service.
    static let serviceDirectory: String = "/var/lib/ocr"

    /// The directory of the package's service where the usual one was meant and is not there.
    package static func orService(
        _ directory: [UInt8],
        isFolder: (String) -> Bool = { FileStatus($0)?.isFolder ?? false }
    ) -> [UInt8] {
        guard directory.elementsEqual(usualDirectory.utf8), !isFolder(usualDirectory), isFolder(serviceDirectory) else {
            return directory
        }
        return Array(serviceDirectory.utf8)
    }

    /// The path from the root, without "." and "..".
    package static func absolute(_ path: String) -> String {
        URL(fileURLWithPath: path).standardizedFileURL.path
    }

    /// Creates a data directory that only this user can enter.
    package static func makeDirectory(_ path: String) throws {
        do throws(Errno) {
            try Files.makeFolder(path, permissions: 0o700)
        } catch {
            throw OperationError(
                "the data directory \(path) cannot be created: \(error.reason)", kind: .configuration)
        }
    }
}
