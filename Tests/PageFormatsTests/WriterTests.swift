// What the writers add to Tesseract's forms. Tests/API/test_documents_formats.py compares them with Tesseract itself.

import PageFormats
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct WriterTests {
    private func written(_ page: Page, as format: PageFormat = .alto) -> String {
        String(decoding: format.written(StoredPage(page)), as: UTF8.self)
    }

    @Test(arguments: [(7.9, "0.07"), (70, "0.70"), (100, "1.00")] as [(Float, String)])
    func `a percentage becomes a fraction in ALTO`(confidence: Float, fraction: String) {
        #expect(written(SamplePages.typed("a", confidence: confidence)).contains("WC=\"\(fraction)\""))
    }

    @Test func `a space in right-to-left text is the gap between its words`() {
        let page = written(SamplePages.typed("אבג דה"))
        #expect(page.contains(#"CONTENT="אבג"/><SP WIDTH="10" VPOS="0" HPOS="20"/>"#))
    }

    @Test func `a word that is divided at the end of a line is named whole`() {
        let page = written(SamplePages.typed("com-\nmittee"))
        #expect(page.contains(#"CONTENT="com" SUBS_TYPE="HypPart1" SUBS_CONTENT="committee"/><HYP CONTENT="-"/>"#))
        #expect(page.contains(#"CONTENT="mittee" SUBS_TYPE="HypPart2" SUBS_CONTENT="committee"/>"#))
        for text in ["Anglo-\nSaxon", "1914-\n18", "ex-\tofficer"] {
            #expect(!written(SamplePages.typed(text)).contains("SUBS_"))
        }
    }

    @Test func `a table keeps its empty cells in the text and in hOCR`() {
        let text = "Dues\n\nCoal\t\t7\n\tgrain\t9\n\nEnd of list\n"
        let page = SamplePages.typed(text)
        #expect(page.text == text)
        #expect(written(page, as: .hocr).ranges(of: "<td></td>").count == 2)
        #expect(written(page, as: .words).contains(#""table":1,"row":2,"column":3,"line":3,"block":2}"#))
    }

    @Test func `the text layer omits the words that the PDF has already`() {
        var page = SamplePages.typed("A B")
        page.changeLines { $0.words[0].isInPDF = true }
        let layer = written(page, as: .pdfLayer)
        #expect(layer.contains("<0042>") && !layer.contains("<0041>"))
    }
}
