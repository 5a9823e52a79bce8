// The documents of a tree: one file a source, or one for each of its tables, from the parts that its jobs have.

import ClusterModel
internal import Glibc
import SystemPackage

/// What stands in the files of a tree.
package enum TreeKind: String, CaseIterable, Sendable {
    case text, hocr, alto, tsv, words, pdf, tables

    /// Also takes "txt".
    package init?(typed name: String) { self.init(rawValue: name == "txt" ? "text" : name) }

    /// "text, hocr, …", for messages.
    package static var names: String { allCases.map(\.rawValue).joined(separator: ", ") }

    /// What a result must have for it.
    package var output: Profile.Output {
        switch self {
        case .text, .tables: .text
        case .hocr: .hocr
        case .alto: .alto
        case .tsv: .tsv
        case .words: .words
        case .pdf: .pdf
        }
    }

    /// What is to be asked for, where the documents are written while their sources are still there.
    package var preferredOutput: Profile.Output { self == .pdf ? .pdfLayer : output }

    /// The end of a file's name, with its dot.
    package var ending: String {
        switch self {
        case .text: ".txt"
        case .hocr: ".hocr"
        case .alto: ".alto.xml"
        case .tsv: ".tsv"
        case .words: ".words.jsonl"
        case .pdf: ".pdf"
        case .tables: ".csv"
        }
    }

    /// The part of one job; nil where its result lacks it.
    func body(of result: JobResult, _ record: ExportRecord) -> [UInt8]? {
        if self == .text { return Array(result.text.utf8) }
        guard var bytes = result.outputs.first(where: { $0.kind == output })?.bytes else { return nil }
        if self != .pdf, let last = bytes.last, last != 0x0A { bytes.append(0x0A) }
        if let offset = record.joined?.offset, offset > 0 { bytes = renumbered(bytes, by: offset) }
        return self == .hocr ? Self.naming(record.source, in: bytes) : bytes
    }

    /// Pages with higher numbers, also in their ids. What a page says cannot look like a mark: its quotes are entities.
    private func renumbered(_ pages: [UInt8], by offset: Int) -> [UInt8] {
        let marks: [[UInt8]] =
            switch self {
            case .hocr: [" id='", "; ppageno "].map { Array($0.utf8) }
            case .alto: [" ID=\"", " PHYSICAL_IMG_NR=\""].map { Array($0.utf8) }
            // The second column.
            case .tsv: (1...5).map { Array("\n\($0)\t".utf8) }
            case .text, .words, .pdf, .tables: []
            }
        let digits: ClosedRange<UInt8> = UInt8(ascii: "0")...UInt8(ascii: "9")
        var (bytes, rest) = ([UInt8](), ([0x0A] + pages)[...])
        while let byte = rest.first {
            guard let mark = marks.first(where: { $0[0] == byte && rest.starts(with: $0) }) else {
                bytes.append(rest.removeFirst())
                continue
            }
            let name = rest.dropFirst(mark.count).prefix { $0 > 0x40 }
            let number = rest[name.endIndex...].prefix(while: digits.contains)
            bytes += rest[..<name.endIndex]
            bytes +=
                Int(String(decoding: number, as: UTF8.self)).map { Array(String($0 + offset).utf8) } ?? Array(number)
            rest = rest[number.endIndex...]
        }
        return Array(bytes.dropFirst())
    }

    /// Pages of hOCR with the name of their image, which a worker is not told. Quotes in their text are written otherwise.
    private static func naming(_ source: SourceReference, in pages: [UInt8]) -> [UInt8] {
        let unnamed = Array("title='image \"unknown\";".utf8)
        let name = XMLText.escape(source.text).split(separator: "'", omittingEmptySubsequences: false)
        let named = Array("title='image \"\(name.joined(separator: "&#39;"))\";".utf8)
        var bytes: [UInt8] = []
        bytes.reserveCapacity(pages.count + named.count)
        var rest = pages[...]
        while let quote = rest.firstIndex(of: unnamed[6]) {
            let start = quote - 6
            guard start >= rest.startIndex, rest[start...].starts(with: unnamed) else {
                bytes += rest[...quote]
                rest = rest[(quote + 1)...]
                continue
            }
            bytes += rest[..<start]
            bytes += named
            rest = rest[(start + unnamed.count)...]
        }
        return bytes + rest
    }

    /// Placeholders for `count` missing pages, in formats that identify a page only by its position.
    func gap(of count: Int) -> [UInt8] {
        let page: [UInt8] = self == .text ? [0x0C] : self == .words ? Array("[]\n".utf8) : []
        return Array(repeatElement(page, count: max(count, 0)).joined())
    }

    /// Between the parts of one source: of texts, what stands between pages.
    var separator: [UInt8] { self == .text ? [0x0C] : [] }

    func head(_ record: ExportRecord, _ result: JobResult) -> [UInt8] {
        let source = XMLText.escape(record.document.text)
        switch self {
        case .text, .words, .pdf, .tables: return []
        case .tsv:
            return Array(
                ("level\tpage_num\tblock_num\tpar_num\tline_num\tword_num\tleft\ttop\twidth\theight\tconf\ttext\n").utf8
            )
        case .hocr:
            return Array(
                """
                <?xml version="1.0" encoding="UTF-8"?>
                <!DOCTYPE html PUBLIC "-//W3C//DTD XHTML 1.0 Transitional//EN"
                    "http://www.w3.org/TR/xhtml1/DTD/xhtml1-transitional.dtd">
                <html xmlns="http://www.w3.org/1999/xhtml" xml:lang="en" lang="en">
                 <head>
                  <title>\(source)</title>
                  <meta http-equiv="Content-Type" content="text/html;charset=utf-8"/>
                  <meta name="ocr-system" content="\(XMLText.escape(result.engine))"/>
                  <meta name="ocr-capabilities" content="ocr_page ocr_carea ocr_par ocr_line ocrx_word ocrp_wconf"/>
                  <meta name="ocr-number-of-pages" content="\(record.joined?.pageCount ?? result.filePageCount ?? result.pages.count)"/>
                 </head>
                 <body>

                """.utf8)
        case .alto:
            let words = result.engine.split(separator: " ", maxSplits: 1).map(String.init)
            return Array(
                """
                <?xml version="1.0" encoding="UTF-8"?>
                <alto xmlns="http://www.loc.gov/standards/alto/ns-v4#" xmlns:xlink="http://www.w3.org/1999/xlink" \
                xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" \
                xsi:schemaLocation="http://www.loc.gov/standards/alto/ns-v4# \
                http://www.loc.gov/standards/alto/v4/alto-4-4.xsd">
                 <Description>
                  <MeasurementUnit>pixel</MeasurementUnit>
                  <sourceImageInformation>
                   <fileName>\(source)</fileName>
                  </sourceImageInformation>
                  <Processing ID="OCR_0">
                   <processingStepSettings>languages \(XMLText.escape(record.language)); models \
                \(XMLText.escape(result.models)); profile \(XMLText.escape(result.profileDigest))</processingStepSettings>
                   <processingSoftware>
                    <softwareName>\(XMLText.escape(words.first ?? ""))</softwareName>
                    <softwareVersion>\(XMLText.escape(words.count > 1 ? words[1] : ""))</softwareVersion>
                   </processingSoftware>
                  </Processing>
                 </Description>
                 <Layout>

                """.utf8)
        }
    }

    var foot: [UInt8] {
        switch self {
        case .text, .tsv, .words, .pdf, .tables: []
        case .hocr: Array(" </body>\n</html>\n".utf8)
        case .alto: Array(" </Layout>\n</alto>\n".utf8)
        }
    }
}

enum XMLText {
    /// Text for an element or an attribute; characters that XML has no way to write become U+FFFD.
    static func escape(_ text: String) -> String {
        var escaped = String.UnicodeScalarView()
        for scalar in text.unicodeScalars {
            switch scalar {
            case "&": escaped += "&amp;".unicodeScalars
            case "<": escaped += "&lt;".unicodeScalars
            case ">": escaped += "&gt;".unicodeScalars
            case "\"": escaped += "&quot;".unicodeScalars
            case "\t", "\n", "\r": escaped += "&#\(scalar.value);".unicodeScalars
            default:
                let isWritable = scalar.value >= 0x20 && scalar.value != 0xFFFE && scalar.value != 0xFFFF
                escaped.append(isWritable ? scalar : "\u{FFFD}")
            }
        }
        return String(escaped)
    }
}

/// How documents are written.
package struct DocumentStyle: Sendable {
    /// Of texts, whether a paragraph is a line.
    package var hasParagraphs: Bool
    /// Of tables, whether they have a byte order mark and no text that looks like a formula.
    package var isForExcel: Bool

    package init(hasParagraphs: Bool = false, isForExcel: Bool = false) {
        self.hasParagraphs = hasParagraphs
        self.isForExcel = isForExcel
    }
}

/// A finished file of a document.
struct DocumentPiece {
    /// Its name in the folder of its `DocumentFile`.
    let file: String
    let digest: StreamDigest
    /// Nil for the one file of the other kinds.
    var table: TableFile?

    /// What stands between the name of its source and the ending of its kind.
    var nameMark: String { table?.nameMark ?? "" }
}

/// The document of the source whose rows are coming, in files of a folder for such.
final class DocumentFile {
    private static let name = "document"
    private let kind: TreeKind
    private let folder: CInt
    /// "a document in PATH", for errors.
    private let label: String
    private let style: DocumentStyle
    private var tables: [DocumentPiece] = []
    /// Whether hOCR has the class `ocr_table`, which its head must then declare.
    private var hasTableClass: Bool = false
    private var descriptor: CInt = -1
    private var digest = StreamDigest()
    private var partCount = 0
    /// The page that follows those so far, and the pages of the document.
    private var nextPage: Int = 1
    private var pageCount: Int = 0
    /// Of a PDF that was put together before.
    private(set) var assembled: AssembledPDF?

    /// - Parameters:
    ///   - folder: an open directory.
    ///   - folderPath: the path that errors name.
    init(kind: TreeKind, folder: CInt, folderPath: [UInt8], style: DocumentStyle) {
        label = "a document in \(SourceReference(bytes: folderPath).text)"
        self.style = style
        self.kind = kind
        self.folder = folder
    }

    var isOpen: Bool { partCount > 0 }

    /// Adds what a done job has. Throws when it lacks what the tree is made of.
    func append(_ record: ExportRecord, _ result: JobResult) throws(ExportError) {
        if kind == .pdf, let pdf = record.pdf {
            if partCount == 0 { try take(pdf) }
            return partCount += 1
        }
        if kind == .tables { return try appendTables(record, result) }
        var result = result
        if style.hasParagraphs, kind == .text {
            for index in result.pages.indices {
                result.pages[index].text = ParagraphText.joined(result.pages[index].text)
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

    private func appendTables(_ record: ExportRecord, _ result: JobResult) throws(ExportError) {
        if partCount == 0 { tables = [] }
        partCount += 1
        for (index, page) in result.pages.enumerated() {
            let number: Int = (record.page ?? 1) + index
            for (position, table) in PageTable.all(in: page.text).enumerated() {
                let file = TableFile(
                    job: record.job, page: number, documentPage: (record.joined?.offset ?? 0) + number,
                    number: position + 1, rowCount: table.rows.count, columnCount: table.columnCount)
                let name: String = "table-\(tables.count)"
                try create(name)
                defer { close() }
                try write(file.bytes(of: table, source: record.source, isForExcel: style.isForExcel))
                tables.append(DocumentPiece(file: name, digest: digest, table: file))
            }
        }
    }

    private func take(_ pdf: AssembledPDF) throws(ExportError) {
        try begin()
        assembled = pdf
        guard let path = pdf.path else { return }
        let source: CInt = CPath.with(path) { open($0, O_RDONLY | O_CLOEXEC) }
        guard source >= 0 else { throw .system("a temporary PDF cannot be read") }
        defer { Glibc.close(source) }
        try FileDescriptor.readPieces(of: source, "a temporary PDF") { piece throws(ExportError) in try write(piece) }
    }

    private func begin() throws(ExportError) {
        (nextPage, pageCount, assembled, hasTableClass) = (1, 0, nil, false)
        try create(Self.name)
    }

    private func create(_ name: String) throws(ExportError) {
        digest = StreamDigest()
        descriptor = name.withCString {
            openat(folder, $0, O_RDWR | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0o666)
        }
        guard descriptor >= 0 else { throw .system("\(label) cannot be written") }
    }

    private func write(_ bytes: [UInt8]) throws(ExportError) {
        digest.update(bytes)
        try OutputFile.writeAll(bytes, to: descriptor, name: Array(label.utf8))
    }

    /// Completes the document, and leaves its files in the folder. A source without tables has none of that kind.
    func end() throws(ExportError) -> [DocumentPiece] {
        defer { drop() }
        if kind == .tables { return tables }
        try write(kind.gap(of: pageCount + 1 - nextPage) + kind.foot)
        return [DocumentPiece(file: hasTableClass ? try declareTables() : Self.name, digest: digest)]
    }

    /// Copies hOCR with `ocr_table` among its capabilities: the head is written before all pages are known, and that of a
    /// document without tables stays Tesseract's. Returns the name of the copy.
    private func declareTables() throws(ExportError) -> String {
        let (first, name): (CInt, String) = (descriptor, "document-with-tables")
        defer { Glibc.close(first) }
        try create(name)
        guard lseek(first, 0, SEEK_SET) == 0 else { throw .system("\(label) cannot be read") }
        // Nil once the mark has been found. A source's name cannot contain the mark: its quotes are entities.
        var head: [UInt8]? = []
        try FileDescriptor.readPieces(of: first, label) { piece throws(ExportError) in
            guard var bytes = head.map({ $0 + piece }) else { return try write(piece) }
            guard let end = bytes.firstRange(of: "ocrp_wconf\"".utf8)?.upperBound else { return head = bytes }
            bytes.insert(contentsOf: " ocr_table".utf8, at: end - 1)
            head = nil
            try write(bytes)
        }
        return name
    }

    /// Forgets what was begun.
    func drop() {
        close()
        partCount = 0
    }

    func close() {
        if descriptor >= 0 { Glibc.close(descriptor) }
        descriptor = -1
    }
}

enum FileDigest {
    /// Size and SHA-256 of an open file, from where it stands to its end.
    static func of(_ descriptor: CInt) throws(ExportError) -> StreamDigest {
        var digest = StreamDigest()
        try FileDescriptor.readPieces(of: descriptor, "what was written") { piece throws(ExportError) in
            digest.update(piece)
        }
        return digest
    }
}
