// JPEG XL, HEIC, AVIF and DjVu, whose libraries a machine need not have.

import CImages
import ClusterModel

/// An opened file of such a format, over bytes that must outlive it.
final class OptionalFormat {
    private let handle: OpaquePointer
    private let format: ImageFormat
    private let limits: RecognitionLimits

    /// Loads the libraries that are installed. Call it before a sandbox forbids to load code.
    static func loadLibraries() {
        for codec in [OCR_CODEC_JPEG_XL, OCR_CODEC_HEIF, OCR_CODEC_DJVU] { _ = ocr_codec_load(codec) }
    }

    /// - Throws: `unsupportedFormat`, naming the package, if its library is missing; `undecodable`, `tooManyPages`.
    init(_ bytes: UnsafeRawBufferPointer, as format: ImageFormat, limits: RecognitionLimits) throws(Failure) {
        let (codec, package): (ocr_codec, String) =
            format == .jpegXL
            ? (OCR_CODEC_JPEG_XL, "libjxl0.7 or later")
            : format == .djvu ? (OCR_CODEC_DJVU, "libdjvulibre21") : (OCR_CODEC_HEIF, "libheif1")
        guard ocr_codec_load(codec) else {
            throw Failure(
                .unsupportedFormat,
                "\(format.rawValue) needs a library that is not installed: install \(package) and restart the node")
        }
        var message = [CChar](repeating: 0, count: 300)
        let start = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self)
        guard let handle = ocr_coded_open(codec, start, bytes.count, &message, message.count) else {
            throw Failure(.undecodable, "\(format.rawValue): \(ImageDecoder.text(message))")
        }
        self.handle = handle
        self.format = format
        self.limits = limits
        guard pageCount > 0 else { throw Failure(.undecodable, "\(format.rawValue): the file has no image") }
        guard pageCount <= limits.maximumPages else {
            throw Failure(.tooManyPages, "more than \(limits.maximumPages) pages ([limits] max_pages)")
        }
    }

    deinit { ocr_coded_close(handle) }

    var pageCount: Int { Int(ocr_coded_page_count(handle)) }

    /// Checks a page, counted from 1, against the limits. Returns its number of pixels.
    ///
    /// - Throws: `undecodable`, `tooManyPixels`.
    @discardableResult
    func check(page number: Int) throws(Failure) -> Int {
        var size: (width: Int32, height: Int32) = (0, 0)
        guard ocr_coded_size(handle, Int32(number - 1), &size.width, &size.height) else {
            throw Failure(.undecodable, "\(format.rawValue): the page is damaged, cut off, or in another file")
        }
        try ImageHeader.checkSize(width: Int(size.width), height: Int(size.height), limits: limits)
        return Int(size.width) * Int(size.height)
    }

    /// - Throws: `undecodable`, `tooManyPixels`, `outOfMemory`.
    func decode(page number: Int) throws(Failure) -> DecodedPage {
        // The decoder's own samples, the page, and Tesseract's copy.
        try ImageDecoder.reserve(12 * (try check(page: number)))
        var message = [CChar](repeating: 0, count: 300)
        guard let image = ocr_coded_decode(handle, Int32(number - 1), &message, message.count) else {
            throw Failure(.undecodable, "\(format.rawValue): \(ImageDecoder.text(message))")
        }
        var page = try DecodedPage(image: image, orientation: .upright)
        try ImageHeader.checkSize(width: page.width, height: page.height, limits: limits)
        if ocr_coded_has_more_frames(handle) {
            page.damage = "only the first image of this \(format.rawValue) was read; convert it to TIFF or PDF"
        }
        return page
    }
}
