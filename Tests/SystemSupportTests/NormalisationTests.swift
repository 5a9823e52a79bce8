// Releases up to 0.1 normalised with Foundation. Job keys and search terms must stay what they were.

import Foundation
import SystemSupport
import TestHarness
import Testing

@Suite(.computes) struct NormalisationTests {
    private func differs(_ text: String) -> Bool {
        let forms: [(NormalForm, String)] = [
            (.nfc, text.precomposedStringWithCanonicalMapping), (.nfd, text.decomposedStringWithCanonicalMapping),
            (.nfkc, text.precomposedStringWithCompatibilityMapping),
            (.nfkd, text.decomposedStringWithCompatibilityMapping),
        ]
        return forms.contains { !text.normalised($0).utf8.elementsEqual($1.utf8) }
    }

    @Test func `every letter, mark and number has the forms that Foundation gives it`() {
        let scalars = (0...0x2FFFF).compactMap { Unicode.Scalar(UInt32($0)) }.filter { scalar in
            // Both libraries know Unicode 13.
            guard let age = scalar.properties.age, age.major <= 13 else { return false }
            return scalar.properties.changesWhenNFKCCaseFolded || scalar.value < 0x3400 || scalar.value % 61 == 0
        }
        #expect(scalars.count > 10_000)
        #expect(scalars.filter { differs(String($0)) }.map { String($0.value, radix: 16) } == [])
    }

    @Test(arguments: ["Bu\u{308}low", "Vie\u{302}\u{323}t", "\u{1112}\u{1161}\u{11AB}", "か\u{3099}", "a\0b", ""])
    func `sequences have them too`(text: String) { #expect(!differs(text)) }

    @Test func `folding ignores case and accents`() { #expect("FRANÇAIS Türkçe".folded == "francais turkce") }
}
