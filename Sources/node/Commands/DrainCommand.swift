import ArgumentParser
import GRPCCore
import Glibc
internal import Results
internal import Wire

/// `node drain`.
package struct DrainCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "drain",
        abstract: "Move a node's work and data to other nodes so that its machine can be terminated.",
        discussion: """
            Exit status: 0 safe to terminate; 2 the deadline passed (what remains is listed); 3 refused.

            Example: node drain --deadline 100s
            """)

    @OptionGroup package var client: ClientOptions

    @Argument(
        help: ArgumentHelp("Node name or ID (default: the local node).", valueName: "node"))
    package var node: String?

    @Option(help: ArgumentHelp("How long running jobs may take to finish.", valueName: "time"))
    package var deadline: TimeSpan?

    @Flag(help: "Stop for a restart: the node keeps its data.")
    package var restart = false

    @Flag(help: "Drain even if this is the last node, or fewer nodes than the replication factor would remain.")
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
    }

    package func run() async throws {
        try await runCommand {
            let last = try await client.withNode { admin in
                var request = Ocr_V1_DrainRequest()
                if let node { request.node = node }
                if let deadline { request.deadlineMs = deadline.milliseconds }
                request.restart = restart
                request.force = force
                request.detach = detach
                request.monitor = monitor
                request.cancel = cancel
                request.dryRun = dryRun
                request.reason = reason
                return try await admin.drain(request) { response in
                    var last: Ocr_V1_DrainProgress?
                    var news = DrainNews()
                    for try await progress in response.messages {
                        last = progress
                        show(progress, isNews: news.isNews(progress))
                    }
                    return last
                }
            }
            Output.endProgress()
            guard let last else { throw CommandFailure("the node did not report on its drain") }
            if !json, !last.message.isEmpty, last.finished || detach {
                Output.resultLine(HumanText.printable(last.message))
            }
            if last.finished { return Int32(clamping: last.exitCode) }
            if detach { return 0 }
            throw CommandFailure(
                "the node exited before its drain was verified", hint: "do not terminate it yet", exitCode: 2)
        }
    }

    private func show(_ progress: Ocr_V1_DrainProgress, isNews: Bool) {
        if json {
            Output.resultLine(document(progress).line)
            return
        }
        guard !progress.finished else { return }
        let left = progress.hasRemainingSeconds ? ", \(HumanText.duration(progress.remainingSeconds)) left" : ""
        // At first nobody has been asked yet: what is here may well be elsewhere, too.
        let rest =
            progress.phase == "announcing"
            ? "checking replicas on other nodes"
            : "\(HumanText.count(progress.jobsLeft)) jobs and \(HumanText.count(progress.resultsLeft)) results only on this node"
                + (progress.filesLeft > 0 ? ", \(HumanText.count(progress.filesLeft)) files" : "")
        let text = "\(progress.phase): \(progress.running) running, \(rest)\(left)"
        if Terminal.isInteractive(STDERR_FILENO) { Output.draw(text) } else if isNews { Output.message(text) }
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
        ])
    }
}

/// What of a drain's progress is worth a line in a log: another phase, and a sign of life now and then.
private struct DrainNews {
    private static let interval = Duration.seconds(5)
    private var phase = ""
    private var latest = ContinuousClock.now

    mutating func isNews(_ progress: Ocr_V1_DrainProgress) -> Bool {
        guard progress.phase != phase || .now - latest >= Self.interval else { return false }
        phase = progress.phase
        latest = .now
        return true
    }
}
