import ArgumentParser
import ClusterModel
import Glibc
import OCRClient
import Results

/// `node verify`.
struct VerifyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify",
        abstract: "Rerun a sample on other nodes and compare the results.",
        discussion: """
            Takes a deterministic sample of the done jobs, reruns each on a different node and explains any \
            differences. Stored results do not change, and regular work continues.

            Exit status: 0 all results match; 1 some differ; 2 some could not be compared.

            Example: node verify --sample 1% --batch letters
            """)

    @OptionGroup var client: ClientOptions

    @Option(help: ArgumentHelp("Sample size: a percentage of the done jobs (1%) or a count (200).", valueName: "size"))
    var sample = SampleSize.share(0.01)

    @Option(help: ArgumentHelp("Batch name (default: all batches).", valueName: "name"))
    var batch: String?

    @Flag(help: "Print the result as JSON.")
    var json = false

    func run() async throws {
        let updates = Throttle(interval: Terminal.isInteractive(STDERR_FILENO) ? .milliseconds(200) : .seconds(10))
        let report: VerifyReport = try await client.withNode { admin in
            try await admin.verify(sample, of: batch) { if updates.isDue(), !$0.isComplete { showProgress($0) } }
        }
        Output.endProgress()
        guard report.isComplete else {
            throw OperationError("the node stopped before the sample was finished", hint: "rerun the command")
        }
        Output.result(json ? report.json.line + "\n" : report.text)
        for note in report.notes { Output.message("note: \(note)") }
        throw ExitCode(report.exitCode)
    }

    /// What is said while the sample is worked off.
    private func showProgress(_ report: VerifyReport) {
        if Terminal.isInteractive(STDERR_FILENO) {
            Output.draw(Output.bar(report.ended, of: report.wanted, report.counts))
        } else if report.ended > 0 {
            Output.message("\(HumanText.count(report.ended)) of \(HumanText.count(report.wanted)): \(report.counts)")
        }
    }
}

/// How many jobs are verified: "1%", "0.5%", "200".
extension SampleSize: ExpressibleByArgument, CustomStringConvertible {
    package init?(argument: String) {
        if argument.hasSuffix("%") {
            let number = argument.dropLast().filter { $0 != " " }
            guard let percent = Double(number), percent > 0, percent <= 100 else { return nil }
            self = .share(percent / 100)
        } else {
            guard let count = UInt64(argument), count > 0 else { return nil }
            self = .count(count)
        }
    }

    package var description: String {
        switch self {
        case .count(let count): "\(count)"
        case .share(let share): "\(HumanText.rate(share * 100).replacing(".0", with: ""))%"
        }
    }
}
