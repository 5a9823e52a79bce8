// The decisions about a PDF's own text, without a PDF or an engine. Tests/API/test_documents_composed.py has whole pages.

import ClusterModel
import PageLayout
import TestHarness
import Testing

@testable import OCR

/// A word of glyphs 20 pixels wide in a font of 40.
private func typeset(_ text: String, x: Double = 0, y: Double = 0, size: Double = 40, spaceAfter: Bool = true) throws
    -> TypesetWord
{
    let glyphs = text.unicodeScalars.enumerated().map { index, scalar in
        let left = x + Double(index) * size / 2
        return TypesetWord.Glyph(
            scalar: scalar, box: PageBox(left: left, top: y, right: left + size / 2, bottom: y + size))
    }
    return try #require(TypesetWord(glyphs, size: size, hasSpaceAfter: spaceAfter))
}

private func texts(_ words: [TypesetWord]) -> [String] { words.map { String(String.UnicodeScalarView($0.scalars)) } }

@Suite(.computes) struct TypesetWordTests {
    @Test func `pieces join at a change of font, but not at a footnote's number`() throws {
        let pieces = [
            try typeset("Har", spaceAfter: false), try typeset("bour", x: 60),
            try typeset("$500", x: 160, spaceAfter: false),
            try typeset("2", x: 240, y: -4, size: 24),
        ]
        #expect(texts(TypesetWord.assembled(pieces)) == ["Harbour", "$500", "2"])
    }

    @Test func `a shadow counts once, and other words in one place are marked`() throws {
        let words = TypesetWord.assembled([
            try typeset("Notice", spaceAfter: false), try typeset("Notice", x: 4, y: 4), try typeset("4870", y: 100),
            try typeset("6125", y: 100),
        ])
        #expect(texts(words) == ["Notice", "4870", "6125"])
        #expect(words.map(\.isOverlapped) == [false, true, true])
    }

    @Test func `spaced-out letters become words`() throws {
        let letters = try zip("NOTICEOF", [0, 30, 60, 90, 120, 150, 200, 230]).map { try typeset(String($0), x: $1) }
        #expect(texts(TypesetWord.assembled(letters)) == ["NOTICE", "OF"])
    }

    @Test func `stacked characters become columns from the right`() throws {
        let pieces = try zip("北港橋町", [(0, 0), (70, 0), (0, 40), (70, 40)]).map {
            try typeset(String($0), x: Double($1.0), y: Double($1.1))
        }
        #expect(texts(TypesetWord.assembled(pieces)) == ["港町", "北橋"])
    }

    @Test(arguments: [true, false]) func `lam and alef are a ligature only where their ink joins`(joins: Bool) throws {
        var word = try typeset("\u{644}\u{627}")
        word.orderLigatures { _ in joins }
        #expect(word.scalars == (joins ? ["\u{627}", "\u{644}"] : ["\u{644}", "\u{627}"]))
    }
}

@Suite(.computes) struct FontCheckTests {
    private static let shown = "the first payment of 4,870 pounds was approved by nine members on 16 March".split(
        separator: " "
    ).map(String.init)

    /// The trust in each word, where the glyph of a character claims `claim` of it and a perfect engine reads the samples.
    private func trusts(of shown: [String] = shown, claim: (Unicode.Scalar) -> Unicode.Scalar, confidence: Float = 95)
        throws
        -> [TypesetWord.Trust]
    {
        let words = try shown.enumerated().map { row, text in
            var word = try typeset(
                String(String.UnicodeScalarView(text.unicodeScalars.map(claim))), y: 100 * Double(row))
            word.noteInk { index, glyph in glyph.shape = Int(Array(text.unicodeScalars)[index].value) }
            return word
        }
        var check = FontCheck(words, sorter: GlyphSorter(languages: ["eng"]))
        while case let samples = check.nextSamples(), !samples.isEmpty {
            for sample in samples {
                let text = shown[Int(sample.box.top / 100)].dropFirst(Int(sample.box.left / 20)).prefix(
                    Int(sample.box.width / 20))
                check.take(FontCheck.Reading(text: String(text), confidence: confidence, isKnown: true), of: sample)
            }
        }
        return check.verdicts().words.map(\.trust)
    }

    @Test(arguments: 0..<60 as Range<UInt64>) func `exactly the words with a wrong character are refuted`(seed: UInt64)
        throws
    {
        var chance = SeededGenerator(seed: seed)
        let wrong = Set(
            Set(Self.shown.joined().unicodeScalars).sorted().filter(\.isAlphanumeric).shuffled(using: &chance).prefix(
                Int(seed % 3)))
        let found = try trusts { wrong.contains($0) ? "k" : $0 }
        #expect(found == Self.shown.map { $0.unicodeScalars.contains(where: wrong.contains) ? .refuted : .sound })
    }

    @Test func `a wrong digit is not trusted even if its reading has little confidence`() throws {
        let found = try trusts(claim: { $0 == "4" ? "9" : $0 }, confidence: 40)
        #expect(found == Self.shown.map { $0 == "4,870" ? .refuted : .sound })
    }

    @Test(arguments: [0x4E00, 0xE000] as [UInt32]) func `Latin glyphs that claim another script are refuted`(
        offset: UInt32
    ) throws {
        #expect(try trusts { Unicode.Scalar($0.value + offset) ?? $0 }.allSatisfy { $0 == .refuted })
    }

