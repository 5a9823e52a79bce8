// What a page shows without its text. A rendering costs time in proportion to its area, even where that is blank.

import CPoppler
import ClusterModel

extension PDFDocument {
    /// A preview is so many times smaller each way. poppler draws a line at least one pixel wide.
    private static let previewFactor: Int32 = 6
    /// In rows of a preview, for rounding and for the faint tips of shapes.
    private static let previewMargin: Int32 = 3
    /// With more operators, following them twice costs more than a preview can save.
    private static let previewByteCount: Int = 128 << 10

    /// Renders a part of a page without its text.
    ///
    /// - Throws: `undecodable`, `outOfMemory`.
    func withoutText(_ region: pdf_region, ofPage number: Int, resolution: Double, limits: RecognitionLimits)
        throws(Failure) -> DecodedPage
    {
        let info: pdf_look = pageInfo(atPage: number)
        guard info.has_graphics else {
            let paper: OpaquePointer = try grey(region, drawnHeight: 0, ofPage: number, resolution: resolution)
            return try DecodedPage(image: paper, orientation: .upright)
        }
        let isSimple: Bool = info.image_count == 0 && info.operator_byte_count <= Self.previewByteCount
        let image: OpaquePointer = try withExcerpt(ofPage: number, without: [.painted, .icon], limits: limits) {
            copy throws(Failure) in
            let height: Int32 = isSimple ? copy.inkedHeight(of: region) : region.height
            return try copy.grey(region, drawnHeight: height, ofPage: 1, resolution: resolution)
        }
        return try DecodedPage(image: image, orientation: .upright)
    }

    /// The rows of a part of the first page, below which a preview is white. Leaving out rows at the top would change how
    /// poppler rounds, and move edges by a pixel.
    private func inkedHeight(of region: pdf_region) -> Int32 {
        let factor: Int32 = Self.previewFactor
        let small = pdf_region(
            dpi: region.dpi / Double(factor), left: region.left / factor, top: region.top / factor,
            width: region.width / factor + 2, height: region.height / factor + 2)
        let white: [UInt32] = Array(repeating: .max, count: Int(small.width + 3) / 4)
        var pixels: [UInt32] = Array(repeating: 0, count: white.count * Int(small.height))
        guard pdf_render_grey(handle, 0, small, &pixels, white.count) else { return region.height }
        let last: Int? = (0..<Int(small.height)).reversed().first { row in
            Array(pixels[(row * white.count)...].prefix(white.count)) != white
        }
        return last.map { (Int32($0) + 1 + Self.previewMargin) * factor } ?? 0
    }
}
