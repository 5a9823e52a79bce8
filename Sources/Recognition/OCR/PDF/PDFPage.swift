// The glyphs and marks of a PDF's page, and the few renderings that they give a reason for
// (docs/internals/workers.md#text-of-pdfs).

import CPoppler
import ClusterModel
import NativeText
import PageModel

/// A page of a PDF that has text. All boxes are in the pixels of `rendering`.
struct PDFPage {
    /// In pixels. Glyphs whose visibility is uncertain are compared at a coarse resolution if they lie in a larger area.
    private static let finelyComparedArea: Double = 200_000
    /// In pixels per inch. No picture is rendered more finely.
    private static let finestResolution: Double = 1_200
    /// In pixels. A larger picture is read at no more than the page's own resolution.
    private static let finePictureArea: Double = 2e6

    let source: DrawablePage
    let rendering: PDFDocument.Rendering
    let drawing: PageDrawing
    var text: PageText
    /// For each glyph, whether it is in `text.shown` and can be left out of a rendering.
    let shownGlyphs: [Bool]
    /// Whether it has an OCR layer, and whether that has glyphs which are painted although an image hides them.
    let hasLayer: Bool
    let hasPaintedLayer: Bool
    /// What poppler said first.
    let complaint: String?

    /// Nil for a page, counted from 1, that has no glyphs, or more than the limit.
    ///
    /// - Throws: `undecodable`, `outOfMemory`, `tooManyPixels`.
    init?(_ number: Int, of document: PDFDocument) throws(Failure) {
        guard document.contents.map({ pdf_contents_may_have_text($0, Int32(number - 1)) }) ?? true else { return nil }
        rendering = try document.standardRendering(ofPage: number)
        source = document.drawable(page: number, document.pageInfo(atPage: number, followsContents: false))
        var drawn = pdf_drawing()
        guard pdf_page_drawing(source.document.handle, source.index, rendering.unitResolution, &drawn) else {
            throw DrawablePage.notRendered
        }
        guard drawn.glyph_count > 0, drawn.has_all_glyphs else { return nil }
        complaint = PDFDocument.complaint
        drawing = PageDrawing(drawn, sheet: rendering.sheet, resolution: rendering.resolution)
        var visibility = drawing.visibility()
        if let area = drawing.uncertainArea(visibility) {
            let scale =
                area.area < Self.finelyComparedArea ? 1 : min(PDFDocument.coarseResolution / rendering.resolution, 1)
            let region = rendering.region(area, scale: scale, hasHardEdges: true)
            drawing.resolve(
                &visibility,
                ground: try source.colours(region, omitting: drawing.omissions(visibility, where: \.isUncertain)),
                whole: try visibility.contains(.uncertain) ? source.colours(region) : [], width: Int(region.width),
                toPixels: Self.map(to: region, scale: scale))
        }
        drawing.showOverflow(in: &visibility)
        text = PageText(drawing, visibility: visibility)
        shownGlyphs = drawing.omissions(visibility) { $0 == .shown }
        let paints = drawing.layerPaints(visibility)
        hasLayer = !paints.isEmpty
        hasPaintedLayer = paints.contains { $0 != PDF_PAINT_STENCIL && $0 != PDF_PAINT_NONE }
    }

    /// How its pixels lie on the page.
    var geometry: PageGeometry {
        var geometry = PageGeometry(width: rendering.width, height: rendering.height)
        geometry.shown = geometry.shown.then(.scale(rendering.area.width, rendering.area.height))
        return geometry
    }

    /// A page of the model that has these lines, not yet arranged.
    func sheet(number: Int, lines: [Line]) -> Page {
        Page(
            number: number, width: rendering.width, height: rendering.height,
            resolution: Int(rendering.resolution.rounded()),
            regions: lines.isEmpty ? [] : [Region(box: rendering.sheet, paragraphs: [Paragraph(lines: lines)])])
    }

    /// Renders a picture without the page's text, at the resolution that suits it.
    ///
    /// - Parameter toPicture: is set to the map from the page to those pixels.
    /// - Throws: `undecodable`, `outOfMemory`.
    func render(_ picture: Picture, toPicture: inout PageMap) throws(Failure) -> DecodedPage {
        let greatest = rendering.resolution * max((Self.finePictureArea / picture.box.area).squareRoot(), 1)
        let resolution = min(picture.density * rendering.resolution, Self.finestResolution, greatest)
        let region = rendering.region(picture.box, scale: resolution / rendering.resolution, hasHardEdges: true)
        toPicture = Self.map(to: region, scale: resolution / rendering.resolution)
        let image = try source.grey(region, resolution: resolution, omitting: shownGlyphs)
        var page = try DecodedPage(image: image, orientation: .upright)
        if resolution < PDFDocument.coarseResolution { try page.enlarge(limits: source.document.limits) }
        return page
    }

    private static func map(to region: pdf_region, scale: Double) -> PageMap {
        PageMap.scale(scale, scale).then(.shift(-Double(region.left), -Double(region.top)))
    }
}
