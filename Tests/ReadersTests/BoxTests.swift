// The boxes that a fallback engine's program sends.

import ClusterModel
import PageFormats
import PageModel
@testable import Readers
import TestHarness
import Testing

@Suite(.computes) struct BoxTests {
    /// The words of a page of 200 by 100 pixels on which Tesseract found none, after an answer with these fields.
    private func words(_ fields: String) throws -> [Word] {
        var stored = StoredPage(Page(number: 3, width: 200, height: 100, resolution: 300))
        var page = PageResult(
            text: "", confidence: 70, wordCount: 0, width: 200, height: 100, dpi: 300, rotationDegrees: 0, isBlank: true
        )
        page.model = stored.encode(text: "") ?? []
        let answer = #"{"id":1,"ok":true,"text":"ab cd",\#(fields)}"#
        try ReaderProtocol.reading(Array(answer.utf8), number: 1).replaceText(of: &page, engine: "e")
        let replaced = try #require(page.stored?.page)
        #expect(replaced.number == 3 && replaced.text == "ab cd\n" && page.text == "ab cd\n")
        #expect(replaced.words.allSatisfy { $0.source == .fallback("e") })
        return replaced.words
    }

    private func sides(_ words: [Word]) -> [[Double]] {
        words.map { [$0.box.left, $0.box.top, $0.box.right, $0.box.bottom] }
    }

    @Test func `words keep their boxes and scores`() throws {
        let own = #"[{"text":"ab","score":0.5,"box":[1,2,11,12]},{"text":"cd","score":0.25,"box":[30,2,40,12]}]"#
        let lines = #""lines":[{"text":"ab cd","box":[1,2,40,12],"words":\#(own)}]"#
        #expect(sides(try words(lines)) == [[1, 2, 11, 12], [30, 2, 40, 12]])
        #expect(try words(lines).map(\.confidence) == [50, 25])
        #expect(sides(try words(lines + #","width":100,"height":50"#)) == [[2, 4, 22, 24], [60, 4, 80, 24]])
        // The text runs down the right edge of the image.
        #expect(
            sides(try words(lines + #","width":100,"height":200,"turned":90"#)) == [
                [188, 1, 198, 11], [188, 30, 198, 40],
            ])
    }

    @Test func `the words of a line share its box`() throws {
        #expect(
            sides(try words(#""lines":[{"text":"ab cd","box":[0,5,50,15]}]"#)) == [[0, 5, 20, 15], [30, 5, 50, 15]])
    }

    @Test(arguments: ["[[0,0],[9,9]]", "[9,9,0,0]", "[1]", "[-1e300,-1e300,1e300,1e300]", "null"])
    func `a malformed box costs no text`(box: String) throws {
        #expect(try words(#""lines":[{"text":"ab cd","box":\#(box)}]"#).count == 2)
    }
}
