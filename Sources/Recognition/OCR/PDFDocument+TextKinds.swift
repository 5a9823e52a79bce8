// The kinds of text that the pages of a PDF have already, and those pages without it.

import CPoppler
import ClusterModel
import PageModel

/// Kinds of text on a page, as its drawing operators tell them.
struct TextKinds: OptionSet {
    let rawValue: UInt32

    static let inFront = TextKinds(rawValue: UInt32(PDF_TEXT_IN_FRONT))
    static let behind = TextKinds(rawValue: UInt32(PDF_TEXT_BEHIND))
    static let optional = TextKinds(rawValue: UInt32(PDF_TEXT_OPTIONAL))
    static let hidden = TextKinds(rawValue: UInt32(PDF_TEXT_HIDDEN))
    static let icon = TextKinds(rawValue: UInt32(PDF_TEXT_ICON))
    static let graphics = TextKinds(rawValue: UInt32(PDF_TEXT_GRAPHICS))
    static let namedGlyphs: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_NAMED_GLYPHS))
    static let actualText: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_ACTUAL))
    static let lines: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_LINES))
    static let invisibleMarks: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_INVISIBLE_MARKS))
    static let redrawn: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_REDRAWN))
    static let shared: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_SHARED))
    static let painted: TextKinds = [.inFront, .behind, .optional]
}

extension PDFDocument {
    /// Of a page, counted from 1.
    func textKinds(ofPage number: Int) -> TextKinds { TextKinds(rawValue: pageInfo(atPage: number).text_kinds) }

    /// Calls `body` with a document that is only this page, without some of its text and with its runs moved.
    ///
    /// - Throws: `undecodable`, `outOfMemory`, and what `body` throws.
    func withExcerpt<Value>(
        ofPage number: Int, without kinds: TextKinds = .icon, moving moves: [PageMap] = [], limits: RecognitionLimits,
        _ body: (PDFDocument) throws(Failure) -> Value
    ) throws(Failure) -> Value {
        let copy: [UInt8] = try excerpt(ofPage: number, without: kinds, moving: moves)
        return try copy.withUnsafeBytes { bytes in
            Result { () throws(Failure) in
                try body(PDFDocument(bytes, resolution: nil, limits: limits, isExamined: false))
            }
        }.get()
    }
}
