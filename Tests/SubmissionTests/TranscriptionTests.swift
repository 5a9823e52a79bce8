// Transcriptions as people and programs save them.

import ClusterModel
import PageModel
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

    @Test func `FineReader XML gives words from its characters, without their variants`() throws {
        let characters: [String] = ["a", "b", " ", "<charRecVariants><v>x</v></charRecVariants>\nc"].enumerated().map {
            "<charParams l='\(10 * $0)' t='5' r='\(10 * $0 + 9)' b='20'>\($1)</charParams>"
        }
        let page = try layout(
            """
            <document xmlns="http://www.abbyy.com/FineReader_xml/FineReader10-schema-v1.xml">
            <page width="90" height="60"><block><text><par><line l="0" t="5" r="39" b="20"><formatting>
            <wordRecVariants><charParams>y</charParams></wordRecVariants>\(characters.joined())</formatting></line>
            <line l="0" t="30" r="30" b="50"><formatting>d e</formatting></line></par></text></block></page></document>
            """)
        #expect(page.lines.map(\.text) == ["ab c", "d e"] && [page.width, page.height] == [90, 60])
        #expect(page.words.map { [$0.box.left, $0.box.right] } == [[0, 19], [30, 39], [0, 10], [20, 30]])
        #expect(throws: SubmissionError.self) {
            try layout("<document><page><par><line>a</line></par></page></document>")
        }
    }

    private func layout(_ markup: String) throws -> Page {
        try #require(try Transcription(Array(markup.utf8), name: "a.xml").layouts.first)
    }

    @Test func `ALTO gives boxes in its own units, and a whole line is spread over its box`() throws {
        let page = try layout(
            """
            <alto><Description><MeasurementUnit>mm10</MeasurementUnit></Description><Page WIDTH="900.5" HEIGHT="500">
            <TextLine><String CONTENT="one" HPOS="10" VPOS="20" WIDTH="30" HEIGHT="40" WC="0.5"/></TextLine><TextLine/>
            <TextLine HPOS="0" VPOS="100" WIDTH="50" HEIGHT="10" BASELINE="0 108 50 109"><String CONTENT="ab cd"/>
            </TextLine></Page></alto>
            """)
        #expect([page.width, page.height, page.resolution] == [900, 500, 254])
        #expect(
            page.words.map { [$0.box.left, $0.box.right, $0.box.top] } == [
                [10, 40, 20], [0, 20, 100], [30, 50, 100],
            ])
        #expect(page.words.map(\.confidence) == [50, 100, 100] && page.lines.map(\.end.y) == [52, 109])
        #expect(try Transcription(Array("one".utf8), name: "a.txt").layouts.isEmpty)
    }

    @Test func `a table of Transkribus has its cells by row, and its text keeps the order of the file`() throws {
        let cells: [String] = [(0, 0, "a"), (1, 0, "c"), (0, 1, "b")].map {
            "<TableCell row='\($0)' col='\($1)'><TextLine><TextEquiv><Unicode>\($2)</Unicode></TextEquiv></TextLine></TableCell>"
        }
        let markup = "<PcGts><Page><TableRegion>\(cells.joined())</TableRegion></Page></PcGts>"
        #expect(try layout(markup).regions[0].rows.map { $0.map { $0?.lines[0].text } } == [["a", "b"], ["c", nil]])
        #expect(try Transcription(Array(markup.utf8), name: "a.xml").pages == ["a\nc\nb\n"])
    }

    @Test func `a word of PAGE takes in the box of its punctuation`() throws {
        func word(_ text: String, _ left: Int) -> String {
            "<Word><Coords points='\(left),0 \(left + 9),5'/><TextEquiv><Unicode>\(text)</Unicode></TextEquiv></Word>"
        }
        let page = try layout(
            """
            <PcGts><Page><TextRegion><TextLine>\(word("a", 0))\(word(",", 10))\(word("b", 30))
            <TextEquiv><Unicode>a, b</Unicode></TextEquiv></TextLine></TextRegion></Page></PcGts>
            """)
        #expect(page.words.map(\.text) == ["a,", "b"] && page.words.map(\.box.right) == [19, 39])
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
