// The pixels of a part of a grey page.

import CTesseract
import ClusterModel
import PageLayout

extension DecodedPage {
    /// A copy of a part.
    ///
    /// - Parameter area: within the page. It is rounded to the pixels that are copied.
    /// - Throws: `outOfMemory`.
    func part(in area: inout PageBox) throws(Failure) -> DecodedPage {
        var box = ocr_box(area)
        // Leptonica stores four pixels in a machine word.
        box.left &= ~3
        area = PageBox(box)
        guard let part = ocr_image_grey(box.right - box.left, box.bottom - box.top, Int32(resolution)) else {
            throw Failure(.outOfMemory, "no memory for a part of the page")
        }
        var (rowByteCount, partByteCount) = (0, 0)
        let rows: UnsafeMutablePointer<UInt8> = ocr_image_grey_rows(image, &rowByteCount)
        let copy: UnsafeMutablePointer<UInt8> = ocr_image_grey_rows(part, &partByteCount)
        for row in 0..<Int(area.height) {
            (copy + row * partByteCount).update(
                from: rows + (Int(box.top) + row) * rowByteCount + Int(box.left), count: partByteCount)
        }
        return try DecodedPage(image: part, orientation: .upright)
    }

    /// The pixels in a box, column by column, as far as it lies on the page.
    func greys(in area: PageBox) -> [[UInt8]] {
        let box: PageBox = area.intersection(PageBox(left: 0, top: 0, right: Double(width), bottom: Double(height)))
        guard box.area > 0 else { return [] }
        var rowByteCount: Int = 0
        let rows: UnsafeMutablePointer<UInt8> = ocr_image_grey_rows(image, &rowByteCount)
        // Leptonica stores the first of four pixels in the highest byte of a machine word.
        return (Int(box.left)..<Int(box.right)).map { x in
            (Int(box.top)..<Int(box.bottom)).map { rows[$0 * rowByteCount + (x ^ 3)] }
        }
    }
}
