// The Markdown of one document, from its rows (docs/guides/export.md#markdown).
//
// Invariants: every page has one marker, in order. A page is compared only with a fixed number of neighbours, so memory does
// not grow with the document, and the bytes do not depend on how it was split into jobs.

import ClusterModel
import PageFormats
import PageModel

struct MarkdownDocument {
    private struct Sheet {
        let printed: PrintedPage
        let margins: [MarginLine]
        /// What its marker says after the number.
        let status: String
    }

    /// On each side. Left and right pages have different heads, and some pages have none.
    private static let neighbourCount: Int = 4

    private static let nonsense: PageThreshold = PageThreshold(50, isAccuracy: true)

    private let omitsRunningHeads: Bool
    /// Consecutive pages, up to the latest.
    private var window: [Sheet] = []
    private var writtenCount: Int = 0
    private var pageCount: Int = 0
    /// The last page of the latest file that has a result.
    private var fileEnd: (offset: Int, page: Int)?
    /// A file's first job, if it has no result: only a further part shows that it has more than one page.
    private var opening: (offset: Int, status: String)?
    private var bytes: [UInt8] = []

    init(omitsRunningHeads: Bool) { self.omitsRunningHeads = omitsRunningHeads }

    private var lastNumber: Int { window.last?.printed.number ?? 0 }

    /// Takes the next row, with or without a result.
    mutating func add(_ record: ExportRecord) {
        guard !record.part.isBeyondEnd else { return }
        let offset: Int = record.joined?.offset ?? 0
        let first: Int = offset + (record.page ?? 1)
        pageCount = max(pageCount, record.joined?.pageCount ?? record.result?.filePageCount ?? 0)
        if let count = record.result?.filePageCount { fileEnd = (offset, offset + count) }
        // A joined file counts as one page if none of its jobs has a result, so it must not take the numbers of the next.
        let end: Int? = fileEnd?.offset == offset ? fileEnd?.page : record.joined.map { _ in offset + 1 }
        if let opening = opening.take(), opening.offset == offset {
            fill(through: min(first - 1, offset + Limits.partPageCount, end ?? .max), opening.status)
        }
        guard let result = record.result else {
            let status: String = record.markdownStatus
            fill(through: min(first - 1, end ?? .max), "missing")
            fill(through: min(offset + (record.lastPage ?? 1), end ?? Limits.filePageCount), status)
            if record.page == nil { opening = (offset, status) }
            return
        }
        fill(through: first - 1, "missing")
        // A release up to 0.4 has measured its lines only in hOCR.
        let hocr: [Page]? = result.hasModels ? nil : result.output(.hocr).map { HOCRReader.pages(in: $0) ?? [] }
        let isReadable: Bool = hocr?.count ?? result.pages.count == result.pages.count
        for (index, page) in result.pages.enumerated() {
            let isNonsense: Bool = !page.isBlank && Self.nonsense.selects(page)
            // The estimate of an unchecked text is that of the reading which it has replaced.
            let warning: String =
                page.estimate?.cause == .unchecked
                ? "nothing confirms the fallback engine's text" : "most of its words are probably wrong"
            let status: String? =
                page.notes.damage.map { (page.notes.isUnread ? "failed: " : "damaged: ") + $0 }
                ?? (isNonsense ? "unreliable: \(warning)" : nil)
            let stored: Page? = page.stored?.page
            var printed = PrintedPage(
                number: first + index, stored ?? page.content, measured: stored ?? (isReadable ? hocr?[index] : nil))
            printed.separateLineNumbers()
            append(printed, status ?? (isReadable ? "" : "without headings: its hOCR is malformed"))
        }
    }

    /// Ends the document. Its rest can then be taken.
    mutating func finish() {
        fill(through: pageCount, "missing")
        while writtenCount < window.count { writeNext() }
    }

    /// What has been completed since the last call.
    mutating func take() -> [UInt8] {
        defer { bytes = [] }
        return bytes
    }

    private mutating func fill(through last: Int, _ status: String) {
        let empty = Page(text: "", source: .tesseract)
        while lastNumber < last { append(PrintedPage(number: lastNumber + 1, empty, measured: nil), status) }
    }

    private mutating func append(_ page: PrintedPage, _ status: String) {
        window.append(Sheet(printed: page, margins: MarginLine.all(in: page), status: status))
        if window.count - writtenCount > Self.neighbourCount { writeNext() }
    }

    private mutating func writeNext() {
        var neighbours: [Sheet] = window
        let page: Sheet = neighbours.remove(at: writtenCount)
        let marker: String = MarkdownText.comment(
            "page \(page.printed.number)" + (page.status.isEmpty ? "" : " " + page.status))
        if writtenCount > 0 { bytes.append(0x0A) }
        bytes += ([marker] + blocks(of: page, among: neighbours)).joined(separator: "\n\n").utf8
        bytes.append(0x0A)
        if writtenCount < Self.neighbourCount { writtenCount += 1 } else { window.removeFirst() }
    }

    private static func blocks(of table: [[String]]) -> [String] {
        if let list = ListItem.lines(of: table) { return MarkdownBody(list[...], reflow: ParagraphText([])).blocks }
        return [MarkdownText.table(table)]
    }

    private func blocks(of page: Sheet, among neighbours: [Sheet]) -> [String] {
        let lines: [PrintedLine] = page.printed.lines
        let reflow = ParagraphText(lines)
        let body = BodyType(of: page.printed, among: neighbours.map(\.printed))
        // What is not running text, by its first line.
        var fixed: [Int: (end: Int, text: String)] = [:]
        for (index, line) in lines.enumerated() {
            if let table = line.table { fixed[index] = (index + 1, Self.blocks(of: table).joined(separator: "\n\n")) }
        }
        let others: [MarginLine]? = neighbours.isEmpty ? nil : neighbours.flatMap(\.margins)
        for margin in page.margins {
            let line: PrintedLine = lines[margin.index]
            guard margin.isRunningHead(among: others, isLarge: line.shape?.size ?? 0 > 1.3 * (body?.size ?? 0)) else {
                continue
            }
            fixed[margin.index] = (
                margin.index + 1,
                omitsRunningHeads ? MarkdownText.comment(margin.omissionMark) : MarkdownText.line(line.text)
            )
        }
        let headings = body.map { Headings.all(in: page.printed, body: $0) } ?? []
        for (range, level) in headings where range.allSatisfy({ fixed[$0] == nil }) {
            let text: String = MarkdownText.inline(reflow.joined(lines[range].map(\.text)))
            fixed[range.lowerBound] = (range.upperBound, String(repeating: "#", count: level) + " " + text)
        }
        var (blocks, index): ([String], Int) = ([], 0)
        while index < lines.count {
            let end: Int = fixed[index]?.end ?? lines.indices[index...].first { fixed[$0] != nil } ?? lines.count
            let next: [String] =
                fixed[index].map { [$0.text] } ?? MarkdownBody(lines[index..<end], reflow: reflow).blocks
            // Text that begins like an item is escaped, so this is a list.
            let isNumbered: Bool = [". ", ") "].contains { next[0].utf8.drop { $0 &- 0x30 < 10 }.starts(with: $0.utf8) }
            let mayFollowList: Bool = index > 0 && (lines[index].table ?? lines[index - 1].table) != nil
            blocks +=
                (isNumbered && next[0].first?.isNumber == true && mayFollowList ? [MarkdownBody.listEnd] : []) + next
            index = end
        }
        return blocks
    }
}

extension ExportRecord {
    /// What the markers of a job without a result say.
    var markdownStatus: String { outcome.name + (failure.map { ": \($0.text)" } ?? "") }
}
