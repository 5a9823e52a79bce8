// Pages for other readers than Tesseract: as they were decoded, before anything was done to read them better.

import CImages
import ClusterModel

/// The pixels of a page, kept while Tesseract uses its own.
final class OriginalPage {
    /// From this mean confidence of its words on nobody wants a page read again.
    private static let certainConfidence: Float = 95

    /// High, so that artefacts do not blur small print.
    private static let jpegQuality: Int32 = 90

    private let image: OpaquePointer
    private let picture: ocr_picture

    /// Nil where there is no memory, or the page's pixels were taken.
    init?(_ page: borrowing DecodedPage) {
        guard let image = page.shared() else { return nil }
        self.image = image
        picture = page.picture
    }

    deinit { ocr_image_free(image) }

    /// Whether a page with this result may be sent to a fallback engine.
    static func isWanted(_ result: PageResult) -> Bool {
        result.confidence.map { $0 < certainConfidence } ?? result.notes.hasUnreadInk
    }

    /// The page as an image file; nil when out of memory.
    ///
    /// - Parameter sidePixels: 0 gives a PNG of full size. Otherwise the longer side is reduced to this, and the file is a JPEG
    ///   unless the page is bitonal and keeps its size.
    func encoded(sidePixels: Int) -> [UInt8]? {
        var count = 0
        let bytes: UnsafeMutablePointer<UInt8>? =
            sidePixels > 0
            ? ocr_picture_encoded(image, picture, Int32(clamping: sidePixels), Self.jpegQuality, &count)
            : ocr_image_png(image, Limits.pagePictureByteCount, &count)
        guard let bytes else { return nil }
        defer { ocr_picture_free(bytes) }
        return Array(UnsafeBufferPointer(start: bytes, count: count))
    }
}
