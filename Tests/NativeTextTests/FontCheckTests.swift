// One test decides for ligatures, digits and accented letters whether a font's codes disagree with its shapes.

import NativeText
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct FontCheckTests {
    private func checked(
        _ line: String, _ given: Canvas, _ model: ModelKnowledge, misread: (String) -> String = { $0 }
    ) -> (text: String, counts: PageText.Counts) {
        var canvas = given
        canvas.write(line)
        var text = canvas.text
        text.checkFonts(model: model) { strip, _ in canvas.read(strip, misread: misread) }
        return (text.shown.map(\.text).joined(), text.counts)
    }

    @Test(arguments: ["#", "f", "Þ", "\0", " "]) func `a ligature gets its letters whatever it claims`(claim: String) {
        let canvas = Canvas(claims: ["@": claim], ligatures: ["@": "fi"])
        let found = checked("the @rst @nal @gure of So@a", canvas, .model("the first final figure of"))
        #expect(found.text == "the first final figure of Sofia")
        #expect(found.counts.corrected == 4)
    }

    @Test func `swapped digits are corrected`() {
        let canvas = Canvas(claims: ["3": "8", "8": "3"])
        #expect(
            checked("born 1848 or 1837, aged 3", canvas, .model("born or aged")).text == "born 1848 or 1837, aged 3")
    }

    @Test func `accented letters of a wrong code page are corrected`() {
        let canvas = Canvas(claims: ["ř": "ø", "č": "è"])
        let model = ModelKnowledge.model("řeka tři čas večer", letters: "řčá")
        #expect(checked("řeka tři čas večer Dvořáček", canvas, model).text == "řeka tři čas večer Dvořáček")
    }

    @Test func `a font that is wrong throughout is read instead`() {
        let letters = "abcdefghijklmnopqrstuvwxyz"
        let canvas = Canvas(claims: Dictionary(uniqueKeysWithValues: zip(letters, letters.reversed().map(String.init))))
        let line = "the harbour trustees met on tuesday"
        #expect(checked(line, canvas, .model(line)).text == line)
    }

    @Test func `letters that the model lacks stay, although it reads words for them`() {
        let found = checked("Michał Paweł Müller ±3", Canvas(), .model("Michal Pawel Muller")) {
            $0.map { ["ł": "l", "ü": "u", "±": "+"][$0] ?? String($0) }.joined()
        }
        #expect(found.text == "Michał Paweł Müller ±3")
        #expect(found.counts.corrected == 0)
    }

    @Test func `only the glyphs that no dictionary word vouches for are read, with some context`() {
        var read: [String] = []
        _ = checked("harbour trustees 1848", Canvas(), .model("harbour trustees")) {
            read.append($0)
            return $0
        }
        #expect(read == ["trustees", "1848"])
    }

    @Test func `a reading stays with its word although its box runs over the next ones`() {
        var canvas = Canvas(claims: ["(": "\0", ")": "\0"])
        canvas.write("to the (anchor) now")
        var text = canvas.text
        text.checkFonts(model: .model("anchor")) { strip, _ in
            var words = canvas.read(strip) { $0 }
            words[0].box.right = Double(strip.width)
            return words
        }
        #expect(text.shown.map(\.text) == ["to the (anchor) now"])
    }

    @Test func `one misread word changes nothing`() {
        let line = "cot coat cost clerk"
        #expect(checked(line, Canvas(), .model("got")) { $0 == "cot" ? "got" : $0 }.text == line)
    }

    @Test func `a glyph with neither a character nor a reading is marked`() {
        let found = checked("ab@cd", Canvas(claims: ["@": "\0"]), .model("")) { _ in "" }
        #expect(found.text == "ab\u{FFFD}cd")
        #expect(found.counts.unmapped == 1)
    }
}
