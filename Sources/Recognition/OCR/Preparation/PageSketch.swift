// A small bitonal copy of a page, from which its skew can be measured quickly.

import CLayout
import ClusterModel

/// The sketch of one page as it lies now; a page that was turned needs another one.
final class PageSketch {
    private let handle: OpaquePointer

    /// - Throws: `outOfMemory`.
    init(_ page: borrowing DecodedPage) throws(Failure) {
        guard let image = page.image, let handle = ocr_sketch_create(image) else {
            throw Failure(.outOfMemory, "no memory for a small copy of the page")
        }
        self.handle = handle
    }

    deinit { ocr_sketch_free(handle) }

    /// Degrees by which the page is to be turned clockwise to level its lines: hundredths, within 7 either way. Nil where it
    /// is level, or nobody can tell.
    var skewDegrees: Float? { measuredDegrees.flatMap { abs($0) >= Self.leastSkewDegrees ? $0 : nil } }

    /// The same of any size, 0 included. Nil where nobody can tell.
    var measuredDegrees: Float? {
        var degrees: Float = 0
        var confidence: Float = 0
        guard ocr_sketch_skew(handle, &degrees, &confidence), confidence >= Self.certainSkew else { return nil }
        return (degrees * 100).rounded() / 100
    }

    /// The column between two facing pages, or two columns of text; nil where there is none.
    var gutter: Int? {
        let column = Int(ocr_sketch_gutter(handle))
        return column > 0 ? column : nil
    }

    /// Tesseract reads lines with less skew than this as well as level ones, and rotation blurs.
    private static let leastSkewDegrees: Float = 0.5
    /// Below that, leptonica's authors do not trust the angle either.
    private static let certainSkew: Float = 3
}
