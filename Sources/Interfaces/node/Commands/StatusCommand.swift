import ArgumentParser
import Glibc
import OCRClient
import Reports
import Results
import Terminal

/// `node status`.
struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show nodes, progress, throughput and ETA.",
        discussion: """
            The node you are connected to is marked with *. With more than 40 nodes, those with problems are listed \
            first, then the busiest.

            Exit status: 0 the counts cover everything that was submitted; 2 they may not, because jobs are lost, data is \
            moving or a submission has not finished. With a node's name, the exit status is 0 whenever the node answers.

            Example: node status --watch
            """)

    @OptionGroup var client: ClientOptions

    @Argument(
        help: ArgumentHelp(
            "Show one node in detail: its name, ID or a unique ID prefix (default: all nodes).", valueName: "node"))
    var node: String?

    @Option(help: ArgumentHelp("Count only this batch; the exit status is about it too.", valueName: "name"))
    var batch: String?

    @Flag(
        help: """
            Show the evidence that each batch is complete and that the cluster may be terminated. This lists the sinks of \
            finished batches. The exit status is then 0 only if every batch is proved complete.
            """)
    var why: Bool = false

    @Flag(help: "Refresh continuously until Ctrl-C.")
    var watch = false

    @Flag(help: "Print JSON (with --watch, one line per refresh).")
    var json = false

    @Option(help: ArgumentHelp("How long to wait for the node to respond.", valueName: "time"))
    var timeout: TimeSpan = TimeSpan(.seconds(10))

    func validate() throws {
        if node != nil, batch != nil { throw ValidationError("Specify a node or --batch, not both.") }
        if why, node != nil || watch { throw ValidationError("--why cannot be combined with a node or --watch.") }
    }

    func run() async throws {
        let status: Int32 = try await client.withNode { admin in
            let isRedrawn = watch && !json && Terminal.isInteractive(STDOUT_FILENO)
            while true {
                var report = try await admin.within(timeout.duration).status(of: node)
                if why { return try await explain(admin) }
                report = try await restricted(report, admin)
                show(report, isRedrawn: isRedrawn)
                guard watch else { return node == nil && report.work.completeness.isIncomplete ? 2 : 0 }
                try await Task.sleep(for: .seconds(1))
            }
        }
        throw ExitCode(status)
    }

    /// Applies `--batch`.
    private func restricted(_ report: StatusReport, _ admin: AdminClient) async throws -> StatusReport {
        guard let batch else { return report }
        guard let mark = batch.lastIndex(of: "#"),
            !report.batches.contains(where: { $0.name == batch || $0.label == batch })
        else { return try report.restricted(toBatch: batch) }
        // A status omits the generation of a unique name. The node checks it in any question about the batch.
        _ = try await admin.within(timeout.duration).watches(of: batch)
        return try report.restricted(toBatch: String(batch[..<mark]))
    }

    /// Prints the verdicts. Without a time limit: the node has just answered, and a large sink takes minutes to index.
    private func explain(_ admin: AdminClient) async throws -> Int32 {
        let report = try await restricted(try await admin.status(withVerdicts: true), admin)
        Output.resultLine(json ? report.json.line : ProgramName.spelled(report.verdictText))
        let isComplete: Bool = report.verdicts.allSatisfy { $0.proved || $0.batch == nil }
        return isComplete && report.work.complete ? 0 : 2
    }

    private func show(_ report: StatusReport, isRedrawn: Bool) {
        if json { return Output.resultLine(report.json.line) }
        let width = Terminal.width(STDOUT_FILENO)
        let usesColor = Terminal.usesColor(STDOUT_FILENO)
        // The last line of the terminal stays empty: the cursor stands there.
        let height = isRedrawn ? Terminal.height(STDOUT_FILENO).map { $0 - 1 } : nil
        let size = ScreenSize(width: width, height: height, hasEdge: isatty(STDOUT_FILENO) == 1)
        let screen =
            node == nil
            ? report.screen(size, usesColor: usesColor, spelled: ProgramName.spelled)
            : report.detail(width: width, hasEdge: size.hasEdge)
        // Home, each line cleared to its end, then everything below: no flicker.
        let lines = screen.split(separator: "\n", omittingEmptySubsequences: false).joined(separator: "\u{1B}[K\n")
        Output.result(isRedrawn ? "\u{1B}[H\(lines)\u{1B}[J" : watch ? screen + "\n" : screen)
    }
}
