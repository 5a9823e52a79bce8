import ArgumentParser
import ClusterModel
import GRPCCore
import Glibc
import Reports
import Results
import Wire

/// `node drain`.
package struct DrainCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "drain",
        abstract: "Move a node's work and data to other nodes so that its machine can be terminated.",
        discussion: """
            With --cluster, all nodes stop where they are. Their disks may be deleted only if all work is complete and every \
            result is in a sink; the last line and the exit status say whether that is so.

            Exit status: 0 safe to terminate; 2 the deadline passed (what remains is listed), or the disks must be kept; \
            3 refused.

            Example: node drain scan-7 scan-8 --deadline 100s
            """)

    @OptionGroup package var client: ClientOptions

    @Argument(help: ArgumentHelp("Node names or IDs (default: the local node).", valueName: "node"))
    package var nodes: [String] = []

    @Flag(help: "Stop every node, and say whether the disks may be deleted: only if every result is in a sink.")
    package var cluster = false

    @Option(help: ArgumentHelp("How long running jobs may take to finish.", valueName: "time"))
    package var deadline: TimeSpan?

    @Flag(help: "Stop for a restart: the node keeps its data.")
    package var restart = false

    @Flag(help: "Drain even if fewer nodes than replicas remain. Nothing is left behind.")
    package var allowFewerReplicas = false

    @Flag(help: "Drain even the last node, and exit at the deadline even if data is left behind.")
    package var force = false

    @Flag(help: "Return immediately; the drain continues in the background.")
    package var detach = false

    @Flag(help: "Follow a drain in progress.")
    package var monitor = false

    @Flag(help: "Cancel a drain in progress.")
    package var cancel = false

    @Flag(help: "Show what would happen without changing anything.")
    package var dryRun = false

    @Option(help: ArgumentHelp("Reason to show in the log and in the status.", valueName: "text"))
    package var reason: String = ""

    @Flag(help: "Write JSON Lines.")
    package var json = false

    package init() {}

    package func validate() throws {
        let modes = [detach, monitor, cancel, dryRun].filter { $0 }.count
        if modes > 1 { throw ValidationError("--detach, --monitor, --cancel and --dry-run are mutually exclusive.") }
        if cluster, !nodes.isEmpty { throw ValidationError("Name nodes or use --cluster, not both.") }
        if cluster, detach || monitor || cancel {
            throw ValidationError("--cluster cannot be combined with --detach, --monitor or --cancel.")
        }
    }

    package func run() async throws {
        var drainRequest = Ocr_V1_DrainRequest()
        if let deadline { drainRequest.deadlineMs = deadline.milliseconds }
        drainRequest.restart = restart
        drainRequest.force = force
        drainRequest.allowFewerReplicas = allowFewerReplicas
        drainRequest.detach = detach
        drainRequest.monitor = monitor
        drainRequest.cancel = cancel
        drainRequest.dryRun = dryRun
        drainRequest.reason = reason
        let call = DrainCall(drainRequest: drainRequest, nodes: nodes, isCluster: cluster, isJSON: json)
        try await runCommand { try await call.run(client) }
    }
}

/// Sends a drain request to one node, several or all, and shows their progress. Shared by `drain` and `stop`.
struct DrainCall: Sendable {
    let drainRequest: Ocr_V1_DrainRequest
    let nodes: [String]
    let isCluster: Bool
    let isJSON: Bool

    private var isGroup: Bool { isCluster || nodes.count > 1 }

    /// Beyond its deadline, a node that runs at all reports within this time.
    private static let answerMargin = Duration.seconds(60)

    /// With a deadline, the command returns even if the node never answers.
    private var callOptions: CallOptions {
        var options = CallOptions.defaults
        guard drainRequest.hasDeadlineMs, !drainRequest.monitor else { return options }
        // A whole cluster first waits that long for its sinks.
        options.timeout = .milliseconds(drainRequest.deadlineMs) * (isCluster ? 2 : 1) + Self.answerMargin
        return options
    }

