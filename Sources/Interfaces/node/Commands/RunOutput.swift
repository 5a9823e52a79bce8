// The flags of `node run` that say what is written where.

import ArgumentParser
import ClusterModel
import OCRClient
import Operations
import Results
import Submission
import SystemSupport

/// `--to`, `--output`, `--format` and `--excel`.
struct RunOutput: ParsableArguments {
    @Option(help: ArgumentHelp("Output folder, or - for standard output (the default).", valueName: "dir"))
    var to: String?

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Output file, whose extension selects the format; or a folder, like --to.", valueName: "path"))
    var output: String?

    @Option(
        name: OptionNames.all("--format"), parsing: .singleValue,
        help: ArgumentHelp(
            "Output formats: text (the default), markdown, hocr, alto, page, iiif, tsv, words, pdf (searchable), "
                + "tables (CSV); or one file for all sources: jsonl, csv, pages, opensearch, dolma, sqlite.",
            valueName: "text,…"))
    var format: [String] = []

    @Flag(help: "Write CSV for Excel: add a byte order mark, and prefix text that looks like a formula with '.")
    var excel: Bool = false

    /// The destination as it was typed.
    var name: String { to ?? output ?? "-" }

    var isStream: Bool { name == "-" || name == "/dev/stdout" }

    func validate() throws {
        if to != nil, output != nil { throw ValidationError("Specify either --to or --output.") }
        if name.isEmpty { throw ValidationError("The output must be a path, or - for standard output.") }
        if try askedFormats().count > 1, isStream {
            throw ValidationError("Standard output can hold only one format; specify a folder: --to DIR.")
        }
    }

    /// The formats of `--format`, each once.
    private func askedFormats() throws -> [ExportFormat] {
        guard !format.isEmpty else { return [] }
        var formats: [ExportFormat] = []
        for name in format.joined(separator: ",").split(separator: ",") {
            guard let format = ExportFormat(typed: String(name)) else {
                throw ValidationError("unknown format '\(name)'; expected one of \(ExportFormat.names).")
            }
            if !formats.contains(format) { formats.append(format) }
        }
        if formats.isEmpty { throw ValidationError("--format must be one of \(ExportFormat.names).") }
        return formats
    }

    /// Those of the formats that are written as `export` writes them: as one file, or as an archive of documents.
    func exports(_ formats: [ExportFormat], to destination: RunRequest.Destination, _ documents: DocumentFlags)
        -> [ExportPlan]
    {
        let file: OutputName? = if case .file = destination { OutputName(name) } else { nil }
        return formats.filter { $0.tree == nil || file?.isArchive == true }.map { format in
            var plan = ExportPlan(format: format, path: nil)
            plan.givenName = Array(
                "results.\(format.rawValue)\([.jsonl, .csv, .sqlite].contains(format) ? "" : ".jsonl")".utf8)
            (plan.isPacked, plan.isForExcel) = (format.tree != nil, excel)
            (plan.stripsExtension, plan.omitsRunningHeads) = (documents.stripExtension, documents.omitRunningHeads)
            plan.isCompressed = file?.isCompressed == true && format != .sqlite
            if let warning = file?.warning(about: plan) { Output.show(.warning(HumanText.printable(warning))) }
            return plan
        }
    }

    /// Where the documents go, and their formats.
    ///
    /// - Parameter isOneFile: whether the sources are a single file.
    func resolved(isOneFile: Bool) throws -> (destination: RunRequest.Destination, formats: [ExportFormat]) {
        let asked: [ExportFormat] = try askedFormats()
        let formats: [ExportFormat] = asked.isEmpty ? [.text] : asked
        if isStream { return (.stream, formats) }
        let path: [UInt8] = RawArguments.process.bytes(of: name)
        guard !SourceFeed.isRemote(path) else {
            throw OperationError.badUsage(
                "the output must be a local path", hint: "use `node submit --sink` or `node export` for S3")
        }
        let status = FileStatus(path)
        if name.hasSuffix("/") || status?.isFolder == true { return (.folder(path), formats) }
        let implied: ExportFormat? = OutputName(name).fileFormat
        let isOneOutput: Bool = formats.count == 1 && (isOneFile || formats[0].tree == nil)
        let isFile: Bool =
            if output == nil { implied != nil && isOneOutput } else {
                implied != nil || status != nil || isOneOutput
            }
        guard isFile else {
            if status == nil, OutputName(name).lastExtension != nil {
                Output.show(.warning("\(name) will be a folder"))
            }
            return (.folder(path), formats)
        }
        guard formats.count == 1 else {
            throw OperationError.badUsage(
                "the output file can hold only one format", hint: "specify a folder: --to DIR")
        }
        let format: ExportFormat = asked.first ?? implied ?? .text
        // `exports` checks their names.
        guard format.tree != nil, !OutputName(name).isArchive else { return (.file(path), [format]) }
        if implied?.tree == nil, let ending = OutputName(name).lastExtension, ending != format.rawValue {
            Output.show(
                .warning(
                    "\(implied == nil ? "no" : "another") format has the extension .\(ending), so \(name) will be \(format == .text ? "plain text" : format.rawValue); "
                        + "--format selects one of \(ExportFormat.names)"))
        }
        if asked.isEmpty, let warning = OutputName(name).warning(aboutOtherFormatThan: format.rawValue) {
            Output.show(.warning(warning))
        }
        return (.file(path), [format])
    }
}
