// Completes the values of a page's form fields, and compares them with what it draws. A field clips its value, poppler skips
// the characters that its font lacks, and an appearance may be outdated.

import CPoppler
import ClusterModel
import PageLayout
import SystemSupport

extension PDFDocument {
    /// Unicode's geometric shapes, miscellaneous symbols and dingbats, from which each viewer chooses the mark of a check box.
    private static let ticks: ClosedRange<UInt32> = 0x25A0...0x27BF

    /// Keeps the whole value of each form field that is too small for it, unless something covers a part of it,
    /// or the rest would be mixed with other text.
    ///
    /// - Returns: the number of fields of the latter kind.
    func completeFields(_ pieces: inout [TypesetWord], ofPage number: Int, _ rendering: Rendering) -> Int {
        let runs: [pdf_run] = runs(ofPage: number)
        let values: [Int] = pieces.indices.filter { index in
            pieces[index].slant == nil && pieces[index].glyphs.allSatisfy { Self.mayBeOfValue($0, runs) }
        }
        let given: [TypesetWord] = pieces
        guard values.contains(where: { given[$0].hasUnseenGlyphs }) else { return 0 }
        var cutCount: Int = 0
        for field in areas(PDF_AREA_FIELD, ofPage: number, rendering) {
            let shown: [Int] = values.filter { index in
                let seen: [TypesetWord.Glyph] = given[index].glyphs.filter(\.isSeen)
                return 2 * seen.count { 2 * $0.box.intersection(field).area > $0.box.area } > seen.count
            }
            let ownRuns: Set<Int> = Set(shown.compactMap { given[$0].glyphs[0].run })
            let value: [Int] = shown + values.filter { given[$0].glyphs[0].run.map(ownRuns.contains) ?? false }
            let isCovered: Bool = value.map { given[$0] }.contains { word in
                let inside: PageBox = field.grown(-word.size / 3, -word.size / 3)
                return word.glyphs.contains {
                    !$0.isSeen && $0.scalar.isAlphanumeric && word.core(of: $0).intersection(inside).area > 0
                }
            }
            let overflow: [PageBox] = value.flatMap { given[$0].glyphs }.filter {
                !$0.isSeen && $0.scalar.isAlphanumeric
            }.map(\.box)
            let isInTheWay: Bool = overflow.contains { box in
                given.indices.contains { other in
                    box.grown(box.height, 0).intersection(given[other].pageBox).area > 0 && !value.contains(other)
                        && given[other].glyphs.contains(where: \.isSeen)
                }
            }
            if isInTheWay { cutCount += 1 }
            for index in value where !isCovered && !isInTheWay { pieces[index].keepObscured() }
        }
        return cutCount
    }

    /// Of the words in the form fields and text boxes of a page, those that its painted words do not have. Where fields are
    /// drawn anew, that includes the words of their stored appearances, which some viewers show.
    ///
    /// - Throws: `undecodable`, `outOfMemory`.
    func undrawnValueCount(
        ofPage number: Int, in painted: PaintedText?, _ rendering: Rendering, limits: RecognitionLimits
    ) throws(Failure) -> Int {
        guard let contents else { return 0 }
        let values: [[Unicode.Scalar]] = FieldWords.tokens(
            of: String(cString: pdf_contents_field_values(contents, Int32(number - 1))), keepsSigns: false)
        let isRedrawn: Bool = textKinds(ofPage: number).contains(.redrawn)
        guard !values.isEmpty || isRedrawn else { return 0 }
        let runs: [pdf_run] = runs(ofPage: number)
        func tokens(of words: [TypesetWord], keepsSigns: Bool) -> [[Unicode.Scalar]] {
            words.flatMap { word in
                let own: [TypesetWord.Glyph] = word.glyphs.filter { Self.mayBeOfValue($0, runs) }
                return FieldWords.tokens(
                    of: String(String.UnicodeScalarView(own.map(\.scalar))), keepsSigns: keepsSigns)
            }
        }
        let drawn: [TypesetWord] = painted.map { $0.visible + $0.hidden } ?? []
        let count: Int = FieldWords(tokens(of: drawn, keepsSigns: false)).missingCount(of: values)
        guard isRedrawn else { return count }
        let stored: [[Unicode.Scalar]] = tokens(
            of: try pieces(.optional, without: .redrawn, ofPage: number, rendering, limits: limits), keepsSigns: true
        ).filter { !$0.allSatisfy { Self.ticks.contains($0.value) } }
        return max(count, FieldWords(tokens(of: drawn, keepsSigns: true)).missingCount(of: stored))
    }

    /// A value that poppler draws itself has no run.
    private static func mayBeOfValue(_ glyph: TypesetWord.Glyph, _ runs: [pdf_run]) -> Bool {
        glyph.run.map { runs[$0].kind == TextKinds.optional.rawValue } ?? true
    }
}
