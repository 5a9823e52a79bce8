// What the name of an output says about its contents, for `run` and `export`.

/// The extensions of an output path, such as `letters.alto.tar.zst`.
package struct OutputName: Sendable {
    private static let kinds: [String: TreeKind] = [
        "txt": .text, "hocr": .hocr, "html": .hocr, "alto": .alto, "xml": .alto, "tsv": .tsv, "json": .words,
        "jsonl": .words, "pdf": .pdf, "csv": .tables, "md": .markdown, "markdown": .markdown,
    ]
    private static let aliases: [String: ExportFormat] = [
        "json": .jsonl, "ndjson": .jsonl, "db": .sqlite, "sqlite3": .sqlite,
    ]
    /// Archives and compressions that cannot be written.
    private static let foreignPackings: Set<String> = ["gz", "tgz", "bz2", "xz", "lz4", "zip", "7z"]

    package let isCompressed: Bool
    package let isArchive: Bool
    private let isFolder: Bool
    /// The last extension, and the last one that is neither an archive nor a compression; in lower case.
    package let lastExtension: String?
    private let formatExtension: String?
    /// What follows each dot, in lower case.
    private let parts: [String]

    /// - Parameter isFolder: whether a folder is asked for in another way than by a final slash.
    package init(_ path: String, isFolder: Bool = false) {
        let name: Substring = path.split(separator: "/", omittingEmptySubsequences: false).last ?? ""
        parts = name.drop { $0 != "." }.split(separator: ".").map { $0.lowercased() }
        // The digits of `letters-1.2` are no extension.
        let endings: [String] = parts.reversed().prefix { $0.contains(where: \.isLetter) }
        lastExtension = endings.first
        isCompressed = lastExtension == "zst"
        isArchive = endings.dropFirst(isCompressed ? 1 : 0).first == "tar"
        let named: [String] = endings.filter { !Self.foreignPackings.contains($0) && $0 != "zst" && $0 != "tar" }
        let inner: ExportFormat? = named.dropFirst().first.flatMap(ExportFormat.init(rawValue:))
        let isJSONLines: Bool = named.first.flatMap { Self.aliases[$0] ?? ExportFormat(rawValue: $0) } == .jsonl
        // The dashboard's downloads have such names: `letters.pages.jsonl`.
        let isInner: Bool =
            isJSONLines && [.pages, .dolma, .opensearch, .iiif].contains(inner)
            || named.first == "xml" && inner == .page
        formatExtension = isInner ? inner?.rawValue : named.first
        self.isFolder = isFolder || path.hasSuffix("/") || endings.contains("tar")
    }

    /// The format of a `run` to a file with this name. Unlike in an export, plain `.jsonl` and `.csv` are words and tables.
    package var fileFormat: ExportFormat? {
        guard let lastExtension, !Self.foreignPackings.contains(lastExtension) else { return nil }
        if namedFormat == .page || namedFormat == .iiif { return namedFormat }
        if let kind = Self.kinds[lastExtension], ![.pages, .dolma, .opensearch].contains(namedFormat) {
            return ExportFormat(rawValue: kind.rawValue)
        }
        return isArchive ? format : namedFormat?.tree == nil ? namedFormat : nil
    }

    private var namedFormat: ExportFormat? { formatExtension.flatMap(Self.format) }

    private static func format(of ending: String) -> ExportFormat? {
        aliases[ending] ?? ExportFormat(rawValue: ending) ?? ExportFormat(rawValue: kinds[ending]?.rawValue ?? "")
    }

    /// The format of an export with this name and no `--format`.
    package var format: ExportFormat { namedFormat ?? (isFolder ? .text : .jsonl) }

    /// Names a format or compression before the last extension that the output will not have, as in `a.csv.1`.
    package func warning(aboutOtherFormatThan format: String) -> String? {
        let unpacked: [String] = parts.dropLast([isCompressed, isArchive].count(where: \.self))
        let packings: Set<String> = Self.foreignPackings.union(["zst", "tar"])
        // In `scan.pdf.txt`, the first extension is the source's.
        let inner: [String] = unpacked.filter {
            packings.contains($0) || $0 != unpacked.last && ($0 != "pdf" || formatExtension == nil)
        }
        let other: String? = inner.last { part in
            guard let named = Self.format(of: part) else {
                return packings.contains(part) || lastExtension == nil && part.contains(where: \.isLetter)
            }
            return named.rawValue != format
        }
        return other.map { ".\($0) has no effect inside a name, so the output will be in the format \(format)" }
    }

    /// Says how an export will differ from what its name promises; nil if it will not.
    package func warning(about plan: ExportPlan) -> String? {
        let makesFolder: Bool = plan.isFolder
        let shape: String = makesFolder ? "a folder" : plan.isPacked ? "a tar archive" : "a single file"
        let outcome: String = "the output will be \(shape) in the format \(plan.format.rawValue)"
        if let lastExtension, Self.foreignPackings.contains(lastExtension) {
            return "export cannot write .\(lastExtension), so \(outcome); it can write .zst, .tar and .tar.zst"
        }
        if isCompressed, !plan.isCompressed { return "\(outcome), which cannot be compressed" }
        if isFolder, plan.format.tree == nil, isArchive || formatExtension == nil { return outcome }
        if let other = warning(aboutOtherFormatThan: plan.format.rawValue) { return other }
        guard let formatExtension else { return nil }
        if namedFormat != nil { return makesFolder ? "\(outcome), with a file for each source" : nil }
        return "no format has the extension .\(formatExtension), so \(outcome)"
    }
}
