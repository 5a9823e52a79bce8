import ArgumentParser
internal import ClusterModel
import GRPCCore
import Glibc
internal import Results
internal import Submission
internal import Wire

/// `node export`.
package struct ExportCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Writes the results of a batch, every job once, in source order.",
        discussion: """
            Formats: jsonl and csv (a job a line), opensearch (the body of _bulk, a page a document), dolma (a source a \
            document), sqlite (with a full-text index); text, hocr, alto, tsv and pdf are folders with a file for each \
            source. Beside a file stand FILE.manifest.json and FILE.failures.jsonl, inside of a folder manifest.json and \
            failures.jsonl: counts, digests, versions, and what failed, ready for submit --manifest.

            Never quietly partial: while jobs are pending nothing is written and the exit code is 2; if some failed or \
            were cancelled or lack a page, their lines say so and the exit code is 2. --partial accepts both.

            An export that was interrupted goes on where it was when the same command is repeated; a finished one that \
            is repeated writes the same bytes.

            A batch with a sink is read from there. --from does that without a cluster; --batch names one of several.

            Example: node export --batch letters --format csv -o letters.csv
            """)

    @OptionGroup package var client: ClientOptions

    @Option(help: ArgumentHelp("The batch.", valueName: "name"))
    package var batch: String?

    @Option(
        help: ArgumentHelp(
            "Read what `submit --sink` wrote, without a cluster: s3://bucket/prefix, or a folder.", valueName: "place"))
    package var from: String?

    @Option(
        help: ArgumentHelp(
            "jsonl, csv, opensearch, dolma, sqlite; folders: text, hocr, alto, tsv, pdf.", valueName: "format"))
    package var format: String = "jsonl"

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Where to: a path or s3://bucket/key; standard output where it is left out, or -. NAME.zst is compressed, a "
                + "folder NAME.tar is one archive.", valueName: "path"))
    package var output: String?

    @Option(help: ArgumentHelp("zstd; implied by a path that ends in .zst.", valueName: "method"))
    package var compress: String?

    @Option(
        help: ArgumentHelp(
            "Order of the sources: bytes (1, 10, 2), or natural (1, 2, 10).", valueName: "order"))
    package var order: String = SourceOrder.bytes.rawValue

    @Option(help: ArgumentHelp("OpenSearch's index (default: the batch's name, made valid).", valueName: "name"))
    package var index: String?

    @Flag(help: "Texts with a line for each paragraph, and without hyphens at the ends of lines.")
    package var paragraphs = false

    @Flag(help: "A csv for Excel: with a byte order mark, and with ' before texts that would be formulas.")
    package var excel = false

    @Option(help: ArgumentHelp("Where the manifest of an export to standard output goes.", valueName: "file"))
    package var manifest: String?

    @Option(help: ArgumentHelp("Where the failures of an export to standard output go.", valueName: "file"))
    package var failures: String?

    @Flag(help: "To s3://: an object for each file of a folder instead of one tar.")
    package var unpacked = false

    @Flag(help: "Accept an export that lacks jobs or pages.")
    package var partial = false

    package init() {}

    package func validate() throws {
        if batch == nil, from == nil { throw ValidationError("Name a --batch, or with --from a sink.") }
        guard let format = ExportFormat(rawValue: format) else {
            let names = ExportFormat.allCases.map(\.rawValue).joined(separator: ", ")
            throw ValidationError("unknown format '\(format)'; expected one of \(names).")
        }
        guard let order = SourceOrder(rawValue: order) else {
            throw ValidationError("unknown order '\(order)'; expected one of bytes, natural.")
        }
        if order == .natural, format.tree != nil {
            throw ValidationError("--order is for formats of one file; a folder has the names of the sources.")
        }
        if let compress, compress != "zstd" {
            throw ValidationError("unknown compression '\(compress)'; expected zstd.")
        }
        if compress != nil, format == .sqlite { throw ValidationError("A database is not compressed.") }
        if unpacked, format.tree == nil || !(output?.hasPrefix("s3://") ?? false) {
            throw ValidationError("--unpacked is for a folder that goes to s3://.")
        }
        if excel, format != .csv { throw ValidationError("--excel is for --format csv.") }
        if paragraphs, format != .text { throw ValidationError("--paragraphs is for --format text.") }
        if index != nil, format != .opensearch { throw ValidationError("--index is for --format opensearch.") }
        if let index, index != ExportFormat.indexName(index) {
            throw ValidationError(
                "'\(index)' is not a valid index name; try '\(ExportFormat.indexName(index))'.")
        }
    }

    package func run() async throws {
        try await runCommand {
            let plan = try plan()
            let missing: UInt64
            if let output, output.hasPrefix("s3://") {
                missing = try await upload(plan, to: output)
            } else if output == "-", plan.format == .sqlite {
                missing = try await transferWhole(plan)
            } else {
                missing = try await transfer(plan)
            }
            return missing > 0 && !partial ? 2 : 0
        }
    }

    /// What the options ask for. Throws bad usage for what does not go together.
    func plan() throws -> ExportPlan {
        // `validate` has looked at it.
        guard let format = ExportFormat(rawValue: format) else { throw CommandFailure("no format", exitCode: 64) }
        let arguments = RawArguments.process
        let isRemote = output?.hasPrefix("s3://") ?? false
        let path = output.flatMap { $0 == "-" || isRemote ? nil : arguments.bytes(of: $0) }
        if output == nil, !format.isStream {
            throw CommandFailure(
                "the format \(format.rawValue) needs a place", hint: "add -o PATH, or -o - for standard output",
                exitCode: 64)
        }
        if path != nil || isRemote, manifest != nil || failures != nil {
            throw CommandFailure(
                "--manifest and --failures are for an export to standard output",
                hint: "others have both beside them, or inside of their folder", exitCode: 64)
        }
        let name = output ?? ""
        var plan = ExportPlan(format: format, path: path)
        plan.isCompressed = compress == "zstd" || (name.hasSuffix(".zst") && format != .sqlite)
        let isArchive = name.hasSuffix(".tar") || name.hasSuffix(".tar.zst") || isRemote || name == "-"
        plan.isPacked = format.tree != nil && isArchive && !unpacked
        if plan.isCompressed, format.tree != nil, !plan.isPacked {
            throw CommandFailure(
                "a folder is not compressed", hint: "an archive is: -o \(name.isEmpty ? "NAME" : name).tar.zst",
                exitCode: 64)
        }
        plan.index = index
        plan.isNatural = order == SourceOrder.natural.rawValue
        plan.isForExcel = excel
        plan.hasParagraphs = paragraphs
        plan.manifestPath = manifest.map { arguments.bytes(of: $0) }
        plan.failuresPath = failures.map { arguments.bytes(of: $0) }
        plan.isResumable = !partial
        return plan
    }

    /// Writes a database to standard output: it is made in a temporary folder first. Returns how many jobs and pages lack their text.
    private func transferWhole(_ asked: ExportPlan) async throws -> UInt64 {
        let scratch = try ScratchFolder()
        var plan = asked
        plan.isResumable = false
        plan.path = scratch.path + Array("/database".utf8)
        let missing = try await transfer(plan)
        guard let file = plan.path.flatMap({ InputFile($0) }) else {
            throw CommandFailure("what was exported cannot be read")
        }
        while true {
            let piece = try file.read(Self.pieceByteCount)
            Output.result(piece)
            if piece.count < Self.pieceByteCount { return missing }
        }
    }

    private static let pieceByteCount = 256 << 10
}
