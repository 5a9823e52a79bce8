// Tells apart the glyphs of a font that claim the same character, so that a right one cannot vouch for a wrong one.

import CPoppler
import ClusterModel
import PageLayout

extension PDFDocument {
    /// Sets the `variant` of the glyphs in the painted pieces of a page.
    ///
    /// - Throws: `undecodable`, `outOfMemory`.
    func markVariants(
        in words: inout [TypesetWord], ofPage number: Int, _ rendering: Rendering, limits: RecognitionLimits
    ) throws(Failure) {
        guard let contents, pdf_contents_shares_characters(contents, Int32(number - 1)) else { return }
        func location(_ box: PageBox) -> [Double] { [box.middle.x.rounded(), box.middle.y.rounded()] }
        var variants: [[Double]: UInt32] = [:]
        for word in try pieces(.painted, without: .shared, ofPage: number, rendering, limits: limits) {
            for glyph in word.glyphs where glyph.scalar.isMeaningless {
                variants[location(glyph.box)] = glyph.scalar.value
            }
        }
        for index in words.indices { words[index].markVariants { variants[location($0)] ?? 0 } }
    }
}
