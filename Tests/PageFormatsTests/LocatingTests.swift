// How a text without boxes gets those of another reading.

import ClusterModel
import PageFormats
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct LocatingTests {
    private func located(_ text: String, on found: String) -> Page {
        var page = Page(text: text, source: .fallback("model"))
        page.locate(on: SamplePages.typed(found))
        return page
    }

    private func sides(_ page: Page) -> [[Int]] {
        page.words.map { [$0.box.left, $0.box.right, $0.box.top].map { Int($0.rounded()) } }
    }

    @Test func `corrected words take the boxes of the words that they replace, and the ends of their lines`() {
        let page = located("The harbour master wrote a letter", on: "The har bour master\nwrote a Ietter")
        #expect(page.lines.map(\.text) == ["The harbour master", "wrote a letter"])
        #expect(
            sides(page) == [[0, 30, 0], [40, 120, 0], [130, 190, 0], [0, 50, 30], [60, 70, 30], [80, 140, 30]])
    }

    @Test func `words that were read as one share its box`() {
        #expect(sides(located("end of the pier", on: "end of_the pier")) == sides(SamplePages.typed("end of the pier")))
    }

    @Test func `a line that was not found lies below the one before it`() {
        let page = located("first line\nmissed words\nlast line", on: "first line\nlast line")
        #expect(page.lines[1].box == PageBox(left: 0, top: 20, right: 800, bottom: 50))
        #expect(located("only ink", on: "").words.allSatisfy { $0.box.area > 0 })
    }

    @Test func `a text is not squeezed into the few boxes of noise`() {
        let page = located("Dear mother I have\nreached the camp today", on: "a ~")
        #expect(page.lines.map(\.box.width) == [800, 800])
        #expect(page.lines[0].box.bottom <= page.lines[1].box.top)
    }

    @Test(arguments: Tier.seeds(20, long: 1_000))
    func `no word is lost, added or moved`(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        func text() -> String {
            let pieces = ["a", "pier", "the", ".", " ", " ", " ", "\n", "\n\n", "\t"]
            return (0..<Int.random(in: 0...60, using: &random)).map { _ in pieces.randomElement(using: &random) ?? "" }
                .joined()
        }
        let own = text()
        #expect(
            located(own, on: text()).words.map(\.text) == own.split(whereSeparator: \.isWhitespace).map(String.init))
    }
}
