import ArgumentParser
import OCRClient
import Results

/// `node pause`.
struct PauseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause", abstract: "Stop starting jobs; running jobs finish and the node stays in the cluster.",
        discussion: "Example: node pause")

    @OptionGroup var options: PauseOptions

    func run() async throws { try await options.run(isResume: false) }
}

/// `node resume`.
struct ResumeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume", abstract: "Resume work after a pause.", discussion: "Example: node resume")

    @OptionGroup var options: PauseOptions

    func run() async throws { try await options.run(isResume: true) }
}

/// What both take.
struct PauseOptions: ParsableArguments {
    @OptionGroup var client: ClientOptions

    @Argument(
        help: ArgumentHelp("Node name or ID (default: the local node).", valueName: "node"))
    var node: String?

    @Flag(help: "Apply to all nodes.")
    var cluster = false

    @Flag(help: "Print the result as JSON.")
    var json = false

    func validate() throws {
        if node != nil, cluster { throw ValidationError("Specify a node or --cluster, not both.") }
    }

    func run(isResume: Bool) async throws {
        let response = try await client.withNode {
            try await $0.setPaused(!isResume, node: node, isCluster: cluster)
        }
        if json {
            Output.resultLine([
                ("paused", .bool(response.paused)), ("changed", .bool(response.changed)),
                ("running", .unsigned(response.running)),
            ])
        } else if isResume, response.paused {
            Output.resultLine("still paused")
        } else {
            let state = response.paused ? "paused" : "taking work"
            let running =
                response.paused && response.running > 0
                ? "; \(HumanText.count(response.running, "job")) still running" : ""
            Output.resultLine((response.changed ? state : "already \(state)") + running)
        }
        if isResume, response.paused {
            Output.message(
                cluster
                    ? "note: this node was also paused on its own; run `node resume`"
                    : "note: the whole cluster is paused; run `node resume --cluster`")
        }
    }
}
