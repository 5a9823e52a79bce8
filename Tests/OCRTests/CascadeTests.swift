import ClusterModel
import PageModel
import TestHarness
import Testing

@testable import OCR

@Suite("The cascade", .computes)
struct CascadeTests {
    @Test("turns a page whose legible text was found upside down, and no other")
    func turns() {
        let box = PageBox(left: 0, top: 0, right: 100, bottom: 10)
        var inverted = Line(words: [Word(text: "register", box: box, source: .tesseract)], level: box)
        inverted.quarterTurns = 2
        let head = Line(words: [Word(text: "12", box: box, source: .tesseract)], level: box)
        let region = Region(box: box, paragraphs: [Paragraph(lines: [head, inverted])])
        let page = Page(number: 1, width: 100, height: 100, resolution: 300, regions: [region])
        func turns(_ quality: Profile.Quality, rate: Float) -> Int {
            Cascade(Profile(quality: quality)).turns(after: page, ErrorEstimate(rate: rate, cause: .words))
        }
        #expect([turns(.auto, rate: 0.1), turns(.auto, rate: 0.9), turns(.plain, rate: 0.1)] == [2, 0, 0])
    }
}
