// The part of a PDF's page that is rendered in colour to tell which of its glyphs are seen.

import CPoppler
import CTesseract
import ClusterModel
import PageLayout

/// Boxes are in the pixels of the page's grey rendering, and indices refer to the results of `rendered`.
struct ColourRegion {
    /// Of the resolution, or of the standard one if that is lower. With a round share, round coordinates would lie on
    /// the edges of pixels, where the rounding error of a moved run shifts the text after it.
    private static let resolutionShare: Double = 0.5 + .pi / 10_000

    private let area: PageBox
    private let scale: Double
    private let region: pdf_region

    /// Nil where none of the words is on the sheet.
    init?(around words: [TypesetWord], _ rendering: PDFDocument.Rendering) {
        let boxes: [PageBox] = words.map { $0.pageBox.grown($0.size, $0.size) }
        guard let first = boxes.first else { return nil }
        self.init(
            boxes.reduce(first) { $0.union($1) }, rendering,
            scale: Self.resolutionShare * min(Double(PDFDocument.standardResolution) / rendering.resolution, 1))
    }

    /// Nil where the box is not on the sheet.
    ///
    /// - Parameter scale: its resolution, relative to that of `rendering`.
    init?(_ box: PageBox, _ rendering: PDFDocument.Rendering, scale: Double) {
        (area, self.scale) = (box.intersection(rendering.sheet), scale)
        guard area.area > 0 else { return nil }
        region = pdf_region(
            dpi: scale * rendering.unitResolution, left: Int32(scale * area.left), top: Int32(scale * area.top),
            width: Int32(scale * area.width) + 1, height: Int32(scale * area.height) + 1)
    }

    /// Its pixels as 0xRRGGBB00.
    ///
    /// - Throws: `undecodable`, `outOfMemory`.
    func rendered(
        ofPage number: Int, in document: PDFDocument, without kinds: TextKinds, moving moves: [PageMap] = [],
        limits: RecognitionLimits
    ) throws(Failure) -> [UInt32] {
        try document.withExcerpt(ofPage: number, without: kinds, moving: moves, limits: limits) {
            copy throws(Failure) in
            try copy.colours(region, ofPage: 1)
        }
    }

    /// The indices of the pixels in a box, row by row.
    func pixels(in box: PageBox) -> [Range<Int>] {
        let own: PageBox = box.intersection(area)
        guard own.area > 0 else { return [] }
        let (width, height) = (Int(region.width), Int(region.height))
        let (left, top) = (Int(scale * own.left) - Int(region.left), Int(scale * own.top) - Int(region.top))
        let right: Int = min(left + Int(scale * own.width) + 1, width)
        return (top..<min(top + Int(scale * own.height) + 1, height)).map {
            ($0 * width + left)..<($0 * width + right)
        }
    }

    /// Whether the index of any pixel in a box matches.
    func hasPixel(in box: PageBox, where matches: (Int) -> Bool) -> Bool {
        pixels(in: box).contains { $0.contains(where: matches) }
    }

    /// Whether all pixels of some square in a box match.
    func hasSquare(side: Int, in box: PageBox, where matches: (Int) -> Bool) -> Bool {
        let rows: [Range<Int>] = pixels(in: box)
        var heights = [Int](repeating: 0, count: rows.first?.count ?? 0)
        for row in rows {
            var width: Int = 0
            for (column, pixel) in row.enumerated() {
                heights[column] = matches(pixel) ? heights[column] + 1 : 0
                width = heights[column] >= side ? width + 1 : 0
                if width == side { return true }
            }
        }
        return false
    }

    /// Of two colours, in the channel in which they differ most. All blacks count as one.
    static func distance(_ one: UInt32, _ other: UInt32) -> Int {
        func isBlack(_ colour: UInt32) -> Bool {
            max(colour >> 8 & 0xFF, colour >> 16 & 0xFF, colour >> 24) <= OCR_LIGHTEST_BLACK
        }
        guard !isBlack(one) || !isBlack(other) else { return 0 }
        func apart(_ shift: UInt32) -> Int { abs(Int(one >> shift & 0xFF) - Int(other >> shift & 0xFF)) }
        return max(apart(8), apart(16), apart(24))
    }
}
