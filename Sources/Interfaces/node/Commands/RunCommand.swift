import ArgumentParser
import ClusterModel
import GRPCCore
import Glibc
import NodeSupport
import Operations
import Reports
import Results
import Submission

/// `node run`.
package struct RunCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run OCR on files or folders and write the results.",
        discussion: """
            Results are written to the --to folder as they finish, mirroring the source tree. Ctrl-C is safe: rerun \
            the command to resume. A rerun processes new and changed files, and retries failures that were not caused \
            by the file itself.

            Uses the local node if one is running and can read the sources; otherwise starts a temporary node. See \
            docs/guides/run.md.

            Exit status: 0 all done; 1 some files or pages could not be read; 2 work remains, because the node stopped \
            or the sources or the reader were unavailable.

            Example: node run scans/ --to text/ -l deu
            """)

    @OptionGroup package var client: ClientOptions

    @Argument(
        help: ArgumentHelp(
            "Files, directories, s3://bucket/prefix, http(s)://…, or - for standard input: an image, or one source per line.",
            valueName: "source"))
    package var sources: [String] = []

    @Option(help: ArgumentHelp("Output folder, or - for standard output.", valueName: "dir"))
    package var to: String = "-"

    @Option(help: ArgumentHelp("Output formats: text, hocr, alto, tsv, words, pdf (searchable).", valueName: "text,…"))
    package var format: String = "text"

    @OptionGroup package var recognition: RecognitionOptions<PageFlags>

    @Option(help: ArgumentHelp("A list of sources (as for `node submit`).", valueName: "file"))
    package var manifest: String?

    @Flag(name: .customLong("null"), help: "Sources on standard input are NUL-separated, as from `find -print0`.")
    package var isNullSeparated = false

    @Option(
        help: ArgumentHelp("Number of worker processes for a temporary node (default: one per core).", valueName: "n"))
    package var workers: Int?

    @Option(
        help: ArgumentHelp(
            "How long to wait for unavailable object stores, web servers and readers, such as 90s or 2h (default: 5m).",
            valueName: "time")
    )
    package var sourcePatience: TimeSpan?

    @Flag(help: "Print the final summary as JSON.")
    package var json = false

    package init() {}

    package func validate() throws {
        if sources.isEmpty, manifest == nil { throw ValidationError("Specify a SOURCE or --manifest.") }
        if to.isEmpty { throw ValidationError("--to must be a folder, or - for standard output.") }
        let kinds = try kinds()
        if to == "-", kinds.count > 1 {
            throw ValidationError("Standard output takes one --format; specify a folder: --to DIR.")
        }
        if to == "-", json { throw ValidationError("--json needs a folder for the results: --to DIR.") }
        if let workers, !(1...Limits.workerCount).contains(workers) {
            throw ValidationError("--workers \(workers) is outside the range 1...\(Limits.workerCount).")
        }
    }

    /// What each source gets, each kind once.
    func kinds() throws -> [TreeKind] {
        var kinds: [TreeKind] = []
        for name in format.split(separator: ",") {
            guard let kind = TreeKind(rawValue: String(name)) else {
                throw ValidationError("unknown format '\(name)'; expected one of text, hocr, alto, tsv, words, pdf.")
            }
            if !kinds.contains(kind) { kinds.append(kind) }
        }
        if kinds.isEmpty { throw ValidationError("--format must be text, hocr, alto, tsv, words or pdf.") }
        return kinds
    }

    package func run() async throws {
        try await runCommand {
            let (gate, opener) = AsyncStream.makeStream(of: Never.self)
            let task = Task {
                // Nothing is created before a signal can clean it up.
                for await _ in gate {}
                try Task.checkCancellation()
                return try await work()
            }
            // The first lets the command end in order, the second ends it at once.
            let signals = await SignalWatch { _, isFirst in
                if isFirst { return task.cancel() }
                ScratchFolder.removeAll()
                _exit(Self.signalExitCode)
            }
            opener.finish()
            let result = await task.result
            Output.endProgress()
            if signals.hasCome { return Self.signalExitCode }
            return try result.get()
        }
    }

    /// Returns the exit status.
    private func work() async throws -> Int32 {
        let kinds = try kinds()
        if to == "-", kinds.contains(.pdf), isatty(STDOUT_FILENO) == 1 {
            throw OperationError.badUsage(
                "cannot write a PDF to a terminal", hint: "specify a folder with --to, or redirect to a file: > out.pdf"
            )
        }
        var request = try RunRequest(
            try recognition.byPath.list(places, manifest: manifest, isNullSeparated: isNullSeparated),
            recognition.request,
            kinds: kinds, folder: to == "-" ? nil : RawArguments.process.bytes(of: to))
        (request.privateDirectory, request.workers) = (client.dataDir, workers)
        if let sourcePatience { request.patience = sourcePatience.duration }
        let display = WaitDisplay(interval: Self.lineInterval, delay: Self.lineInterval)
        let result = try await client.context { display.show($0) }.run(request, stream: try OutputFile(path: nil))
        report(result)
        if let obstacle = result.obstacle { throw obstacle }
        return result.shortfall?.exitStatus ?? 0
    }

    /// The sources. A "-" behind others is standard output, as `ocrmypdf` and `tesseract` have it.
    private var places: [String] {
        to == "-" && sources.count > 1 && sources.last == "-" ? sources.dropLast() : sources
    }

    /// That of a shell for a program that Ctrl-C ended.
    private static let signalExitCode: Int32 = 130

    /// Between two lines of progress where there is no terminal.
    private static let lineInterval = Duration.seconds(60)

    private func report(_ result: RunResult) {
        let (summary, tally, written) = (result.summary, result.submission, result.written)
        for name in result.setAside {
            Output.message(
                "note: \(HumanText.printable(name)) is a backup of a file that already existed or was edited")
        }
        for line in summary.notes { Output.message(line) }
        if json {
            let members: [(String, JSONValue)] = [
                ("batch", .text(tally.batch)), ("written", .unsigned(written ?? 0)),
                ("skipped_total", .unsigned(tally.skippedTotal)),
            ]
            Output.resultLine(JSONValue.object(members + summary.members).line)
        }
        guard let written else { return }
        // Rejected inputs are among the failed jobs.
        let others = tally.skippedTotal - min(tally.failed, tally.skippedTotal)
        let skipped = others > 0 ? ", \(HumanText.count(others)) skipped" : ""
        Output.message(
            "\(summary.counts)\(skipped); \(HumanText.count(written)) new or changed documents in \(HumanText.printable(to))"
        )
    }
}
