import ArgumentParser
import ClusterModel
import OCRClient
import Operations
import Results

/// `node submit`.
struct SubmitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "submit", abstract: "Submit images and PDFs to the cluster.",
        discussion: """
            Processing starts with the first file. Resubmitting adds only new and changed files. Directories are \
            searched recursively; symbolic links to directories are not followed. s3://bucket/scans selects the \
            folder scans/ if there is one, and otherwise all objects whose keys begin with scans.

            The cluster lists S3 prefixes itself and continues if this command ends. Any other interrupted submission \
            that has sent a source is reported as unfinished until the same command completes it, or \
            `node batch accept` accepts it. An input \
            that cannot be submitted becomes a failed job, and the exit status is 1.

            With --watch, the cluster keeps submitting new files until you run `node watch stop`, and the watch fails \
            over if this node goes away. The command returns after the first scan. Sources on standard input (-) are \
            submitted as they arrive, until end of input. See docs/guides/inputs.md.

            With --sink, results are written to the sink as they finish and the cluster keeps only their metadata. \
            `node export` reads them from the sink, even without a cluster (--from). See docs/guides/sinks.md.

            Example: node submit --batch letters --language deu ~/scans
            """)

    @OptionGroup var client: ClientOptions

    @Argument(
        help: ArgumentHelp(
            "Files, directories, s3://bucket/prefix, http(s)://…, or - to read one source per line from standard input.",
            valueName: "source"))
    var sources: [String] = []

    @Option(
        help: ArgumentHelp(
            "Batch name (default: the batch with the same sources and options, or a new one).", valueName: "name"))
    var batch: String?

    @OptionGroup var recognition: RecognitionOptions<AllFlags>

    @Option(
        help: ArgumentHelp(
            "File or URL that lists the sources: CSV or JSON Lines with a 'source' column and optional 'language' and 'priority' columns, or the manifest.json of an S3 Inventory.",
            valueName: "file"))
    var manifest: String?

    @Flag(name: .customLong("null"), help: "Sources on standard input are NUL-separated, as from `find -print0`.")
    var isNullSeparated = false

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Priority from -1000 to 1000; higher runs first (default: 0).", valueName: "n"))
    var priority: Int32?

    @Option(
        name: [.long, .customLong("to")],
        help: ArgumentHelp(
            "Move results out of the cluster as they finish: to s3://bucket/prefix, or a folder shared by all nodes.",
            valueName: "location"))
    var sink: String?

    @Flag(help: "Keep submitting new files as they arrive.")
    var watch = false

    @Option(help: ArgumentHelp("Rescan interval for --watch.", valueName: "time"))
    var interval: TimeSpan?

    @Option(help: ArgumentHelp("SQS queue that notifies --watch of new objects.", valueName: "url"))
    var queue: String?

    @Flag(help: "Count what would be submitted without submitting it.")
    var dryRun = false

    @Flag(help: "Print the result as JSON.")
    var json = false

    func validate() throws {
        if sources.isEmpty, manifest == nil { throw ValidationError("Specify a SOURCE or --manifest.") }
        if watch {
            if manifest != nil {
                throw ValidationError("--watch works with folders, prefixes and -, not with --manifest.")
            }
            if !(recognition.byPath.include + recognition.byPath.exclude).isEmpty {
                throw ValidationError("--watch cannot be combined with --include or --exclude.")
            }
            if dryRun { throw ValidationError("--watch cannot be combined with --dry-run.") }
        } else if interval != nil || queue != nil {
            throw ValidationError("--interval and --queue require --watch.")
        }
        if let interval, !Limits.watchIntervalSeconds.contains(UInt32(clamping: interval.milliseconds / 1_000)) {
            throw ValidationError("--interval must be 1s to 1d.")
        }
        if let sink, sink.isEmpty { throw ValidationError("--sink must be a folder or s3://bucket/prefix.") }
        if !Limits.priorityRange.contains(Int(priority ?? 0)) {
            throw ValidationError("--priority must be -1000 to 1000.")
        }
        if let batch, batch.isEmpty || batch.utf8.count > Limits.batchNameByteCount {
            throw ValidationError("A batch name must have 1 to \(Limits.batchNameByteCount) bytes.")
        }
    }

    func run() async throws {
        let list = try recognition.byPath.list(sources, manifest: manifest, isNullSeparated: isNullSeparated)
        client.noteUnusedConfiguration()
        if sources == ["-"], interval != nil || queue != nil {
            Output.show(.warning("--interval and --queue have no effect on standard input"))
        }
        let context = client.context { [readsInput = list.readsInput] event in
            if case .watching(let watches) = event { return report(watches, isFinal: !readsInput) }
            Output.show(event, showsProgress: !json)
        }
        for text in recognition.request.warnings(forOutputs: Profile.Output.allCases) {
            Output.show(.warning(text))
        }
        var request = SubmitRequest(watch ? list : try await context.findingManifest(in: list), recognition.request)
        (request.batch, request.priority, request.sink, request.isDryRun) = (batch, priority, sink, dryRun)
        let seconds = interval.map { UInt32(clamping: $0.milliseconds / 1_000) } ?? 0
        guard
            let tally = try await watch
                ? context.watch(request, intervalSeconds: seconds, queueURL: queue) : context.submit(request)
        else { return }
        if tally.isEmpty { Output.message("note: no sources found: the folder or the list is empty") }
        report(tally)
        if let shortfall = try tally.shortfall(isDryRun: dryRun) { throw ExitCode(shortfall.exitStatus) }
    }

    private func report(_ watches: [WatchDetail], isFinal: Bool) {
        let scanned: [WatchProgress] = watches.compactMap(\.progress)
        let new = scanned.reduce(0) { $0 + $1.newCount }
        let changed = scanned.reduce(0) { $0 + $1.changedCount }
        let known = scanned.reduce(0) { $0 + $1.knownCount }
        let batch = watches.first?.batch ?? ""
        if json {
            // With standard input the document of its end is the one; this says meanwhile what runs.
            let document = JSONValue.object([
                ("batch", .text(batch)), ("submitted", .unsigned(new + changed)), ("new", .unsigned(new)),
                ("known", .unsigned(known)), ("changed", .unsigned(changed)), ("skipped", .array([])),
                ("watches", .array(watches.map(\.json))),
            ])
            return isFinal ? Output.resultLine(document.line) : Output.message(document.line)
        }
        Output.resultLine(
            "batch \(HumanText.printable(batch)): \(HumanText.count(new + changed)) submitted "
                + "(\(HumanText.count(new)) new, \(HumanText.count(changed)) changed), "
                + "\(HumanText.count(known)) already submitted")
        for watch in watches {
            let node = watch.runner.map { " on \(HumanText.printable($0))" } ?? ""
            let scanNote = watch.progress?.scans ?? 0 == 0 ? "; its first scan is still in progress" : ""
            Output.resultLine(
                "watch \(watch.id.prefix(8)) of \(HumanText.printable(watch.source.text)) runs\(node)"
                    + scanNote)
            for text in watch.remarks { Output.message("note: \(HumanText.printable(text))") }
        }
    }

    private func report(_ tally: SubmissionTally) {
        if json { return Output.resultLine(tally.json.line) }
        let verb = dryRun ? "would be submitted" : "submitted"
        Output.resultLine(
            "batch \(HumanText.printable(tally.batch)): \(HumanText.count(tally.submitted)) \(verb) "
                + "(\(HumanText.count(tally.new)) new, \(HumanText.count(tally.changed)) changed), "
                + "\(HumanText.count(tally.known)) already submitted, \(HumanText.count(tally.skippedTotal)) skipped")
        if tally.delivered > 0 { Output.message("note: \(HumanText.count(tally.delivered)) are already in the sink") }
        if !dryRun, tally.copies < tally.wantedCopies {
            Output.message("note: \(tally.copies) of \(tally.wantedCopies) replicas")
        }
    }
}
