import ArgumentParser
import OCRClient
import Reports

/// `node jobs`.
struct JobsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "jobs", abstract: "List jobs.", discussion: "Example: node jobs --batch letters --outcome failed")

    @OptionGroup var client: ClientOptions

    @Option(help: ArgumentHelp("Batch name (default: all batches).", valueName: "name"))
    var batch: String?

    @Option(
        help: ArgumentHelp(
            "Only jobs with this outcome: pending, running, failed, cancelled or done.", valueName: "outcome"))
    var outcome: String?

    @OptionGroup var threshold: ThresholdOptions

    @Flag(help: "Only done jobs with a damaged or unread page.")
    var damaged = false

    @Option(help: ArgumentHelp("Maximum number of jobs to list.", valueName: "n"))
    var limit: UInt64?

    @Flag(help: "Write JSON Lines.")
    var json = false

    func validate() throws {
        let outcomes = ["pending", "running", "failed", "cancelled", "done"]
        if let outcome, !outcomes.contains(outcome) {
            throw ValidationError("unknown outcome '\(outcome)'; expected one of \(outcomes.joined(separator: ", ")).")
        }
        if threshold.value != nil, outcome ?? "done" != "done" {
            throw ValidationError("--below applies only to done jobs: other jobs have no confidence.")
        }
        if damaged, threshold.value != nil || (outcome ?? "done") != "done" {
            throw ValidationError("--damaged applies only to done jobs, and cannot be combined with --below.")
        }
        if limit == 0 { throw ValidationError("--limit must be at least 1.") }
    }

    func run() async throws {
        let query = JobQuery(
            batch: batch, state: damaged ? .damaged : outcome.flatMap(JobQuery.State.init), below: threshold.value,
            limit: limit.map { Int(clamping: $0) })
        try await client.withNode { try await $0.format(query, as: json ? .json : .text) { Output.result($0) } }
    }
}
