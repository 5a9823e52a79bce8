// Where an export goes. Whatever the format: rows come one by one, and what has a name of its own appears under it only
// when it is complete.

import ClusterModel
internal import Glibc
import SystemPackage
import SystemSupport

/// Why an export could not be written.
package typealias ExportError = HintedError<ExportFormat>

extension ExportError {
    /// "cannot write PATH: no space left on device".
    package static func system(_ what: String, _ code: CInt = errno) -> ExportError {
        ExportError("\(what): \(Errno(rawValue: code).reason)")
    }

    /// "PATH cannot be written: no space left on device".
    package static func unwritable(_ path: [UInt8], _ code: CInt = errno) -> ExportError {
        system("\(SourceReference(bytes: path).text) cannot be written", code)
    }
}

/// Takes the rows of one export, those of a source one after the other. Call `write` for each, then `finish` once; or
/// `abandon`, or `suspend`, if the export failed.
package protocol ExportWriter: AnyObject {
    /// Whether enough was written since the last checkpoint. Depends on the rows only.
    var isCheckpointDue: Bool { get }
    /// Makes durable what was written so far, and adds to the state what is needed to go on behind it. Only between the rows
    /// of two sources; the bytes of an export depend on where it is called.
    func checkpoint(_ state: inout ExportState) throws(ExportError)
    func write(_ record: ExportRecord) throws(ExportError)
    /// Completes the export: afterwards it is there under its name, synced.
    func finish(_ closing: ExportTrailer) throws(ExportError) -> ExportFiles
    /// Removes what was begun.
    func abandon()
    /// Leaves what was begun, for an export that goes on.
    func suspend()
}

extension ExportWriter {
    /// Frames and checkpoints end behind this much.
    package static var checkpointByteCount: Int { 8 << 20 }
}

/// What an export wrote.
package enum ExportFiles: Sendable {
    case stream(StreamDigest)
    /// A folder, or an archive of one.
    case tree(TreeFiles, index: StreamDigest)
}

/// What a writer is given at the end of an export.
package struct ExportTrailer {
    /// manifest.json, given what the writer wrote.
    let manifest: (ExportFiles) -> [UInt8]
    /// The file that holds failures.jsonl.
    let failures: [UInt8]
}

/// The formats of `node export`.
package enum ExportFormat: String, CaseIterable, Sendable {
    case jsonl, csv, text, hocr, alto, tsv, words, pdf, tables, sqlite, opensearch, dolma, pages, markdown, page, iiif

    /// Also takes "txt" and "md".
    package init?(typed name: String) { self.init(rawValue: TreeKind(typed: name)?.rawValue ?? name) }

    /// "jsonl, csv, …", for messages.
    package static var names: String { allCases.map(\.rawValue).joined(separator: ", ") }

    /// Whether several sources can be one of its documents.
    package var isJoinable: Bool { tree != nil || self == .dolma }

    /// What stands in the files of a tree; nil for formats that are one file.
    package var tree: TreeKind? { TreeKind(rawValue: rawValue) }

    /// Whether the format can be written to standard output.
    package var isStream: Bool { lines(ExportFacts()) != nil }

    /// How rows become lines; nil for formats that are none.
    package func lines(_ facts: ExportFacts, index: String? = nil, isForExcel: Bool = false) -> (any LineFormat)? {
        switch self {
        case .jsonl: JSONLinesFormat()
        case .pages: PagesFormat()
        case .csv: CSVFormat(isForExcel: isForExcel)
        case .opensearch: BulkFormat(index: index ?? Self.indexName(facts.batch))
        case .dolma: DolmaFormat(added: facts.created)
        case .text, .hocr, .alto, .tsv, .words, .pdf, .tables, .markdown, .page, .iiif, .sqlite: nil
        }
    }
}

/// What a node says of the batch.
package struct ExportFacts: Codable, Hashable, Sendable {
    package var batch: String
    package var generation: UInt32
    /// Seconds since 1970.
    package var createdSeconds: Int64
    /// The sum of the jobs' epochs, which rises whenever a result is replaced. Nil for 0, as in states of release 0.4.
    package var epochSum: UInt64?

    package init(batch: String = "", generation: UInt32 = 0, createdSeconds: Int64 = 0) {
        self.batch = batch
        self.generation = generation
        self.createdSeconds = createdSeconds
    }

    /// "2025-01-02T03:04:05.000Z".
    var created: String { CivilTime(secondsSince1970: createdSeconds).text + ".000Z" }
}

extension FileDescriptor {
    /// Passes the rest of a file to `body`, piece by piece. `name` is for messages.
    static func readPieces(
        of descriptor: CInt, _ name: String, _ body: ([UInt8]) throws(ExportError) -> Void
    ) throws(ExportError) {
        try FileDescriptor(rawValue: descriptor).readPieces(
            failure: { ExportError.system("\(name) cannot be read", $0.rawValue) }, body)
    }

    /// The same for a whole file, which is no link. `path` is relative to an open folder.
    static func readPieces(
        of path: [UInt8], in folder: CInt = AT_FDCWD, _ name: String, _ body: ([UInt8]) throws(ExportError) -> Void
    ) throws(ExportError) {
        let file: CInt = CPath.with(path) { openat(folder, $0, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC) }
        guard file >= 0 else { throw .system("\(name) cannot be read") }
        defer { Glibc.close(file) }
        try readPieces(of: file, name, body)
    }
}
