// Which glyphs are seen, and which parts of a page are pictures.

import CPoppler
import NativeText
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct VisibilityTests {
    private func verdicts(
        under: (inout Canvas) -> Void = { _ in }, over: (inout Canvas) -> Void = { _ in },
        change: (inout pdf_glyph) -> Void = { _ in }
    ) -> Set<Visibility> {
        var canvas = Canvas()
        under(&canvas)
        canvas.write("pier", change: change)
        over(&canvas)
        return Set(canvas.drawing.visibility())
    }

    @Test func `ordinary text needs no rendering`() {
        #expect(verdicts() == [.shown])
        #expect(verdicts(under: { $0.fill(0, 0, 400, 200) }, change: { $0.colour = 0xFF_FFFF }) == [.shown])
        #expect(verdicts(over: { $0.fill(0, 88, 400, 91) }) == [.shown])
    }

    @Test func `covered, clipped and unpainted text needs none either`() {
        #expect(verdicts(over: { $0.fill(0, 0, 400, 200) }) == [.concealed])
        #expect(verdicts(over: { $0.fill(0, 0, 400, 200, kind: PDF_MARK_IMAGE) }) == [.layer])
        #expect(verdicts(change: { $0.paint = PDF_PAINT_NONE }) == [.layer])
        #expect(verdicts(change: { $0.clip.right = 50 }) == [.clipped])
    }

    @Test func `everything else is left to a rendering`() {
        #expect(verdicts(change: { $0.colour = 0xFF_FFFF }) == [.uncertainGround])
        #expect(verdicts(under: { $0.fill(0, 0, 400, 200, colour: 0x23_1F20) }) == [.uncertainGround])
        #expect(verdicts(under: { $0.fill(0, 0, 400, 200, kind: PDF_MARK_IMAGE) }) == [.uncertainGround])
        #expect(verdicts(over: { $0.fill(0, 0, 400, 200, isSolid: false) }) == [.uncertain])
        #expect(verdicts(change: { $0.paint = PDF_PAINT_BLENDED }) == [.uncertain])
    }

    @Test func `a glyph is shown if it changes the rendering`() {
        var canvas = Canvas()
        canvas.write("ab") { $0.paint = PDF_PAINT_BLENDED }
        var visibility = canvas.drawing.visibility()
        let ground = [UInt32](repeating: 0xFFFF_FF00, count: 200 * 200)
        let whole = ground.indices.map { $0 % 200 < 120 ? 0 : ground[$0] }
        canvas.drawing.resolve(&visibility, ground: ground, whole: whole, width: 200, toPixels: .identity)
        #expect(visibility == [.shown, .concealed])
    }

    @Test func `a glyph is shown on a picture of itself, but not on a bar of its colour`() {
        var canvas = Canvas()
        canvas.fill(0, 0, 400, 200, kind: PDF_MARK_IMAGE)
        canvas.write("a___b")
        var visibility = canvas.drawing.visibility()
        let ground = (0..<400 * 200).map { $0 % 400 > 150 || $0 % 4 == 0 ? 0 : UInt32(0xFFFF_FF00) }
        canvas.drawing.resolve(&visibility, ground: ground, whole: [], width: 400, toPixels: .identity)
        #expect(visibility == [.shown, .layer])
    }

    @Test(arguments: [("\u{200B}", 0), ("a", 1)])
    func `an invisible letter is a layer, but a zero-width space is none`(claim: String, count: Int) {
        var canvas = Canvas(claims: [" ": claim])
        canvas.write(" ") { $0.paint = PDF_PAINT_NONE }
        #expect(canvas.drawing.layerPaints(canvas.drawing.visibility()).count == count)
    }

    @Test func `images and outlined words are pictures, but rules, bullets and curves are not`() {
        var canvas = Canvas()
        canvas.fill(0, 500, 2000, 503)
        canvas.fill(100, 600, 115, 615, kind: PDF_MARK_OUTLINE)
        canvas.fill(400, 600, 700, 800, kind: PDF_MARK_OUTLINE)
        #expect(canvas.drawing.pictures.isEmpty)
        for top in stride(from: 100.0, to: 200, by: 4) { canvas.fill(1000, top, 1400, top + 4, kind: PDF_MARK_IMAGE) }
        for left in [100.0, 130, 160] { canvas.fill(left, 800, left + 25, 830, kind: PDF_MARK_OUTLINE) }
        let word = PageBox(left: 100, top: 800, right: 185, bottom: 830)
        #expect(canvas.drawing.pictures.map { $0.box.contains(middleOf: word) } == [false, true])
    }
}
