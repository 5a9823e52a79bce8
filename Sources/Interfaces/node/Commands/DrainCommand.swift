import ArgumentParser
import ClusterModel
import OCRClient
import Results

/// `node drain`.
struct DrainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain",
        abstract: "Move a node's work and data to other nodes so that its machine can be terminated.",
        discussion: """
            With --cluster, all nodes stop where they are. Their disks may be deleted only if all work is complete and every \
            result is in a sink; the last line and the exit status say whether that is so.

            Exit status: 0 safe to terminate; 2 the deadline passed (what remains is listed), or the disks must be kept; \
            3 refused.

            Example: node drain scan-7 scan-8 --deadline 100s
            """)

    @OptionGroup var client: ClientOptions

    @Argument(help: ArgumentHelp("Node names or IDs (default: the local node).", valueName: "node"))
    var nodes: [String] = []

    @Flag(help: "Stop every node, and say whether the disks may be deleted: only if every result is in a sink.")
    var cluster = false

    @Option(help: ArgumentHelp("How long running jobs may take to finish.", valueName: "time"))
    var deadline: TimeSpan?

    @Flag(help: "Stop for a restart: the node keeps its data.")
    var restart = false

    @Flag(help: "Drain even if fewer nodes than replicas remain. Nothing is left behind.")
    var allowFewerReplicas = false

    @Flag(help: "Drain even the last node, and exit at the deadline even if data is left behind.")
    var force = false

    @Flag(help: "Return immediately; the drain continues in the background.")
    var detach = false

    @Flag(help: "Follow a drain in progress.")
    var monitor = false

    @Flag(help: "Cancel a drain in progress.")
    var cancel = false

    @Flag(help: "Show what would happen without changing anything.")
    var dryRun = false

    @Option(help: ArgumentHelp("Reason to show in the log and in the status.", valueName: "text"))
    var reason: String = ""

    @Flag(help: "Write JSON Lines.")
    var json = false

    private var modes: [DrainOptions.Mode] {
        [(detach, DrainOptions.Mode.detach), (monitor, .monitor), (cancel, .cancel), (dryRun, .dryRun)].filter(\.0).map(
            \.1)
    }

    func validate() throws {
        if modes.count > 1 {
            throw ValidationError("--detach, --monitor, --cancel and --dry-run are mutually exclusive.")
        }
        if cluster, !nodes.isEmpty { throw ValidationError("Name nodes or use --cluster, not both.") }
        if cluster, detach || monitor || cancel {
            throw ValidationError("--cluster cannot be combined with --detach, --monitor or --cancel.")
        }
    }

    func run() async throws {
        var drain = DrainOptions(nodes: nodes, isCluster: cluster, reason: reason)
        drain.deadlineMs = deadline?.milliseconds
        (drain.restart, drain.force, drain.allowFewerReplicas) = (restart, force, allowFewerReplicas)
        drain.mode = modes.first ?? .follow
        throw ExitCode(try await DrainCall(drain: drain, isJSON: json).run(client))
    }
}

/// Sends a drain request to one node, several or all, and shows their progress. Shared by `drain` and `stop`.
struct DrainCall: Sendable {
    let drain: DrainOptions
    let isJSON: Bool

    /// Beyond its deadline, a node that runs at all reports within this time.
    private static let answerMargin = Duration.seconds(60)

    /// With a deadline, the command returns even if the node never answers.
    private var timeout: Duration? {
        guard let deadline = drain.deadlineMs, drain.mode != .monitor else { return nil }
        // A whole cluster first waits that long for its sinks.
        return .milliseconds(deadline) * (drain.isCluster ? 2 : 1) + Self.answerMargin
    }

    /// Returns the command's exit status.
    func run(_ client: ClientOptions) async throws -> Int32 {
        let last = try await client.withNode { admin in
            // A log gets each new phase, and otherwise a line now and then.
            let lines = Throttle(interval: .seconds(5))
            return try await admin.within(timeout).drain(drain) { show($0, lines) }
        }
        Output.endProgress()
        guard let last else { throw OperationError("the node did not report on its drain") }
        if !isJSON, !last.message.isEmpty, last.finished || drain.mode == .detach {
            Output.resultLine(ProgramName.spelled(HumanText.printable(last.message)))
        }
        if drain.mode == .monitor, last.finished, last.exitCode == 0, !last.safe {
            Output.show(.warning("this was a stop, which hands nothing over: keep the node's disk"))
        }
        if last.finished { return Int32(clamping: last.exitCode) }
        if drain.mode == .detach { return 0 }
        throw OperationError(
            "the node exited before its drain was verified", hint: "do not terminate it yet", kind: .incomplete)
    }

    private func show(_ progress: DrainUpdate, _ lines: Throttle) {
        if isJSON {
            Output.resultLine(progress.json.line)
            return
        }
        if let node = progress.node {
            return Output.resultLine(ProgramName.spelled(HumanText.printable("\(node): \(progress.message)")))
        }
        guard !progress.finished else { return }
        guard !drain.isGroup else { return Output.message(HumanText.printable(progress.message)) }
        lines.show(progress.text, about: progress.phase)
    }
}
