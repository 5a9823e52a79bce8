import ArgumentParser
import ClusterModel
import Glibc
import OCRClient
import Operations
import Reports
import Results
import Submission
import SystemSupport

/// `node export`.
struct ExportCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Export the results of a batch.",
        discussion: """
            Each job is exported once, in source order. Single-file formats: jsonl and csv (one job per line), \
            pages (one page per line), \
            opensearch (a _bulk request body, one document per page), dolma (one document per source) and sqlite (with \
            a full-text index). Folder formats, with one file per source: text, markdown, hocr, alto, tsv, words and pdf. The \
            format page has one PAGE XML file per page, and iiif a manifest per source. The format tables is a folder with \
            one CSV file per table, or one file if the output ends in .csv.

            Every export comes with a manifest (counts, digests and versions) and a list of failures that you can pass \
            to submit --manifest: FILE.manifest.json and FILE.failures.jsonl next to a file, or manifest.json and \
            failures.jsonl inside a folder.

            If jobs are still pending, nothing is written and the exit status is 2. If jobs failed, were cancelled or \
            have a missing or damaged page, they are marked in the output and the exit status is 2. --allow-failed \
            accepts failures, and --partial also pending jobs.

            Rerun the same command to resume an interrupted export. Repeating a finished export writes the same bytes. \
            A folder that holds a different export is replaced only with --overwrite.

            A batch with a sink is read from the sink. Use --from to read a sink without a cluster, with --batch if it \
            holds several batches.

            Example: node export --batch letters -o letters.csv
            """)

    @OptionGroup var client: ClientOptions

    @Option(help: ArgumentHelp("Batch name.", valueName: "name"))
    var batch: String?

    @Option(
        help: ArgumentHelp(
            "Export from a sink without a cluster: s3://bucket/prefix or a folder.", valueName: "location"))
    var from: String?

    @Option(
        name: OptionNames.all("--format"),
        help: ArgumentHelp(
            "Output format: jsonl, csv, pages, opensearch, dolma or sqlite; or a folder of text, markdown, hocr, alto, tsv, "
                + "words, pdf, page, iiif or tables (default: from the output's name, or else jsonl).",
            valueName: "format"))
    var format: String?

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Output path or s3://bucket/key (default: -, standard output). NAME.zst is compressed; for a "
                + "folder format, NAME.tar is a single archive.", valueName: "path"))
    var output: String?

    @Option(
        help: ArgumentHelp("Like --output, but a name without an extension gives a folder of text.", valueName: "dir"))
    var to: String?

    @Option(help: ArgumentHelp("Compression: zstd. Implied by a path that ends in .zst.", valueName: "method"))
    var compress: String?

    @Option(
        help: ArgumentHelp(
            "Sort order of the sources: bytes (1, 10, 2) or natural (1, 2, 10).", valueName: "order"))
    var order: String = SourceOrder.bytes.rawValue

    @Option(help: ArgumentHelp("OpenSearch index name (default: derived from the batch name).", valueName: "name"))
    var index: String?

    @OptionGroup var documents: DocumentFlags

    @Option(
        help: ArgumentHelp("The file group of the METS file of --join, if the batch has several.", valueName: "use"))
    var fileGroup: String?

    @Option(
        parsing: .singleValue,
        help: ArgumentHelp(
            "Where the originals of pdf-layer results are now, if they have moved. Repeatable.", valueName: "old=new"))
    var originals: [String] = []

    @Flag(help: "Write one line per paragraph and join words hyphenated at line ends.")
    var paragraphs = false

    @Flag(help: "Write CSV for Excel: add a byte order mark, and prefix text that looks like a formula with '.")
    var excel = false

    @Option(help: ArgumentHelp("Path for the manifest when exporting to standard output.", valueName: "file"))
    var manifest: String?

    @Option(help: ArgumentHelp("Path for the list of failures when exporting to standard output.", valueName: "file"))
    var failures: String?

    @Flag(help: "Upload a folder format to S3 as one object per file instead of a tar archive.")
    var unpacked = false

    @Flag(help: "Allow an export with missing jobs or pages.")
    var partial = false

    @Flag(help: "Exit with status 0 even if jobs failed, were cancelled or have a missing or damaged page.")
    var allowFailed = false

    @Flag(help: "Replace a folder that holds an earlier export, with everything in it.")
    var overwrite = false

    private var destination: String? { output ?? to }

    private var outputName: OutputName { OutputName(destination ?? "", isFolder: unpacked || to != nil && to != "-") }

    private var chosenFormat: ExportFormat? {
        guard let format else { return outputName.format }
        return ExportFormat(typed: format)
    }

    func validate() throws {
        if to != nil, output != nil { throw ValidationError("Specify either --to or --output.") }
        if batch == nil, from == nil { throw ValidationError("Specify --batch, or a sink with --from.") }
        guard let format = chosenFormat else {
            throw ValidationError("unknown format '\(format ?? "")'; expected one of \(ExportFormat.names).")
        }
        guard let order = SourceOrder(rawValue: order) else {
            throw ValidationError("unknown order '\(order)'; expected one of bytes, natural.")
        }
        if order == .natural, format.tree != nil {
            throw ValidationError("--order applies only to single-file formats.")
        }
        if let compress, compress != "zstd" {
            throw ValidationError("unknown compression '\(compress)'; expected zstd.")
        }
        if compress != nil, format == .sqlite { throw ValidationError("--format sqlite cannot be compressed.") }
        if unpacked, format.tree == nil || !(destination?.hasPrefix("s3://") ?? false) {
            throw ValidationError("--unpacked requires a folder format and an s3:// output.")
        }
        if documents.join != nil, !format.isJoinable {
            throw ValidationError("--join requires a folder format or dolma.")
        }
        if fileGroup != nil, documents.join == nil || documents.join == "folder" {
            throw ValidationError("--file-group applies to the METS file of --join.")
        }
        if documents.stripExtension, format.tree == nil {
            throw ValidationError("--strip-extension requires a folder format.")
        }
        if !originals.isEmpty, format != .pdf { throw ValidationError("--originals requires --format pdf.") }
        if excel, format != .csv, format != .tables {
            throw ValidationError("--excel requires --format csv or tables.")
        }
        if paragraphs, format != .text { throw ValidationError("--paragraphs requires --format text.") }
        if documents.omitRunningHeads, format != .markdown {
            throw ValidationError("--omit-running-heads requires --format markdown.")
        }
        if index != nil, format != .opensearch { throw ValidationError("--index requires --format opensearch.") }
        if let index, index != ExportFormat.indexName(index) {
            throw ValidationError(
                "'\(index)' is not a valid index name; try '\(ExportFormat.indexName(index))'.")
        }
    }

    func run() async throws {
        var request = ExportRequest(batch: batch, plan: try plan(), acceptsPartial: partial)
        if let warning = outputName.warning(about: request.plan) {
            Output.show(.warning(HumanText.printable(warning)))
        }
        // An exported folder is built beside its path, and replaces what is there.
        if let path = request.plan.path {
            for folder in [path, path + Array("/..".utf8)] { try FileMask.share(at: folder) }
        }
        request.sink = from
        request.documents = documents.options
        request.documents.fileGroup = fileGroup
        request.documents.relocations = try originals.map { try .init(RawArguments.process.bytes(of: $0)) }
        if let output = destination, output.hasPrefix("s3://") {
            request.object = SourceReference(bytes: RawArguments.process.bytes(of: output))
        }
        let tally = try await client.context().export(request, stream: try OutputFile(path: nil))
        report(tally, batch: from == nil ? batch : nil)
        throw ExitCode(
            tally.verdict.hasAllText || partial || allowFailed ? 0 : OperationError.Kind.incomplete.exitStatus)
    }

    /// - Parameter batch: the one in the cluster; nil for results of a sink alone.
    private func report(_ tally: ExportTally, batch: String?) {
        if Terminal.isInteractive(STDERR_FILENO) { Output.draw("") }
        Output.message(tally.summary)
        if let counts = tally.damageCounts {
            Output.message(counts + (batch.map { ": \(BatchVerdict.command(batch: $0))" } ?? ""))
        }
        if tally.remarkPageCount > 0 {
            let count: String = HumanText.count(UInt64(tally.remarkPageCount))
            Output.message("pages with a remark: \(count); see `remark` in --format jsonl")
        }
        if tally.missingPDFCount > 0 {
            let count: String = HumanText.count(UInt64(tally.missingPDFCount))
            Output.message("the sink has no PDF for \(count) of the jobs; the export lists them among its failures")
        }
        if let note = LowConfidencePages.note(
            UInt64(tally.lowConfidencePageCount), batch: batch, isListed: batch != nil)
        {
            Output.message(note)
        }
        if chosenFormat == .tables, tally.tableCount == 0 { Output.message(NoTables.text) }
    }

    /// What the options ask for. Throws bad usage for what does not go together.
    func plan() throws -> ExportPlan {
        // `validate` has already checked the format.
        guard let format = chosenFormat else { throw OperationError("no format", kind: .badUsage) }
        try documents.checkURLs(for: [format])
        let arguments = RawArguments.process
        let isRemote = destination?.hasPrefix("s3://") ?? false
        let path = destination.flatMap { $0 == "-" || isRemote ? nil : arguments.bytes(of: $0) }
        if destination == nil, !format.isStream {
            throw OperationError(
                "the format \(format.rawValue) needs an output path", hint: "add -o PATH, or -o - for standard output",
                kind: .badUsage)
        }
        if path != nil || isRemote, manifest != nil || failures != nil {
            throw OperationError(
                "--manifest and --failures apply only to an export to standard output",
                hint: "other exports write both files next to the output, or inside the folder", kind: .badUsage)
        }
        let name = destination ?? ""
        var plan = ExportPlan(format: format, path: path)
        plan.isCompressed = compress == "zstd" || (outputName.isCompressed && format != .sqlite)
        let isArchive = outputName.isArchive || isRemote || name == "-"
        plan.isPacked = format.tree != nil && isArchive && !unpacked
        // An earlier export may have made a folder of that name.
        plan.isOneTable =
            format == .tables && !isArchive && to == nil && outputName.format == .csv && !name.hasSuffix("/")
            && path.flatMap { FileStatus($0) }?.isFolder != true
        if plan.isCompressed, plan.isFolder {
            throw OperationError(
                "a folder cannot be compressed",
                hint: "write an archive instead: -o \(name.isEmpty ? "NAME" : name).tar.zst", kind: .badUsage)
        }
        plan.index = index
        plan.overwrites = overwrite
        plan.isNatural = order == SourceOrder.natural.rawValue
        plan.isForExcel = excel
        plan.hasParagraphs = paragraphs
        plan.manifestPath = manifest.map { arguments.bytes(of: $0) }
        plan.failuresPath = failures.map { arguments.bytes(of: $0) }
        return plan
    }

}
