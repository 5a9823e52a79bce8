// Exports that are one stream of lines: JSON Lines, CSV, OpenSearch's `_bulk`, documents for training.

import ClusterModel
internal import Glibc

/// How rows become text. The rows of a source come one after the other, in page order.
package protocol LineFormat {
    /// What stands before the first row.
    var head: [UInt8] { get }
    mutating func render(_ record: ExportRecord) -> [UInt8]
    /// What stands behind the rows of a source.
    mutating func endSource() -> [UInt8]
}

extension LineFormat {
    var head: [UInt8] { [] }
    mutating func endSource() -> [UInt8] { [] }
}

/// Writes rows as text.
final class LineWriter: ExportWriter {
    private let output: any ByteOutput
    private var format: any LineFormat
    private var source: SourceReference?
    private var hasHead: Bool
    /// Since the last checkpoint, uncompressed.
    private var byteCount = 0

    /// - Parameter isResumed: whether rows were written before, whose head is there.
    init(_ output: any ByteOutput, format: any LineFormat, isResumed: Bool) {
        self.output = output
        self.format = format
        hasHead = isResumed
    }

    var isCheckpointDue: Bool { byteCount >= Self.checkpointByteCount }

    func checkpoint(_ state: inout ExportState) throws(ExportError) {
        try endSource()
        try output.synchronise()
        byteCount = 0
        state.byteCount = output.digest.byteCount
    }

    func write(_ record: ExportRecord) throws(ExportError) {
        try writeHead()
        if record.document != source { try endSource() }
        source = record.document
        try write(format.render(record))
    }

    private func endSource() throws(ExportError) { if source.take() != nil { try write(format.endSource()) } }

    private func write(_ bytes: [UInt8]) throws(ExportError) {
        byteCount += bytes.count
        try output.write(bytes)
    }

    private func writeHead() throws(ExportError) {
        guard !hasHead else { return }
        hasHead = true
        try output.write(format.head)
    }

    func finish(_ closing: ExportTrailer) throws(ExportError) -> ExportFiles {
        try writeHead()
        try endSource()
        try output.finish()
        return .stream(output.digest)
    }

    func abandon() { output.abandon() }
    func suspend() { output.suspend() }
}

/// The columns of docs/reference/json.md#jobs, with additions.
struct JSONLinesFormat: LineFormat {
    func render(_ record: ExportRecord) -> [UInt8] {
        JSONValue.object(record.columns + record.details).bytes
    }
}

/// The columns of docs/reference/json.md#jobs.
struct CSVFormat: LineFormat {
    /// Whether Excel is to open it by a double click: it takes a file without a byte order mark for one of its own old
    /// character set, and a text that begins like a formula for one.
    let isForExcel: Bool

    var head: [UInt8] {
        (isForExcel ? CSVText.byteOrderMark : []) + CSVText.row(ExportRecord.columnNames.map { .text($0) })
    }

    func render(_ record: ExportRecord) -> [UInt8] {
        // One more column would break whoever loads the rows into a table by position.
        let values = record.columns.map {
            $0.0 == "reason" ? JSONValue(record.failure?.text ?? record.damageReason) : $0.1
        }
        return CSVText.row(values, isForExcel: isForExcel)
    }
}

/// One row per page, with the same keys and types in every row. No value is null: loaders infer a schema from the first rows.
struct PagesFormat: LineFormat {
    /// Of a page without words, as in Tesseract's TSV.
    private static let noConfidence: Float = -1

    private var pageCount: Int?
    /// The file's first job, if it has no result: only a further part shows that it has more than one page.
    private var opening: ExportRecord?

    mutating func render(_ record: ExportRecord) -> [UInt8] {
        guard !record.part.isBeyondEnd else { return [] }
        var lines: [UInt8] = []
        if let opening = opening.take() { lines = (2...Limits.partPageCount).flatMap { row(opening, number: $0) } }
        let first: Int = record.page ?? 1
        guard let result = record.result else {
            if record.page == nil { opening = record }
            let last: Int = min(record.lastPage ?? first, pageCount ?? Limits.filePageCount)
            return lines + (first...max(first, last)).flatMap { row(record, number: $0) }
        }
        pageCount = result.filePageCount
        return lines + result.pages.indices.flatMap { row(record, number: first + $0) }
    }

