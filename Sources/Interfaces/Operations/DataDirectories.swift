// Where nodes keep their data.

import ClusterConfiguration
import ClusterModel
import FoundationEssentials
import Glibc
import NodeCluster
import OCRClient
import SystemPackage
import SystemSupport

/// The usual data directories, and paths to others.
package enum DataDirectories {
    /// Where a node keeps its data unless told otherwise.
    package static let defaultDataDirectory: String = "./node-data"
    /// That of the packaged service.
    package static let serviceDirectory: String = NodeClient.serviceDirectory

    /// The data directory that a command means: the one rule of docs/reference/cli.md#which-node.
    ///
    /// - Parameters:
    ///   - variable: the value of `NODE_DATA_DIR`.
    ///   - configured: `data_dir` of the configuration, which is read only if it decides.
    package static func locate(
        flag: [UInt8]?, variable: [UInt8]?, configured: () throws -> String,
        isFolder: (String) -> Bool = { FileStatus($0)?.isFolder ?? false }
    ) rethrows -> [UInt8] {
        if let flag { return flag }
        if let variable, !variable.isEmpty { return variable }
        let directory: String = try configured()
        let isService: Bool =
            directory == defaultDataDirectory && !isFolder(defaultDataDirectory) && isFolder(serviceDirectory)
        return Array((isService ? serviceDirectory : directory).utf8)
    }

    /// The same as an absolute path, for a command that has read the configuration.
    ///
    /// - Parameter mayBeService: false for a node that is meant to run beside the service.
    package static func locate(
        flag: String?, environment: [String: String], _ configuration: NodeConfiguration, mayBeService: Bool = true
    ) -> String {
        let directory: [UInt8] = locate(
            flag: flag.flatMap { $0.isEmpty ? nil : Array($0.utf8) },
            variable: environment["NODE_DATA_DIR"].map { Array($0.utf8) }, configured: { configuration.dataDirectory },
            isFolder: { mayBeService && FileStatus($0)?.isFolder == true })
        return absolute(String(decoding: directory, as: UTF8.self))
    }

    /// Whether two paths resolve to the same existing file or directory.
    package static func isSame(_ one: String, _ other: String) -> Bool {
        guard let first = resolved(Array(one.utf8)) else { return false }
        return first == resolved(Array(other.utf8))
    }

    /// The path without symbolic links; nil if it leads nowhere.
    static func resolved(_ path: [UInt8]) -> [UInt8]? {
        guard let buffer = CPath.with(path, { realpath($0, nil) }) else { return nil }
        defer { free(buffer) }
        return UnsafeBufferPointer(start: buffer, count: strlen(buffer)).map { UInt8(bitPattern: $0) }
    }

    /// Gives a file that root has created for a node to the owner of its data directory, so that the node can read it.
    package static func give(_ file: String, toOwnerOf directory: String) throws {
        guard geteuid() == 0, let status = FileStatus(directory), status.owner != 0 else { return }
        guard lchown(file, status.owner, status.group) != 0 else { return }
        throw OperationError(
            "\(file) cannot be given to the owner of \(directory): \(Errno.latest.reason)",
            hint: "make the node's user its owner")
    }

    /// Removes a data directory that a failed start has created, unless a node was ever ready in it or is starting there.
    ///
    /// - Returns: whether it was removed.
    package static func removeIfUnused(_ directory: String) -> Bool {
        let lock: CInt = open(directory + "/lock", O_RDWR | O_CLOEXEC)
        defer { if lock >= 0 { close(lock) } }
        guard lock < 0 || flock(lock, LOCK_EX | LOCK_NB) == 0, !ClusterFiles.hasServed(directory: directory) else {
            return false
        }
        return (try? FileManager.default.removeItem(atPath: directory)) != nil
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
