import ArgumentParser
internal import ClusterModel
import Foundation
internal import Results
internal import Submission
internal import Wire

/// `node submit`.
package struct SubmitCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "submit", abstract: "Hands images to the cluster; work starts with the first.",
        discussion: """
            Submitting the same again adds only what is new or changed. Directories are searched for images; symbolic links to \
            directories are not followed. s3://bucket/prefix stands for all objects whose keys begin so.

            With --watch the cluster goes on to take what comes into the folders, until `node watch stop`, and survives \
            the node that it was told to; the command returns after the first look. Sources on standard input (-) are \
            submitted as they come, until their end. See docs/sources.md.

            With --sink results are written there as they are made, and the cluster keeps only their figures; node export \
            reads them from there, also without a cluster (--from). See docs/export.md.

            Example: node submit --batch letters --language deu ~/scans
            """)

    @OptionGroup package var client: ClientOptions

    @Argument(
        help: ArgumentHelp(
            "Files, directories, s3://bucket/prefix, http(s)://…, or - for one source a line on standard input.",
            valueName: "source"))
    package var sources: [String] = []

    @Option(
        help: ArgumentHelp(
            "The batch; when left out, that of the same sources and options, or a new one.", valueName: "name"))
    package var batch: String?

    @OptionGroup package var recognition: RecognitionOptions

    @Option(
        help: ArgumentHelp(
            "CSV, as spreadsheets save it, or JSON Lines with a column 'source', if wanted 'language' and 'priority'; or the manifest.json of an S3 Inventory. A file or a URL.",
            valueName: "file"))
    package var manifest: String?

    @Flag(name: .customLong("null"), help: "Sources on standard input end with NUL, as `find -print0` writes them.")
    package var isNullSeparated = false

    @Option(
        help: ArgumentHelp(
            "What to produce besides the text: hocr, alto, tsv, words (JSON with boxes), pdf (searchable).",
            valueName: "text,…"))
    package var outputs: String?

    @Option(parsing: .unconditional, help: ArgumentHelp("Higher runs earlier, -1000...1000.", valueName: "n"))
    package var priority: Int32 = 0

    @Option(
        help: ArgumentHelp(
            "Results go there as they are made, and leave the cluster: s3://bucket/prefix, or a folder that all nodes see.",
            valueName: "place"))
    package var sink: String?

    @Flag(help: "Go on as files arrive.")
    package var watch = false

    @Option(help: ArgumentHelp("Time between two complete looks of --watch.", valueName: "time"))
    package var interval: TimeSpan?

    @Option(help: ArgumentHelp("SQS queue that tells --watch of new objects.", valueName: "url"))
    package var queue: String?

    @Flag(help: "Count what would be submitted; change nothing.")
    package var dryRun = false

    @Flag(help: "Write one JSON document.")
    package var json = false

    package init() {}

    package func validate() throws {
        if sources.isEmpty, manifest == nil { throw ValidationError("Name a SOURCE or a --manifest.") }
        if watch {
            if manifest != nil { throw ValidationError("--watch goes with folders, prefixes and -, not --manifest.") }
            if dryRun { throw ValidationError("--watch has no --dry-run.") }
        } else if interval != nil || queue != nil {
            throw ValidationError("--interval and --queue go with --watch.")
        }
        if let interval, !Limits.watchIntervalSeconds.contains(UInt32(clamping: interval.milliseconds / 1_000)) {
            throw ValidationError("--interval is 1s to 1d.")
        }
        if let sink, sink.isEmpty { throw ValidationError("--sink must be a folder or s3://bucket/prefix.") }
        if !Limits.priorityRange.contains(Int(priority)) { throw ValidationError("--priority is -1000...1000.") }
        if let batch, batch.isEmpty || batch.utf8.count > Limits.batchNameByteCount {
            throw ValidationError("The name of a batch has 1 to \(Limits.batchNameByteCount) bytes.")
        }
    }

    package func run() async throws {
        try await runCommand {
            let arguments = RawArguments.process
            let rules = try recognition.byPath.rules()
            if watch { return try await runWatch(arguments, rules) }
            let feed = try SourceFeed(
                sources: arguments.bytes(of: sources), manifest: manifest.map { arguments.bytes(of: $0) },
                isNullSeparated: isNullSeparated, rules: rules, remotes: ConfiguredListing(client))
            for note in try feed.checkManifest() { Output.message("note: \(HumanText.printable(note))") }
            let header = try header(rules)
            let tally = try await client.withNode { admin in
                try await SubmissionSession(header: header, feed: feed, showsProgress: !json).run(admin)
            }
            return try end(tally)
        }
    }

    /// Reports what became of a submission that was carried through; returns the exit code.
    func end(_ tally: SubmissionTally) throws -> Int32 {
        Output.endProgress()
        for line in tally.leftOut.summary { Output.message(line) }
        if tally.accepted == 0, tally.skippedTotal == 0, tally.brokenOff == nil {
            Output.message("note: nothing was named: the folder or the list is empty")
        }
        report(tally)
        if let broken = tally.brokenOff { throw CommandFailure(broken.message, hint: broken.hint, exitCode: 1) }
        if tally.unanswered > 0 {
            throw CommandFailure(
                "nobody answered for \(HumanText.count(tally.unanswered)) sources in time",
                hint: "submit again: nothing is duplicated", exitCode: 1)
        }
        return tally.accepted > 0 && !tally.lacksNamed ? 0 : 1
    }

    /// More names than a header should carry begin a batch of their own each time.
    private static let namedByteLimit = 512 << 10

    func header(_ rules: LanguageRules) throws -> Ocr_V1_SubmitHeader {
        let arguments = RawArguments.process
        let given = arguments.bytes(of: sources)
        var header = Ocr_V1_SubmitHeader()
        header.batch = batch ?? ""
        // What comes by standard input cannot be asked for again.
        if !given.contains([UInt8(ascii: "-")]) {
            let named = given + (manifest.map { [arguments.bytes(of: $0)] } ?? [])
            let sources = try named.map { Data(try SourceFeed.absolute($0)) }
            if sources.reduce(0, { $0 + $1.count }) <= Self.namedByteLimit { header.sources = sources }
        }
        recognition.apply(to: &header, rules)
        header.profile.outputs = (outputs ?? "").split(separator: ",").map(String.init)
        header.priority = priority
        header.sink = try sink.map { try SinkOption.absolute($0) } ?? ""
        header.dryRun = dryRun
        return header
    }

    private func report(_ tally: SubmissionTally) {
        if json { return Output.resultLine(tally.json.line) }
        let verb = dryRun ? "would be submitted" : "submitted"
        Output.resultLine(
            "batch \(HumanText.printable(tally.batch)): \(HumanText.count(tally.submitted)) \(verb) "
                + "(\(HumanText.count(tally.new)) new, \(HumanText.count(tally.changed)) changed), "
                + "\(HumanText.count(tally.known)) known before, \(HumanText.count(tally.skippedTotal)) skipped")
        if !dryRun, tally.copies < tally.wantedCopies {
            Output.message("note: \(tally.copies) of \(tally.wantedCopies) copies")
        }
    }
}
