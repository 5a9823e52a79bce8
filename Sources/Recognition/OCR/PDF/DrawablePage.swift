// A page as poppler is to draw it: in its own document, or in a copy whose annotations were made fit for that.

import CImages
import CPoppler
import CTesseract
import ClusterModel

/// A page that can be rendered.
struct DrawablePage {
    let document: PDFDocument
    /// In that document, from 1.
    let number: Int
    /// Why the page is drawn as it is stored, although it needed a copy.
    var fault: String?

    var index: Int32 { document.renderedIndex(ofPage: number) }

    /// Renders a part of the page. The caller owns the image.
    ///
    /// - Parameter omitted: for each glyph of the page's last drawing, whether it is left out.
    /// - Throws: `outOfMemory`, `undecodable`.
    func grey(_ region: pdf_region, resolution: Double, omitting omitted: [Bool]? = nil) throws(Failure)
        -> OpaquePointer
    {
        guard ocr_can_allocate(PDFDocument.neededByteCount(width: Int(region.width), height: Int(region.height))),
            let image = ocr_image_grey(region.width, region.height, Int32(resolution.rounded()))
        else {
            throw Failure(.outOfMemory, "no memory for \(region.width) × \(region.height) pixels of the page")
        }
        var rowByteCount = 0
        let words = UnsafeMutableRawPointer(ocr_image_grey_rows(image, &rowByteCount)).assumingMemoryBound(
            to: UInt32.self)
        guard with(region, omitting: omitted, { pdf_render_grey(document.handle, index, $0, words, rowByteCount / 4) })
        else {
            ocr_image_free(image)
            throw Self.notRendered
        }
        return image
    }

    /// Renders a part of the page into pixels 0xRRGGBB00.
    ///
    /// - Throws: `outOfMemory`, `undecodable`.
    func colours(_ region: pdf_region, omitting omitted: [Bool]? = nil) throws(Failure) -> [UInt32] {
        try ImageDecoder.reserve(4 * PDFDocument.neededByteCount(width: Int(region.width), height: Int(region.height)))
        let count = Int(region.width) * Int(region.height)
        let pixels = [UInt32](unsafeUninitializedCapacity: count) { buffer, filled in
            let start = buffer.baseAddress
            filled =
                with(region, omitting: omitted) { pdf_render_colour(document.handle, index, $0, start) } ? count : 0
        }
        guard !pixels.isEmpty else { throw Self.notRendered }
        return pixels
    }

    private func with(_ region: pdf_region, omitting omitted: [Bool]?, _ render: (pdf_region) -> Bool) -> Bool {
        guard let omitted else { return render(region) }
        return omitted.withUnsafeBufferPointer { flags in
            var own = region
            own.is_omitted = flags.baseAddress
            return render(own)
        }
    }

    static var notRendered: Failure {
        Failure(.undecodable, "PDF: \(PDFDocument.complaint ?? "the page cannot be rendered")")
    }
}

extension PDFDocument {
    /// A page, counted from 1, without the icons of comments, and with all characters of its form values.
    func drawable(page number: Int, _ pageInfo: pdf_look) -> DrawablePage {
        guard pageInfo.needs_excerpt else { return DrawablePage(document: self, number: number) }
        do throws(Failure) {
            return DrawablePage(document: try excerpt(ofPage: number, without: []), number: 1)
        } catch {
            let fault = "form values or text under an icon may be missing: \(error.detail)"
            return DrawablePage(document: self, number: number, fault: fault)
        }
    }
}
