// Which pages are read again, and which text is kept.

import PageFormats
import PageModel
import Readers
import TestHarness
import Testing

@Suite(.computes) struct TextChoiceTests {
    private static func words(_ text: String, _ confidence: Float) -> [Word] {
        Page(text: text, source: .tesseract, confidence: confidence).words
    }

    @Test func `long words of which the first reading was certain must be in the second text`() {
        let certain = TextChoice.certain(
            Self.words("Der Garten liegt hinter dem alten Schulhaus am Markte", 95) + Self.words("Nnmmer", 50))
        #expect(certain == ["garten", "liegt", "hinter", "alten", "schulhaus", "markte"])
        let second = "Der Garten liegt\nhinter dem alten Schulhaus, am Markte: Nummer 7"
        #expect(TextChoice.keepsSecond(second, certain: certain))
        // One may be missing: it was not so certain after all.
        #expect(TextChoice.keepsSecond(second.replacing("liegt", with: "lag"), certain: certain))
        #expect(!TextChoice.keepsSecond("The garden lies behind the old school house", certain: certain))
        #expect(!TextChoice.keepsSecond("", certain: certain))
    }

    @Test func `a word counts as often as it was read`() {
        let certain = Array(repeating: "zeile", count: 10)
        #expect(!TextChoice.keepsSecond("Zeile", certain: certain))
        #expect(TextChoice.keepsSecond(Array(repeating: "Zeile", count: 8).joined(separator: " "), certain: certain))
    }

    @Test func `where nothing was certain any text is better than none`() {
        #expect(TextChoice.keepsSecond("Quittung", certain: []))
        #expect(!TextChoice.keepsSecond(" \n", certain: []))
    }
}
