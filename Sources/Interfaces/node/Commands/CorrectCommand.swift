import ArgumentParser
import ClusterModel
import OCRClient
import Operations
import Results
import Submission

/// `node correct`.
struct CorrectCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "correct", abstract: "Save the edits in exported files as corrections.",
        discussion: """
            Reads text, ALTO, PAGE or hOCR files that are named like those of an export, and saves the lines that differ. \
            Corrections reach search and every format, and survive redo, retry and relabel. \
            It exits with status 1 if a file cannot be used; the other files are saved.

            Example: node correct --batch letters edited/
            """)

    @OptionGroup var client: ClientOptions

    @Option(help: ArgumentHelp("Batch name.", valueName: "name"))
    var batch: String

    @Argument(help: ArgumentHelp("Edited files or folders; with --restore, job IDs or sources.", valueName: "path"))
    var paths: [String]

    @Flag(help: "Return to the machine's reading instead, and dismiss corrections that are not applied.")
    var restore: Bool = false

    @Option(help: ArgumentHelp("Restore only this page.", valueName: "n"))
    var page: Int?

    @Flag(help: "Accept a file that lacks most of the text of its scan, or has an earlier reading of it.")
    var force: Bool = false

    @Flag(help: "Print the result as JSON.")
    var json: Bool = false

    func validate() throws {
        if let page, !restore || page < 1 {
            throw ValidationError("--page takes a number from 1, and needs --restore.")
        }
        if force, restore { throw ValidationError("--force cannot be combined with --restore.") }
    }

    func run() async throws {
        let context: OperationContext = client.context()
        let report: CorrectionReport =
            restore
            ? try await context.restore(try paths.map(JobTarget.init), in: batch, page: page)
            : try await context.correct(
                try RawArguments.process.bytes(of: paths).map(SourceFeed.absolute), in: batch, isForced: force)
        for warning in report.warnings { Output.show(.warning(warning)) }
        for problem in report.problems { Output.failure(problem) }
        let counts: JSONValue = .object([
            ("files", JSONValue(report.fileCount)), ("pages", JSONValue(report.pageCount)),
            ("lines", JSONValue(report.lineCount)), ("warnings", .array(report.warnings.map(JSONValue.text))),
            ("problems", .array(report.problems.map { .text($0.message) })),
        ])
        Output.resultLine(json ? counts.line : report.text(verb: restore ? "restored" : "corrected"))
        if let status = report.problems.map(\.kind.exitStatus).max() { throw ExitCode(status) }
    }
}

extension CorrectionReport {
    /// "3 lines corrected on 2 pages; 5 files read".
    func text(verb: String) -> String {
        "\(HumanText.count(lineCount, "line")) \(verb) on \(HumanText.count(pageCount, "page")); "
            + "\(HumanText.count(fileCount, "file")) read"
    }
}
