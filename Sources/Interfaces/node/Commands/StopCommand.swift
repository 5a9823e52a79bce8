import ArgumentParser
import OCRClient

/// `node stop`.
struct StopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "stop", abstract: "Stop nodes that will be started again; their data stays on their disks.",
        discussion: """
            Running jobs may finish until the deadline. The other nodes show the node as stopped and raise no alarm. To remove \
            a machine permanently, use `drain`.

            Exit status 0: stopped; 2: some node did not confirm the stop.

            Example: node stop --cluster
            """)

    @OptionGroup var client: ClientOptions

    @Argument(help: ArgumentHelp("Node names or IDs (default: the local node).", valueName: "node"))
    var nodes: [String] = []

    @Flag(help: "Stop every node of the cluster.")
    var cluster = false

    @Option(help: ArgumentHelp("How long running jobs may take to finish.", valueName: "time"))
    var deadline: TimeSpan?

    @Option(help: ArgumentHelp("Reason to show in the log and in the status.", valueName: "text"))
    var reason: String = ""

    @Flag(help: "Write JSON Lines.")
    var json = false

    func validate() throws {
        if cluster, !nodes.isEmpty { throw ValidationError("Name nodes or use --cluster, not both.") }
    }

    func run() async throws {
        var drain = DrainOptions(nodes: nodes, isCluster: cluster, reason: reason)
        (drain.deadlineMs, drain.restart, drain.force) = (deadline?.milliseconds, true, true)
        throw ExitCode(try await DrainCall(drain: drain, isJSON: json).run(client))
    }
}
