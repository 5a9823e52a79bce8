// What the text of a PDF's page leaves in its rendering.

import CTesseract
import ClusterModel
import PageLayout

/// The difference between the renderings of a page with its text and without.
final class TextInk {
    private let handle: OpaquePointer

    /// Shares of a word's height by which its ink may lie outside its box: along its line, and across.
    private static let overhang: (along: Double, across: Double) = (0.06, 0.25)
    /// More marks are a picture, in which anything may be text.
    private static let markLimit: Int = 2_000
    private static var noMemory: Failure { Failure(.outOfMemory, "no memory to compare the renderings of the page") }

    /// - Throws: `outOfMemory`.
    init(_ page: borrowing DecodedPage, withoutText other: borrowing DecodedPage) throws(Failure) {
        guard let first = page.image, let second = other.image, let handle = ocr_text_ink_create(first, second) else {
            throw Self.noMemory
        }
        self.handle = handle
    }

    deinit { ocr_text_ink_free(handle) }

    /// Notes what the rendering shows of a word.
    ///
    /// - Returns: whether it changes pixels, but too little to be seen.
    /// - Throws: `outOfMemory`.
    func measure(_ word: inout TypesetWord) throws(Failure) -> Bool {
        word.orderLigatures { ocr_text_ink_is_in(handle, ocr_box($0)) }
        let turns: Int = word.isVertical ? 0 : word.quarterTurns
        var glyphs: [ocr_glyph] = word.glyphs.map {
            ocr_glyph(
                box: ocr_box($0.box), key: UInt64($0.font) << 34 | UInt64(turns) << 32 | UInt64($0.scalar.value),
                has_ink: false, has_core: false, contrast: 0, shape: -1)
        }
        var found = ocr_word_ink()
        guard ocr_text_ink_measure(handle, &glyphs, glyphs.count, Int32(turns), &found) else { throw Self.noMemory }
        word.noteInk { index, glyph in
            (glyph.hasInk, glyph.hasCore) = (glyphs[index].has_ink, glyphs[index].has_core)
            (glyph.contrast, glyph.shape) = (Int(glyphs[index].contrast), Int(glyphs[index].shape))
        }
        word.isOverInk = found.is_over_ink
        return found.is_faint
    }

    /// Recognises samples of the text alone, whatever its colour and its ground.
    ///
    /// - Throws: as `Engine.read`.
    func read(_ samples: [FontCheck.Sample], with engine: Engine, isRaw: Bool, deadline: ProcessorClock.Instant)
        throws(Failure) -> [FontCheck.Reading]
    {
        var own: [ocr_sample] = samples.map {
            var sample = ocr_sample()
            (sample.box, sample.size, sample.quarter_turns) = (ocr_box($0.box), max($0.size, 1), Int32($0.quarterTurns))
            return sample
        }
        try engine.readSample(deadline: deadline) { ocr_text_ink_read(handle, $0, &own, own.count, isRaw, $1) }
        return own.map { sample in
            let text: String = withUnsafeBytes(of: sample.text) {
                String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
            }
            return FontCheck.Reading(text: text, confidence: sample.confidence, isKnown: sample.is_known)
        }
    }

    /// The marks that may be text besides these words; nil where there are very many.
    func marks(besides words: [TypesetWord]) -> [PageBox]? {
        let boxes: [ocr_box] = words.map { word in
            let height: Double = word.levelBox.height
            let (along, across) = (Self.overhang.along * height, Self.overhang.across * height)
            return ocr_box(word.quarterTurns % 2 == 1 ? word.box.grown(across, along) : word.box.grown(along, across))
        }
        var marks = [ocr_box](repeating: ocr_box(), count: Self.markLimit)
        let count: Int = ocr_text_ink_rest(handle, boxes, boxes.count, &marks, marks.count)
        return count < marks.count ? marks.prefix(count).map(PageBox.init) : nil
    }

    /// Takes a word off the rendering with text, and leaves what is under it.
    func erase(_ word: TypesetWord, from page: borrowing DecodedPage) {
        guard let image = page.image else { return }
        ocr_text_ink_erase(
            handle, image, ocr_box(word.box.grown(Self.overhang.along * word.size, Self.overhang.along * word.size)))
    }
}

extension ocr_box {
    /// Rounded, and bounded: a PDF may place its text anywhere.
    init(_ box: PageBox) {
        func pixel(_ value: Double) -> Int32 { Int32(min(max(value.rounded(), -1e6), 1e6)) }
        self.init(left: pixel(box.left), top: pixel(box.top), right: pixel(box.right), bottom: pixel(box.bottom))
    }
}

extension PageBox {
    init(_ box: ocr_box) {
        self.init(left: Double(box.left), top: Double(box.top), right: Double(box.right), bottom: Double(box.bottom))
    }
}
