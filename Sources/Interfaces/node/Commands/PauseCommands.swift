import ArgumentParser
import OCRClient
import Operations
import Results

/// `node pause`.
package struct PauseCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "pause", abstract: "Stop starting jobs; running jobs finish and the node stays in the cluster.",
        discussion: "Example: node pause")

    @OptionGroup package var options: PauseOptions

    package init() {}

    package func run() async throws { try await options.run(isResume: false) }
}

/// `node resume`.
package struct ResumeCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "resume", abstract: "Resume work after a pause.", discussion: "Example: node resume")

    @OptionGroup package var options: PauseOptions

    package init() {}

    package func run() async throws { try await options.run(isResume: true) }
}

/// What both take.
package struct PauseOptions: ParsableArguments {
    @OptionGroup package var client: ClientOptions

    @Argument(
        help: ArgumentHelp("Node name or ID (default: the local node).", valueName: "node"))
    package var node: String?

    @Flag(help: "Apply to all nodes.")
    package var cluster = false

    @Flag(help: "Print the result as JSON.")
    package var json = false

    package init() {}

    package func validate() throws {
        if node != nil, cluster { throw ValidationError("Specify a node or --cluster, not both.") }
    }

    func run(isResume: Bool) async throws {
        try await runCommand {
            let response = try await client.withNode {
                try await $0.setPaused(!isResume, node: node, isCluster: cluster)
            }
            if json {
                Output.resultLine(
                    JSONValue.object([
                        ("paused", .bool(response.paused)), ("changed", .bool(response.changed)),
                        ("running", .unsigned(response.running)),
                    ]).line)
            } else if isResume, response.paused {
                Output.resultLine("still paused")
            } else {
                let state = response.paused ? "paused" : "taking work"
                let running = response.paused && response.running > 0 ? "; \(response.running) jobs still running" : ""
                Output.resultLine((response.changed ? state : "already \(state)") + running)
            }
            if isResume, response.paused {
                Output.message(
                    cluster
                        ? "note: this node was also paused on its own; run `node resume`"
                        : "note: the whole cluster is paused; run `node resume --cluster`")
            }
            return 0
        }
    }
}
