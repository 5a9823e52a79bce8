// Transcriptions as people and programs save them.

import ClusterModel
import Submission
import TestHarness
import Testing

@Suite(.computes) struct TranscriptionTests {
    private static let text = "Müller\t1863\n"

    @Test func `text is read in the encodings of common editors`() throws {
        let wide: [UInt8] = Self.text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
        for bytes in [Array(Self.text.utf8), [0xEF, 0xBB, 0xBF] + Self.text.utf8, [0xFF, 0xFE] + wide, wide] {
            let read = try Transcription(bytes, name: "a.txt")
            #expect(read.pages == [Self.text] && !read.isGuessed)
        }
        let legacy = try Transcription(Self.text.unicodeScalars.map { UInt8($0.value) }, name: "a.txt")
        #expect(legacy.pages == [Self.text] && legacy.isGuessed)
    }

    @Test func `form feeds separate pages`() throws {
        #expect(try Transcription(Array("a\u{C}\u{C}b\u{C}".utf8), name: "a.txt").pages == ["a", "", "b"])
        #expect(try Transcription([], name: "a.txt").pages == [""])
    }

    @Test func `ALTO gives its lines, also from tables and with a prefix`() throws {
        let alto = """
            <?xml version="1.0"?><a:alto xmlns:a="urn:x"><a:Layout><a:Page><a:ComposedBlock TYPE="table"><a:TextBlock>
            <a:TextLine><a:String CONTENT="A&amp;B"/><a:SP/><a:String SUBS_CONTENT="into" CONTENT='in'/><a:HYP CONTENT="-"/>
            </a:TextLine><a:TextLine><a:String CONTENT="to"/></a:TextLine></a:TextBlock></a:ComposedBlock></a:Page>
            <a:Page/></a:Layout></a:alto>
            """
        #expect(try Transcription(Array(alto.utf8), name: "a.xml").pages == ["A&B in-\nto\n", ""])
    }

    @Test func `PAGE gives each line's main text once, in reading order`() throws {
        func text(_ text: String, _ index: Int = 0) -> String {
            "<TextEquiv index='\(index)'><Unicode>\(text)</Unicode></TextEquiv>"
        }
        let page = """
            <PcGts><Page><ReadingOrder><OrderedGroup><RegionRefIndexed index="1" regionRef="a"/>
            <RegionRefIndexed index="0" regionRef="b"/></OrderedGroup></ReadingOrder>
            <TextRegion id="c">\(text("four"))</TextRegion>
            <TextRegion id="a"><TextLine><Word>\(text("two"))</Word><Word>\(text("three"))</Word></TextLine></TextRegion>
            <TextRegion id="b"><TextLine><Word>\(text("x"))</Word>\(text("0ne", 1))\(text("one"))</TextLine>
            \(text("one"))</TextRegion></Page></PcGts>
            """
        #expect(try Transcription(Array(page.utf8), name: "a.xml").pages == ["one\ntwo three\nfour\n"])
    }

    @Test func `hOCR gives its lines, with or without words, whatever its head`() throws {
        let hocr = """
            <!DOCTYPE html><html><head><meta charset=utf-8><title>no</title></head><body><div class='ocr_page'>
            <span class='ocr_header'><span class='ocrx_word'><em>A</em>&amp;B</span><span class='ocrx_word'>c</span></span>
            <span class="ocr_line">d&nbsp;e
            f</span><br></div><div class='ocr_page'/></body></html>
            """
        #expect(try Transcription(Array(hocr.utf8), name: "a.hocr").pages == ["A&B c\nd e f\n", ""])
    }

    @Test(arguments: [
        ("a.xml", "<alto><Page>", "a.xml is not valid ALTO: it is truncated"),
        ("a.xml", "<TEI/>", "a.xml is not ALTO, PAGE XML or hOCR"),
        ("a.html", "<html><body>a</body></html>", "it has no ocr_page"), ("a.xml", "<alto/>", "it has no <Page>"),
        ("a.txt", "PK\u{3}\u{4}", "a.txt is not plain text"), ("a.txt", "{\\rtf1 x}", "a.txt is not plain text"),
    ])
    func `what is no transcription is refused with the reason`(name: String, content: String, reason: String) {
        let error = #expect(throws: SubmissionError.self) { try Transcription(Array(content.utf8), name: name) }
        #expect(error?.message.contains(reason) == true)
    }
}
