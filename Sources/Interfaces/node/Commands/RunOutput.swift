// The flags of `node run` that say what is written where.

import ArgumentParser
import ClusterModel
import OCRClient
import Operations
import Results
import Submission
import SystemSupport

/// `--to`, `--output`, `--format` and `--excel`.
package struct RunOutput: ParsableArguments {
    @Option(help: ArgumentHelp("Output folder, or - for standard output (the default).", valueName: "dir"))
    package var to: String?

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp(
            "Output file, whose extension selects the format; or a folder, like --to.", valueName: "path"))
    package var output: String?

    @Option(
        name: OptionNames.all("--format"), parsing: .singleValue,
        help: ArgumentHelp(
            "Output formats: text (the default), markdown, hocr, alto, tsv, words, pdf (searchable), tables (CSV).",
            valueName: "text,…"))
    package var format: [String] = []

    @Flag(help: "Write tables for Excel: add a byte order mark, and prefix text that looks like a formula with '.")
    package var excel: Bool = false

    package init() {}

    /// The destination as it was typed.
    var name: String { to ?? output ?? "-" }

    var isStream: Bool { name == "-" || name == "/dev/stdout" }

    package func validate() throws {
        if to != nil, output != nil { throw ValidationError("Specify either --to or --output.") }
        if name.isEmpty { throw ValidationError("The output must be a path, or - for standard output.") }
        if try askedKinds().count > 1, isStream {
            throw ValidationError("Standard output can hold only one format; specify a folder: --to DIR.")
        }
    }

    /// The formats of `--format`, each once.
    private func askedKinds() throws -> [TreeKind] {
        guard !format.isEmpty else { return [] }
        var kinds: [TreeKind] = []
        for name in format.joined(separator: ",").split(separator: ",") {
            guard let kind = TreeKind(typed: String(name)) else {
                throw ValidationError("unknown format '\(name)'; expected one of \(TreeKind.names).")
            }
            if !kinds.contains(kind) { kinds.append(kind) }
        }
        if kinds.isEmpty { throw ValidationError("--format must be one of \(TreeKind.names).") }
        return kinds
    }

    /// Where the documents go, and their formats.
    ///
    /// - Parameter isOneFile: whether the sources are a single file.
    func resolved(isOneFile: Bool) throws -> (destination: RunRequest.Destination, kinds: [TreeKind]) {
        let asked: [TreeKind] = try askedKinds()
        let kinds: [TreeKind] = asked.isEmpty ? [.text] : asked
        if isStream { return (.stream, kinds) }
        let path: [UInt8] = RawArguments.process.bytes(of: name)
        guard !SourceFeed.isRemote(path) else {
            throw OperationError.badUsage(
                "the output must be a local path", hint: "use `node submit --sink` or `node export` for S3")
        }
        let status = FileStatus(path)
        if name.hasSuffix("/") || status?.isFolder == true { return (.folder(path), kinds) }
        let implied: TreeKind? = OutputName(name).kind
        let isFile: Bool =
            if output == nil { implied != nil && isOneFile && kinds.count == 1 } else {
                implied != nil || status != nil || isOneFile && kinds.count == 1
            }
        guard isFile else {
            if status == nil, OutputName(name).lastExtension != nil {
                Output.show(.warning("\(name) will be a folder"))
            }
            return (.folder(path), kinds)
        }
        guard kinds.count == 1 else {
            throw OperationError.badUsage(
                "the output file can hold only one format", hint: "specify a folder: --to DIR")
        }
        if implied == nil, let ending = OutputName(name).lastExtension, ending != kinds[0].rawValue {
            Output.show(
                .warning(
                    "no format has the extension .\(ending), so \(name) will be \(kinds[0] == .text ? "plain text" : kinds[0].rawValue); "
                        + "--format selects one of \(TreeKind.names)"))
        }
        if asked.isEmpty, let warning = OutputName(name).warning(aboutOtherFormatThan: (implied ?? .text).rawValue) {
            Output.show(.warning(warning))
        }
        return (.file(path), asked.isEmpty ? [implied ?? .text] : asked)
    }
}
