// `node start`: runs a node in the foreground, or in the background with --detach; what `node join` shares of that.

import ArgumentParser
internal import CWorkerSandbox
internal import ClusterConfiguration
internal import Dashboard
import Foundation
import Glibc
internal import Logging
internal import NodeRuntime
internal import Results

package struct StartCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Start a node.",
        discussion: """
            Runs in the foreground unless --detach is given. Without configured seeds, the node starts a new cluster. \
            A node that listens on an address other than loopback needs a cluster key (`node keygen`).

            Example: node start --data-dir /var/lib/ocr --workers 8
            """)

    @OptionGroup package var options: RunOptions

    /// A file that `node run` has locked: the node is for that command alone, and ends with it.
    @Option(help: .hidden)
    package var serves: String?

    /// Whether the data directory of such a node is a `ScratchFolder`, which goes with it.
    @Flag(help: .hidden)
    package var scratch = false

    package init() {}

    package func run() async throws {
        try await runCommand {
            var configuration = try options.configuration()
            var readersOf: String?
            if serves != nil {
                configuration = PrivateNode.configuration(configuration)
                readersOf = try PrivateNode.readersDirectory(options.dataDirectory(configuration), options.config)
            }
            var node = try options.nodeOptions(configuration, seeds: [], readersOf: readersOf)
            if let serves {
                node.cloud = nil
                PrivateNode.endWhenReleased(serves)
            }
            if options.detach {
                _ = try await Self.startDetached(node)
            } else {
                try await Self.runInForeground(node, configuration)
                // After a failure its command still reads the log, and removes the folder itself.
                if serves != nil, scratch { ScratchFolder.remove(Array(node.dataDirectory.utf8)) }
            }
            return 0
        }
    }

    // MARK: Shared by the commands that run a node

    /// Runs until the node is asked to stop.
    static func runInForeground(_ options: NodeOptions, _ configuration: NodeConfiguration) async throws {
        let inherited = openFiles()
        let idleCommand = try IdleCommand(options.exitWhenIdle == nil ? [] : configuration.work.idleCommand)
        try makeDirectory(options.dataDirectory)
        umask(0o077)
        let log = NodeLog(try starting { try LogOutput(file: options.logFile, inherited: logPath(of: options)) })
        var logger = log.logger
        logger.logLevel = RunOptions.logLevel(configuration)
        do {
            switch try await Node(options, logger: logger).run(abort: { abort($0, log) }) {
            case .stopped: break
            case .idle:
                await flush(log)
                try await idleCommand?.run(logger)
            case .startAgain:
                await flush(log)
                try startAgain(keeping: inherited)
            }
        } catch {
            // Through the log: writing to standard error here could block for ever.
            let failure = commandFailure(error)
            await flush(log, lastWords: ProgramName.spelled(Output.text(of: failure)))
            throw ExitCode(failure.exitCode)
        }
        await flush(log)
    }

    private static func flush(_ log: NodeLog, lastWords: String? = nil) async {
        try? await BlockingQueue("flush-log").run { log.flush(lastWords: lastWords) }
    }

    /// Ends a process whose shutdown hangs.
    private static func abort(_ failure: NodeFailure?, _ log: NodeLog) {
        log.flush(lastWords: failure.map { ProgramName.spelled(Output.text(of: commandFailure($0))) })
        // A thread that waits in the kernel for a disk keeps all descriptors open even after the exit. Peers, commands and
        // workers must not wait for it; the data directory stays locked until its write has ended.
        closeSockets()
        _exit(failure?.exitCode ?? 0)
    }

    /// Takes all sockets away from the threads that use them; the process must exit next.
    private static func closeSockets() {
        // A thread that traps over a vanished socket must not change the exit status.
        for number in [SIGILL, SIGTRAP, SIGABRT] { signal(number) { _ in while true { Glibc.pause() } } }
        let nothing = open("/dev/null", O_RDWR | O_CLOEXEC)
        for file in openFiles() where file > 2 {
            var kind: CInt = 0
            var size = socklen_t(MemoryLayout<CInt>.size)
            if getsockopt(file, SOL_SOCKET, SO_TYPE, &kind, &size) == 0 { dup2(nothing, file) }
        }
    }

    private static func commandFailure(_ error: any Error) -> CommandFailure {
        guard let failure = error as? NodeFailure else { return CommandFailure(error) }
        return CommandFailure(failure.message, hint: failure.hint, exitCode: failure.exitCode)
    }

    /// Runs a step of the start; its `NodeFailure` becomes the command's.
    private static func starting<Value>(_ step: () throws -> Value) throws -> Value {
        do { return try step() } catch { throw commandFailure(error) }
    }

    private static func openFiles() -> Set<CInt> {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? []
        // The listing itself had a descriptor, whose number will be used again.
        return Set(names.compactMap { CInt($0) }.filter { fcntl($0, F_GETFD) >= 0 })
    }

    /// Becomes this program anew, with the same arguments and the same process id: whoever watches the node sees no end.
    ///
    /// - Parameter inherited: files that this process was given; somebody may watch its life by them.
    private static func startAgain(keeping inherited: Set<CInt>) throws {
        for file in openFiles().subtracting(inherited) where file > 2 { _ = fcntl(file, F_SETFD, FD_CLOEXEC) }
        var none = sigset_t()
        sigemptyset(&none)
        pthread_sigmask(SIG_SETMASK, &none, nil)
        var arguments = CommandLine.arguments.map { strdup($0) } + [nil]
        execv("/proc/self/exe", &arguments)
        throw CommandFailure(
            "the node could not restart itself: \(String(cString: strerror(errno)))", hint: "start it manually")
    }

    static func absolute(_ path: String) -> String {
        URL(fileURLWithPath: path).standardizedFileURL.path
    }

    static func makeDirectory(_ path: String) throws {
        do {
            try FileManager.default.createDirectory(
                atPath: path, withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
        } catch {
            throw CommandFailure(
                "the data directory \(path) cannot be created: \(error.localizedDescription)", exitCode: 78)
        }
    }

    static func complain(_ message: String, hint: String) {
        let text = "error: \(message)\n" + (hint.isEmpty ? "" : "  hint: \(hint)\n")
        FileHandle.standardError.write(Data(ProgramName.spelled(text).utf8))
    }

    // MARK: Background

    static func logPath(of options: NodeOptions) -> String { options.logFile ?? options.dataDirectory + "/node.log" }

    /// Starts this binary again in a session of its own and waits until it answers. Returns its process id.
    ///
    /// - Parameter says: whether it is said that the node is ready; one that joins is not before it has.
    static func startDetached(_ options: NodeOptions, says: Bool = true) async throws -> pid_t {
        let arguments = CommandLine.arguments.dropFirst().filter { $0 != "--detach" }
        let process = try await spawn(
            Array(arguments), dataDirectory: options.dataDirectory, logPath: logPath(of: options))
        if says { sayReady(options, process) }
        return process
    }

    /// Starts this binary with other arguments, in a session of its own, and waits until its node answers. Returns its process
    /// id. Throws what the node has said if it ends before; ends it when the task is cancelled.
    static func spawn(_ arguments: [String], dataDirectory: String, logPath: String) async throws -> pid_t {
        try makeDirectory(dataDirectory)
        if let warning = NetworkFileSystem.warning(about: dataDirectory) {
            Output.message("warning: \(warning): \(NetworkFileSystem.advice)")
        }
        let log = try starting { try LogOutput.open(logPath) }
        defer { close(log) }
        let logEnd = lseek(log, 0, SEEK_END)
        var argv = ([CommandLine.arguments[0]] + arguments).map { strdup($0) } + [nil]
        defer { for argument in argv { free(argument) } }
        var process: pid_t = 0
        let status = worker_spawn_detached(&process, "/proc/self/exe", &argv, environ, log, log)
        guard status == 0 else {
            throw CommandFailure("the node could not be started: \(String(cString: strerror(-status)))")
        }
        while await AdminProbe.processID(dataDirectory: dataDirectory) != UInt32(process) {
            if Task.isCancelled {
                let started = process
                // In a task that nobody has cancelled.
                await Task { await end(started, within: endPatience) }.value
                throw CancellationError()
            }
            if let code = try? await exitCode(of: process, within: .milliseconds(50)) {
                let reason = lastError(in: logPath, from: logEnd)
                throw CommandFailure(
                    reason?.message ?? "the node exited during startup (exit \(code))",
                    hint: [reason?.hint, "see \(logPath)"].compactMap(\.self).joined(separator: "; "),
                    exitCode: code == 0 ? 1 : code)
            }
        }
        return process
    }

    /// What the node has said for its end: the last "error: …" of a log from a place on, and the hint below it.
    private static func lastError(in path: String, from start: off_t) -> (message: String, hint: String?)? {
        guard let file = FileHandle(forReadingAtPath: path) else { return nil }
        defer { try? file.close() }
        let end = (try? file.seekToEnd()) ?? 0
        let beginning = max(UInt64(max(0, start)), end < logTailByteCount ? 0 : end - logTailByteCount)
        guard beginning < end, (try? file.seek(toOffset: beginning)) != nil,
            let data = try? file.read(upToCount: Int(logTailByteCount))
        else { return nil }
        let lines = String(decoding: data, as: UTF8.self).split(separator: "\n")
        guard let index = lines.lastIndex(where: { $0.hasPrefix("error: ") }) else { return nil }
        let hint = lines[(index + 1)...].first.flatMap { $0.hasPrefix("  hint: ") ? String($0.dropFirst(8)) : nil }
        return (String(lines[index].dropFirst(7)), hint)
    }

    private static let logTailByteCount: UInt64 = 64 << 10

    static func sayReady(_ options: NodeOptions, _ process: pid_t) {
        Output.resultLine("node \(options.name) is ready: pid \(process), log \(logPath(of: options))")
        if let web = options.web { Output.resultLine("dashboard: \(web.address)") }
    }

    /// For a process that was asked to end a second time, or was killed.
    private static let endPatience = Duration.seconds(5)

    /// Ends a process that this one started: asks it twice, then kills it.
    ///
    /// - Parameter patience: after it was asked for the first time.
    static func end(_ process: pid_t, within patience: Duration) async {
        for (signal, patience) in [(SIGTERM, patience), (SIGTERM, endPatience), (SIGKILL, endPatience)] {
            kill(process, signal)
            if (try? await exitCode(of: process, within: patience)) != nil { break }
        }
    }

    /// How a process that this one started has ended; nil when it still runs after that time.
    static func exitCode(of process: pid_t, within patience: Duration) async throws -> Int32? {
        let end = ContinuousClock.now + patience
        var status: Int32 = 0
        while true {
            if waitpid(process, &status, WNOHANG) == process { return status & 0x7F == 0 ? (status >> 8) & 0xFF : 1 }
            if ContinuousClock.now >= end { return nil }
            try await Task.sleep(for: .milliseconds(50))
        }
    }
}
