// Tables in the text of a page, and the review of pages with unread ink.

import ClusterModel
import PageFormats
import PageModel
import Reports
@testable import Results
import TestHarness
import Testing

@Suite(.computes) struct TableTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    @Test func `a table is a run of lines with as many tabs, and empty cells keep their position`() {
        let tables = PageTable.all(in: "Title\n\n\tb\t\n\t\t\nx\t\u{301}y\tz\n\np\tq\nr\ts\tt\n\n\tIndented\n")
        #expect(tables.map(\.firstLine) == [2, 6, 7])
        #expect(tables[0].rows == [["", "b", ""], ["", "", ""], ["x", "\u{301}y", "z"]])
        #expect(PageTable.all(in: "no table\n").isEmpty)
    }

    @Test func `paragraphs are joined around a table, and its rows are not`() {
        #expect(
            ParagraphText.joined(Page(text: "a\nb\n\n\tx-\t\ny\t\tz\n\nc\nd\n", source: .tesseract))
                == "a b\n\n\tx-\t\ny\t\tz\n\nc d\n")
    }

    @Test func `tables of one width are one CSV file in a stream`() throws {
        let path: [UInt8] = try #require(scratch.plan(.csv, "all.csv").path)
        let stream = try DocumentStream(.tables, style: DocumentStyle(isForExcel: true), to: try OutputFile(path: path))
        for record in ExportSamples.records(3, text: "a\t=b\n").suffix(2) { try stream.write(record) }
        try stream.finish()
        #expect(
            try scratch.output("tail -c +4 all.csv | cut -d, -f2-")
                == "page,table,row,column_1,column_2\r\n1,1,1,a,'=b\r\n1,1,1,a,'=b\r\n")
    }

    @Test func `hOCR declares tables only if it has one, also in a later part`() throws {
        var records: [ExportRecord] = ExportSamples.records(2).map(ExportSamples.withOutputs)
        records[1].result?.outputs[0].bytes += "<div class='ocr_table' id='table_5_1'></div>\n".utf8
        _ = try scratch.export(.hocr, "h", records)
        #expect(
            try scratch.output("cat h/*/*.hocr | grep -o 'ocrp_wconf.*\"'") == "ocrp_wconf ocr_table\"\nocrp_wconf\"\n")
        let listed = try scratch.output("cd h && jq -r '.file_sha256 + \"  \" + .file' index.jsonl | sha256sum -c")
        #expect(listed.ranges(of: ": OK").count == 3, "\(listed)")
    }

    private static func result(confidence: Float, words: Int, hasUnreadInk: Bool) throws -> ExportRecord {
        var record: ExportRecord = ExportSamples.records(2)[2]
        var page: PageResult = try #require(record.result?.pages.first)
        (page.confidence, page.wordCount, page.notes.hasUnreadInk) = (confidence, words, hasUnreadInk)
        record.result?.pages = [page]
        return record
    }

    @Test(arguments: [("plain", "--quality auto"), ("better", "--quality best"), ("best", "--reader NAME")])
    func `pages to review come with the next option, however confident their few words are`(
        level: String, option: String
    )
        throws
    {
        var summary = RunSummary()
        summary.quality = level
        summary.add(try Self.result(confidence: 95, words: 3, hasUnreadInk: true))
        summary.add(try Self.result(confidence: 40, words: 90, hasUnreadInk: false))
        #expect(summary.lowConfidencePages == 2 && summary.notes.count == 3, "\(summary.notes)")
        #expect(summary.notes[0] == "to review: 2 pages")
        #expect(summary.notes[1].hasSuffix("accuracy 17%, uncertain words; try \(option)"), "\(summary.notes)")
        #expect(summary.notes[2].hasSuffix("accuracy 70%, large unrecognised areas; try \(option)"), "\(summary.notes)")
        #expect(summary.reviewList.count == 3 && summary.accuracy == 43.6)
    }

    @Test func `a second pass that reads the body wins over a confident running head`() throws {
        let head = try #require(try Self.result(confidence: 95, words: 30, hasUnreadInk: true).result)
        let body = try #require(try Self.result(confidence: 80, words: 100, hasUnreadInk: false).result)
        #expect(body.isBetter(than: head) && !head.isBetter(than: body))
    }
}
