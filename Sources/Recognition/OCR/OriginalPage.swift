// Pages for other readers than Tesseract: as they were decoded, before anything was done to read them better.

import CTesseract
import ClusterModel

/// The pixels of a page, kept while Tesseract uses its own.
final class OriginalPage {
    /// From this mean confidence of its words on nobody wants a page read again.
    private static let certainConfidence: Float = 95

    private let image: OpaquePointer

    /// Nil where there is no memory, or the page's pixels were taken.
    init?(_ page: borrowing DecodedPage) {
        guard let image = page.shared() else { return nil }
        self.image = image
    }

    deinit { ocr_image_free(image) }

    /// Whether a second reader may be given a page that was read so.
    static func isWanted(_ result: PageResult) -> Bool {
        result.confidence.map { $0 < certainConfidence } ?? result.notes.hasUnreadInk
    }

    /// Nil when out of memory.
    var png: [UInt8]? {
        var count = 0
        guard let bytes = ocr_image_png(image, Limits.pagePictureByteCount, &count) else { return nil }
        defer { ocr_picture_free(bytes) }
        return Array(UnsafeBufferPointer(start: bytes, count: count))
    }
}
