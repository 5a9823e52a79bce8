// Makes rotated, skewed and scaled test pages from upright ones.

import CImages
import CLayout
import ClusterModel
import Foundation
import Testing

@testable import OCR

/// Generates images of a page that is rotated, skewed or scaled.
enum RotatedPage {
    /// The first page of an image as a PGM file, turned clockwise by quarter turns and then by some degrees, and scaled.
    static func file(of image: Data, quarterTurns: Int = 0, degrees: Float = 0, scale: Float = 1) throws -> Data {
        try image.withUnsafeBytes { bytes in
            let decoder = try ImageDecoder(bytes, pages: .all, limits: RecognitionLimits())
            var page = try decoder.decode(page: 1)
            try page.turn(quarterTurns: quarterTurns)
            if degrees != 0 { try page.straighten(degrees: degrees) }
            let grey = try #require(
                scale == 1 ? ocr_image_reduced(page.image, .max) : ocr_image_prepared(page.image, scale))
            defer { ocr_image_free(grey) }
            var rowByteCount = 0
            let rows = try #require(ocr_image_grey_rows(grey, &rowByteCount))
            let (width, height) = (Int(ocr_image_width(grey)), Int(ocr_image_height(grey)))
            var file = Data("P5\n\(width) \(height)\n255\n".utf8)
            // Leptonica has the first of four pixels in the highest byte of a word.
            let words = UnsafeMutableRawPointer(rows).assumingMemoryBound(to: UInt32.self)
            var index = height * rowByteCount / 4
            while index > 0 {
                index -= 1
                words[index] = words[index].bigEndian
            }
            for y in 0..<height { file.append(rows + y * rowByteCount, count: width) }
            return file
        }
    }
}
