import ArgumentParser
import GRPCCore
import Operations
import Reports
import Results
import Wire

/// `node jobs`.
package struct JobsCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "jobs", abstract: "List jobs.", discussion: "Example: node jobs --batch letters --outcome failed")

    @OptionGroup package var client: ClientOptions

    @Option(help: ArgumentHelp("Batch name (default: all batches).", valueName: "name"))
    package var batch: String?

    @Option(
        help: ArgumentHelp(
            "Only jobs with this outcome: pending, running, failed, cancelled or done.", valueName: "outcome"))
    package var outcome: String?

    @Option(
        name: OptionNames.all("--below"),
        help: ArgumentHelp(
            "Only done jobs with a page below this confidence (0 to 100). A page with large unrecognised areas counts as 0.",
            valueName: "confidence"))
    package var below: Float?

    @Flag(help: "Only done jobs with a damaged or unread page.")
    package var damaged = false

    @Option(help: ArgumentHelp("Maximum number of jobs to list.", valueName: "n"))
    package var limit: UInt64?

    @Flag(help: "Write JSON Lines.")
    package var json = false

    package init() {}

    package func validate() throws {
        let outcomes = ["pending", "running", "failed", "cancelled", "done"]
        if let outcome, !outcomes.contains(outcome) {
            throw ValidationError("unknown outcome '\(outcome)'; expected one of \(outcomes.joined(separator: ", ")).")
        }
        if let below {
            guard below > 0, below <= 100 else { throw ValidationError("--below must be more than 0 and at most 100.") }
            guard outcome == nil || outcome == "done" else {
                throw ValidationError("--below applies only to done jobs: other jobs have no confidence.")
            }
        }
        if damaged, below != nil || (outcome ?? "done") != "done" {
            throw ValidationError("--damaged applies only to done jobs, and cannot be combined with --below.")
        }
        if limit == 0 { throw ValidationError("--limit must be at least 1.") }
    }

    package func run() async throws {
        try await runCommand {
            try await client.withNode { admin in
                var request = Ocr_V1_JobsRequest()
                if let batch { request.batch = batch }
                if let outcome { request.outcome = outcome }
                if damaged { request.outcome = BatchVerdict.damagedOutcome }
                request.limit = limit ?? 0
                if let below { request.belowConfidence = below }
                request.form = json ? .json : .text
                try await admin.jobs(request) { response in
                    let formatter = JobFormatter(json ? .json : .text)
                    for try await line in response.messages {
                        var text = [UInt8](line.printed.text)
                        if !line.hasPrinted { formatter.print(line, to: &text) }
                        Output.result(text)
                    }
                }
            }
            return 0
        }
    }
}

/// A job as the commands write it that show one.
enum JobText {
    static func members(_ line: Ocr_V1_JobLine) -> [(String, JSONValue)] {
        let members: [(String, JSONValue)] = [
            ("job", .text(line.job)), ("source", .text(SourceText.text(line.source))), ("batch", .text(line.batch)),
            ("page", .known(line.hasFirstPage, UInt64(line.firstPage))),
            ("last_page", .known(line.hasLastPage, UInt64(line.lastPage))), ("outcome", .text(line.outcome)),
            ("running", .bool(line.running)), ("language", .text(line.language)),
            ("priority", .integer(Int64(line.priority))), ("attempts", .unsigned(UInt64(line.attempts))),
            ("epoch", .unsigned(UInt64(line.epoch))), ("reason", reason(line.hasFailure, line.failure)),
            ("damage", .known(line.hasDamage, line.damage)),
        ]
        return members + (line.hasConfidence ? PageReview(line).members : [])
    }

    static func reason(_ isThere: Bool, _ failure: Ocr_V1_FailureMessage) -> JSONValue {
        isThere ? .text("\(failure.code): \(failure.detail)") : .null
    }

    static func outcome(_ line: Ocr_V1_JobLine) -> String { line.running ? "running" : line.outcome }
}
