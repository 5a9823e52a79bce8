// Writes the document of one source, or a file for each of its tables or pages, from the parts that its jobs have.

import ClusterModel
internal import Glibc
import PageFormats
import SystemPackage

/// How documents are written.
package struct DocumentStyle: Codable, Sendable {
    /// Of texts, whether a paragraph is a line.
    package var hasParagraphs: Bool
    /// Of tables, whether they have a byte order mark and no text that looks like a formula.
    package var isForExcel: Bool
    /// Of Markdown, whether running heads and page numbers are left out.
    package var omitsRunningHeads: Bool
    /// The folder that tables and Markdown omit from the paths of their sources, as components joined by "/".
    package var base: [UInt8] = []
    /// `--base-url` and `--image-url` of a download.
    package var baseURL: String?
    package var imageURL: String?

    package init(hasParagraphs: Bool = false, isForExcel: Bool = false, omitsRunningHeads: Bool = false) {
        self.hasParagraphs = hasParagraphs
        self.isForExcel = isForExcel
        self.omitsRunningHeads = omitsRunningHeads
    }

    /// A source as tables and Markdown name it.
    func name(of source: SourceReference) -> SourceReference {
        let folder: [UInt8] = [UInt8(ascii: "/")] + base + [UInt8(ascii: "/")]
        if source.bytes == Array(folder.dropLast()) { return SourceReference(path: source.fileName) }
        return source.bytes.starts(with: folder) ? SourceReference(bytes: Array(source.bytes[folder.count...])) : source
    }
}

/// A finished file of a document.
struct DocumentPiece {
    /// Its name in the folder of its `DocumentFile`.
    let file: String
    let digest: StreamDigest
    /// The job and the page in its source; nil for a file of the whole document.
    var position: (job: String, page: Int)?
    var table: TableFile?
    /// What stands between the name of its source and the ending of its kind.
    var nameMark: String = ""
    /// Its components below the output, if a URL depends on them.
    var path: [[UInt8]]?
}

/// The document of the source whose rows are coming, in files of a folder for such.
final class DocumentFile {
    private static let name = "document"
    private let kind: TreeKind
    private let folder: OpenFolder
    /// "a document in PATH", for errors.
    private let label: String
    private let style: DocumentStyle
    /// The finished files of tables and pages.
    private var pieces: [DocumentPiece] = []
    private var register = Register()
    /// Of a IIIF manifest, its first row and its pages so far.
    private var manifest: (first: ExportRecord, canvases: [JSONValue])?
    private var markdown: MarkdownDocument
    /// Whether hOCR has the class `ocr_table`, which its head must then declare.
    private var hasTableClass: Bool = false
    private var file: NewFile?
    private var partCount = 0
    /// The page that follows those so far, and the pages of the document.
    private var nextPage: Int = 1
    private var pageCount: Int = 0
    /// Of a PDF that was put together before.
    private(set) var assembled: AssembledPDF?

    /// - Parameter folderPath: the path that errors name.
    init(kind: TreeKind, folder: OpenFolder, folderPath: [UInt8], style: DocumentStyle) {
        label = "a document in \(SourceReference(bytes: folderPath).text)"
        self.style = style
        self.kind = kind
        self.folder = folder
        markdown = MarkdownDocument(omitsRunningHeads: style.omitsRunningHeads)
    }

    var isOpen: Bool { partCount > 0 }

    /// Adds the next job. Throws when its result lacks what the tree is made of.
    func append(_ record: ExportRecord) throws(ExportError) {
        if kind == .markdown { markdown.add(record) }
        if kind == .iiif { try appendCanvases(record) }
        guard var result = record.result else { return }
        if kind == .markdown {
            if partCount == 0 { try begin() }
            partCount += 1
            return try write(markdown.take())
        }
        if kind == .pdf, let pdf = record.pdf {
            if partCount == 0 { try take(pdf) }
            return partCount += 1
        }
        if kind == .tables { try add(register.add(record, source: style.name(of: record.source))) }
        if kind == .page { try appendPages(record, result) }
        if [.tables, .page, .iiif].contains(kind) { return partCount += 1 }
        if style.hasParagraphs, kind == .text {
            for index in result.pages.indices {
                result.pages[index].text = ParagraphText.joined(result.pages[index].content)
            }
        }
        guard let body = kind.body(of: result, record) else {
            throw ExportError(
                "the result of job \(record.job) has no \(kind.output.rawValue)",
                hint: "submit its source with --outputs text,\(kind.rawValue)")
        }
        guard kind != .pdf || partCount == 0 else { throw ExportError("the parts of a PDF were not put together") }
        if partCount == 0 { try begin() }
        let page: Int = (record.joined?.offset ?? 0) + (record.page ?? 1)
        try write(partCount == 0 ? kind.head(record, result) : kind.separator)
        try write(kind.gap(of: page - nextPage) + body)
        if kind == .hocr, !hasTableClass { hasTableClass = body.firstRange(of: "class='ocr_table'".utf8) != nil }
        nextPage = page + result.pages.count
        pageCount = max(pageCount, record.joined?.pageCount ?? result.filePageCount ?? 0)
        partCount += 1
    }

