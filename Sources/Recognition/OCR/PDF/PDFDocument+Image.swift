// Images that only poppler decodes: as the one thing on the page of a PDF made around them.

import CTesseract
import ClusterModel

extension PDFDocument {
    /// Decodes an image that a filter of PDF knows, pixel by pixel, in grey.
    ///
    /// - Parameters:
    ///   - header: of the image, within the limits.
    ///   - keys: more entries for the image's dictionary.
    /// - Throws: `outOfMemory`, `undecodable`.
    static func page(
        ofImage image: UnsafeRawBufferPointer, filter: String, keys: String = "", _ header: ImageHeader,
        limits: RecognitionLimits
    ) throws(Failure) -> DecodedPage {
        let (width, height) = (header.width, header.height)
        let drawing = "\(width) 0 0 \(height) 0 0 cm /I Do"
        let objects = [
            "<< /Type /Catalog /Pages 2 0 R >>", "<< /Type /Pages /Count 1 /Kids [3 0 R] >>",
            "<< /Type /Page /Parent 2 0 R /MediaBox [0 0 \(width) \(height)] /Contents 4 0 R "
                + "/Resources << /XObject << /I 5 0 R >> >> >>",
            "<< /Length \(drawing.utf8.count) >>\nstream\n\(drawing)\nendstream",
            "<< /Type /XObject /Subtype /Image /Width \(width) /Height \(height) /Filter /\(filter) \(keys) "
                + "/Length \(image.count) >>\nstream\n",
        ]
        var file = Array("%PDF-1.5\n".utf8)
        var table: String = "xref\n0 \(objects.count + 1)\n0000000000 65535 f \n"
        for (index, object) in objects.enumerated() {
            table += "\(String(10_000_000_000 + file.count).dropFirst()) 00000 n \n"
            file += Array("\(index + 1) 0 obj\n\(object)".utf8)
            if index == objects.count - 1 { file += Array(image) + Array("\nendstream".utf8) }
            file += Array("\nendobj\n".utf8)
        }
        file += Array(
            "\(table)trailer\n<< /Size \(objects.count + 1) /Root 1 0 R >>\nstartxref\n\(file.count)\n%%EOF\n".utf8)
        let copy = UnsafeMutableRawBufferPointer.allocate(byteCount: file.count, alignment: 8)
        defer { copy.deallocate() }
        copy.copyBytes(from: file)
        // A point is a pixel.
        let document = try PDFDocument(UnsafeRawBufferPointer(copy), resolution: 72, limits: limits, isExamined: false)
        var page = try document.render(page: 1)
        // OpenJPEG's messages end a line. Where one is more than a warning, poppler adds its own.
        if let complaint, !complaint.hasSuffix("<0a>") { throw Failure(.undecodable, complaint) }
        page.setResolution(across: 0, down: 0)
        return page
    }
}
