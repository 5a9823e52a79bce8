// `node start`: runs a node in the foreground, or in the background with --detach; what `node join` shares of that.

import ArgumentParser
import ClusterConfiguration
import ClusterModel
import Glibc
import Logging
import NodeRuntime
import NodeServices
import NodeSupport
import OCRClient
import Operations
import Readers
import Results
import SystemSupport
import WorkerPool

struct StartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Start a node.",
        discussion: """
            Runs in the foreground unless --detach is given. Without configured seeds, the node starts a new cluster. \
            A node that listens on an address other than loopback needs a cluster key (`node keygen`).

            Example: node start --data-dir /srv/ocr --workers 8
            """)

    @OptionGroup var options: RunOptions

    /// A file that `node run` has locked: the node is for that command alone, and ends with it.
    @Option(help: .hidden)
    var serves: String?

    /// Whether the data directory of such a node is a `ScratchFolder`, which goes with it.
    @Flag(help: .hidden)
    var scratch = false

    /// Whether such a node gets a single file, which no other can equal.
    @Flag(help: .hidden)
    var noReuse: Bool = false

    func run() async throws {
        var configuration = try options.configuration()
        try await Self.yieldToService(in: options.dataDirectory(configuration))
        var readersOf: String?
        if serves != nil {
            configuration = PrivateNode.configuration(configuration)
            readersOf = try Self.readersDirectory(options.dataDirectory(configuration), options.config)
        }
        var node = try options.nodeOptions(configuration, seeds: [], readersOf: readersOf)
        if let serves {
            node.cloud = nil
            node.workers.startsOnDemand = true
            if noReuse { node.reusesResults = false }
            Self.endWhenReleased(serves)
        }
        try await Self.leavingNothingOnFailure(node) {
            if options.detach {
                Self.sayReady(node, try await Self.startDetached(node))
            } else {
                try await Self.runInForeground(node, configuration, dashboard: try options.dashboard(configuration))
                // After a failure its command still reads the log, and removes the folder itself.
                if serves != nil, scratch { ScratchFolder.remove(Array(node.dataDirectory.utf8)) }
            }
        }
    }

    /// The data directory whose installed readers it takes: those of the machine's own node, where it has none itself.
    static func readersDirectory(_ own: String, _ config: String?) throws -> String {
        if PaddleInstallation(dataDirectory: own).isInstalled { return own }
        let usual = try ClientOptions.dataDirectory(flag: nil, config: config)
        return DataDirectories.absolute(String(decoding: usual, as: UTF8.self))
    }

    /// Drains this process when the command that has locked the file ends.
    static func endWhenReleased(_ file: String) {
        OSThread.start("run-lock") {
            let lock = open(file, O_RDWR | O_CLOEXEC)
            while lock >= 0, flock(lock, LOCK_SH) != 0, errno == EINTR {}
            if lock >= 0 { close(lock) }
            kill(getpid(), SIGTERM)
        }
    }

    // MARK: Shared by the commands that run a node

    /// Keeps this process from running a node that would displace the service, or leave files that it cannot use.
    static func yieldToService(in directory: String) async throws {
        guard let service = SystemService(directory: directory), service.caller != .owner else { return }
        let isRunning = await NodeClient.processID(dataDirectory: directory) != nil
        if let refusal = service.refusalToStart(isRunning: isRunning) { throw refusal }
        // Only the top level: below it, the service's user could redirect root through a link.
        for name in (try? Files.names(in: directory)) ?? [] {
            let path = directory + "/" + name
            guard FileStatus(Array(path.utf8), followsLinks: false)?.owner == 0 else { continue }
            try? DataDirectories.give(path, toOwnerOf: directory)
        }
        try ProcessImage.dropRoot(for: service)
    }

    /// Removes the data directory if `start` creates it and then fails: later commands would take it for a node's.
    static func leavingNothingOnFailure(_ options: NodeOptions, _ start: () async throws -> Void) async throws {
        let isNew = FileStatus(options.dataDirectory) == nil && errno == ENOENT
        do {
            try await start()
        } catch {
            guard isNew, DataDirectories.removeIfUnused(options.dataDirectory), options.logFile == nil,
                let failure = error as? OperationError
            else { throw error }
            // The log is gone with the directory.
            let hints = failure.hint.split(separator: "; ").filter { $0 != "see \(logPath(of: options))" }
            throw OperationError(failure.message, hint: hints.joined(separator: "; "), kind: failure.kind)
        }
    }

    /// Runs until the node is asked to stop.
    static func runInForeground(_ options: NodeOptions, _ configuration: NodeConfiguration, dashboard: FrontEndFactory?)
        async throws
    {
        let inherited = ProcessImage.openFiles()
        let idleCommand = try IdleCommand(options.exitWhenIdle == nil ? [] : configuration.work.idleCommand)
        try DataDirectories.makeDirectory(options.dataDirectory)
        umask(0o077)
        let log = NodeLog(
            try LogOutput(file: options.logFile, inherited: logPath(of: options)),
            format: configuration.log.format == .json ? .json : .text)
        var logger = log.logger
        logger.logLevel = Logger.Level(rawValue: configuration.log.level.rawValue) ?? .info
        logger[metadataKey: "node"] = "\(options.name)"
        logger[metadataKey: "cluster"] = "\(options.clusterName)"
        if let problem = configuration.defaultReaderProblem { logger.warning("\(problem)") }
        do {
            switch try await Node(options, logger: logger, frontEnd: dashboard).run(abort: { abort($0, log) }) {
            case .stopped: break
            case .idle:
                await flush(log)
                try await idleCommand?.run(logger)
            case .stalled(let failure):
                // The command may end the machine before the process can say why it exits.
                logger.warning("\(failure.message)")
                await flush(log)
                try await idleCommand?.run(logger)
                throw failure
            case .startAgain:
                await flush(log)
                try ProcessImage.restart(keeping: inherited)
            }
        } catch {
            // Through the log: writing to standard error here could block for ever.
            let failure = OperationError(from: error)
            await flush(log, after: failure)
            throw ExitCode(failure.kind.exitStatus)
        }
        await flush(log)
    }

    private static func flush(_ log: NodeLog, after failure: OperationError? = nil) async {
        await BlockingQueue("flush-log").run { flushNow(log, after: failure) }
    }

    /// Writes why the process exits, in the log's format, and waits for the log.
    private static func flushNow(_ log: NodeLog, after failure: OperationError?) {
        guard let failure, log.format == .json else {
            return log.flush(lastWords: failure.map { ProgramName.spelled(Output.text(of: $0)) })
        }
        log.lastLogger.critical(
            "\(failure.message)",
            metadata: ["error": "\(failure.code)", "hint": "\(ProgramName.spelled(failure.hint))"])
        log.flush()
    }

    /// Ends a process whose shutdown hangs.
    private static func abort(_ failure: OperationError?, _ log: NodeLog) {
        flushNow(log, after: failure)
        // A thread that waits in the kernel for a disk keeps all descriptors open even after the exit. Peers, commands and
        // workers must not wait for it; the data directory stays locked until its write has ended.
        closeSockets()
        _exit(failure?.kind.exitStatus ?? 0)
    }

    /// Takes all sockets away from the threads that use them; the process must exit next.
    private static func closeSockets() {
        // A thread that traps over a vanished socket must not change the exit status.
        for number in [SIGILL, SIGTRAP, SIGABRT] { signal(number) { _ in while true { Glibc.pause() } } }
        let nothing = open("/dev/null", O_RDWR | O_CLOEXEC)
        for file in ProcessImage.openFiles() where file > 2 {
            var kind: CInt = 0
            var size = socklen_t(MemoryLayout<CInt>.size)
            if getsockopt(file, SOL_SOCKET, SO_TYPE, &kind, &size) == 0 { dup2(nothing, file) }
        }
    }

    // MARK: Background

    static func logPath(of options: NodeOptions) -> String { options.logFile ?? options.dataDirectory + "/node.log" }

    /// Starts this binary again in a session of its own and waits until it answers. Returns its process id.
    static func startDetached(_ options: NodeOptions) async throws -> SpawnedProcess {
        // The node says it only in its log.
        if let warning = KeyFile.warning(about: options.keyFile, in: options.dataDirectory) {
            Output.show(.warning(warning))
        }
        let arguments = CommandLine.arguments.dropFirst().filter { $0 != "--detach" }
        return try await OperationContext(configurationFile: nil).spawnNode(
            Array(arguments), dataDirectory: options.dataDirectory, logPath: logPath(of: options))
    }

    static func sayReady(_ options: NodeOptions, _ process: SpawnedProcess) {
        Output.resultLine("node \(options.name) is ready: pid \(process.id), log \(logPath(of: options))")
        if let address = options.webAddress { Output.resultLine("dashboard: \(address)") }
    }
}
