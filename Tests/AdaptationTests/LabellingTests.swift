// Which words are trained on, and with what text.

import Adaptation
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct LabellingTests {
    private static let alphabet = Alphabet("abcdefghijklmnopqrstuvwxyzäü-'.東京都の天気は晴れです".map(String.init))

    /// Lines in a monospaced face. A word that ends in "?" has low confidence.
    private static func page(_ lines: String..., confidence: Float = 85) -> PageLines {
        PageLines(
            lines: lines.map { line in
                var left: Int = 10
                let words: [Word] = line.split(separator: " ").map { word in
                    defer { left += 10 * (word.count + 1) }
                    return Word(
                        text: String(word), confidence: word.last == "?" ? 30 : confidence,
                        columns: left..<left + 10 * word.count)
                }
                return ScannedLine(
                    words: words,
                    image: GreyImage(width: left, height: 40, samples: Array(repeating: 255, count: 40 * left)))
            })
    }

    private static func labelled(_ page: PageLines, _ text: String, isTrusted: Bool = true) -> LabelledPage {
        LabelledPage(page, text: text, isTrusted: isTrusted, alphabet: alphabet)
    }

    private static func texts(_ page: LabelledPage) -> [String] {
        page.runs.map { String($0.segments.map(\.text).joined().drop(while: \.isWhitespace)) }
    }

    @Test func `lines are found whatever the transcription's line breaks and order`() {
        let page = Self.page("tbe lantern onthe north pler", "fishing b oats in the harbouv")
        let truth: String = "fishing boats\nin the harbour the\r\nlantern on the north pier"
        #expect(
            Self.texts(Self.labelled(page, truth)) == ["the lantern on the north pier", "fishing boats in the harbour"])
        #expect(ReferenceText(truth).ordering(page.lines).hasPrefix("fishing"))
    }

    @Test func `a word that the transcription has joined is left out`() {
        let page = Self.labelled(
            Self.page("the boats in the har-", "bour were all counted"), "the boats in the harbour were all counted")
        #expect(Self.texts(page) == ["the boats in the", "were all counted"])
        #expect(page.omissions.map(\.reason) == [.differentWords, .differentWords])
    }

    @Test func `every line that is not used in full has a reason`() {
        let page = Self.labelled(
            Self.page("12", "quite another sentence", "the fare is f for each adult"), "12 the fare is £ for each adult"
        )
        #expect(Self.texts(page) == ["the fare is", "for each adult"])
        #expect(page.omissions.map(\.reason) == [.tooShort, .unmatched, .unknownCharacters])
        #expect(page.unknownCharacters == ["£"])
    }

    @Test func `without a transcription, only confident words are used`() {
        let page = LabelledPage(Self.page("the lantern om? the pier"), alphabet: Self.alphabet)
        #expect(Self.texts(page) == ["the lantern", "the pier"])
    }

    @Test func `a fallback engine does not overrule a certain word`() {
        let page = Self.page("die boote für den hafen", confidence: 96)
        #expect(
            Self.texts(Self.labelled(page, "die boote fur den hafen", isTrusted: false)) == ["die boote", "den hafen"])
    }

    @Test func `scripts without spaces, and from right to left, get their labels`() {
        #expect(Self.texts(Self.labelled(Self.page("東京 都 の 夫気 は 晴れ"), "です東京都の天気は晴れです")) == ["東京都の天気は晴れ"])
        #expect(Alphabet.visualOrder(of: "\u{5D0}\u{5D1} 12") == "12 \u{5D1}\u{5D0}")
    }

    @Test func `characters that the model lacks get their plain form, and no others`() {
        #expect(Self.alphabet.spelling(of: "ſchuͤtze  ﬁn’ \u{4D3}b⸗ a\u{AD}b\u{AD} é") == "schütze fin' äb- ab- é")
        #expect(Alphabet(["ſ", "s"]).spelling(of: "ſs") == "ſs")
    }

    @Test func `the page of ordinary print stresses the letters that training suppresses`() throws {
        let words: String = "the old mill by a quiet river had ten wheels and one roof "
        func count(reading: String) throws -> Int {
            let runs: [LabelledRun] = Self.labelled(Self.page(words + reading), words + "mast").runs
            return try #require(RehearsalPage(for: runs, alphabet: Self.alphabet)).text.count { $0 == "f" }
        }
        #expect(try count(reading: "maft") > 2 * count(reading: "mast"))
    }

    @Test func `some pages are held out, but neither the largest nor a nearly empty one`() {
        #expect(PageChoice.heldOut(sizes: [900, 100]) == [1])
        #expect(PageChoice.heldOut(sizes: [900, 800, 5, 1_000, 3]) == [1])
        #expect(PageChoice.heldOut(sizes: [30, 30, 30, 900, 1_000]).contains(3))
        for count in 2...60 {
            let chosen: [Int] = PageChoice.heldOut(sizes: (0..<count).map { $0 * $0 })
            #expect(Set(chosen).count == chosen.count && (1..<count).contains(chosen.count))
        }
    }

    @Test func `drafts are of legible pages that differ`() {
        let pages: [PageLines] = [95, 95, 60, 95, 20, 95].map { Self.page("the same words", confidence: $0) }
        #expect(PageChoice.varied(pages, count: 2) == [0, 2])
    }

    @Test func `a worker's answer whose pixels are missing is refused`() throws {
        #expect(PageLines(encoded: try Self.page("two words").encoded())?.text == "two words\n")
        let line = ScannedLine(words: [], image: GreyImage(width: 50, height: 50, samples: [0]))
        #expect(PageLines(encoded: try PageLines(lines: [line]).encoded()) == nil)
    }
}
