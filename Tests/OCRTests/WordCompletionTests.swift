import PageLayout
import TestHarness
import Testing

@testable import OCR

@Suite(.computes) struct WordCompletionTests {
    /// Characters are 20 pixels wide, on a line that is 40 high. A `~` in `typeset` is a character of a picture.
    private func outcome(
        _ typeset: String, read: String, confidence: Float = 95, stroke: Double = 30, length: Int? = nil
    ) -> String {
        func box(_ range: Range<Int>) -> PageBox {
            PageBox(left: 20 * Double(range.lowerBound), top: 0, right: 20 * Double(range.upperBound), bottom: 40)
        }
        let characters = Array(typeset)
        let words = characters.split { $0 == "~" || $0 == " " }.map {
            PositionedWord(text: String($0), box: box($0.indices), confidence: 100, isTypeset: true)
        }
        let reading = PositionedWord(text: read, box: box(0..<(length ?? characters.count)), confidence: confidence)
        switch WordCompletion(
            of: 0, among: words, readings: [reading], isInDictionary: ["range", "orange", "coffee"].contains,
            longestStroke: { _ in stroke })
        {
        case .whole: return "whole"
        case .suspect: return "suspect"
        case .completed(let word, let parts, let isProven): return "\(word.text) \(parts.count) \(isProven)"
        }
    }

    @Test func aCompletionKeepsTheCharactersOfThePDF() {
        #expect(outcome("Cóm~~~~", read: "company") == "Cómpany 1 true")
        #expect(outcome("~~00.~0", read: "2000.00") == "2000.00 2 true")
    }

    @Test func oneCharacterProvesAPictureToBeTextOnlyIfItRepairsAWord() {
        #expect(outcome("noon~", read: "noon,") == "noon, 1 false")
        #expect(outcome("25~", read: "250") == "250 1 false")
        #expect(outcome("25~30", read: "25030") == "25030 2 false")
        #expect(outcome("~range", read: "orange") == "orange 1 false")
        #expect(outcome("coffe~", read: "coffee") == "coffee 1 true")
    }

    @Test func anUncertainOrDifferentReadingCompletesNothing() {
        #expect(outcome("goo~", read: "good", confidence: 70) == "suspect")
        #expect(outcome("goo~", read: "gold") == "suspect")
        #expect(outcome("to be~", read: "tobed") == "suspect")
    }

    @Test func theEndOfAnotherWordIsNoPicture() {
        #expect(outcome("name~longer,first", read: "name_lon", length: 8) == "whole")
    }

    @Test func rulesAndLeadersAreNoPartOfAWord() {
        #expect(outcome("0.300~", read: "0.3004", stroke: 120) == "whole")
        #expect(outcome("120~", read: "120|") == "whole")
        #expect(outcome("~~~~~~~Ann", read: "Name...Ann") == "whole")
        #expect(outcome("120", read: "1201") == "whole")
    }
}
