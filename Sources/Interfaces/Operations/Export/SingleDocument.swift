// The document of one file, for the HTTP API.

import ClusterModel
import OCRClient
import PageFormats
import Results

/// What one file is delivered as.
package enum DocumentFormat: String, CaseIterable, Codable, Sendable {
    case text, json, hocr, alto, tsv, words, pdf, tables, markdown, page

    /// Nil for `json`, which has the words too.
    package var kind: TreeKind? { TreeKind(rawValue: rawValue) }

    /// The value of Content-Type.
    package var mediaType: String {
        switch self {
        case .text: "text/plain; charset=utf-8"
        case .markdown: "text/markdown; charset=utf-8"
        case .json: "application/json"
        case .hocr: "application/xhtml+xml"
        case .alto, .page: "application/xml"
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
    private var file = FileResult()
    private var damage = DamageTally()
    private var readCount: Int = 0
    /// Why the first page that lacks text does.
    private var problem: String?

    /// - Parameter acceptsPartial: whether pages may be missing.
    package init(
        _ format: DocumentFormat, acceptsPartial: Bool, style: DocumentStyle = DocumentStyle(),
        to output: any ByteOutput
    )
        throws
    {
        self.format = format
        self.acceptsPartial = acceptsPartial
        self.output = output
        stream = try format.kind.map {
            try DocumentStream($0, style: style, acceptsUnfinished: true, to: output)
        }
    }

    /// Takes the next job, in page order.
    package func add(_ record: ExportRecord) throws {
        source = record.source
        file.add(record.part)
        damage.add(record)
        guard let result = record.result else {
            problem = problem ?? record.failure?.text ?? "a job is \(record.outcome.name)"
            try stream?.write(record)
            return
        }
        let firstPage: Int = record.page ?? 1
        readCount += result.pages.count - result.unreadPageCount
        problem = problem ?? result.damage(firstPage: firstPage)
        guard let stream else { return try addPages(of: result, language: record.language, from: firstPage) }
        try stream.write(record)
    }

    /// What the reader of the document cannot see in it: missing pages, damage, and ink that gave no words.
    package var warnings: [String] {
        let missing: [PageRange] = file.missingParts + file.parts.filter { $0.outcome != .done }.map(\.pages)
        let opening: PageRange = PageSplit.firstPart(pageCount: file.pageCount ?? 0)
        let ranges: [String] = missing.sorted { $0.firstPage < $1.firstPage }.map { pages in
            guard case .pages(let first, let last) = pages == .all ? opening : pages else { return "all" }
            let end: Int = min(last, file.pageCount ?? last)
            return first >= end ? "\(first)" : "\(first)-\(end)"
        }
        return (ranges.isEmpty ? [] : ["missing pages: " + ranges.joined(separator: ", ")]) + damage.warnings
    }

    private func addPages(of result: JobResult, language: String, from firstPage: Int) throws {
        let words: [ArraySlice<UInt8>] =
            (result.output(.words) ?? result.written(as: .words))?.split(separator: 0x0A) ?? []
        for (index, page) in result.pages.enumerated() {
            if !pages.isEmpty { pages.append(UInt8(ascii: ",")) }
            JSONValue.object([
                ("page", JSONValue(firstPage + index)), ("text", .text(page.text)),
                ("language", .text(page.findings?.language ?? language)),
                ("confidence", page.confidence.map(JSONValue.float) ?? .null), ("width", JSONValue(page.width)),
                ("height", JSONValue(page.height)), ("dpi", JSONValue(page.dpi)),
                ("rotation", JSONValue(page.rotationDegrees)), ("damage", JSONValue(page.notes.damage)),
                ("unread_ink", .bool(page.notes.hasUnreadInk)), ("remark", JSONValue(page.notes.remark)),
            ]).write(to: &pages)
            // The words are JSON already.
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
        let isComplete: Bool = file.verdict.hasAllText && !file.parts.contains(where: \.isWithdrawn)
        guard let pageCount = file.pageCount, isComplete || acceptsPartial else {
            let state: String? = file.pageCount.map {
                file.verdict == .damaged ? "the file is damaged" : "\(readCount) of \($0) pages have text"
            }
            throw OperationError.refused(
                "pages-missing", (state ?? "the file has no text") + (problem.map { ": \($0)" } ?? ""),
                hint: state == nil ? "" : "add partial=true to get the text that could be read")
        }
        guard format != .page || pageCount == 1 else {
            throw OperationError.refused(
                "several-pages", "a PAGE file holds one page, but the file has \(pageCount)",
                hint: "use format=alto, or export a batch with format=page")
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
    /// Writes the document of one file of a batch, from the nodes or from the batch's sink. Its warnings are
    /// reported before its first byte.
    package func document(
        of source: SourceReference, in batch: String, as format: DocumentFormat, acceptsPartial: Bool,
        style: DocumentStyle = DocumentStyle(), to output: any ByteOutput
    ) async throws {
        // nonisolated(unsafe): used by one task, which is awaited here.
        nonisolated(unsafe) let document = try SingleDocument(
            format, acceptsPartial: acceptsPartial, style: style, to: output)
        let stage = DocumentStage(DocumentOptions(), makesPDFs: format == .pdf, context: self)
        stage.missingPDF = .refused
        try await withNode { admin in
            try await stage.begin(admin)
            try await readFile(source, in: batch, from: admin) { record in
                try format.kind?.require(in: record)
                try await stage.take(record) { try document.add($0) }
            }
            try await stage.finish { try document.add($0) }
        }
        for warning in document.warnings { report(.warning(warning)) }
        try document.finish()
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
