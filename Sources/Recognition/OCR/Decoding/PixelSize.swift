// The size of an image from a few pieces of its file, for callers that must not fetch all of it. No library sees the bytes.

import ClusterModel

/// The sides of an image as it is stored.
package struct PixelSize: Hashable, Sendable {
    package let width: Int
    package let height: Int
    /// Whether another image follows in the file, which may be a page or a reduced copy.
    package var hasFurtherImages: Bool = false

    /// Returns `count` bytes from `offset` on, or fewer at the end of the file.
    package typealias Reader = (_ offset: Int, _ count: Int) async throws -> [UInt8]

    /// Enough for most headers, and for a TIFF directory.
    private static let pieceByteCount: Int = 16 << 10
    /// Colour profiles and metadata may come before the size.
    private static let headerByteLimit: Int = 4 << 20
    /// A TIFF may begin with a thumbnail.
    private static let directoryLimit: Int = 2
    private static let limits = RecognitionLimits(maximumPixels: .max)

    /// The size of a file's first page; nil if the file is no image.
    ///
    /// - Throws: a `Failure` if the header is damaged or only a decoder knows the size, and what `read` throws.
    package static func read(_ read: Reader) async throws -> PixelSize? {
        var count: Int = pieceByteCount
        var head: [UInt8] = try await read(0, count)
        guard let format = head.withUnsafeBytes(ImageFormat.sniff) else { return nil }
        switch format {
        case .tiff: return try await tiff(head, read)
        case .pdf, .jpegXL, .heic, .avif, .djvu, .zip, .tar, .gzip:
            throw Failure(.unsupportedFormat, "the size of a \(format.rawValue) file is not read")
        case .png, .jpeg, .gif, .bmp, .pnm, .webp, .jpeg2000: break
        }
        while true {
            do {
                let header: ImageHeader = try head.withUnsafeBytes { try .read($0, as: format, limits: limits) }
                return PixelSize(width: header.width, height: header.height)
            } catch  where head.count == count && count < headerByteLimit {
                count *= 4
                head = try await read(0, count)
            }
        }
    }

    /// Most programs write the directory after the pixels.
    private static func tiff(_ head: [UInt8], _ read: Reader) async throws -> PixelSize {
        var next: Int? = head.withUnsafeBytes { bytes in
            let file = TIFFFile(bytes)
            return file.pointer(at: file.isBigTIFF ? 8 : 4)
        }
        var largest = TIFFDirectory(offset: 0, isMissing: true)
        var hasFurtherImages: Bool = false
        for _ in 0..<directoryLimit {
            guard let offset = next, (1..<(1 << 48)).contains(offset) else { break }
            // The sides are inside the entries, so the directory can stand anywhere behind the file's signature.
            let piece: [UInt8] = head.prefix(4) + (try await read(offset, pieceByteCount))
            guard let (directory, following) = piece.withUnsafeBytes({ TIFFFile($0).directory(at: 4) }) else { break }
            if directory.width > largest.width { largest = directory }
            hasFurtherImages = following ?? 0 > 0
            next = directory.isReducedOrMask ? directory.subdirectories.first ?? following : nil
        }
        guard !largest.isMissing else { throw Failure(.undecodable, "TIFF: the header is damaged or cut off") }
        try ImageHeader.checkSize(width: largest.width, height: largest.height, limits: limits)
        return PixelSize(width: largest.width, height: largest.height, hasFurtherImages: hasFurtherImages)
    }
}
