// The document of one file, for the HTTP API.

import ClusterModel
import FoundationEssentials
import Results
import Wire

/// What one file is delivered as.
package enum DocumentFormat: String, CaseIterable, Codable, Sendable {
    case text, json, hocr, alto, tsv, words, pdf, tables

    /// Nil for `json`, which has the words if the result does.
    package var kind: TreeKind? { TreeKind(rawValue: rawValue) }

    /// The value of Content-Type.
    package var mediaType: String {
        switch self {
        case .text: "text/plain; charset=utf-8"
        case .json: "application/json"
        case .hocr: "application/xhtml+xml"
        case .alto: "application/xml"
        case .tsv: "text/tab-separated-values; charset=utf-8"
        case .words: "application/jsonl"
        case .pdf: "application/pdf"
        case .tables: "text/csv; charset=utf-8"
        }
    }
}

/// Puts the jobs of one file together. Writes nothing before `finish`. Its calls block.
package final class SingleDocument {
    private let format: DocumentFormat
    private let acceptsPartial: Bool
    private let output: any ByteOutput
    /// Nil for JSON.
    private let stream: DocumentStream?
    /// The members of the JSON array of pages.
    private var pages: [UInt8] = []
    private var source: SourceReference?
    private var readCount: Int = 0
    private var pageCount: Int?
    /// Why the first page without text has none.
    private var problem: String?

    /// - Parameter acceptsPartial: whether pages may be missing.
    package init(_ format: DocumentFormat, acceptsPartial: Bool, isForExcel: Bool = false, to output: any ByteOutput)
        throws
    {
        self.format = format
        self.acceptsPartial = acceptsPartial
        self.output = output
        stream = try format.kind.map {
            try DocumentStream($0, style: DocumentStyle(isForExcel: isForExcel), to: output)
        }
    }

    /// Takes the next job, in page order.
    package func add(_ record: ExportRecord) throws {
        source = record.source
        guard let result = record.result else {
            problem = problem ?? record.reason ?? "a job is \(record.outcome)"
            return
        }
        let firstPage: Int = record.page ?? 1
        pageCount = pageCount ?? result.filePageCount ?? result.pages.count
        readCount += result.pages.count - result.unreadPageCount
        if result.unreadPageCount > 0 { problem = problem ?? result.damage(firstPage: firstPage) }
        guard let stream else { return try addPages(of: result, language: record.language, from: firstPage) }
        // Wholeness is decided here, also where the last part of the file is missing.
        var whole: ExportRecord = record
        whole.lastPage = .max
        try stream.write(whole)
    }

    private func addPages(of result: JobResult, language: String, from firstPage: Int) throws {
        let words: [ArraySlice<UInt8>] = result.outputs.first { $0.kind == .words }?.bytes.split(separator: 0x0A) ?? []
        for (index, page) in result.pages.enumerated() {
            if !pages.isEmpty { pages.append(UInt8(ascii: ",")) }
            JSONValue.object([
                ("page", JSONValue(firstPage + index)), ("text", .text(page.text)),
                ("language", .text(page.findings?.language ?? language)),
                ("confidence", page.confidence.map(JSONValue.float) ?? .null), ("width", JSONValue(page.width)),
                ("height", JSONValue(page.height)), ("dpi", JSONValue(page.dpi)),
                ("rotation", JSONValue(page.rotationDegrees)), ("damage", JSONValue(page.notes.damage)),
            ]).write(to: &pages)
            // The worker has written the words as JSON already.
            pages.removeLast()
            pages += #","words":"#.utf8
            pages += words.count == result.pages.count ? Array(words[index]) : Array("null".utf8)
            pages.append(UInt8(ascii: "}"))
        }
    }

    /// Writes the document. Throws an error with the code "pages-missing" if it is not whole and should be,
    /// and with "no-tables" if it would be empty.
    package func finish() throws {
        guard let source else { throw OperationError.notFound("the batch has no such file") }
        let isComplete: Bool = problem == nil && readCount == pageCount
        guard let pageCount, isComplete || acceptsPartial else {
            throw OperationError.refused(
                "pages-missing",
                (pageCount.map { "\(readCount) of \($0) pages have text" } ?? "the file has no text")
                    + (problem.map { ": \($0)" } ?? ""),
                hint: pageCount == nil ? "" : "add partial=true to get those pages")
        }
        if let stream {
            try stream.finish()
            if format == .tables, stream.count == 0 { throw NoTables.error }
            return
        }
        var head: [UInt8] = []
        JSONValue.object([
            ("source", .text(source.text)), ("complete", .bool(isComplete)), ("page_count", JSONValue(pageCount)),
        ]).write(to: &head)
        try output.write(head.dropLast() + #","pages":["#.utf8)
        try output.write(pages + "]}\n".utf8)
        try output.finish()
    }
}

extension OperationContext {
    /// Writes the document of one file of a batch, from the nodes or from the batch's sink.
    package func document(
        of source: SourceReference, in batch: String, as format: DocumentFormat, acceptsPartial: Bool,
        isForExcel: Bool = false, to output: any ByteOutput
    ) async throws {
        let selection = FileSelection(
            source, format,
            try SingleDocument(format, acceptsPartial: acceptsPartial, isForExcel: isForExcel, to: output),
            context: self)
        var request = Ocr_V1_ExportRequest()
        // Other files of the batch may be in any state.
        (request.batch, request.partial) = (batch, true)
        request.after.source = Data(source.bytes)
        try await withNode { [request] admin in
            try await selection.stage.begin(admin)
            do { try await readRecords(request, from: admin, into: selection) } catch is FileSelection.Passed {}
            try await selection.stage.finish { try selection.document.add($0) }
        }
        try selection.document.finish()
    }

    /// The rows of one file with its searchable PDF, for a `DocumentStream`. `body` must take that before it returns.
    package func withPDF(of rows: [ExportRecord], _ body: @escaping (ExportRecord) throws -> Void) async throws {
        let stage = DocumentStage(DocumentOptions(), makesPDFs: true, context: self)
        // nonisolated(unsafe): used by one task, which is awaited here.
        nonisolated(unsafe) let body = body
        try await withNode { admin in
            try await stage.begin(admin)
            for row in rows { try await stage.take(row, body) }
            try await stage.finish(body)
        }
    }
}

/// Picks one file out of the records of a batch.
///
/// `@unchecked Sendable`: `readRecords` awaits each call before the next.
private final class FileSelection: RecordConsumer, @unchecked Sendable {
    /// The records of the file have all come.
    struct Passed: Error {}

    let document: SingleDocument
    let stage: DocumentStage
    private let source: SourceReference
    private let format: DocumentFormat

    init(_ source: SourceReference, _ format: DocumentFormat, _ document: SingleDocument, context: OperationContext) {
        stage = DocumentStage(DocumentOptions(), makesPDFs: format == .pdf, context: context)
        self.source = source
        self.format = format
        self.document = document
    }

    func begin(_ header: Ocr_V1_ExportHeader) throws {
        guard let tree = ExportFormat(rawValue: format.rawValue) else { return }
        try ExportPlan(format: tree, path: nil).checkOutputs(header.outputs, of: header.counts.name)
    }

    func check(_ label: SinkLabel) throws {}

    func begin(_ results: SinkResults) throws {}

    func take(_ record: ExportRecord) async throws {
        if record.source > source { throw Passed() }
        if record.source == source { try await stage.take(record) { try document.add($0) } }
    }
}
