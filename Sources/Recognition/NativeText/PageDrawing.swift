// What a page of a PDF draws, as a value. The stages of this target turn it into words without any I/O
// (docs/internals/workers.md#text-of-pdfs).

import CPoppler
import PageModel
import SystemSupport

/// One code of a font: its ink, and the text that the font claims for it.
package struct GlyphShape: Sendable {
    /// Pixels in the em of `ink`.
    static let emPixels: Double = Double(PDF_SHAPE_EM)

    let font: Int
    /// Ligatures and presentation forms are written as their letters.
    var text: [Unicode.Scalar] { didSet { lacksText = Self.isMeaningless(text) } }
    private var lacksText: Bool = false
    /// In ems.
    var advance: Double
    /// Rows of pixels that are 255 where the ink is full.
    let ink: [UInt8]
    let inkWidth: Int
    /// In ems from the origin, with y counting downward. Without ink it is the usual extent of a letter.
    let bounds: PageBox
    /// In square ems.
    let inkArea: Double
    let isVertical: Bool
    let isEmbedded: Bool
    /// Whether the shape can differ from the text.
    let mayBeWrong: Bool
    /// Whether it only moves the next glyph.
    fileprivate(set) var isBlank: Bool

    fileprivate init(_ shape: pdf_shape) {
        (font, advance, inkWidth) = (Int(shape.font), shape.advance, Int(shape.width))
        ink = Array(UnsafeBufferPointer(start: shape.ink, count: Int(shape.width * shape.height)))
        let pixels = PageBox(
            left: Double(shape.left), top: Double(shape.top), right: Double(shape.left + shape.width),
            bottom: Double(shape.top + shape.height))
        bounds =
            ink.isEmpty
            ? PageBox(left: 0, top: -0.6, right: max(advance, 0.1), bottom: 0)
            : pixels.mapped(.scale(1 / Self.emPixels, 1 / Self.emPixels))
        inkArea = Double(ink.reduce(0) { $0 + Int($1) }) / (255 * Self.emPixels * Self.emPixels)
        (isVertical, isEmbedded) = (shape.is_vertical, shape.is_embedded)
        mayBeWrong = !ink.isEmpty && (shape.is_embedded || shape.has_character_map)
        text = shape.text.scalars
        isBlank = ink.isEmpty && text.allSatisfy { $0.isBlank || $0.isMeaningless }
        if text == ["\u{AD}"], !isBlank { text = ["-"] }
        if !isBlank { text.removeAll(where: \.properties.isWhitespace) }
        lacksText = Self.isMeaningless(text)
    }

    private static func isMeaningless(_ text: [Unicode.Scalar]) -> Bool {
        text.allSatisfy(\.isBlank) || text.contains(where: \.isMeaningless)
    }

    /// Whether it is drawn, but the font names no character for it.
    var isUnmapped: Bool { !isBlank && lacksText }
}

/// The glyphs and other marks of a page, each in the order of drawing.
package struct PageDrawing {
    private(set) var glyphs: [pdf_glyph]
    var shapes: [GlyphShape]
    let marks: [pdf_mark]
    let actualTexts: [[Unicode.Scalar]]
    /// False if the page has more marks than are listed.
    let hasAllMarks: Bool
    package let sheet: PageBox
    /// Pixels in a point.
    let point: Double

    /// Copies a drawing whose lengths are in pixels of `sheet`, of which an inch has `resolution`.
    package init(_ drawing: pdf_drawing, sheet: PageBox, resolution: Double) {
        glyphs = Array(UnsafeBufferPointer(start: drawing.glyphs, count: drawing.glyph_count))
        shapes = UnsafeBufferPointer(start: drawing.shapes, count: drawing.shape_count).map(GlyphShape.init)
        marks = Array(UnsafeBufferPointer(start: drawing.marks, count: drawing.mark_count))
        actualTexts = UnsafeBufferPointer(start: drawing.actual_texts, count: drawing.actual_text_count).map(\.scalars)
        (hasAllMarks, self.sheet, point) = (drawing.has_all_marks, sheet, resolution / 72)
        let inkedFonts = Set(shapes.lazy.filter { !$0.ink.isEmpty }.map(\.font))
        for index in glyphs.indices where glyphs[index].paint != PDF_PAINT_NONE {
            let number = Int(glyphs[index].shape)
            guard shapes[number].ink.isEmpty, shapes[number].isEmbedded else { continue }
            // An empty glyph is a space among drawn ones. A font of only empty glyphs is that of an OCR layer.
            if inkedFonts.contains(shapes[number].font) {
                if !shapes[number].text.contains(where: \.isCombining) { shapes[number].isBlank = true }
            } else {
                glyphs[index].paint = PDF_PAINT_NONE
            }
        }
    }

    /// The box around the ink of a glyph.
    func box(of glyph: pdf_glyph) -> PageBox { shapes[Int(glyph.shape)].bounds.mapped(glyph.map) }

    /// The drawn horizontal and vertical lines, and the edges of rectangles.
    package var rules: [PageBox] {
        marks.flatMap { mark -> [PageBox] in
            let box = PageBox(mark.box)
            guard mark.kind == PDF_MARK_RECTANGLE, max(box.width, box.height) > Self.ruleWidth * point else {
                return []
            }
            guard min(box.width, box.height) > Self.ruleWidth * point else { return [box] }
            guard mark.colour != Self.paper else { return [] }
            return [box.top, box.bottom].map { PageBox(left: box.left, top: $0, right: box.right, bottom: $0 + 1) }
                + [box.left, box.right].map { PageBox(left: $0, top: box.top, right: $0 + 1, bottom: box.bottom) }
        }
    }

    /// In points. Anything wider is an area.
    private static let ruleWidth: Double = 3
    /// In points. A line up to this width strikes text through without hiding it.
    static let thinLine: Double = 2
    static let paper: UInt32 = 0xFF_FFFF
}

extension pdf_glyph {
    /// From the ems of its shape to the page.
    var map: PageMap { PageMap(a: along_x, b: along_y, c: -up_x, d: -up_y, x: x, y: y) }
    /// In square pixels.
    var emArea: Double { abs(along_x * up_y - along_y * up_x) }
}

extension pdf_text {
    /// Ligatures and presentation forms become their letters.
    fileprivate var scalars: [Unicode.Scalar] {
        UnsafeBufferPointer(start: characters, count: count).flatMap { code -> [Unicode.Scalar] in
            let scalar = Unicode.Scalar(code) ?? "\u{FFFD}"
            guard (0xFB00...0xFDFF).contains(code) || (0xFE70...0xFEFC).contains(code) else { return [scalar] }
            return String(scalar).normalised(.nfkc).unicodeScalars.filter { $0 != " " }
        }
    }
}

extension PageBox {
    init(_ box: pdf_box) { self.init(left: box.left, top: box.top, right: box.right, bottom: box.bottom) }

    /// The share of this box that lies in another.
    func share(in other: PageBox) -> Double { area > 0 ? intersection(other).area / area : 0 }
}
