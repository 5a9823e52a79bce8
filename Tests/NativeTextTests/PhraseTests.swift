// From glyphs to words and phrases.

import CPoppler
import NativeText
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct PhraseTests {
    @Test func `gaps divide words, and wide ones phrases`() {
        var canvas = Canvas()
        canvas.write("pier dues_now____paid")
        #expect(canvas.lines == ["pier dues now", "paid"])
    }

    @Test func `a shadow counts once, and a doubled letter twice`() {
        var canvas = Canvas()
        canvas.write("toll bill", x: 106, y: 106)
        canvas.write("toll bill")
        #expect(canvas.lines == ["toll bill"])
    }

    @Test func `a retyped digit takes the position of the covered one`() {
        var canvas = Canvas()
        canvas.write("paid 1250 net")
        canvas.fill(220, 60, 240, 110, colour: 0xFF_FFFF)
        canvas.write("7", x: 220)
        #expect(canvas.lines == ["paid 1750 net"])
        #expect(canvas.text.counts.concealed == 1)
    }

    @Test(arguments: [0.0, 0.25]) func `spaced-out letters are words`(spacing: Double) {
        var canvas = Canvas()
        canvas.write("HARBOUR DUES", step: 0.75) { $0.spacing = spacing }
        #expect(canvas.lines == ["HARBOUR DUES"])
    }

    @Test func `letters in cells stay apart`() {
        var canvas = Canvas()
        canvas.write("WMSYBFW", step: 1.3) { $0.spacing = 0.8 }
        #expect(canvas.lines == ["W M S Y B F W"])
    }

    @Test func `a raised digit is no part of a number`() {
        var canvas = Canvas()
        canvas.write("$500")
        canvas.write("2", x: 180, y: 85, size: 26)
        #expect(canvas.lines == ["$500 2"])
    }

    @Test(arguments: [("income", "income 2"), ("km", "km2")])
    func `a raised digit is no part of a word, but of a unit`(word: String, expected: String) {
        var canvas = Canvas()
        canvas.write(word)
        canvas.write("2", x: 100 + 20 * Double(word.count), y: 85, size: 26)
        #expect(canvas.lines == [expected])
    }

    @Test func `the smaller of two sizes decides what a space is`() {
        var canvas = Canvas()
        canvas.write("1", size: 60)
        canvas.write("Table", x: 136, size: 30)
        #expect(canvas.lines == ["1 Table"])
    }

    @Test func `a short word is spaced out where the spaces are drawn`() {
        var canvas = Canvas()
        canvas.write("Page", step: 0.75)
        canvas.write(" 2", x: 220)
        #expect(canvas.lines == ["Page 2"])
    }

    @Test func `a gap that is little wider than all others divides nothing`() {
        var canvas = Canvas()
        canvas.write("GetT", step: 0.55)
        canvas.write("hread", x: 192, step: 0.55)
        #expect(canvas.lines == ["GetThread"])
    }

    @Test func `a line of a drawing that ends in a word does not divide it`() {
        var canvas = Canvas()
        canvas.write("Processes")
        canvas.fill(260, 88, 500, 90)
        #expect(canvas.lines == ["Processes"])
    }

    @Test func `an accent joins the letter on which it stands`() {
        var canvas = Canvas()
        canvas.write("Mart´")
        canvas.write("ın", x: 180)
        #expect(canvas.lines == ["Martín"])
    }

    @Test(arguments: [0.0, 1]) func `a font without widths is measured by its ink`(advance: Double) {
        var canvas = Canvas(advance: advance)
        canvas.write("the_harbour_met")
        #expect(canvas.lines == ["the harbour met"])
    }

    @Test func `a word ends with the line that strikes it through`() {
        var canvas = Canvas()
        canvas.write("shallmay")
        canvas.fill(100, 88, 200, 90)
        #expect(canvas.lines == ["shall may"])
    }

    @Test(arguments: [false, true]) func `right-to-left text is in logical order however it is drawn`(leftward: Bool) {
        var canvas = Canvas()
        let visual = "והד 12.5 גבא"
        canvas.write(leftward ? String(visual.reversed()) : visual, x: 600, step: leftward ? -0.5 : 0.5)
        #expect(canvas.lines == ["אבג 12.5 דהו"])
    }

    @Test(arguments: ["והד (גבא)", "והד )גבא("]) func `a right-to-left word stays within its brackets`(visual: String) {
        var canvas = Canvas()
        canvas.write(visual)
        #expect(canvas.lines == ["(אבג) דהו"])
    }

    @Test func `stacked East Asian glyphs are one vertical line`() {
        var canvas = Canvas(advance: 1)
        for (index, character) in "委員会".enumerated() { canvas.write(String(character), y: 100 + 40 * Double(index)) }
        #expect(canvas.lines == ["委員会"])
        #expect(canvas.text.shown.map(\.isVerticalScript) == [true])
    }

    @Test func `an actual text names an unmapped glyph, but does not replace plain ones`() {
        var canvas = Canvas(claims: ["#": "\0"])
        canvas.write("#", actualText: "fi")
        canvas.write("rst ", x: 120)
        canvas.write("XXXX", x: 200, actualText: "name")
        #expect(canvas.lines == ["first XXXX"])
    }
}
