import ArgumentParser
import OCRClient

/// `node stop`.
package struct StopCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "stop", abstract: "Stop nodes that will be started again; their data stays on their disks.",
        discussion: """
            Running jobs may finish until the deadline. The other nodes show the node as stopped and raise no alarm. To remove \
            a machine permanently, use `drain`.

            Exit status 0: stopped; 2: some node did not confirm the stop.

            Example: node stop --cluster
            """)

    @OptionGroup package var client: ClientOptions

    @Argument(help: ArgumentHelp("Node names or IDs (default: the local node).", valueName: "node"))
    package var nodes: [String] = []

    @Flag(help: "Stop every node of the cluster.")
    package var cluster = false

    @Option(help: ArgumentHelp("How long running jobs may take to finish.", valueName: "time"))
    package var deadline: TimeSpan?

    @Option(help: ArgumentHelp("Reason to show in the log and in the status.", valueName: "text"))
    package var reason: String = ""

    @Flag(help: "Write JSON Lines.")
    package var json = false

    package init() {}

    package func validate() throws {
        if cluster, !nodes.isEmpty { throw ValidationError("Name nodes or use --cluster, not both.") }
    }

    package func run() async throws {
        var drain = DrainOptions(nodes: nodes, isCluster: cluster, reason: reason)
        (drain.deadlineMs, drain.restart, drain.force) = (deadline?.milliseconds, true, true)
        let call = DrainCall(drain: drain, isJSON: json)
        try await runCommand { try await call.run(client) }
    }
}
