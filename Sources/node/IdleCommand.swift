// `[work] idle_command`: the program that runs after a node has exited for lack of work, typically to power off its machine.

internal import CWorkerSandbox
internal import ClusterConfiguration
import Foundation
import Glibc
internal import Logging
internal import NodeRuntime

/// A program and its arguments, run without a shell.
struct IdleCommand: Sendable {
    /// A cloud's API may throttle a whole fleet that calls it at once.
    private static let attemptCount = 3
    private static let retryPauseSeconds = 2.0...10.0
    /// How long one attempt may take.
    private static let patience = Duration.seconds(300)

    private let path: String
    private let arguments: [String]

    /// Nil where none is configured. Throws when the program does not exist: that must not show only when the work is done.
    init?(_ words: [String], environment: [String: String] = ProcessInfo.processInfo.environment) throws {
        guard let program = words.first else { return nil }
        let folders = (environment["PATH"] ?? "/usr/bin:/bin").split(separator: ":")
        let candidates = program.contains("/") ? [program] : folders.map { "\($0)/\(program)" }
        guard let found = candidates.first(where: { FileStatus($0)?.isFile == true && access($0, X_OK) == 0 }) else {
            throw CommandFailure(
                "[work] idle_command: '\(program)' is not an executable program",
                hint: "give the program's absolute path first, then each argument as an element of its own",
                exitCode: ConfigurationError.exitCode)
        }
        path = found
        arguments = words
    }

    /// Runs the program, with its output in the node's log. Throws when every attempt has failed.
    func run(_ logger: Logger) async throws {
        // The node no longer handles these, and a shutdown of the machine must be able to end the process.
        for number in [SIGTERM, SIGINT] { signal(number, SIG_DFL) }
        for attempt in 1...Self.attemptCount {
            logger.info("running idle_command: \(path)")
            guard let failure = try await runOnce() else { return }
            guard attempt < Self.attemptCount else {
                throw CommandFailure(
                    "[work] idle_command \(failure)",
                    hint: "the machine is still running; see the program's output above")
            }
            logger.warning("idle_command \(failure); retrying")
            try await Task.sleep(for: .seconds(Double.random(in: Self.retryPauseSeconds)))
        }
    }

    /// Returns what went wrong; nil on success.
    private func runOnce() async throws -> String? {
        let output = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 3)
        guard output >= 0 else { return "could not be started: \(String(cString: strerror(errno)))" }
        defer { close(output) }
        var argv = arguments.map { strdup($0) } + [nil]
        defer { for argument in argv { free(argument) } }
        var process: pid_t = 0
        let status = worker_spawn_detached(&process, path, &argv, environ, output, output)
        guard status == 0 else { return "could not be started: \(String(cString: strerror(-status)))" }
        guard let code = try await StartCommand.exitCode(of: process, within: Self.patience) else {
            await StartCommand.end(process, within: .seconds(1))
            return "did not finish within \(Self.patience)"
        }
        return code == 0 ? nil : "exited with status \(code)"
    }
}
