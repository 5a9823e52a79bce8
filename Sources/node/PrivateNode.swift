// The node that `node run` starts where none answers: for that command alone, on this machine alone.
//
// The command holds a lock on a file for as long as it lives, and the node waits for that lock: however the command ends, the
// node ends too. What it has done stays in its data directory, and the next command goes on there.

internal import ClusterConfiguration
internal import ClusterModel
import Foundation
import Glibc
internal import NodeRuntime
internal import Readers

/// A node of one command.
struct PrivateNode: Sendable {
    let dataDirectory: String
    let process: pid_t
    /// Locked until this process ends.
    private let lock: CInt

    /// Time for an orderly end, above `stop_deadline`; and for one in a hurry.
    private static let patience = Duration.seconds(60)
    private static let shortPatience = Duration.seconds(5)

    /// Starts a node and waits until it answers.
    ///
    /// - Parameters:
    ///   - directory: its data directory, absolute; made where it is missing.
    ///   - flags: more flags of `node start`.
    /// - Throws: `CommandFailure`, with exit code 3 when another command or a regular node has the directory.
    static func start(at directory: String, flags: [String]) async throws -> PrivateNode {
        try StartCommand.makeDirectory(directory)
        let file = directory + "/run.lock"
        let former = await AdminProbe.processID(dataDirectory: directory).map { pid_t($0) }
        // A busy node may not answer in time, and every private node has left that file.
        if former.map({ !isPrivate($0) }) ?? (access(file, F_OK) != 0 && isInUse(directory)) {
            throw CommandFailure(
                "the node in \(directory) was not started by `node run`, and cannot be used for these sources",
                hint: "omit --data-dir to use a temporary node", exitCode: 3)
        }
        let lock = open(file, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard lock >= 0 else {
            throw CommandFailure("\(file) cannot be created: \(String(cString: strerror(errno)).lowercased())")
        }
        guard flock(lock, LOCK_EX | LOCK_NB) == 0 else {
            close(lock)
            throw CommandFailure(
                "another `node run` is writing to the same folder",
                hint: "wait for it to finish, or choose another with --to",
                exitCode: 3)
        }
        try await awaitFormer(directory, process: former)
        let process = try await StartCommand.spawn(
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
        try await OwnThread.run {
            while flock(former, LOCK_EX) != 0 {
                guard errno == EINTR else {
                    throw CommandFailure("the data directory \(directory) is in use", exitCode: 3)
                }
            }
        }
    }

    /// Ends the node in order. What it was doing is done by the next one.
    ///
    /// - Parameter isHurried: whether pages that are being read may be given up soon.
    func stop(isHurried: Bool) async {
        await StartCommand.end(process, within: isHurried ? Self.shortPatience : Self.patience)
        close(lock)
    }

    // MARK: On the node's side

    /// What of the configuration a private node takes: how images are read, not which cluster the machine belongs to.
    static func configuration(_ found: NodeConfiguration) -> NodeConfiguration {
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

    /// The data directory whose installed readers it takes: those of the machine's own node, where it has none itself.
    static func readersDirectory(_ own: String, _ config: String?) throws -> String {
        if PaddleInstallation(dataDirectory: own).isInstalled { return own }
        let usual = try ClientSettings.dataDirectory(flag: nil, config: config.map { Array($0.utf8) })
        return StartCommand.absolute(String(decoding: usual, as: UTF8.self))
    }

    /// Drains this process when the command that has locked the file ends.
    static func endWhenReleased(_ file: String) {
        Thread.detachNewThread {
            let lock = open(file, O_RDWR | O_CLOEXEC)
            while lock >= 0, flock(lock, LOCK_SH) != 0, errno == EINTR {}
            if lock >= 0 { close(lock) }
            kill(getpid(), SIGTERM)
        }
    }
}
