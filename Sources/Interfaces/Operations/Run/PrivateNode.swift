// The node that `node run` starts where none answers: for that command alone, on this machine alone.
//
// The command holds a lock on a file for as long as it lives, and the node waits for that lock: however the command ends, the
// node ends too. What it has done stays in its data directory, and the next command goes on there.

import ClusterConfiguration
import ClusterModel
import FoundationEssentials
import Glibc
import OCRClient
import SystemPackage
import SystemSupport

/// A node of one command.
package struct PrivateNode: Sendable {
    package let dataDirectory: String
    package let process: SpawnedProcess
    /// Locked until this process ends.
    private let lock: CInt

    /// How long the node has to shut down gracefully. It exceeds `stop_deadline`.
    private static let timeout = Duration.seconds(60)
    /// How long the node has to shut down when the caller is in a hurry.
    private static let shortTimeout = Duration.seconds(5)

    /// Starts a node and waits until it answers.
    ///
    /// - Parameters:
    ///   - directory: its data directory, absolute; made where it is missing.
    ///   - flags: more flags of `node start`.
    /// - Throws: `OperationError`, with exit code 3 when another command or a regular node has the directory.
    static func start(at directory: String, flags: [String], context: OperationContext) async throws -> PrivateNode {
        try DataDirectories.makeDirectory(directory)
        let file = directory + "/run.lock"
        let former = await NodeClient.processID(dataDirectory: directory).map { pid_t($0) }
        // A busy node may not answer in time, and every private node has left that file.
        if former.map({ !isPrivate($0) }) ?? (access(file, F_OK) != 0 && isInUse(directory)) {
            throw OperationError(
                "the node in \(directory) was not started by `node run`, and cannot be used for these sources",
                hint: "omit --data-dir to use a temporary node", kind: .refused)
        }
        let lock = open(file, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard lock >= 0 else {
            throw OperationError("\(file) cannot be created: \(Errno.latest.reason)")
        }
        guard flock(lock, LOCK_EX | LOCK_NB) == 0 else {
            close(lock)
            throw OperationError(
                "another `node run` is writing to the same folder",
                hint: "wait for it to finish, or choose another with --to", kind: .refused)
        }
        try await awaitFormer(directory, process: former)
        let process = try await context.spawnNode(
            ["start", "--data-dir", directory, "--listen", "127.0.0.1:0", "--serves", file] + flags,
            dataDirectory: directory, logPath: directory + "/node.log")
        return PrivateNode(dataDirectory: directory, process: process, lock: lock)
    }

    private static func isInUse(_ directory: String) -> Bool {
        let lock = open(directory + "/lock", O_RDWR | O_CLOEXEC)
        guard lock >= 0 else { return false }
        defer { close(lock) }
        return flock(lock, LOCK_EX | LOCK_NB) != 0
    }

    /// Whether a process was started as a private node, or has ended since.
    private static func isPrivate(_ process: pid_t) -> Bool {
        let words = FileManager.default.contents(atPath: "/proc/\(process)/cmdline")?.split(separator: 0) ?? []
        return words.isEmpty
            ? process > 0 && kill(process, 0) != 0 && errno == ESRCH : words.contains(Data("--serves".utf8))
    }

    /// The node of a command that was killed is about to end: waits for the lock of its data directory.
    private static func awaitFormer(_ directory: String, process: pid_t?) async throws {
        let former = open(directory + "/lock", O_RDWR | O_CLOEXEC)
        guard former >= 0 else { return }
        defer { close(former) }
        guard flock(former, LOCK_EX | LOCK_NB) != 0 else { return }
        if let process { kill(process, SIGTERM) }
        try await BlockingQueue("former-node").run {
            while flock(former, LOCK_EX) != 0 {
                guard errno == EINTR else {
                    throw OperationError("the data directory \(directory) is in use", kind: .refused)
                }
            }
        }
    }

    /// Ends the node in order. What it was doing is done by the next one.
    ///
    /// - Parameter isHurried: whether pages that are being read may be given up soon.
    package func stop(isHurried: Bool) async {
        await process.end(within: isHurried ? Self.shortTimeout : Self.timeout)
        close(lock)
    }

    // MARK: On the node's side

    /// What of the configuration a private node takes: how images are read, not which cluster the machine belongs to.
    package static func configuration(_ found: NodeConfiguration) -> NodeConfiguration {
        var configuration = found
        let standard = NodeConfiguration()
        configuration.cluster = standard.cluster
        configuration.listen = standard.listen
        configuration.http.listen = standard.http.listen
        configuration.log.file = ""
        configuration.work.exitWhenIdle = standard.work.exitWhenIdle
        configuration.search.index = false
        return configuration
    }

}