    mutating func endSource() -> [UInt8] {
        self = PagesFormat()
        return []
    }

    private func row(_ record: ExportRecord, number: Int) -> [UInt8] {
        let page = record.result?.pages[number - (record.page ?? 1)]
        let damage: String? = page?.notes.damage
        let status: String = page?.notes.isUnread == true ? "failed" : damage == nil ? record.outcome.name : "damaged"
        let members: [(String, JSONValue)] = [
            ("source", .text(record.source.text)), ("page", JSONValue(number)), ("status", .text(status)),
            ("text", .text(page?.text ?? "")), ("confidence", .float(page?.confidence ?? Self.noConfidence)),
            ("language", .text(page?.findings?.language ?? record.language)),
            ("width", JSONValue(page?.width ?? 0)), ("height", JSONValue(page?.height ?? 0)),
            ("engine", .text(page?.notes.readings.first(where: \.isKept)?.reader ?? record.result?.engine ?? "")),
            ("reason", .text(damage ?? record.failure?.text ?? page?.notes.remark ?? "")),
        ]
        return JSONValue.object(members).bytes
    }
}

/// The body of OpenSearch's (and Elasticsearch's) `_bulk`: two lines a page, of done jobs. A page is a document, so that a
/// hit is a page, and a book of a thousand pages is no document of a megabyte.
struct BulkFormat: LineFormat {
    let index: String

    func render(_ record: ExportRecord) -> [UInt8] {
        guard let result = record.result else { return [] }
        var lines: [UInt8] = []
        for (offset, page) in result.pages.enumerated() {
            let number = (record.page ?? 1) + offset
            let action = JSONValue.object([("_index", .text(index)), ("_id", .text("\(record.job)-\(number)"))])
            lines += JSONValue.object([("index", action)]).bytes
            let metrics: [(String, JSONValue)] = [
                ("job", .text(record.job)), ("source", .text(record.source.text)), ("batch", .text(record.batch)),
                ("page", JSONValue(number)), ("pages", JSONValue(result.filePageCount ?? result.pages.count)),
                ("language", .text(page.findings?.language ?? record.language)), ("text", .text(page.text)),
                ("confidence", page.confidence.map { .float($0) } ?? .null), ("words", JSONValue(page.wordCount)),
                ("blank", .bool(page.isEmpty)), ("width", JSONValue(page.width)), ("height", JSONValue(page.height)),
                ("dpi", JSONValue(page.dpi)), ("rotation", JSONValue(page.rotationDegrees)),
                ("sha256", .text(HexText.text(result.sourceSHA256))), ("engine", .text(result.engine)),
                ("models", .text(result.models)), ("profile", .text(result.profileDigest)),
            ]
            lines += JSONValue.object(metrics + ExportRecord.members(page.notes)).bytes
        }
        return lines
    }
}

extension ExportFormat {
    /// A name that an index can have: lower case, without the characters that OpenSearch refuses, not beginning with one
    /// that it refuses there, at most 255 bytes.
    package static func indexName(_ batch: String) -> String {
        let refused: Set<Character> = ["\\", "/", "*", "?", "\"", "<", ">", "|", " ", ",", "#", ":"]
        var name = ""
        for character in batch.lowercased() {
            let isPlain = !refused.contains(character) && character.unicodeScalars.allSatisfy { $0.value > 0x20 }
            let next = isPlain ? String(character) : "-"
            guard name.utf8.count + next.utf8.count <= 255 else { break }
            name += next
        }
        let start = name.drop { "-_+.".contains($0) }
        return start.isEmpty ? "batch" : String(start)
    }
}

/// Documents as the tools of Dolma read them: a source is one, its parts joined by form feeds as its pages are.
struct DolmaFormat: LineFormat {
    private struct Open {
        var pages = 0
        var words = 0
        var damaged = 0
        var unread = 0
        var missing = 0
        let record: ExportRecord
    }

