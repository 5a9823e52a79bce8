// The text that the pages of a PDF have already, and those pages without it.

import CPoppler
import ClusterModel
import PageLayout

/// Kinds of text on a page, as its drawing operators tell them.
struct TextKinds: OptionSet {
    let rawValue: UInt32

    static let level = TextKinds(rawValue: UInt32(PDF_TEXT_LEVEL))
    static let slanted = TextKinds(rawValue: UInt32(PDF_TEXT_SLANTED))
    static let inFront = TextKinds(rawValue: UInt32(PDF_TEXT_IN_FRONT))
    static let behind = TextKinds(rawValue: UInt32(PDF_TEXT_BEHIND))
    static let hidden = TextKinds(rawValue: UInt32(PDF_TEXT_HIDDEN))
    static let painted: TextKinds = [.level, .slanted]
}

extension PDFDocument {
    /// Of a page, counted from 1.
    func textKinds(ofPage number: Int) -> TextKinds { TextKinds(rawValue: pageInfo(atPage: number).text_kinds) }

    /// The words of some kinds on a page, whether they are seen or not. poppler does not tell kinds apart, so it is given a
    /// copy without the others.
    ///
    /// - Throws: `undecodable`, `outOfMemory`.
    func words(_ kinds: TextKinds, ofPage number: Int, _ rendering: Rendering, limits: RecognitionLimits)
        throws(Failure) -> [TypesetWord]
    {
        let others: TextKinds = textKinds(ofPage: number).subtracting(kinds)
        guard others.isEmpty else {
            return try withExcerpt(ofPage: number, without: others, limits: limits) { $0.words(ofPage: 1, rendering) }
        }
        return words(ofPage: number, rendering)
    }

    private func words(ofPage number: Int, _ rendering: Rendering) -> [TypesetWord] {
        var start: UnsafePointer<pdf_word>?
        let count: Int = pdf_page_words(handle, renderedIndex(ofPage: number), &start)
        let scale: Double = rendering.unitResolution / 72
        let pieces: [TypesetWord] = UnsafeBufferPointer(start: start, count: count).compactMap { word in
            let glyphs: [TypesetWord.Glyph] = UnsafeBufferPointer(start: word.characters, count: word.character_count)
                .map {
                    let (from, to) = (
                        (x: scale * $0.box.left, y: scale * $0.box.top),
                        (x: scale * $0.box.right, y: scale * $0.box.bottom)
                    )
                    return TypesetWord.Glyph(
                        scalar: $0.code == 0 ? "\u{FFFD}" : Unicode.Scalar($0.code) ?? "\u{FFFD}", font: Int($0.font),
                        box: PageBox(
                            left: min(from.x, to.x), top: min(from.y, to.y), right: max(from.x, to.x),
                            bottom: max(from.y, to.y)))
                }
            return TypesetWord(
                glyphs, size: scale * word.size, quarterTurns: Int(word.quarter_turns) & 3,
                hasSpaceAfter: word.has_space_after)
        }
        return TypesetWord.assembled(pieces)
    }

    /// A page as `render` draws it, without some of its text.
    ///
    /// - Throws: `undecodable`, `outOfMemory`.
    func draw(page number: Int, without kinds: TextKinds, _ rendering: Rendering, limits: RecognitionLimits)
        throws(Failure) -> DecodedPage
    {
        let image: OpaquePointer = try withExcerpt(ofPage: number, without: kinds, limits: limits) {
            copy throws(Failure) in
            try copy.grey(rendering.region, ofPage: 1, resolution: rendering.resolution)
        }
        return try DecodedPage(image: image, orientation: .upright)
    }

    /// Calls `body` with a document that is only this page, without some of its text.
    ///
    /// - Throws: `undecodable`, `outOfMemory`, and what `body` throws.
    func withExcerpt<Value>(
        ofPage number: Int, without kinds: TextKinds, limits: RecognitionLimits,
        _ body: (PDFDocument) throws(Failure) -> Value
    ) throws(Failure) -> Value {
        let copy: [UInt8] = try excerpt(ofPage: number, without: kinds)
        return try copy.withUnsafeBytes { bytes in
            Result { () throws(Failure) in
                try body(PDFDocument(bytes, resolution: nil, limits: limits, isExamined: false))
            }
        }.get()
    }
}
