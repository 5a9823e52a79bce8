import ArgumentParser
import ClusterModel
import Glibc
import OCRClient
import Reports
import Results

/// `node batch accept`.
package struct BatchAcceptCommand: AsyncParsableCommand {
    package static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "accept", abstract: "Accept a batch's unfinished submissions and lost jobs, after confirmation.",
        discussion: """
            The batch then counts as complete without those inputs. To process them instead, run the commands that \
            `node status` shows. See docs/guides/inputs.md#unfinished-submissions.

            Example: node batch accept letters --yes
            """)

    @OptionGroup package var client: ClientOptions

    @Argument(help: ArgumentHelp("Batch name.", valueName: "batch"))
    package var name: String

    @Flag(name: .shortAndLong, help: "Do not ask for confirmation.")
    package var yes: Bool = false

    @Flag(help: "Print the result as JSON.")
    package var json: Bool = false

    package init() {}

    package func run() async throws {
        try await runCommand {
            let gaps = try await client.withNode { admin in
                try await admin.accept(batch: name) { if !yes { try confirm($0) } }
            }
            report(gaps)
            return 0
        }
    }

    private static func lines(_ gaps: BatchGaps) -> [String] {
        let submissions = gaps.submissions.map {
            $0.command.isEmpty
                ? "  older unfinished submissions, too many to record"
                : "  a submission that stopped after \(HumanText.count($0.count)) inputs: "
                    + ProgramName.spelled(HumanText.printable($0.command))
        }
        guard gaps.missing > 0 else { return submissions }
        let repair = gaps.repairing ? ", which a repair was still trying to restore" : ""
        return submissions + ["  \(HumanText.count(gaps.missing)) lost job\(gaps.missing == 1 ? "" : "s")\(repair)"]
    }

    private func confirm(_ gaps: BatchGaps) throws {
        let batch = HumanText.printable(name)
        Output.message((["Batch \(batch) is incomplete:"] + Self.lines(gaps)).joined(separator: "\n"))
        guard isatty(STDIN_FILENO) == 1 else {
            throw OperationError("accepting batch \(batch) was not confirmed", hint: "add --yes", kind: .refused)
        }
        Output.message("Count it as complete without these inputs? [y/N]")
        guard ["y", "yes"].contains(readLine()?.lowercased() ?? "") else {
            throw OperationError("nothing was accepted", kind: .refused)
        }
    }

    private func report(_ gaps: BatchGaps) {
        let lines = Self.lines(gaps)
        if json {
            let submissions = gaps.submissions.map {
                JSONValue.object([
                    ("command", .nonEmpty($0.command)), ("inputs", .unsigned($0.count)),
                ])
            }
            let document = JSONValue.object([
                ("batch", .text(name)), ("submissions", .array(submissions)), ("missing", .unsigned(gaps.missing)),
            ])
            Output.resultLine(document.line)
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
