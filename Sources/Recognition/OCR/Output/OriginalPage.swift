// Pages for other readers than Tesseract: as they were decoded, before anything was done to read them better.

import CImages
import ClusterModel

extension PageResult {
    /// Whether a fallback engine should reread the page. Of a page with text of its own, it rereads only a scan under
    /// that text, and none whose existing OCR is kept.
    package var needsFallback: Bool {
        let hasScan: Bool = notes.hasUnreadInk || notes.estimate?.evidence.isEmpty == false
        let isRead: Bool = notes.textOrigin == nil || notes.textOrigin == .improved
        let isKept: Bool = notes.textOrigin == .kept || notes.textOrigin == .existing
        return (isRead || !isKept && hasScan) && PageThreshold.review.selects(self)
    }
}

/// The pixels of a page, kept while Tesseract uses its own.
final class OriginalPage {
    /// High, so that artefacts do not blur small print.
    static let jpegQuality: Int32 = 90

    private let image: OpaquePointer
    private let picture: ocr_picture

    /// Nil where there is no memory, or the page's pixels were taken.
    init?(_ page: borrowing DecodedPage) {
        guard let image = page.shared() else { return nil }
        self.image = image
        picture = page.picture
    }

    deinit { ocr_image_free(image) }

    /// The page as an image file; nil when out of memory.
    ///
    /// - Parameter sidePixels: 0 gives a PNG of full size. Otherwise the longer side is reduced to this, and the file is a JPEG
    ///   unless the page is bitonal and keeps its size.
    func encoded(sidePixels: Int, jpegQuality: Int32 = OriginalPage.jpegQuality) -> [UInt8]? {
        var count = 0
        let bytes: UnsafeMutablePointer<UInt8>? =
            sidePixels > 0
            ? ocr_picture_encoded(image, picture, Int32(clamping: sidePixels), jpegQuality, &count)
            : ocr_image_png(image, Limits.pagePictureByteCount, &count)
        guard let bytes else { return nil }
        defer { ocr_picture_free(bytes) }
        return Array(UnsafeBufferPointer(start: bytes, count: count))
    }
}
