import ArgumentParser
import ClusterModel
import Glibc
import NodeSupport
import OCRClient
import Operations
import Reports
import Results
import SystemSupport

/// `node run`.
struct RunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run OCR on files or folders and write the results.",
        discussion: """
            Results are written to the --to folder as they finish, mirroring the source tree. The format's \
            extension is added to the source's name: scan.pdf gives scan.pdf.txt or scan.pdf.pdf. With \
            --strip-extension, it gives scan.txt or scan.pdf.

            Ctrl-C stops the work: rerun the command to resume. A rerun recognises new and changed files, but not \
            moved ones, and retries failures that were not caused by the file itself.

            Uses the local node if one is running and can read the sources; otherwise starts a temporary node. See \
            docs/guides/run.md.

            Exit status: 0 all done; 1 some files or pages could not be read whole, or another source has a document's name; \
            2 work remains, because the node stopped, or a source, a model, the workers or the fallback engine were \
            unavailable.

            Example: node run scans/ --to text/ -l deu
            """)

    @OptionGroup var client: ClientOptions

    @Argument(
        help: ArgumentHelp(
            "Files, directories, s3://bucket/prefix, http(s)://…, or - for standard input: an image, or one source per line.",
            valueName: "source"))
    var sources: [String] = []

    @OptionGroup var output: RunOutput

    @OptionGroup var documents: DocumentFlags

    @Flag(help: "Remove stale documents from the output folder, unless they were edited.")
    var prune = false

    @Flag(help: "Replace documents that an earlier run wrote for other sources, or an edited output file.")
    var overwrite = false

    @Flag(help: "Detect changed files by their content, not only by size and modification time.")
    var checksum = false

    @OptionGroup var recognition: RecognitionOptions<PageFlags>

    @Option(help: ArgumentHelp("A list of sources (as for `node submit`).", valueName: "file"))
    var manifest: String?

    @Flag(name: .customLong("null"), help: "Sources on standard input are NUL-separated, as from `find -print0`.")
    var isNullSeparated = false

    @Option(
        name: OptionNames.all("--workers"),
        help: ArgumentHelp(
            "Use a temporary node with this many worker processes (default: one per core).", valueName: "n"))
    var workers: Int?

    @Option(
        help: ArgumentHelp(
            "How long to wait for unavailable object stores, web servers and fallback engines, such as 90s or 2h (default: 5m).",
            valueName: "time")
    )
    var sourcePatience: TimeSpan?

    @Flag(help: "Print the final summary as JSON.")
    var json = false

    @Flag(name: .shortAndLong, help: "Print only failures and warnings.")
    var quiet = false

    func validate() throws {
        if sources.isEmpty, manifest == nil { throw ValidationError("Specify a SOURCE or --manifest.") }
        if output.isStream, json { throw ValidationError("--json needs a path for the results: --to DIR or -o FILE.") }
        if let workers, !(1...Limits.workerCount).contains(workers) {
            throw ValidationError("--workers \(workers) is outside the range 1...\(Limits.workerCount).")
        }
    }

    func run() async throws {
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
        throw ExitCode(signals.hasCome ? Self.signalExitCode : try result.get())
    }

    /// Returns the exit status.
    private func work() async throws -> Int32 {
        let result: RunResult
        do {
            let display = WaitDisplay(lines: Throttle(interval: Self.lineInterval, delay: Self.lineInterval))
            let context = client.context { event in
                if case .warning = event { return display.show(event) }
                if !quiet { display.show(event) }
            }
            result = try await context.run(try await request(context), stream: try OutputFile(path: nil))
        } catch {
            if json, !Task.isCancelled {
                Output.resultLine([OperationError(from: error).member])
            }
            throw error
        }
        if case .running = result.node { client.noteUnusedConfiguration() }
        report(result)
        if let obstacle = result.obstacle { throw obstacle }
        return result.shortfall?.exitStatus ?? 0
    }

    private func request(_ context: OperationContext) async throws -> RunRequest {
        var list: SourceList = try recognition.byPath.list(
            locations, manifest: manifest, isNullSeparated: isNullSeparated)
        let isOneFile: Bool =
            list.sources.count == 1 && manifest == nil && list.sources[0].last != UInt8(ascii: "/")
            && FileStatus(list.sources[0])?.isFolder != true
        let (destination, formats) = try output.resolved(isOneFile: isOneFile)
        let kinds: [TreeKind] = formats.allSatisfy { $0.tree == nil } ? [.text] : formats.compactMap(\.tree)
        if destination == .stream, formats == [.pdf] || formats == [.sqlite], isatty(STDOUT_FILENO) == 1 {
            throw OperationError.badUsage(
                "cannot write a \(formats == [.pdf] ? "PDF" : "database") to a terminal",
                hint: "specify a file with -o, or a folder with --to")
        }
        if output.excel, !formats.contains(.tables), !formats.contains(.csv) {
            throw OperationError.badUsage("--excel applies only to tables and csv", hint: "add --format tables")
        }
        if documents.omitRunningHeads, !kinds.contains(.markdown) {
            throw OperationError.badUsage(
                "--omit-running-heads applies only to Markdown", hint: "add --format markdown")
        }
        try documents.checkURLs(for: formats)
        warnOfUnusedOptions(destination, kinds)
        switch destination {
        case .file(let path), .folder(let path): try FileMask.share(at: path)
        case .stream: break
        }
        list = try await context.findingManifest(in: list)
        var request = try RunRequest(list, recognition.request, kinds: kinds, to: destination)
        (request.isForExcel, request.exports) = (output.excel, output.exports(formats, to: destination, documents))
        if case .folder = destination {
            request.prunes = prune
        } else if prune {
            throw OperationError.badUsage("--prune needs an output folder", hint: "add --to DIR")
        }
        (request.privateDirectory, request.workers) = (client.dataDir, workers)
        (request.overwrites, request.comparesChecksums) = (overwrite, checksum)
        request.documents = documents.options
        // One output holds a book in the order of its pages, not of their file names.
        if isOneFile, request.documents.join == nil, request.isOneOutput || formats == [.iiif], let book = list.manifest
        {
            request.documents.join = .manifest(book)
        }
        request.documents.manifest = list.manifest
        request.documents.fileGroup = recognition.byPath.fileGroup
        if let sourcePatience { request.timeout = sourcePatience.duration }
        return request
    }

    /// The locations of the sources. A "-" after other sources is left out: it means standard output, as it does for
    /// `ocrmypdf` and `tesseract`.
    private var locations: [String] {
        output.isStream && sources.count > 1 && sources.last == "-" ? sources.dropLast() : sources
    }

    private func warnOfUnusedOptions(_ destination: RunRequest.Destination, _ kinds: [TreeKind]) {
        let isFolder: Bool = if case .folder = destination { true } else { false }
        for text in recognition.request.warnings(forOutputs: kinds.map(\.output)) { Output.show(.warning(text)) }
        if documents.stripExtension, !isFolder, !OutputName(output.name).isArchive {
            Output.show(.warning("--strip-extension has no effect without an output folder"))
        }
        if overwrite, destination == .stream {
            Output.show(.warning("--overwrite has no effect without an output path"))
        }
    }

    /// That of a shell for a program that Ctrl-C ended.
    private static let signalExitCode: Int32 = 130

    /// Between two lines of progress where there is no terminal.
    private static let lineInterval = Duration.seconds(60)

    private func report(_ result: RunResult) {
        let notes: [String] =
            quiet
            ? result.summary.problems : result.summary.notes + result.staleNotes(prunes: prune)
        for line in notes + result.warnings { Output.message(line) }
        if json { Output.resultLine(result.json.line) }
        // In a pipe, only a node that the user may not expect is worth a line.
        if case .temporary = result.node, output.isStream { return }
        if !quiet, let accuracy = result.summary.accuracy {
            Output.message(LowConfidencePages.note(accuracy: accuracy))
        }
        if !quiet, case .temporary = result.node, result.folder != nil {
            Output.message("to search the results: node search WORDS --from \(ShellWord.quoted(output.name))")
        }
        if !quiet { Output.message(result.work) }
        if !output.isStream, !quiet || result.shortfall != nil { Output.message(result.counts(in: output.name)) }
    }
}
