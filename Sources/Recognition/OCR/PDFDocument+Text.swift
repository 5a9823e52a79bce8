// The text that the pages of a PDF have already, and pictures to check it against.

import CPoppler
import CTesseract
import ClusterModel

extension PDFDocument {
    /// All text of a page, counted from 1, whether it is visible or not.
    func text(ofPage number: Int, _ rendering: Rendering) -> TypesetText {
        var words: UnsafePointer<pdf_word>?
        let count: Int = pdf_page_words(handle, Int32(number - 1), &words)
        return TypesetText(UnsafeBufferPointer(start: words, count: count), scale: rendering.unitResolution / 72)
    }

    /// The same without hidden text. poppler does not tell the two apart, so it is given a copy that lacks it.
    func visibleText(ofPage number: Int, _ rendering: Rendering, limits: RecognitionLimits) -> TypesetText {
        var copy: [UInt8] = []
        do throws(Failure) {
            // Not these contents: what is removed from them would be missed when the page's layer is added.
            let own = try PDFDocument(bytes, resolution: nil, limits: limits)
            try own.add(PageLayer(replacesHiddenText: true), toPage: number, straightens: false)
            let writer = try PDFWriter(isArchival: false) { copy += $0 }
            try writer.copy(page: number, of: own)
            try writer.finish()
        } catch {
            return TypesetText()
        }
        return copy.withUnsafeBytes { bytes in
            let page = try? PDFDocument(bytes, resolution: nil, limits: limits, isExamined: false)
            return page?.text(ofPage: 1, rendering) ?? TypesetText()
        }
    }

    /// The picture of a line; nil if it is not on the page.
    func image(of line: PageBox, onPage number: Int, _ rendering: Rendering) -> LineImage? {
        func pixel(_ value: Double, of side: Int) -> Int32 { Int32(min(max(value, 0), Double(side))) }
        let (left, top) = (
            pixel(line.left - line.height / 4, of: rendering.width), pixel(line.top, of: rendering.height)
        )
        let region = pdf_region(
            dpi: rendering.unitResolution, left: left, top: top,
            width: pixel(line.right + line.height / 4, of: rendering.width) - left,
            height: pixel(line.bottom + 1, of: rendering.height) - top)
        guard region.width > 0, region.height > 0 else { return nil }
        return (try? grey(region, ofPage: number, resolution: rendering.resolution)).map(LineImage.init)
    }
}