    /// Returns the command's exit status.
    func run(_ client: ClientOptions) async throws -> Int32 {
        let last = try await client.withNode { admin in
            guard isGroup else {
                var request = drainRequest
                if let node = nodes.first { request.node = node }
                return try await admin.drain(request, options: callOptions) { try await follow($0) }
            }
            var request = Ocr_V1_DrainGroupRequest()
            (request.nodes, request.cluster, request.order) = (nodes, isCluster, drainRequest)
            return try await admin.drainGroup(request, options: callOptions) { try await follow($0) }
        }
        Output.endProgress()
        guard let last else { throw OperationError("the node did not report on its drain") }
        if !isJSON, !last.message.isEmpty, last.finished || drainRequest.detach {
            Output.resultLine(ProgramName.spelled(HumanText.printable(last.message)))
        }
        if last.finished { return Int32(clamping: last.exitCode) }
        if drainRequest.detach { return 0 }
        throw OperationError(
            "the node exited before its drain was verified", hint: "do not terminate it yet", kind: .incomplete)
    }

    /// Returns the last message that is not about a single node of a group.
    private func follow(
        _ response: StreamingClientResponse<Ocr_V1_DrainProgress>
    ) async throws -> Ocr_V1_DrainProgress? {
        var last: Ocr_V1_DrainProgress?
        var progressFilter = DrainProgressFilter()
        do {
            for try await progress in response.messages {
                if progress.node.isEmpty { last = progress }
                show(progress, isNew: progressFilter.isNew(progress))
            }
        } catch  where last?.finished == true {
            // A node whose shutdown hangs exits right after its verdict.
        }
        return last
    }

    private func show(_ progress: Ocr_V1_DrainProgress, isNew: Bool) {
        if isJSON {
            Output.resultLine(document(progress).line)
            return
        }
        guard progress.node.isEmpty else {
            return Output.resultLine(ProgramName.spelled(HumanText.printable("\(progress.node): \(progress.message)")))
        }
        guard !progress.finished else { return }
        guard !isGroup else { return Output.message(HumanText.printable(progress.message)) }
        let left = progress.hasRemainingSeconds ? ", \(HumanText.duration(progress.remainingSeconds)) left" : ""
        // At first nobody has been asked yet: what is here may well be elsewhere, too.
        let rest =
            progress.phase == "announcing"
            ? "checking replicas on other nodes"
            : "\(HumanText.count(progress.jobsLeft)) jobs and \(HumanText.count(progress.resultsLeft)) results not yet confirmed by other nodes"
                + (progress.filesLeft > 0 ? ", \(HumanText.count(progress.filesLeft)) files" : "")
        let text = "\(progress.phase): \(progress.running) running, \(rest)\(left)"
        if Terminal.isInteractive(STDERR_FILENO) { Output.draw(text) } else if isNew { Output.message(text) }
    }

    private func document(_ progress: Ocr_V1_DrainProgress) -> JSONValue {
        .object([
            ("phase", .text(progress.phase)), ("running", .unsigned(progress.running)),
            ("jobs_left", .unsigned(progress.jobsLeft)), ("results_left", .unsigned(progress.resultsLeft)),
            ("outbox_left", .unsigned(progress.outboxLeft)), ("files_left", .unsigned(progress.filesLeft)),
            ("files", .array(progress.files.map { .text(SourceText.text($0)) })),
            ("remaining_nodes", .unsigned(progress.remainingNodes)),
            ("remaining_seconds", .known(progress.hasRemainingSeconds, progress.remainingSeconds)),
            ("finished", .bool(progress.finished)), ("safe", .bool(progress.safe)),
            ("message", .text(progress.message)),
            ("exit_code", progress.finished ? .unsigned(UInt64(progress.exitCode)) : .null),
            ("node", progress.node.isEmpty ? .null : .text(progress.node)),
        ])
    }
}

/// Selects the progress reports of a drain that are worth a log line: each new phase, and one per `interval`.
private struct DrainProgressFilter {
    private static let interval = Duration.seconds(5)
    private var phase = ""
    private var latest = ContinuousClock.now

    /// Returns whether to log a progress report and, if so, records it as the latest.
    mutating func isNew(_ progress: Ocr_V1_DrainProgress) -> Bool {
        guard progress.phase != phase || .now - latest >= Self.interval else { return false }
        phase = progress.phase
        latest = .now
        return true
    }
}
