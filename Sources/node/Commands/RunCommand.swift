import ArgumentParser
internal import ClusterModel
import Foundation
import GRPCCore
import Glibc
internal import NodeRuntime
internal import Results
internal import Submission
internal import Wire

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

    @OptionGroup package var recognition: RecognitionOptions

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
            do {
                return try result.get()
            } catch let error as RPCError where error.code == .unavailable && AdminError(error) == nil {
                throw Self.stopped
            }
        }
    }

    /// Everything, in order; ends early when the task is cancelled. Returns the exit code.
    private func work() async throws -> Int32 {
        let arguments = RawArguments.process
        let folder = to == "-" ? nil : try SourceFeed.absolute(arguments.bytes(of: to))
        let kinds = try kinds()
        if folder == nil, kinds.contains(.pdf), isatty(STDOUT_FILENO) == 1 {
            throw CommandFailure(
                "cannot write a PDF to a terminal",
                hint: "specify a folder with --to, or redirect to a file: > out.pdf",
                exitCode: 64)
        }
        let place = try RunPlace(folder: folder, named: client.dataDir)
        // A temporary data directory is there for as long as this value.
        defer { withExtendedLifetime(place) {} }
        let input = try RunInput(
            arguments.bytes(of: places), manifest: manifest.map { arguments.bytes(of: $0) },
            directory: place.imageFolder)
        try checkNames(input)
        if let folder, kinds.contains(.pdf), input.contains(folder) {
            throw CommandFailure(
                "the output PDFs would be inside the input folder, and the next run would read them",
                hint: "specify a separate folder with --to", exitCode: 3)
        }
        let writer: RunWriter
        do {
            writer = try RunWriter(folder: folder, kinds: kinds, base: input.base, config: client.config)
        } catch let error as ExportError {
            throw CommandFailure(error.message, hint: error.hint, exitCode: 3)
        }
        let (directory, own) = try await node(for: input, place)
        // An image that came by standard input to standard output is gone with this command, and so is its batch.
        let passing =
            folder == nil && input.hasImage
            ? "standard-input-" + String(UInt64.random(in: 0 ..< .max), radix: 36) : nil
        let result: Result<Int32, any Error>
        do {
            result = .success(try await perform(input, writer, directory, passing))
        } catch {
            result = .failure(error)
        }
        let isCancelled = Task.isCancelled
        // In a task that nobody has cancelled.
        await Task {
            if let passing { try? await Self.remove(passing, directory) }
            guard let own else { return }
            if isCancelled { Output.message("stopping: rerun the command to resume") }
            await own.stop(isHurried: isCancelled)
        }.value
        return try result.get()
    }

    private static let stopped = CommandFailure(
        "the node stopped before everything was finished", hint: "rerun the command to resume",
        exitCode: 2)

    /// The sources. A "-" behind others is standard output, as `ocrmypdf` and `tesseract` have it.
    private var places: [String] {
        to == "-" && sources.count > 1 && sources.last == "-" ? sources.dropLast() : sources
    }

    /// Throws when nothing that is named is there. Of several names the last may be meant for the results, as other programs
    /// have it.
    private func checkNames(_ input: RunInput) throws {
        let missing = input.missing
        guard let last = missing.last else { return }
        let name = HumanText.printable(SourceReference(bytes: last).text)
        if !input.isList, missing.count == input.named.count {
            throw CommandFailure("there is no \(name)", hint: "specify files, a folder or a URL")
        }
        if to == "-", last == input.named.last {
            Output.message("note: there is no \(name); results go to standard output, or to a folder: --to DIR")
        }
    }

    /// That of a shell for a program that Ctrl-C ended.
    private static let signalExitCode: Int32 = 130

    // MARK: The node

    /// A node that does not answer within this time is left alone.
    private static let answerPatience = Duration.seconds(5)

    /// The data directory of the node that does the work, and the node itself where it was started for that.
    private func node(for input: RunInput, _ place: RunPlace) async throws -> (directory: [UInt8], own: PrivateNode?) {
        let usual = try client.dataDirectory()
        var options = CallOptions.defaults
        options.timeout = Self.answerPatience
        let callOptions = options
        if let process = try? await NodeClient.with(
            dataDirectory: usual, { try await $0.ping(.init(), options: callOptions).pid })
        {
            let isOurs = FileStatus("/proc/\(process)").map { $0.owner == geteuid() || $0.owner == 0 } ?? false
            if isOurs || input.isReadableByOthers { return (usual, nil) }
        }
        var flags = client.config.map { ["--config", StartCommand.absolute($0)] } ?? []
        if let workers { flags += ["--workers", "\(workers)"] }
        try Task.checkCancellation()
        let directory = try place.makeDirectory()
        if place.isScratch { flags.append("--scratch") }
        let own = try await PrivateNode.start(at: String(decoding: directory, as: UTF8.self), flags: flags)
        place.noteNode()
        return (directory, own)
    }

    private static func remove(_ batch: String, _ directory: [UInt8]) async throws {
        var request = Ocr_V1_RemoveBatchRequest()
        request.name = batch
        let wanted = request
        try await NodeClient.with(dataDirectory: directory) { _ = try await $0.removeBatch(wanted) }
    }

    // MARK: The work

    /// - Parameter batch: the name of the batch; nil where its sources name it.
    private func perform(
        _ input: RunInput, _ writer: RunWriter, _ directory: [UInt8], _ batch: String?
    ) async throws -> Int32 {
        let rules = try recognition.byPath.rules()
        let feed = try SourceFeed(
            sources: input.sources, manifest: input.manifest, isNullSeparated: isNullSeparated, rules: rules,
            remotes: ConfiguredListing(client))
        for note in try feed.checkManifest() { Output.message("note: \(HumanText.printable(note))") }
        let header = try header(input, rules, batch)
        return try await NodeClient.with(dataDirectory: directory) { admin in
            let tally = try await SubmissionSession(header: header, feed: feed, showsProgress: true).run(admin)
            Output.endProgress()
            for line in tally.summary { Output.message(line) }
            try tally.requireFinished(advice: "rerun the command with all of its inputs")
            guard tally.accepted > 0 else { throw CommandFailure("no scans were found") }
            let kind = try kinds().first ?? .text
            // Texts follow each other on standard output; of the others two in one stream are none.
            if to == "-", kind != .text, tally.accepted > 1 {
                throw CommandFailure(
                    "standard output takes one \(kind.rawValue) document, and there are \(HumanText.count(tally.accepted))",
                    hint: "specify a folder: --to DIR")
            }
            var gone = try await Self.retry("failed", after: tally, admin)
            if try await DamagedJobs.exist(in: tally.batch, admin) {
                gone.formUnion(try await Self.retry(DamagedJobs.outcome, after: tally, admin))
            }
            await writer.leaveOut(gone)
            let obstacle = try await follow(tally.batch, writer, admin)
            let summary = try await writer.pass(admin, batch: tally.batch, isLast: obstacle == nil)
            await report(summary, tally, writer)
            if let obstacle, summary.pending == 0 {
                throw CommandFailure(
                    "some low-confidence pages have only Tesseract's text: \(obstacle)",
                    hint: "rerun the command when the reader is available; --source-patience waits longer", exitCode: 2)
            }
            if let obstacle {
                throw CommandFailure(
                    "timed out waiting for the sources of \(HumanText.count(summary.pending)) jobs: \(obstacle)",
                    hint: "check that the server or folder is available and rerun the command: "
                        + (to == "-" ? "--source-patience waits longer" : "it resumes where it stopped"), exitCode: 2)
            }
            if summary.damage.unreadCount > 0 { return 1 }
            return summary.failed + summary.cancelled + tally.failed > 0 ? 1 : 0
        }
    }

    private func header(_ input: RunInput, _ rules: LanguageRules, _ batch: String?) throws -> Ocr_V1_SubmitHeader {
        var header = Ocr_V1_SubmitHeader()
        // The same sources and options are the same batch. What a list names is told by where its results go.
        if let batch {
            header.batch = batch
        } else if !input.isList {
            header.sources = input.named.map { Data($0) }
        } else if to != "-" {
            header.sources = [Data(try SourceFeed.absolute(RawArguments.process.bytes(of: to) + Array("/-".utf8)))]
        }
        recognition.apply(to: &header, rules)
        let outputs = try kinds().map(\.output.rawValue)
        if outputs != ["text"] { header.profile.outputs = outputs }
        return header
    }

    /// Begins again what failed earlier, unless the file itself was the reason: that is new when it has changed.
    ///
    /// - Parameters:
    ///   - outcome: "failed", or that of `DamagedJobs` for jobs of which single pages failed.
    ///   - tally: of this command's submission. Nothing is begun again unless some of its sources were known.
    /// - Returns: failed jobs whose files are gone: whoever took them away wants no result.
    private static func retry(_ outcome: String, after tally: SubmissionTally, _ admin: AdminClient) async throws
        -> Set<String>
    {
        let (batch, isAgain, hasRejections) = (tally.batch, tally.known > 0, tally.failed > 0)
        var request = Ocr_V1_JobsRequest()
        request.batch = batch
        request.outcome = outcome
        let (jobs, gone) = try await admin.jobs(request) { response in
            var jobs: [String] = []
            var gone: Set<String> = []
            for try await line in response.messages {
                let isRejected = RejectedInput.label(in: line.failure.detail) != nil
                if isRejected, hasRejections { continue }
                // A rejected input of another list with the same --to is no failure of this command.
                if isRejected || RunInput.isMissing(Array(line.source)) {
                    if gone.count < retryLimit { gone.insert(line.job) }
                    continue
                }
                let code = Failure.Code.allCases.first { $0.name == line.failure.code }
                let isOfTheFile =
                    line.hasDamage
                    ? Failure.Code.ofUnreadPages(in: line.damage).allSatisfy(\.isOfTheFile) : code?.isOfTheFile == true
                if !isOfTheFile, jobs.count < retryLimit { jobs.append(line.job) }
            }
            return (jobs, gone)
        }
        guard isAgain, !jobs.isEmpty else { return gone }
        var retry = Ocr_V1_RetryRequest()
        retry.batch = batch
        retry.onlyFailed = true
        retry.jobs = jobs
        _ = try await admin.retry(retry)
        return gone
    }

    /// Failed jobs that one command begins again; more are left to the next.
    private static let retryLimit = 10_000
    /// Where the command line names none.
    private static let sourcePatience = Duration.seconds(300)
    /// Between two lines of progress where there is no terminal.
    private static let lineInterval = Duration.seconds(60)

    /// Waits for the end of the batch and writes results meanwhile. Returns why it does not come, where nobody should wait for it
    /// any longer.
    private func follow(_ batch: String, _ writer: RunWriter, _ admin: AdminClient) async throws -> String? {
        let obstacles = RunObstacles(batch: batch, patience: sourcePatience?.duration ?? Self.sourcePatience)
        defer { Output.endProgress() }
        return try await withThrowingTaskGroup(of: String?.self) { group in
            group.addTask {
                try await awaitEnd(batch, writer, admin)
                return nil
            }
            group.addTask { try await obstacles.watch(admin) }
            defer { group.cancelAll() }
            return try await group.next() ?? nil
        }
    }

    private func awaitEnd(_ batch: String, _ writer: RunWriter, _ admin: AdminClient) async throws {
        var request = Ocr_V1_WaitRequest()
        request.batch = batch
        let isInteractive = Terminal.isInteractive(STDERR_FILENO)
        let isFinished = try await admin.wait(request) { response in
            var due = ContinuousClock.now
            var shown = due
            for try await progress in response.messages {
                if progress.finished { return true }
                if progress.stalled {
                    _ = try await writer.pass(admin, batch: batch, isLast: false)
                    throw WaitCommand.failure(stalled: progress, batch: batch)
                }
                if isInteractive {
                    Output.draw(WaitCommand.bar(progress))
                } else if ContinuousClock.now - shown >= Self.lineInterval {
                    shown = .now
                    Output.message(WaitCommand.text(progress))
                }
                due = try await writer.passNow(admin, batch: batch, due: due)
            }
            return false
        }
        guard isFinished else { throw Self.stopped }
    }

    private func report(_ summary: RunSummary, _ tally: SubmissionTally, _ writer: RunWriter) async {
        let written = await writer.written
        for name in await writer.setAside {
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
