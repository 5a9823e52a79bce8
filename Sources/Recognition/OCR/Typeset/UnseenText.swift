// The words that a page of a PDF has but does not show: an earlier OCR layer, however it is hidden, and concealed text.

import CPoppler
import ClusterModel
import PageLayout

struct UnseenText {
    /// What the page shows, apart from text, where a word lies.
    enum Ground {
        case blank
        case blackedOut
        case marks
    }

    struct Word {
        var typeset: TypesetWord
        let isPainted: Bool
        let ground: Ground

        /// Whether it is likely to be part of an OCR layer.
        var isOfLayer: Bool { isPainted ? ground == .marks : ground != .blackedOut }
    }

    /// Pixels on the longer side of the rendering that tells the grounds.
    private static let groundSide: Double = 1_200
    /// Levels by which marks differ from their ground, and below which a ground is black.
    private static let markContrast: UInt32 = 12
    private static let blackLevel: UInt32 = 64

    /// Without those of a layer over visible text, which would give each word twice.
    private(set) var words: [Word] = []

    /// - Parameter text: the painted words of the page, and those of a layer that is kept.
    /// - Throws: `undecodable`, `outOfMemory`.
    init(ofPage number: Int, in document: PDFDocument, beside text: ExistingText, limits: RecognitionLimits)
        throws(Failure)
    {
        var found: [(word: TypesetWord, isPainted: Bool)] = text.words.filter { $0.trust == .hidden }.map { ($0, true) }
        if !text.hasKeptWords, document.textKinds(ofPage: number).contains(.hidden) {
            let pieces: [TypesetWord] = try document.pieces(.hidden, ofPage: number, text.rendering, limits: limits)
            found += TypesetWord.assembled(pieces).map { ($0, false) }
        }
        guard !found.isEmpty else { return }
        let sheet: PageBox = text.rendering.sheet
        let scale: Double = min(Self.groundSide / max(sheet.width, sheet.height), 1)
        let region = pdf_region(
            dpi: scale * text.rendering.unitResolution, left: 0, top: 0, width: Int32(scale * sheet.width) + 1,
            height: Int32(scale * sheet.height) + 1)
        let pixels: [UInt32] = try document.withExcerpt(ofPage: number, without: [.painted, .icon], limits: limits) {
            copy throws(Failure) in
            try copy.colours(region, ofPage: 1)
        }
        let visible: [TypesetWord] = text.words.filter { $0.trust == .sound || $0.trust == .flawed }
        for (word, isPainted) in found {
            let box: PageBox = word.pageBox
            let above: [TypesetWord] = visible.filter { $0.pageBox.intersection(box).area > box.area / 2 }
            // A watermark is much larger than the words that it crosses.
            if above.contains(where: { $0.size < 2 * word.size }) { continue }
            let margin: Double = min(box.width, box.height) / 4
            let core: PageBox = box.grown(-margin, -margin).intersection(sheet)
            let ground: Ground =
                core.area > 0
                ? Self.ground(core.mapped(.scale(scale, scale)), pixels, width: Int(region.width)) : .blank
            words.append(Word(typeset: word, isPainted: isPainted, ground: ground))
        }
    }

    private static func ground(_ box: PageBox, _ pixels: [UInt32], width: Int) -> Ground {
        var (darkest, lightest): (UInt32, UInt32) = (.max, 0)
        for row in Int(box.top)...Int(box.bottom) {
            for pixel in pixels[(row * width + Int(box.left))...(row * width + Int(box.right))] {
                let level: UInt32 = min(pixel >> 24, pixel >> 16 & 0xFF, pixel >> 8 & 0xFF)
                (darkest, lightest) = (min(darkest, level), max(lightest, level))
            }
            if lightest - darkest >= markContrast { return .marks }
        }
        return lightest < blackLevel ? .blackedOut : .blank
    }
}
