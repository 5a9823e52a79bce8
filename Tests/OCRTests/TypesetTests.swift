// The decisions about a PDF's own text, without a PDF or an engine. Tests/API/test_documents_composed.py has whole pages.

import CTesseract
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
    @Test(
        arguments: [
            ("13\u{AD}24", 3, "13-24"), ("\u{AD}450", 3, "-450"), ("310\u{AD}", 3, "310-"),
            ("har\u{AD}", 3, "har\u{AD}"),
            ("18\u{AD}0", 28, "18\u{FFFD}0"), ("\u{200B}450", 3, "\u{FFFD}450"),
            ("\u{647}\u{200C}", 28, "\u{647}\u{200C}"),
        ] as [(String, Double, String)])
    func `an invisible character with ink is a hyphen or unmapped`(text: String, height: Double, shown: String) throws {
        var word = try typeset(text)
        for blank in word.blanks {
            word.reveal(blank: blank, marks: [PageBox(left: 0, top: 0, right: 12, bottom: height)])
        }
        #expect(word.text == shown)
    }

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
        let digits = try zip("1,25073", [0, 24, 48, 72, 96, 136, 160]).map { try typeset(String($0), x: $1) }
        #expect(texts(TypesetWord.assembled(digits)) == ["1,250", "73"])
    }

    @Test func `letters in cells stay apart`() throws {
        let cells = try zip("BIWNIW", [24.0, 12, 36, 26, 12, 36]).enumerated().map { index, letter in
            let box = PageBox(left: 44 * Double(index), top: 0, right: 44 * Double(index) + letter.1, bottom: 40)
            let glyph = TypesetWord.Glyph(scalar: try #require(letter.0.unicodeScalars.first), box: box)
            return try #require(TypesetWord([glyph], size: 40))
        }
        #expect(TypesetWord.assembled(cells).count == cells.count)
    }

    @Test func `digits on different baselines are different numbers`() throws {
        let pieces = [try typeset("7", x: -12, y: -4, size: 24, spaceAfter: false), try typeset("1841")]
        #expect(texts(TypesetWord.assembled(pieces)) == ["7", "1841"])
    }

    @Test func `a raised letter before a word is apart, but one that is tucked into it is not`() throws {
        let note = [try typeset("e", x: -12, y: -4, size: 24, spaceAfter: false), try typeset("Estimated")]
        let logo = [try typeset("L", spaceAfter: false), try typeset("A", x: 8, size: 28)]
        #expect(texts(TypesetWord.assembled(note) + TypesetWord.assembled(logo)) == ["e", "Estimated", "LA"])
    }

    @Test func `a word below its equal is no shadow`() throws {
        #expect(TypesetWord.assembled([try typeset("ditto"), try typeset("ditto", y: 22)]).count == 2)
    }

    @Test func `a raised combining mark joins the letter on which it stands`() throws {
        let mark = TypesetWord.Glyph(scalar: "\u{301}", box: PageBox(left: 30, top: -5, right: 30, bottom: 35))
        let pieces = [try typeset("Lea", spaceAfter: false), try #require(TypesetWord([mark], size: 40))]
        #expect(texts(TypesetWord.assembled(pieces)) == ["Le\u{301}a"])
    }

    @Test func `a word loses the glyphs that are not seen, and keeps a visible sign at its end`() throws {
        var (clipped, covered) = (try typeset("141,157"), try typeset("Fenwick,"))
        clipped.noteInk { _, box in box.left < 60 }
        covered.noteInk { index, _ in index == 7 }
        #expect(texts(clipped.seenParts + covered.seenParts) == ["141", ","])
        covered.noteInk { _, _ in false }
        #expect(covered.seenParts.isEmpty)
    }

    @Test func `stacked characters become columns from the right`() throws {
        let pieces = try zip("北港橋町", [(0, 0), (70, 0), (0, 40), (70, 40)]).map {
            try typeset(String($0), x: Double($1.0), y: Double($1.1))
        }
        #expect(texts(TypesetWord.assembled(pieces)) == ["港町", "北橋"])
    }

    @Test func `the stacked cells of a table stay in their rows`() throws {
        let rows = [("山田", "男"), ("佐藤", "女"), ("鈴木", "男")]
        let pieces = try rows.enumerated().flatMap { index, row in
            [try typeset(row.0, y: 42 * Double(index)), try typeset(row.1, x: 300, y: 42 * Double(index))]
        }
        #expect(texts(TypesetWord.assembled(pieces)) == rows.flatMap { [$0, $1] })
    }
}

@Suite(.computes) struct FontCheckTests {
    private static let shown = "the first payment of 4,870 pounds was approved by nine members on 16 March".split(
        separator: " "
    ).map(String.init)

    /// The trust in each word, where the glyph of a character claims `claim` of it, and an engine makes `read` of each sample.
    private func trusts(
        of shown: [String] = shown, claim: (Unicode.Scalar) -> Unicode.Scalar = \.self, confidence: Float = 95,
        read: (String) -> String = \.self
    ) throws -> [TypesetWord.Trust] {
        let words = try shown.map { try typeset(String(String.UnicodeScalarView($0.unicodeScalars.map(claim)))) }
        var check = FontCheck(
            words, sorter: GlyphSorter(models: [NamedModel("eng", in: try #require(Samples.tessdata))]))
        while case let samples = check.nextSamples(), !samples.isEmpty {
            check.take(
                samples.map { FontCheck.Reading(text: read(shown[$0.word]), confidence: confidence, isKnown: true) })
        }
        return check.verdicts().words.map(\.trust)
    }

    @Test(arguments: "aefhinoprst".unicodeScalars) func `only the words with a wrong glyph are in doubt`(
        wrong: Unicode.Scalar
    ) throws {
        let found = try trusts { $0 == wrong ? "k" : $0 }
        #expect(found == Self.shown.map { $0.unicodeScalars.contains(wrong) ? .suspect : .sound })
    }

    @Test(arguments: shown) func `one misread word leaves its font sound`(misread: String) throws {
        let found = try trusts(read: { $0 == misread ? "k" + $0.dropFirst() : $0 })
        #expect(found.count { $0 != .sound } <= 1 && !found.contains(.refuted))
    }

    @Test(
        arguments: [
            "_nd": .suspect, "o_": .suspect, "di_erent": .suspect, "_45": .suspect, "0._": .suspect, "_Item": .flawed,
            "_": .flawed, "(_)": .flawed,
        ]
            as [String: TypesetWord.Trust])
    func `a glyph without a character in a font of its own puts its word in doubt`(
        text: String, trust: TypesetWord.Trust
    ) throws {
        let glyphs = try typeset(text).glyphs.map {
            $0.scalar == "_" ? TypesetWord.Glyph(scalar: "\u{1}", font: 1, box: $0.box) : $0
        }
        var check = FontCheck(
            [try #require(TypesetWord(glyphs))],
            sorter: GlyphSorter(models: [NamedModel("eng", in: try #require(Samples.tessdata))]))
        #expect(check.verdicts().words.map(\.trust) == [trust])
    }

    @Test(arguments: [("ni", "in"), ("tiwh", "with"), ("hte", "the")])
    func `swapped characters do not confirm each other`(text: String, reading: String) {
        let matches = GlyphAlignment.matches(of: Array(text.unicodeScalars), in: Array(reading.unicodeScalars))
        #expect(matches == zip(text, reading).map { $0 == $1 ? .equal : .different })
    }

    @Test func `readings of letters that the model lacks do not refute a font`() throws {
        let (names, read) = (["Şükrü", "Güçlü", "Sürücü"], ["$iikrii", "Giiclii", "Siiriicii"])
        var check = FontCheck(
            try names.map { try typeset($0) },
            sorter: GlyphSorter(models: [NamedModel("eng", in: try #require(Samples.tessdata))]))
        while case let samples = check.nextSamples(), !samples.isEmpty {
            check.take(samples.map { FontCheck.Reading(text: read[$0.word], confidence: 70, isKnown: false) })
        }
        #expect(check.verdicts().words.allSatisfy { [.sound, .flawed].contains($0.trust) })
    }

    @Test func `a word with a subscript is no sample`() throws {
        let glyphs = try typeset("A").glyphs + typeset("V", x: 20, y: 18, size: 28).glyphs
        var check = FontCheck(
            [try #require(TypesetWord(glyphs))],
            sorter: GlyphSorter(models: [NamedModel("eng", in: try #require(Samples.tessdata))]))
        #expect(check.nextSamples().isEmpty)
    }

    @Test func `wrong digits are in doubt even if their reading has little confidence`() throws {
        let found = try trusts(claim: { "4870".unicodeScalars.contains($0) ? "5" : $0 }, confidence: 40)
        #expect(found == Self.shown.map { $0 == "4,870" ? .suspect : .sound })
    }

    @Test(arguments: [3, 0x4E00, 0xE000] as [UInt32]) func `glyphs that all claim other characters are refuted`(
        offset: UInt32
    ) throws {
        #expect(try trusts { Unicode.Scalar($0.value + offset) ?? $0 }.allSatisfy { $0 == .refuted })
    }

    @Test func `a font that cannot be read is not refuted`() throws {
        #expect(try trusts(confidence: 30, read: { _ in "xq" }).allSatisfy { $0 == .suspect })
        #expect(try trusts(of: ["Москва", "столица", "России"], confidence: 30) == [.sound, .sound, .sound])
    }

    @Test func `a font of symbols is no alphabet in the wrong code page`() throws {
        #expect(try trusts(of: "←↑→↓∀∂∃∅∇∈、。「」".map(String.init)).allSatisfy { $0 == .sound })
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

    private func overlaid(
        _ words: [WordOverlay.Word], on read: [(String, Double, Float)], rest: WordOverlay.Rest = WordOverlay.Rest()
    ) -> [String] {
        let line = PositionedLine(
            words: read.map { PositionedWord(text: $0, box: box($1, $0), confidence: $2) },
            box: PageBox(left: 0, top: 0, right: 900, bottom: 40), baseline: 31, height: 40)
        return WordOverlay(words, on: [line], rest: rest).lines.map { $0.words.map(\.text).joined(separator: " ") }
    }

    @Test func `typeset words replace their readings, and outlined ones keep their position`() {
        let lines = overlaid(
            [word("Łódź", 0), word("liable", 200), word("footer", 0, y: 500)],
            on: [("todz", 0, 90), ("NOT", 110, 90), ("llable", 200, 90)])
        #expect(lines == ["Łódź NOT liable", "footer"])
    }

    @Test func `a reading with more letters stays only where a glyph has no character`() {
        let ligature = WordOverlay.Rest(marks: [], glyphs: [box(0, "fi")])
        #expect(overlaid([word("nal", 40)], on: [("final", 0, 90)], rest: ligature) == ["final"])
        let tick = WordOverlay.Rest(marks: [box(100, "4")], glyphs: [])
        #expect(overlaid([word("0.300", 0)], on: [("0.3004", 0, 90)], rest: tick) == ["0.300"])
        #expect(overlaid([word("Not", 25)], on: [("ON", 0, 96)]) == ["Not"])
    }

    @Test func `boxes and rules are no words, but an uncertain name among confident words is`() {
        let read: [(String, Double, Float)] = [
            ("O", 0, 95), ("|", 100, 95), ("PY", 200, 60), ("signed", 400, 95), ("Kjar", 540, 30), ("today", 640, 95),
        ]
        #expect(overlaid([], on: read) == ["signed Kjar today"])
    }

    @Test(arguments: [(55, "Kjar olde"), (25, "")] as [(Float, String)])
    func `a scan keeps uncertain readings, unless it is illegible`(confidence: Float, kept: String) {
        let read = [("Kjar", 0.0, confidence), ("olde", 100, confidence)]
        #expect(overlaid([], on: read, rest: WordOverlay.Rest(imageShare: 1)) == [kept])
    }

    @Test(arguments: [(90, "read"), (20, "text")] as [(Float, String)])
    func `a suspect word yields only to a confident reading`(confidence: Float, kept: String) {
        #expect(overlaid([word("text", 0, .suspect)], on: [("read", 0, confidence)]) == [kept])
    }

    @Test(arguments: [("Ķēniņš", "Kénins"), ("żółć", "zott")])
    func `a reading that only lacks letters replaces no word`(text: String, reading: String) {
        #expect(overlaid([word(text, 0, .suspect)], on: [(reading, 0, 90)]) == [text])
    }

    @Test(arguments: [("cost", "Crc cost"), ("east", "Cre east")])
    func `a character that another suspect word confirms is not replaced`(other: String, kept: String) {
        let words = [word("Crc", 0, .suspect), word("cost", 100, .suspect)]
        #expect(overlaid(words, on: [("Cre", 0, 90), (other, 100, 90)]) == [kept])
    }

    @Test(arguments: [(0, ["INTE"]), (4, ["INTE"]), (40, [])] as [(Int, [String])])
    func `a reading is dropped if unread letters continue it, but not for a rule`(unread: Int, kept: [String]) {
        let read = PositionedWord(text: "INTE", box: box(100, "INTE"), confidence: 96)
        let lines = WordFragments.resolved(in: [PositionedLine(words: [read], box: read.box)]) { area in
            (Int(area.left)..<Int(area.right)).map { x in
                (0..<40).map { (100 - unread..<180).contains(x) && x % 20 > 3 && $0 < 15 ? 0 : 255 }
            }
        }
        #expect(AddedWords.plausible(among: lines.map(\.words)).joined().map(\.text) == kept)
    }

    @Test(arguments: [(116, ["Council"]), (130, ["Counci", "il"])] as [(Double, [String])])
    func `readings that share a letter are one word`(x: Double, expected: [String]) {
        let words = [("Counci", 0), ("il", x)].map { PositionedWord(text: $0, box: box($1, $0)) }
        let lines = [PositionedLine(words: words, box: box(0, "Counci il"))]
        #expect(WordFragments.resolved(in: lines) { _ in [] }.flatMap(\.words).map(\.text) == expected)
    }

    private func layer(of words: [PositionedWord]) throws -> String {
        let page = try DecodedPage(image: try #require(ocr_image_grey(200, 100, 300)), orientation: .upright)
        let job = PageJob(
            number: 1, language: "eng", directory: "", profile: Profile(outputs: [.pdf]), limits: RecognitionLimits(),
            deadline: ProcessorClock.now)
        let reading = PageReading()
        var request = ocr_request(page, number: 1, profile: job.profile)
        ocr_engine_analyse(nil, page.image, &request, &reading.page)
        let line = PositionedLine(words: words, box: words[0].box.union(words[1].box), beginsBlock: true)
        try reading.replace([line], of: page, job, judgesInk: false, isLayerOnly: true)
        return String(cString: try #require(reading.page.layer))
    }

    @Test func `a text layer has a space that pdftotext sees between overlapping words`() throws {
        let layer = try layer(of: [("made", 0), ("of", 70)].map { PositionedWord(text: $0, box: box($1, $0)) })
        let space = try #require(layer.firstMatch(of: /(\S+) Tz<0020>/))
        // In percent of half the font's size, of which pdftotext -raw needs 0.15.
        #expect(try #require(Double(space.1)) > 30)
    }

    @Test func `a text layer squeezes neither of two words that stand one above the other`() throws {
        let layer = try layer(of: [("made", 50), ("paid", 0)].map { PositionedWord(text: $0, box: box(0, $0, y: $1)) })
        let scales = layer.matches(of: /(\S+) Tz<[0-9A-F]{16}>/).map { Double($0.1) }
        #expect(scales.count == 2 && scales[0] == scales[1])
    }

    @Test func `a suspect word does not yield to the reading of a small part`() {
        #expect(overlaid([word("88889999", 0, .suspect)], on: [("=", 40, 96)]) == ["88889999"])
    }

    @Test func `a steep line takes no level words`() {
        let line = PositionedLine(words: [], box: box(0, "Make"), baseline: -9, slope: 1, height: 40)
        #expect(WordOverlay([word("Make", 0)], on: [line]).lines.map(\.words.count) == [0, 1])
    }

    @Test func `a short reading that is left out is counted`() {
        let line = PositionedLine(
            words: [PositionedWord(text: "4", box: box(0, "4"), confidence: 70)], box: box(0, "4"))
        #expect(WordOverlay([], on: [], pictures: [line]).omitted.map(\.text) == ["4"])
    }

    @Test func `the box of a missing glyph is not read as letters`() {
        #expect(overlaid([word("。」", 0, .suspect)], on: [("oo", 0, 90)]) == ["。」"])
        #expect(overlaid([word("kk", 0, .suspect)], on: [("II", 0, 90)]) == ["II"])
    }

    @Test func `a reading stays only where the page has a mark that no typeset word explains`() {
        let read = [("e", 0.0), ("item", 100), ("logo", 300)].map {
            PositionedWord(text: $0, box: box($1, $0), confidence: 90)
        }
        let line = PositionedLine(words: read, box: box(0, String(repeating: "x", count: 30)), baseline: 31, height: 40)
        let overlay = WordOverlay(
            [word("item", 100), word("Wkh", 500, .refuted)], on: [line],
            rest: WordOverlay.Rest(marks: [box(300, "logo")], glyphs: []))
        #expect(overlay.lines[0].words.map(\.text) == ["item", "logo"])
        let entries = [word("item", 100), word("Wkh", 500, .refuted)].map {
            TextAudit.Entry(word: $0, source: .visible)
        }
        #expect(TextAudit(entries, against: overlay.lines).missing.map(\.word.placed.text) == ["Wkh"])
    }

    @Test(
        arguments: [
            ("Bill", true, "Bil", 90, "Bill"), ("Bill", false, "Bil", 90, "Bil"), ("tbe", true, "the", 50, "the"),
            ("I", true, "|", 97, "I"), ("1250", true, "1350", 90, "1350"), ("1250", false, "1350", 40, "1350"),
            ("Bill", true, "ooze", 10, "Bill"), ("Bill", false, "ooze", 10, "ooze"), ("B~ll", true, "Bil", 10, "Bil"),
            ("Bill", true, "Bille", 90, "Bille"), ("05", true, "+0.5%", 85, "+0.5%"), ("±3", true, "+3", 94, "±3"),
            ("±3", false, "+3", 94, "+3"), ("Jörg", true, "Jérg", 70, "Jörg"), ("Jérg", true, "Jörg", 70, "Jörg"),
            ("Łódź", true, "t6dz", 70, "Łódź"), ("Müller", true, "Miiller", 96, "Müller"),
            ("à", true, "4", 88, "à"), ("tbe-", true, "the-", 80, "tbe-"), ("1250", true, "1350", 80, "1250"),
            ("the", false, "he", 70, "the"),
        ] as [(String, Bool, String, Float, String)])
    func `a layer's word replaces a worse reading where the scan shows it`(
        own: String, isShown: Bool, read: String, confidence: Float, expected: String
    ) {
        let others = (1...8).map { word("leaf", 100 * Double($0)) }
        let readings =
            [PositionedWord(text: read, box: box(0, own), confidence: confidence)]
            + others.map { PositionedWord(text: "leaf", box: $0.placed.box) }
        let line = PositionedLine(words: readings, box: box(0, own).union(box(800, "leaf")), baseline: 31, height: 40)
        let entries = ([word(own, 0)] + others).map { TextAudit.Entry(word: $0, source: .layer, isShown: isShown) }
        let merge = LayerMerge(entries, into: [line], isReadable: { $0.isASCII || $0 == "é" }) {
            ["Bill", "the", "I"].contains($0)
        }
        #expect(merge.lines.flatMap(\.words).map(\.text) == [expected] + others.map(\.placed.text))
    }

    @Test(arguments: [("8", 1, false, false), ("8", 1, true, true), ("15", 2, true, false), ("15", 3, false, true)])
    func `a digit in a texture is refuted, as is a number that lacks a mark`(
        text: String, markCount: Int, hasTexture: Bool, isRefuted: Bool
    ) {
        let read = PositionedWord(text: text, box: box(100, text, y: 100), confidence: 96)
        func isInk(_ x: Int, _ y: Int) -> Bool {
            guard (100..<140).contains(y) else { return hasTexture && (x + y) % 3 == 0 }
            return (100..<(100 + 10 * markCount)).contains(x) && x % 10 < 5
        }
        let around = WordBackground(of: read.box) { area in
            (Int(area.left)..<Int(area.right)).map { x in
                (Int(area.top)..<Int(area.bottom)).map { isInk(x, $0) ? 0 : 255 }
            }
        }
        #expect(AddedWords.refuted(among: [[read]]) { _ in around }.isEmpty != isRefuted)
    }

    @Test(arguments: [("34", 1, 130, true), ("34", 2, 130, false), ("34", 2, 115, false), ("134", 2, 130, true)])
    func `a number is refuted if a rule was read as a digit, but not if one only touches it`(
        text: String, digitCount: Int, rule: Int, isRefuted: Bool
    ) {
        let read = PositionedWord(text: text, box: box(100, text, y: 100), confidence: 96)
        let around = WordBackground(of: read.box) { area in
            (Int(area.left)..<Int(area.right)).map { x in
                let isDigit = (100..<(100 + 10 * digitCount)).contains(x) && x % 10 < 5
                return (Int(area.top)..<Int(area.bottom)).map {
                    x == rule || isDigit && (100..<140).contains($0) ? 0 : 255
                }
            }
        }
        #expect(AddedWords.refuted(among: [[read]]) { _ in around }.isEmpty != isRefuted)
    }

    @Test(arguments: [(["&"], ["&"]), (["@", "xX", "@"], [])])
    func `an uncertain sign stays between two words, but not beside a drawing`(inner: [String], kept: [String]) {
        var left = 0.0
        let line = (["NORTHERN"] + inner + ["UNIVERSITY"]).map { text in
            let confidence: Float = text.count > 2 ? 95 : text.count == 1 ? 87 : 20
            defer { left = box(left, text).right + 10 }
            return PositionedWord(text: text, box: box(left, text), confidence: confidence)
        }
        #expect(AddedWords.plausible(among: [line]).joined().map(\.text) == ["NORTHERN"] + kept + ["UNIVERSITY"])
    }

    @Test func `two columns of prose need no layout analysis, but a list with labels does`() {
        func line(_ x: Double, _ y: Double, count: Int) -> [WordOverlay.Word] {
            (0..<count).map {
                var own = word("leaf", x + 100 * Double($0), y: y)
                own.phrase = Int(x + y)
                return own
            }
        }
        let left = line(0, 0, count: 6) + line(0, 50, count: 2)
        let right = line(1_000, 0, count: 6) + line(1_000, 50, count: 6)
        #expect(ProseLayout.ordered(left + right)?.map(\.placed.box) == (left + right).map(\.placed.box))
        #expect(ProseLayout.ordered(right + left)?.map(\.placed.box) == (left + right).map(\.placed.box))
        #expect(ProseLayout.ordered(left + right + line(0, 900, count: 1)) == nil)
        #expect(ProseLayout.ordered(line(0, 0, count: 1) + line(0, 50, count: 1) + right) == nil)
    }

    @Test func `rows that layout analysis takes for one line stay apart`() {
        var words = [word("Adam", 0), word("1841", 100), word("Bert", 0, y: 50), word("1842", 100, y: 50)]
        (words[2].phrase, words[3].phrase) = (1, 1)
        let tall = PositionedLine(
            words: [], box: words[0].placed.box.union(words[3].placed.box), baseline: 56, height: 90)
        #expect(WordOverlay(words, on: [tall]).lines.flatMap(\.words).map(\.text) == words.map(\.placed.text))
    }

    @Test(arguments: 1...6) func `a line stays whole wherever layout analysis cuts it, except at a gutter`(cut: Int) {
        let texts = ["Lorem", "ipsum", "dolor", "magna", "velit", "culpa", "irure"]
        for (gap, expected) in [(10.0, [texts]), (36, [Array(texts[..<cut]), Array(texts[cut...])])] {
            let words = texts.enumerated().map { word($1, 110 * Double($0) + ($0 < cut ? 0 : gap - 10)) }
            let halves = [words[..<cut], words[cut...]].map { half in
                PositionedLine(
                    words: [], box: half.map(\.placed.box).reduce(half[half.startIndex].placed.box) { $0.union($1) },
                    baseline: 31, height: 40)
            }
            let lines = WordOverlay(words, on: halves).lines.map { $0.words.map(\.text) }
            #expect(lines.filter { !$0.isEmpty } == expected)
        }
    }

    @Test func `a gap as narrow as a space is a gutter if it runs down several lines`() {
        let words = [0.0, 50, 100].flatMap { [word("left", 0, y: $0), word("right", 90, y: $0)] }
        let lines = words.map {
            PositionedLine(words: [], box: $0.placed.box, baseline: $0.placed.box.top + 31, height: 40)
        }
        #expect(WordOverlay(words, on: lines).lines.map(\.words.count) == words.map { _ in 1 })
    }

    @Test(arguments: [
        ("aker", ["Baker"]), ("AKER", ["BAKER"]), ("Baker", ["B", "Baker"]),
    ])
    func `a large letter begins a word, unless that has its capital`(next: String, expected: [String]) {
        var initial = word("B", 0)
        initial.placed.box.bottom = 90
        let lines = WordOverlay([initial, word(next, 30), word("died", 30, y: 50)], on: []).lines
        #expect(lines.flatMap(\.words).map(\.text) == expected + ["died"])
    }

    @Test(arguments: [("exit", "E eels"), ("swim", "Eeels")])
    func `a large letter is an index letter if all lines beside it begin with it`(below: String, expected: String) {
        var initial = word("E", 0)
        initial.placed.box.bottom = 90
        let lines = WordOverlay([initial, word("eels", 30), word(below, 30, y: 50)], on: []).lines
        #expect(lines[0].words.map(\.text).joined(separator: " ") == expected)
    }

    @Test func `a word beside a glyph that has neither a character nor a reading is in doubt`() {
        let line = PositionedLine(
            words: [PositionedWord(text: "IRect", box: box(0, "IRect"), confidence: 40)], box: box(0, "IRect and more"),
            baseline: 31, height: 40)
        let rest = WordOverlay.Rest(marks: [], glyphs: [PageBox(left: 62, top: 12, right: 78, bottom: 31)])
        let words = [word("IRe", 0), word("t", 80), word("and", 120)]
        #expect(WordOverlay(words, on: [line], rest: rest).lines[0].words.map(\.confidence) == [50, 50, 100])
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
        ("12.5%-b hlo", "olh b-12.5%"), ("(gd ba)", "(ab dg)"), ("-0.4 gba", "abg -0.4"),
        ("14/03/2021 gba", "abg 14/03/2021"),
        ("SIGNED BY gd ba FOR THE HARBOUR", "SIGNED BY ab dg FOR THE HARBOUR"),
        ("dgba PDF 17 dgba dgba", "abgd abgd PDF 17 abgd"),
        ("dgba ,PDF 17 dgba", "abgd PDF 17, abgd"), ("dgba \"PDF 17\" dgba", "abgd \"PDF 17\" abgd"),
        ("dgba )PDF 17( dgba", "abgd (PDF 17) abgd"), ("dgba PDF (X86) dgba", "abgd PDF (X86) abgd"),
        ("dgba 12 MAY 2024 dgba", "abgd 12 MAY 2024 abgd"), (".1 250 000 dgba", "abgd 1 250 000."),
        ("dgba ,-$3.50 dgba", "abgd -$3.50, abgd"), ("dgba 15 ,12 dgba", "abgd 12, 15 abgd"),
        ("dgba dgba PDF .3", "3. PDF abgd abgd"), ("dgba -3", "3- abgd"), ("(a)3 dgba", "abgd 3(a)"),
        ("dgba 650 1948 dgba", "abgd 1948 650 abgd"), ("87 95 100 dgba", "abgd 100 95 87"),
        ("+972 3 555 1234 dgba", "abgd +972 3 555 1234"), ("1234 555 3 972+ dgba", "abgd +972 3 555 1234"),
        ("dgba -2-5", "2-5- abgd"), ("03 555 1234 dgba", "abgd 03 555 1234"), ("4.5%-3.5% dgba", "abgd 3.5%-4.5%"),
        ("SIGNED BY 12 ,gd ba MAY FOR THE HARBOUR", "SIGNED BY ab dg, 12 MAY FOR THE HARBOUR"),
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
