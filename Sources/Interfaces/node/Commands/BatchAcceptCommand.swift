import ArgumentParser
import ClusterModel
import OCRClient
import Reports
import Results

/// `node batch accept`.
struct BatchAcceptCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "accept", abstract: "Accept a batch's unfinished submissions and lost jobs, after confirmation.",
        discussion: """
            The batch then counts as complete without those inputs. To process them instead, run the commands that \
            `node status` shows. See docs/guides/inputs.md#unfinished-submissions.

            Example: node batch accept letters --yes
            """)

    @OptionGroup var client: ClientOptions

    @Argument(help: ArgumentHelp("Batch name.", valueName: "batch"))
    var name: String

    @Flag(name: .shortAndLong, help: "Do not ask for confirmation.")
    var yes: Bool = false

    @Flag(help: "Print the result as JSON.")
    var json: Bool = false

    func run() async throws {
        let gaps = try await client.withNode { admin in
            try await admin.accept(batch: name) { if !yes { try confirm($0) } }
        }
        report(gaps)
    }

    private static func lines(_ gaps: BatchGaps) -> [String] {
        let submissions = gaps.submissions.map {
            $0.command.isEmpty
                ? "  older unfinished submissions, too many to record"
                : "  a submission that stopped after \(HumanText.count($0.count, "input")): "
                    + ProgramName.spelled(HumanText.printable($0.command))
        }
        guard gaps.missing > 0 else { return submissions }
        let repair = gaps.repairing ? ", which a repair was still trying to restore" : ""
        return submissions + ["  \(HumanText.count(gaps.missing, "lost job"))\(repair)"]
    }

    private func confirm(_ gaps: BatchGaps) throws {
        let batch = HumanText.printable(name)
        Output.message((["Batch \(batch) is incomplete:"] + Self.lines(gaps)).joined(separator: "\n"))
        try Terminal.confirm(
            "Count it as complete without these inputs?", action: "accepting batch \(batch)",
            refusal: "nothing was accepted")
    }

    private func report(_ gaps: BatchGaps) {
        let lines = Self.lines(gaps)
        if json {
            let submissions = gaps.submissions.map {
                JSONValue.object([
                    ("command", .nonEmpty($0.command)), ("inputs", .unsigned($0.count)),
                ])
            }
            Output.resultLine([
                ("batch", .text(name)), ("submissions", .array(submissions)), ("missing", .unsigned(gaps.missing)),
            ])
        } else {
            Output.resultLine(
                "batch \(HumanText.printable(name)): " + (lines.isEmpty ? "nothing to accept" : "accepted"))
            for line in lines { Output.resultLine(line) }
        }
        if gaps.unsettled {
            Output.message("note: some shards are unavailable or moving; a loss in them cannot be accepted yet")
        }
    }
}
