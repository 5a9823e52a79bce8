// Numbers in right-to-left lines keep their value.

import TestHarness
import Testing

@testable import NativeText

@Suite(.computes) struct BidiOrderTests {
    @Test("a number keeps its groups and signs", arguments: ["1 250 000", "-3.5", "+7", "40%"])
    func numbers(number: String) {
        let shown = Array("\u{5D2}\u{5D1} \(number) \u{5D1}\u{5D0}".unicodeScalars)
        let read = String(String.UnicodeScalarView(BidiOrder.logical(shown, isRightToLeft: true).map { shown[$0] }))
        #expect(read == "\u{5D0}\u{5D1} \(number) \u{5D1}\u{5D2}")
    }
}