    @Test func `a script without a model is extracted`() throws {
        #expect(
            try trusts(of: ["Москва", "столица", "России"], claim: { $0 }, confidence: 30) == [.sound, .sound, .sound])
    }

    @Test func `a word without ink is hidden, and one that lacks some is left to recognition`() throws {
        var words = [try typeset("Fenwick"), try typeset("141,157", y: 100)]
        words[0].noteInk { _, glyph in glyph.hasCore = false }
        words[1].noteInk { index, glyph in (glyph.hasInk, glyph.hasCore) = (index < 4, index < 4) }
        var check = FontCheck(words, sorter: GlyphSorter(languages: ["eng"]))
        #expect(check.verdicts().words.map(\.trust) == [.hidden, .refuted])
    }

    @Test func `a ligature that claims too few letters differs`() {
        let matches = GlyphAlignment.matches(of: Array("fnal".unicodeScalars), in: Array("final".unicodeScalars))
        #expect(matches == [.different, .different, .equal, .equal])
    }
}

@Suite(.computes) struct WordOverlayTests {
    private func box(_ x: Double, _ text: String, y: Double = 0) -> PageBox {
        PageBox(left: x, top: y, right: x + 20 * Double(text.count), bottom: y + 40)
    }

    private func word(_ text: String, _ x: Double, y: Double = 0, _ trust: TypesetWord.Trust = .sound)
        -> WordOverlay.Word
    {
        WordOverlay.Word(
            placed: PositionedWord(text: text, box: box(x, text, y: y), isTypeset: true), trust: trust, phrase: Int(y))
    }

    private func overlaid(_ words: [WordOverlay.Word], on read: [(String, Double, Float)]) -> [String] {
        let line = PositionedLine(
            words: read.map { PositionedWord(text: $0, box: box($1, $0), confidence: $2) },
            box: PageBox(left: 0, top: 0, right: 900, bottom: 40), baseline: 31, height: 40)
        return WordOverlay(words, on: [line]).lines.map { $0.words.map(\.text).joined(separator: " ") }
    }

    @Test func `typeset words replace their readings, and outlined ones keep their position`() {
        let lines = overlaid(
            [word("Łódź", 0), word("liable", 200), word("footer", 0, y: 500)],
            on: [("todz", 0, 90), ("NOT", 110, 20), ("llable", 200, 90)])
        #expect(lines == ["Łódź NOT liable", "footer"])
    }

    @Test func `a reading with more letters than the typeset word stays`() {
        #expect(overlaid([word("nal", 40)], on: [("final", 0, 90)]) == ["final"])
    }

    @Test(arguments: [(90, "read"), (20, "text")] as [(Float, String)])
    func `an unconfirmed word yields only to a confident reading`(confidence: Float, kept: String) {
        #expect(overlaid([word("text", 0, .unconfirmed)], on: [("read", 0, confidence)]) == [kept])
    }

    @Test func `a reading stays only where the page has a mark that no typeset word explains`() {
        let read = [("e", 0.0), ("item", 100), ("logo", 300)].map {
            PositionedWord(text: $0, box: box($1, $0), confidence: 90)
        }
        let line = PositionedLine(words: read, box: box(0, String(repeating: "x", count: 30)), baseline: 31, height: 40)
        let overlay = WordOverlay([word("item", 100), word("Wkh", 500, .refuted)], on: [line], marks: [box(300, "l")])
        #expect(overlay.lines[0].words.map(\.text) == ["item", "logo"] && overlay.hasLoss)
    }

    @Test func `vowel marks follow their letters`() {
        for visual in ["\u{5E8}\u{5B5}\u{5D1}\u{5B0}", "\u{5B5}\u{5E8}\u{5B0}\u{5D1}"] {
            #expect(overlaid([word(visual, 0)], on: []) == ["\u{5D1}\u{5B0}\u{5E8}\u{5B5}"])
        }
    }

    @Test func `refuted and hidden words are never used`() {
        #expect(overlaid([word("Wkh", 0, .refuted), word("secret", 300, .hidden)], on: []) == [""])
    }

    /// Each glyph is written from left to right here, with letters in place of the script's.
    @Test(arguments: [
        ("12.5%-b hlo", "olh b-12.5%"), ("(gd ba)", "(ab dg)"), ("14/03/2021 gba", "abg 14/03/2021"),
        ("SIGNED BY gd ba FOR THE HARBOUR", "SIGNED BY ab dg FOR THE HARBOUR"),
        ("dgba PDF 17 dgba dgba", "abgd abgd PDF 17 abgd"),
    ])
    func `right-to-left text comes in reading order`(visual: String, logical: String) {
        func hebrew(_ text: String) -> String {
            String(
                String.UnicodeScalarView(
                    text.unicodeScalars.map { $0.properties.isLowercase ? Unicode.Scalar($0.value + 0x56F) ?? $0 : $0 })
            )
        }
        var x = 0.0
        let words = hebrew(visual).split(separator: " ").map { text in
            defer { x += 20 * Double(text.count + 1) }
            return word(String(text), x)
        }
        #expect(overlaid(words, on: []) == [hebrew(logical)])
    }
}
