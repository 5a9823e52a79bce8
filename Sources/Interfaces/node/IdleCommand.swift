// `[work] idle_command`: the program that runs after a node has exited for lack of work, typically to power off its machine.

import ClusterModel
import FoundationEssentials
import Glibc
import Logging
import SystemPackage
import SystemSupport

/// A program and its arguments, run without a shell.
struct IdleCommand: Sendable {
    /// A cloud's API may throttle a whole fleet that calls it at once.
    private static let attemptCount = 3
    private static let retryPauseSeconds = 2.0...10.0
    /// How long the process of one attempt may run.
    private static let timeout = Duration.seconds(300)

    private let path: String
    private let arguments: [String]

    /// Nil where none is configured. Throws when the program does not exist: that must not show only when the work is done.
    init?(_ words: [String], environment: [String: String] = ProcessInfo.processInfo.environment) throws {
        guard let program = words.first else { return nil }
        let folders = (environment["PATH"] ?? "/usr/bin:/bin").split(separator: ":")
        let candidates = program.contains("/") ? [program] : folders.map { "\($0)/\(program)" }
        guard let found = candidates.first(where: { FileStatus($0)?.isFile == true && access($0, X_OK) == 0 }) else {
            throw OperationError(
                "[work] idle_command: '\(program)' is not an executable program",
                hint: "give the program's absolute path first, then each argument as an element of its own",
                kind: .configuration)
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
                throw OperationError(
                    "[work] idle_command \(failure)",
                    hint: "the machine is still running; see the program's output above")
            }
            logger.warning("idle_command \(failure); retrying")
            try await Task.sleep(for: .seconds(Double.random(in: Self.retryPauseSeconds)))
        }
    }

    /// Returns what went wrong; nil on success.
    private func runOnce() async throws -> String? {
        let process: SpawnedProcess
        do throws(Errno) {
            process = try SpawnedProcess(path, arguments: arguments, output: .standardError, errors: .standardError)
        } catch {
            return "could not be started: \(error)"
        }
        guard let code = try await process.exitStatus(within: Self.timeout) else {
            await process.end(within: .seconds(1))
            return "did not finish within \(Self.timeout)"
        }
        return code == 0 ? nil : "exited with status \(code)"
    }
}
