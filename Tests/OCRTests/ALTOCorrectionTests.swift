import TestHarness
import Testing

@testable import OCR

@Suite(.computes) struct ALTOCorrectionTests {
    private func word(_ content: String, left: Int = 0, confidence: String = "0.96") -> String {
        #"<String HPOS="\#(left)" VPOS="5" WIDTH="40" HEIGHT="9" WC="\#(confidence)" CONTENT="\#(content)"/>"#
    }

    @Test(arguments: [("0.7", "0.07"), ("0.70", "0.70"), ("0.100", "1.00")])
    func `a percentage becomes a fraction`(written: String, right: String) {
        #expect(ALTOCorrections.applied(to: word("a", confidence: written)) == word("a", confidence: right))
    }

    @Test func `a space in right-to-left text is the gap between its words`() {
        let page = word("א", left: 100) + #"<SP WIDTH="-90" VPOS="5" HPOS="140"/>"# + "\n" + word("ב", left: 50)
        #expect(ALTOCorrections.applied(to: page).contains(#"<SP WIDTH="10" VPOS="5" HPOS="90"/>"#))
    }

    @Test func `a word that is divided at the end of a line is named whole`() {
        func corrected(_ first: String, _ second: String) -> String {
            ALTOCorrections.applied(to: word(first) + "\n</TextLine>\n<TextLine>\n" + word(second))
        }
        let page = corrected("com-", "mittee")
        #expect(page.contains(#"CONTENT="com" SUBS_TYPE="HypPart1" SUBS_CONTENT="committee"/><HYP CONTENT="-"/>"#))
        #expect(page.contains(#"CONTENT="mittee" SUBS_TYPE="HypPart2" SUBS_CONTENT="committee"/>"#))
        #expect(!corrected("Anglo-", "Saxon").contains("SUBS_") && !corrected("1914-", "18").contains("SUBS_"))
    }

    @Test func `a word does not continue in the next cell of a table`() {
        let page = word("ex-") + "\n<TextBlock ID=\"p1_table_1_row_1_column_2\">\n" + word("officer")
        #expect(ALTOCorrections.applied(to: page) == page)
    }
}
