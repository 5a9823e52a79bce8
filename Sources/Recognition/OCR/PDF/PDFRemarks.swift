// What is said of a PDF's page: each kind of word that its text leaves out or has changed, with a count.
//
// Invariant: a remark names the words that are left out, unless the page does not show them.

import CPoppler
import ClusterModel
import NativeText
import PageModel

/// Collects the counts of one page.
struct PDFRemarks {
    /// The most words that a remark names, and the most characters of each.
    private static let namedWordLimit: Int = 10
    private static let namedLengthLimit: Int = 24

    var text: PageText.Counts = PageText.Counts()
    var layers: [LayerMerge.Counts] = []
    /// Readings of pictures that were left out.
    var omitted: [String] = []
    var others: [String] = []

    /// Notes what the annotations of a page, counted from 1, hold besides its words.
    mutating func compareAnnotations(ofPage number: Int, in document: PDFDocument, with page: Page) {
        let pageInfo = document.pageInfo(atPage: number, followsContents: false)
        if pageInfo.choice_count > 0 {
            others.append("form choices that the text may not show: \(pageInfo.choice_count)")
        }
        guard let contents = document.contents else { return }
        if !pageInfo.is_complete {
            others.append("too complex or damaged to extract all its text, so some may be misread")
        }
        let values = String(cString: pdf_contents_field_values(contents)).split(whereSeparator: \.isWhitespace)
        guard !values.isEmpty else { return }
        var drawn = Dictionary(page.words.map { ($0.text, 1) }, uniquingKeysWith: +)
        let spaced = page.lines.map { " \($0.text) " }
        let missingCount = values.map(String.init).count { value in
            guard let count = drawn[value] else {
                // A comb field divides its value into single characters.
                let comb = " " + value.map(String.init).joined(separator: " ") + " "
                return !spaced.contains { $0.contains(comb) }
            }
            drawn[value] = count - 1
            return count <= 0
        }
        if missingCount > 0 {
            others.append("words of form values that are drawn differently or not at all: \(missingCount)")
        }
    }

    /// Adds the remarks to the notes of a page, and replaces the estimate of its scan by that of all its words.
    func apply(to page: inout Page, _ notes: inout PageNotes) {
        func sum(_ count: (LayerMerge.Counts) -> Int) -> Int { layers.reduce(0) { $0 + count($1) } }
        let unread = layers.flatMap(\.unread)
        let losses: [(String, [String])] = [
            ("words of its OCR layer that were not recognised (see --existing-text)", unread),
            ("words of pictures left out for their low confidence", omitted),
        ]
        let counts: [(String, Int)] = [
            ("words of its OCR layer that were read differently (see --existing-text)", sum(\.differing)),
            ("words taken unchecked from its OCR layer", sum(\.added)),
            ("readings replaced by a word of its OCR layer", sum(\.corrected)),
            (
                "words still in the PDF, but left out as covered, clipped or too faint",
                text.concealed + sum(\.concealed)
            ),
            ("words corrected by recognition, because it contradicts their font", text.corrected),
            ("words with a glyph that has neither a character nor a reading", text.unmapped),
            ("words extracted unchecked, because no model of --language reads their script", text.unchecked),
        ]
        let named = losses.filter { !$1.isEmpty }.map { "\($0): \($1.count) (\(Self.sample(of: $1)))" }
        for remark in others + named + counts.filter({ $1 > 0 }).map({ "\($0): \($1)" }) {
            notes.add(remark: "page \(page.number): \(remark)")
        }
        // A word that is taken unchecked is as often right as wrong.
        notes.estimate = ErrorModel.estimate(
            page, scan: notes.estimate, suspectCount: text.unmapped + sum(\.added) / 2, lostCount: unread.count)
    }

    private static func sample(of words: [String]) -> String {
        let names = words.prefix(namedWordLimit).map { String($0.unicodeScalars.prefix(namedLengthLimit)) }
        return (names + (words.count > namedWordLimit ? ["…"] : [])).joined(separator: " ")
    }
}
