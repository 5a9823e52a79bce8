// Lets tests look at single pixels of a decoded page.

import CImages

@testable import OCR

extension DecodedPage {
    /// 0xRRGGBB of one pixel.
    func pixel(_ x: Int, _ y: Int) -> UInt32 { image.map { ocr_image_pixel($0, Int32(x), Int32(y)) } ?? 0 }
}
