// A page as people look at it. Browsers show neither TIFF nor PDF nor JPEG 2000, and no page of a file but the first.

import CImages
import ClusterModel

package enum PagePicture {
    /// Longer side of a picture that is made: small print can be read on it.
    private static let sidePixels: Int = 3_600
    private static let noMemory = Failure(.outOfMemory, "no memory for a picture of the page")
    private static let jpegQuality: Int32 = 80
    /// Files that are larger are made smaller, though a browser would show them.
    private static let keptByteCount = 8 << 20

    /// The file itself where browsers show it, else a PNG or JPEG of the first of `pages`. Either lies as the file has it, but is
    /// not mirrored: whoever shows it turns it as its text was turned, and does no more.
    ///
    /// - Parameter pageBegins: told the number of the page, counted from 1, before it is decoded.
    /// - Throws: what `Recogniser.recognise` throws for a file that cannot be decoded.
    package static func bytes(
        of image: UnsafeRawBufferPointer, pages: PageRange, limits: RecognitionLimits,
        pageBegins: (Int) -> Void = { _ in }
    ) throws(Failure) -> [UInt8] {
        let decoder = try ImageDecoder(image, pages: pages, limits: limits) { _ in .pages(first: 1, last: 1) }
        if decoder.format.isShownByBrowsers, !decoder.isMirrored, image.count <= keptByteCount { return Array(image) }
        let number = decoder.pageNumbers.lowerBound
        pageBegins(number)
        var page = try decoder.decode(page: number)
        try page.turn(quarterTurns: (4 - page.rotationDegrees / 90) % 4)
        guard let bytes = OriginalPage(page)?.encoded(sidePixels: sidePixels, jpegQuality: jpegQuality) else {
            throw noMemory
        }
        return bytes
    }

    /// The first of `pages` as a job with the standard options sends it to a fallback engine.
    ///
    /// - Parameter sidePixels: see `OriginalPage.encoded`.
    package static func bytesForReader(
        of image: UnsafeRawBufferPointer, pages: PageRange, sidePixels: Int, limits: RecognitionLimits,
        pageBegins: (Int) -> Void
    ) throws(Failure) -> [UInt8] {
        let decoder = try ImageDecoder(image, pages: pages, limits: limits) { _ in .pages(first: 1, last: 1) }
        let number: Int = decoder.pageNumbers.lowerBound
        pageBegins(number)
        let page: DecodedPage = try decoder.decode(page: number)
        guard let bytes = OriginalPage(page)?.encoded(sidePixels: sidePixels) else { throw noMemory }
        return bytes
    }

    /// The first of `pages` in 8-bit grey, row by row, with the size and orientation that the boxes of its result refer to.
    package static func greySamples(
        of image: UnsafeRawBufferPointer, pages: PageRange, as result: PageResult, resolution: Int?,
        limits: RecognitionLimits
    ) throws(Failure) -> [UInt8] {
        let file = try ImageDecoder(image, pages: pages, resolution: resolution, limits: limits)
        let (decoder, number) = try file.source(ofPage: file.pageNumbers.lowerBound)
        var page: DecodedPage = try decoder.decode(page: number)
        // One turn at a time, because a mirrored page counts them backwards.
        for _ in 0..<3 where page.rotationDegrees != result.rotationDegrees { try page.turn(quarterTurns: 1) }
        var samples = [UInt8](repeating: 0, count: result.width * result.height)
        guard ocr_image_grey_samples(page.image, Int32(result.width), Int32(result.height), &samples) else {
            throw noMemory
        }
        return samples
    }
}

extension ImageFormat {
    fileprivate var isShownByBrowsers: Bool {
        switch self {
        case .png, .jpeg, .gif, .bmp, .webp: true
        case .tiff, .pnm, .jpeg2000, .pdf, .jpegXL, .heic, .avif, .djvu, .zip, .tar, .gzip: false
        }
    }
}
