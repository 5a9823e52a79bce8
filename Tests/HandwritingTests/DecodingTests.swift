// What the language model may change in the recogniser's reading, and what it must keep.

import Handwriting
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct DecodingTests {
    private func desk(_ text: String, _ confusions: [Character: [Character: Float]]) -> Desk {
        var desk = Desk()
        desk.confusions = confusions
        desk.write(text, y: 100)
        return desk
    }

    @Test func `a listed word beats a likelier spelling, which stays as its alternative`() throws {
        let word = try #require(desk("Sm#th was born", ["#": ["y": 0.55, "i": 0.45]]).read().page.words.first)
        #expect(word.text == "Smith" && word.source == .handwriting)
        #expect(word.alternatives.map(\.text) == ["Smyth"])
    }

    @Test func `a user's name beats a listed word`() {
        var desk = desk("Sm#th was born", ["#": ["y": 0.7, "i": 0.3]])
        desk.words = String(repeating: "the\n", count: 500) + desk.words
        #expect(desk.lines == ["Smith was born"])
        desk.names = "Smyth\n"
        #expect(desk.lines == ["Smyth was born"])
    }

    @Test func `the word before decides between two listed words`() {
        var desk = desk("was #old", ["#": ["s": 0.5, "t": 0.5]])
        desk.words += "told\n"
        #expect(desk.lines == ["was sold"])
        desk.pairs = "was told\n"
        #expect(desk.lines == ["was told"])
    }

    @Test func `a number is not replaced by a word that resembles it`() {
        let confusions: [Character: [Character: Float]] = ["#": ["1": 0.55, "i": 0.45], "$": ["7": 0.55, "n": 0.45]]
        #expect(desk("born #$ and died", confusions).lines == ["born 17 and died"])
    }

    @Test func `a digit within a word is left to the language model`() {
        #expect(desk("was s#ld", ["#": ["0": 0.55, "o": 0.45]]).lines == ["was sold"])
    }

    @Test func `confidence falls with doubt, and for a word in no list`() {
        var desk = desk("born #old xqzv", ["#": ["s": 0.5, "t": 0.5]])
        desk.words += "told\n"
        let confidences = desk.read().page.words.map(\.confidence)
        #expect(confidences.count == 3 && confidences[0] > 90)
        #expect(confidences.dropFirst().allSatisfy { $0 < 80 })
    }

    @Test func `without a word list the text is the recogniser's`() {
        var desk = desk("Sm#th, born 1 May 1852", ["#": ["y": 0.55, "i": 0.45]])
        desk.words = ""
        #expect(desk.lines == ["Smyth, born 1 May 1852"])
    }

    @Test func `a line of guesses is counted and left out`() {
        var desk = desk("#$#$#$#$", ["#": ["a": 0.4, "b": 0.3, "c": 0.3], "$": ["d": 0.4, "e": 0.3, "f": 0.3]])
        desk.write("was born", y: 200)
        #expect(desk.lines == ["was born"] && desk.read().illegibleCount == 1)
    }
}
