// Compares the values of a page's form fields with what it draws. poppler skips the characters that the font of a field
// lacks, and an appearance may be outdated.

import CPoppler
import SystemSupport

extension PDFDocument {
    /// Of the words in the form fields and text boxes of a page, those that its painted words do not have.
    func undrawnValueCount(ofPage number: Int, among words: [TypesetWord]) -> Int {
        guard let contents else { return 0 }
        let values: [[Unicode.Scalar]] = Self.tokens(
            of: String(cString: pdf_contents_field_values(contents, Int32(number - 1))))
        guard !values.isEmpty else { return 0 }
        let runs: [pdf_run] = runs(ofPage: number)
        // Without spaces, since comb fields and line breaks divide words.
        let drawn: [Unicode.Scalar] = words.flatMap { word in
            let own: [TypesetWord.Glyph] = word.glyphs.filter {
                $0.run.map { runs[$0].kind == TextKinds.optional.rawValue } ?? true
            }
            return Self.tokens(of: String(String.UnicodeScalarView(own.map(\.scalar)))).joined()
        }
        let starts: [Unicode.Scalar: [Int]] = Dictionary(grouping: drawn.indices) { drawn[$0] }
        func isDrawn(_ value: [Unicode.Scalar]) -> Bool {
            starts[value[0], default: []].contains { drawn[$0...].starts(with: value) }
        }
        return Set(values).count {
            !isDrawn($0) && !($0.contains(where: BidiOrder.isRightToLeft) && isDrawn($0.reversed()))
        }
    }

    /// Divided at spaces and at the punctuation of ASCII, which the format of a date or a number may change.
    private static func tokens(of text: String) -> [[Unicode.Scalar]] {
        text.lowercased().normalised(.nfkc).unicodeScalars.split {
            $0.isASCII ? !$0.isAlphanumeric : $0.properties.isWhitespace || $0.properties.isDefaultIgnorableCodePoint
        }.map(Array.init)
    }
}