    /// "2025-01-02T03:04:05.000Z": when the batch was made.
    let added: String
    private var open: Open?
    /// Parts of the source that are not done and came before the first that is.
    private var missing = 0

    init(added: String) { self.added = added }

    mutating func render(_ record: ExportRecord) -> [UInt8] {
        guard let result = record.result else {
            if record.part.isBeyondEnd { return [] }
            if open == nil { missing += 1 } else { open?.missing += 1 }
            return []
        }
        var bytes: [UInt8] = []
        if open == nil {
            bytes += Array(#"{"id":"#.utf8)
            JSONValue.text(record.job).write(to: &bytes)
            bytes += Array(#","text":""#.utf8)
            open = Open(missing: missing, record: record)
        } else {
            bytes += Array(#"\f"#.utf8)
        }
        open?.pages += result.pages.count
        open?.words += result.wordCount
        open?.damaged += result.pages.count { $0.notes.damage != nil }
        open?.unread += result.unreadPageCount
        var text: [UInt8] = []
        JSONValue.text(result.text).write(to: &text)
        bytes.append(contentsOf: text[1..<text.count - 1])
        return bytes
    }

    mutating func endSource() -> [UInt8] {
        defer { (open, missing) = (nil, 0) }
        guard let open, let result = open.record.result else { return [] }
        let metadata: JSONValue = .object([
            ("path", .text(open.record.document.text)), ("language", .text(open.record.language)),
            ("pages", JSONValue(open.pages)), ("words", JSONValue(open.words)),
            ("missing_parts", JSONValue(open.missing)),
            ("sha256", .text(HexText.text(result.sourceSHA256))), ("engine", .text(result.engine)),
            ("models", .text(result.models)), ("profile", .text(result.profileDigest)),
            ("damaged_pages", JSONValue(open.damaged)), ("unread_pages", JSONValue(open.unread)),
        ])
        let rest: JSONValue = .object([
            ("source", .text(open.record.batch)), ("added", .text(added)), ("created", .text(added)),
            ("metadata", metadata),
        ])
        // It ends the text, and continues the object that `render` has opened.
        return Array(#"","#.utf8) + rest.bytes.dropFirst()
    }
}

/// RFC 4180.
package enum CSVText {
    static let byteOrderMark: [UInt8] = [0xEF, 0xBB, 0xBF]

    /// One row with its CRLF. null is an empty field; a field is quoted where it must be.
    ///
    /// - Parameter isForExcel: puts an apostrophe before text that a spreadsheet would take for a formula.
    package static func row(_ values: [JSONValue], isForExcel: Bool = false) -> [UInt8] {
        var row: [UInt8] = []
        for (index, value) in values.enumerated() {
            if index > 0 { row.append(UInt8(ascii: ",")) }
            switch value {
            case .null: break
            case .text(let text): row += field(isForExcel && resemblesFormula(text) ? "'" + text : text)
            default: value.write(to: &row)
            }
        }
        return row + [0x0D, 0x0A]
    }

    /// Some spreadsheets drop leading spaces first.
    private static func resemblesFormula(_ text: String) -> Bool {
        text.utf8.first { $0 != UInt8(ascii: " ") }.map("=+-@\t\r".utf8.contains) ?? false
    }

    private static func field(_ text: String) -> [UInt8] {
        let bytes = Array(text.utf8)
        func has(_ byte: UInt8) -> Bool { memchr(bytes, Int32(byte), bytes.count) != nil }
        guard ",\"\n\r".utf8.contains(where: has) else { return bytes }
        var quoted: [UInt8] = [UInt8(ascii: "\"")]
        guard has(UInt8(ascii: "\"")) else { return quoted + bytes + quoted }
        for byte in bytes {
            if byte == UInt8(ascii: "\"") { quoted.append(byte) }
            quoted.append(byte)
        }
        return quoted + [UInt8(ascii: "\"")]
    }
}
