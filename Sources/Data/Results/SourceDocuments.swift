// The documents of one source after the other, made from the rows of a batch: what `node run` writes, in a folder or to
// standard output.

import ClusterModel
import SystemPackage

/// Puts the rows of each source together into one document of each kind, and hands these over.
final class SourceDocuments {
    /// A finished document: files of an open folder. Whoever gets them takes them away, or leaves them.
    struct Finished {
        let source: SourceReference
        /// The job of the source's first row.
        let job: String
        /// The first 64 bits of the source's SHA-256; of a joined document, a hash of those of all its files.
        let content: UInt64
        /// That of its first file, which is what versions before 0.4.0 recorded.
        let firstContent: UInt64
        let kind: TreeKind
        let folder: OpenFolder
        let pieces: [DocumentPiece]
        /// Of a PDF that was put together; without a path, the file is empty and the document is there already.
        let assembled: AssembledPDF?
    }

    private let parts: [(kind: TreeKind, folder: OpenFolder, document: DocumentFile)]
    private var rows: [ExportRecord] = []
    /// Whether a file that lacks parts, or has pending ones, gets its documents too.
    var acceptsUnfinished: Bool = false

    /// - Parameters:
    ///   - kinds: each once.
    ///   - work: an open folder for files that are not finished; it gets a folder for each kind.
    ///   - name: the path that errors name.
    init(_ kinds: [TreeKind], style: DocumentStyle, work: OpenFolder, name: [UInt8]) throws(ExportError) {
        let failure: String = "\(SourceReference(bytes: name).text) cannot be written"
        parts = try kinds.map { kind throws(ExportError) in
            let folder: OpenFolder = try work.folder([Array(kind.rawValue.utf8)], permissions: 0o700) { _ in failure }
            return (kind, folder, DocumentFile(kind: kind, folder: folder, folderPath: name, style: style))
        }
    }

    /// Takes the next row, those of a source one after the other.
    ///
    /// - Parameter deliver: gets the documents of the source before, if all of its pages have ended.
    func add(_ record: ExportRecord, _ deliver: (Finished) throws(ExportError) -> Void) throws(ExportError) {
        if let last = rows.last, last.document != record.document { try end(deliver) }
        for part in parts { try part.document.append(record) }
        if record.joined?.isRepeat != true { rows.append(record.withoutBodies) }
    }

    /// Hands over the documents of the source whose rows came last.
    func end(_ deliver: (Finished) throws(ExportError) -> Void) throws(ExportError) {
        guard let first = rows.first else { return }
        let hasEnded: Bool = acceptsUnfinished || rows.haveEnded
        var files: Set<SourceReference> = []
        let digests: [UInt64] = rows.filter { $0.result != nil && files.insert($0.source).inserted }.compactMap(
            \.result?.sourceDigestPrefix)
        let content: UInt64 = digests.reduce(0) { $0 &* 31 &+ $1 }
        rows = []
        for part in parts {
            let hasResult: Bool = part.document.isOpen
            let pieces = try part.document.end()
            guard hasResult, hasEnded else { continue }
            try deliver(
                Finished(
                    source: first.document, job: first.job, content: content, firstContent: digests.first ?? 0,
                    kind: part.kind, folder: part.folder,
                    pieces: pieces, assembled: part.document.assembled))
        }
    }

    /// Forgets the source whose rows came last.
    func drop() {
        rows = []
        for part in parts { part.document.drop() }
    }
}

extension JobResult {
    /// The first 64 bits of the source's SHA-256.
    package var sourceDigestPrefix: UInt64 { sourceSHA256.prefix(8).reduce(0) { $0 << 8 | UInt64($1) } }
}

/// Documents on standard output or in one file, in the order of their sources.
package final class DocumentStream {
    private let scratch: ScratchFolder
    private let documents: SourceDocuments
    private let kind: TreeKind
    private let output: any ByteOutput
    private let style: DocumentStyle
    /// Takes the rows instead of `documents`, because a register continues from source to source.
    private let tables: TableStream?
    /// Of Markdown, the first row of the current source, and whether a row of another has come.
    private var opening: ExportRecord?
    private var hasSeveralSources: Bool = false
    private var hasSourceLine: Bool = false
    private var documentCount: UInt64 = 0

    /// Documents or tables that were written.
    package var count: UInt64 { tables?.count ?? documentCount }

    /// - Parameter acceptsUnfinished: whether a file that lacks parts, or has pending ones, is written too.
    package init(
        _ kind: TreeKind, style: DocumentStyle = DocumentStyle(), acceptsUnfinished: Bool = false,
        to output: any ByteOutput
    ) throws(ExportError) {
        guard kind != .iiif else {
            throw ExportError("a IIIF manifest consists of several files", hint: "specify a folder: --to DIR")
        }
        self.output = output
        tables = kind == .tables ? TableStream(style: style, acceptsUnfinished: acceptsUnfinished, to: output) : nil
        scratch = try ScratchFolder()
        documents = try SourceDocuments([kind], style: style, work: try scratch.open(), name: scratch.path)
        documents.acceptsUnfinished = acceptsUnfinished
        self.kind = kind
        self.style = style
    }

    /// Takes the next row of the batch.
    package func write(_ record: ExportRecord) throws(ExportError) {
        if let tables { return try tables.write(record) }
        if kind == .markdown, opening?.document != record.document {
            hasSeveralSources = opening != nil
            try endSource()
            opening = record.withoutBodies
        }
        try documents.add(record, copy)
    }

    /// The Markdown of several sources names each, including those without a document.
    private func endSource() throws(ExportError) {
        guard hasSeveralSources, let opening else { return try documents.end(copy) }
        let name: String = MarkdownText.comment("source: \(style.name(of: opening.document).asUploaded.text)")
        try output.write(Array(((hasSourceLine ? "\n" : "") + name + "\n\n").utf8))
        hasSourceLine = true
        let earlierCount: UInt64 = count
        try documents.end(copy)
        guard count == earlierCount else { return }
        let status: String = opening.result == nil ? opening.markdownStatus : Outcome.pending.name
        try output.write(Array((MarkdownText.comment("page 1 \(status)") + "\n").utf8))
    }

    /// Writes what is left, after the last row. Without any document, an existing file is not replaced.
    package func finish() throws(ExportError) {
        try endSource()
        try tables?.end()
        if count > 0 { try output.finish() } else { output.abandon() }
    }

    private func copy(_ finished: SourceDocuments.Finished) throws(ExportError) {
        guard finished.pieces.count <= 1 else {
            throw ExportError(
                "a PAGE file holds one page, but \(style.name(of: finished.source).fileName) has \(finished.pieces.count)",
                hint: "specify a folder: --to DIR")
        }
        for piece in finished.pieces {
            if count > 0 { try separate() }
            documentCount += 1
            try FileDescriptor.readPieces(
                of: Array(piece.file.utf8), in: finished.folder.descriptor, "a document", output.write)
        }
    }

    /// Writes what stands between a file and the one before it.
    private func separate() throws(ExportError) {
        guard kind.isConcatenable else {
            try output.synchronise()
            throw ExportError(
                "the output can hold only one \(kind.rawValue) document, but there are more",
                hint: "specify a folder: --to DIR"
            )
        }
        try output.write(kind.separator)
    }
}
