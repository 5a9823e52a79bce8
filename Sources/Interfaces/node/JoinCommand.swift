// `node join`: tells the node that runs at a data directory to join, or runs one that does.

import ArgumentParser
import ClusterModel
import ClusterConfiguration
import Glibc
import NodeSupport
import OCRClient
import Operations
import Results
import SystemSupport

struct JoinCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join", abstract: "Start a node and join a cluster, or tell the running node to join.",
        discussion: """
            Joins through any of the seeds (default port: 7400) and retries until one responds. If a node is already \
            running in this data directory, it is told to join and the command returns. For the packaged service, \
            --key installs the key and restarts the service.

            Exit status: 0 joined (or, in the foreground, shut down cleanly); 2 no seed responded in time; 3 refused, \
            because the seed belongs to another cluster; 78 no cluster key.

            Example: node join 10.0.0.1 10.0.0.2:7400 --key cluster.key
            """)

    @Argument(help: ArgumentHelp("Existing cluster members, as HOST or HOST:PORT.", valueName: "seed"))
    var seeds: [String] = []

    @OptionGroup var options: RunOptions

    @Option(help: ArgumentHelp("Give up if no seed responds within this time.", valueName: "time"))
    var timeout: TimeSpan?

    @Flag(help: "Print the result as JSON.")
    var json = false

    /// How long the command waits for a running node to join when no --timeout is given.
    private static let defaultTimeout = Duration.seconds(60)
    /// What the answer may take on top of the time that the node itself was given.
    private static let answerMargin = Duration.seconds(5)
    /// How long a node that has given up joining gets to close its ledger and exit.
    private static let endTimeout = Duration.seconds(10)

    func validate() throws {
        guard !seeds.isEmpty else { throw ValidationError("Specify a SEED: any node in the cluster.") }
        guard seeds.count <= Limits.seedCount else {
            throw ValidationError("Specify at most \(Limits.seedCount) seeds.")
        }
        for seed in seeds where !AddressText.isSeed(seed) {
            throw ValidationError("'\(seed)': expected HOST or HOST:PORT (put an IPv6 address in brackets).")
        }
    }

    func run() async throws {
        let configuration = try options.configuration()
        let directory = options.dataDirectory(configuration)
        var ignored = startFlags + (options.config == nil ? [] : ["a change of --config"])
        if let service = SystemService(directory: directory), service.isManaged, service.caller == .root {
            if try await prepare(service, configuration) { ignored.removeAll { $0 == "--key" } }
        } else if await NodeClient.processID(dataDirectory: directory) == nil {
            return try await start(configuration, in: directory)
        }
        guard KeyFile.isLoaded(in: directory) else { throw missingKey(directory) }
        if !ignored.isEmpty {
            Output.message(
                "note: the node is already running; \(ignored.joined(separator: ", ")) would require a restart, "
                    + "and a second node its own --data-dir")
        }
        report(try await tell(directory))
    }

    /// Runs a node that joins.
    private func start(_ configuration: NodeConfiguration, in directory: String) async throws {
        try await StartCommand.yieldToService(in: directory)
        var node = try options.nodeOptions(configuration, seeds: seeds)
        node.isJoining = true
        node.joinTimeout = timeout?.duration
        try await StartCommand.leavingNothingOnFailure(node) {
            if options.detach { return try await joinDetached(node) }
            try await StartCommand.runInForeground(node, configuration, dashboard: try options.dashboard(configuration))
        }
    }

    /// Has systemd run the service with the cluster key. Returns whether that is the key of `--key`.
    private func prepare(_ service: SystemService, _ configuration: NodeConfiguration) async throws -> Bool {
        let configured = configuration.cluster.keyFile
        let isNew: Bool? = try configured.isEmpty ? options.key.flatMap { try service.install(KeyFile.read($0)) } : nil
        let isLoaded = KeyFile.isLoaded(in: service.directory)
        guard isLoaded || FileStatus(configured.isEmpty ? service.directory + "/cluster.key" : configured) != nil else {
            throw missingKey(service.directory)
        }
        let isRunning = await NodeClient.processID(dataDirectory: service.directory) != nil
        if !isRunning || !isLoaded || isNew == true {
            Output.message(isRunning ? "restarting the service with the cluster key" : "starting the service")
            try await service.restart()
        }
        return isNew != nil
    }

    private func missingKey(_ directory: String) -> OperationError {
        let seed = seeds.first ?? "SEED"
        let hint =
            SystemService(directory: directory)?.isManaged == true
            ? "copy cluster.key from a member, and run `sudo \(ProgramName.current) join \(seed) --key cluster.key`"
            : "stop it with `node stop`, and run `node join \(seed) --key FILE` with the key of a member"
        return OperationError(
            "the node in \(directory) was started without the cluster key", hint: hint, kind: .configuration)
    }

    /// Flags that only a node that starts can take.
    private var startFlags: [String] {
        [
            ("--listen", options.listen != nil), ("--advertise", options.advertise != nil),
            ("--name", options.name != nil), ("--zone", options.zone != nil), ("--workers", options.workers != nil),
            ("--key", options.key != nil), ("--cost-per-hour", options.costPerHour != nil),
            ("--http", options.http != nil),
        ].filter(\.1).map(\.0)
    }

    /// Asks the node of the data directory to join.
    private func tell(_ directory: String) async throws -> JoinResult {
        let joinTimeout = timeout?.duration ?? Self.defaultTimeout
        return try await NodeClient.with(dataDirectory: Array(directory.utf8)) { admin in
            try await admin.within(joinTimeout + Self.answerMargin).join(seeds, timeout: joinTimeout)
        }
    }

    /// Starts a node in the background and says what it joined.
    private func joinDetached(_ node: NodeOptions) async throws {
        let process = try await StartCommand.startDetached(node)
        let deadline: ContinuousClock.Instant? = timeout.map { .now + $0.duration - Self.answerMargin }
        let log = StartCommand.logPath(of: node)
        do {
            let joined = try await tell(node.dataDirectory)
            StartCommand.sayReady(node, process)
            report(joined)
        } catch {
            let failure = OperationError(from: error)
            // With a timeout the node itself gives up too, at about the same time.
            let end = failure.kind == .refused || deadline.map { $0 <= .now } == true ? Self.endTimeout : .zero
            if let code = try await process.exitStatus(within: end) {
                throw OperationError(
                    "the node exited before joining (exit \(code)): \(failure.message)", hint: "see \(log)",
                    kind: OperationError.Kind(exitStatus: code == 0 ? 1 : code))
            }
            throw OperationError(
                failure.message,
                hint: "the node (pid \(process.id)) is running and keeps retrying: see \(log)"
                    + (failure.hint.isEmpty ? "" : "; " + failure.hint.trimmingPrefix("the node keeps retrying; ")),
                kind: .incomplete)
        }
    }

    private func report(_ response: JoinResult) {
        Output.resultLine(json ? response.json.line : response.text)
    }
}