    private func add(_ tables: [Register.Table]) throws(ExportError) {
        for (file, source, rows) in tables {
            try add(file.bytes(of: rows, source: source, isForExcel: style.isForExcel)) {
                ($0.position, $0.table, $0.nameMark) = ((file.job, file.page), file, file.nameMark)
            }
        }
    }

    private func appendPages(_ record: ExportRecord, _ result: JobResult) throws(ExportError) {
        try kind.requireModels(of: record)
        let isAlone: Bool = record.joined == nil && result.filePageCount ?? result.pages.count == 1
        for number in IIIFCanvas.pages(of: record) {
            guard let page = record.storedPage(number) else { continue }
            try add(kind.file(of: page, number: number, in: record)) {
                $0.position = (record.job, number)
                $0.nameMark = isAlone ? "" : TreeName.mark(ofPage: (record.joined?.offset ?? 0) + number)
            }
        }
    }

    private func appendCanvases(_ record: ExportRecord) throws(ExportError) {
        try kind.requireModels(of: record)
        guard let site = record.site else {
            throw ExportError("a IIIF manifest consists of several files", hint: "export it to a folder or an archive")
        }
        let first: ExportRecord = manifest?.first ?? record.withoutBodies
        if manifest == nil { manifest = (first, []) }
        for number in IIIFCanvas.pages(of: record) {
            let (json, files) = site.files(of: IIIFCanvas(record, page: number), first: first)
            manifest?.canvases.append(json)
            for (path, bytes) in files { try add(bytes) { ($0.position, $0.path) = ((record.job, number), path) } }
        }
    }

    /// Writes one of several files.
    private func add(_ bytes: [UInt8], describe: (inout DocumentPiece) -> Void) throws(ExportError) {
        let name: String = "piece-\(pieces.count)"
        let piece = try NewFile(name, in: folder, name: label)
        try piece.write(bytes)
        pieces.append(DocumentPiece(file: name, digest: piece.digest))
        describe(&pieces[pieces.count - 1])
    }

    private func take(_ pdf: AssembledPDF) throws(ExportError) {
        try begin()
        assembled = pdf
        guard let path = pdf.path else { return }
        try FileDescriptor.readPieces(of: path, "a temporary PDF", write)
    }

    private func begin() throws(ExportError) {
        (nextPage, pageCount, assembled, hasTableClass) = (1, 0, nil, false)
        file = try NewFile(Self.name, in: folder, name: label)
    }

    private func write(_ bytes: [UInt8]) throws(ExportError) { try file?.write(bytes) }

    /// Completes the document, and leaves its files in the folder. A source without a result, or without tables, has none.
    func end() throws(ExportError) -> [DocumentPiece] {
        defer { drop() }
        guard isOpen else { return [] }
        try add(register.finish())
        if let (first, canvases) = manifest, let (path, bytes) = first.site?.manifest(of: first, canvases: canvases) {
            try add(bytes) { $0.path = path }
        }
        guard let file else { return pieces }
        markdown.finish()
        try write(markdown.take() + kind.gap(of: pageCount + 1 - nextPage) + kind.foot)
        return [hasTableClass ? try declareTables(of: file) : DocumentPiece(file: Self.name, digest: file.digest)]
    }

    /// Copies hOCR with `ocr_table` among its capabilities: the head is written before all pages are known, and that of a
    /// document without tables stays Tesseract's. Returns the copy.
    private func declareTables(of first: NewFile) throws(ExportError) -> DocumentPiece {
        let name: String = "document-with-tables"
        let copy = try NewFile(name, in: folder, name: label)
        guard lseek(first.descriptor, 0, SEEK_SET) == 0 else { throw .system("\(label) cannot be read") }
        // Nil once the mark has been found. A source's name cannot contain the mark: its quotes are entities.
        var head: [UInt8]? = []
        try FileDescriptor.readPieces(of: first.descriptor, label) { piece throws(ExportError) in
            guard var bytes = head.map({ $0 + piece }) else { return try copy.write(piece) }
            guard let end = bytes.firstRange(of: "ocrp_wconf\"".utf8)?.upperBound else { return head = bytes }
            bytes.insert(contentsOf: " ocr_table".utf8, at: end - 1)
            head = nil
            try copy.write(bytes)
        }
        return DocumentPiece(file: name, digest: copy.digest)
    }

    /// Forgets what was begun.
    func drop() {
        (file, partCount, pieces, register, manifest) = (nil, 0, [], Register(), nil)
        markdown = MarkdownDocument(omitsRunningHeads: style.omitsRunningHeads)
    }
}

enum FileDigest {
    /// Size and SHA-256 of a file, by its path in an open folder.
    static func of(_ path: [UInt8], in folder: CInt = AT_FDCWD, _ name: String = "what was written") throws(ExportError)
        -> StreamDigest
    {
        var digest = StreamDigest()
        try FileDescriptor.readPieces(of: path, in: folder, name) { piece throws(ExportError) in digest.update(piece) }
        return digest
    }

    /// Size and SHA-256 of an open file, from where it stands to its end.
    static func of(_ descriptor: CInt) throws(ExportError) -> StreamDigest {
        var digest = StreamDigest()
        try FileDescriptor.readPieces(of: descriptor, "what was written") { piece throws(ExportError) in
            digest.update(piece)
        }
        return digest
    }
}
