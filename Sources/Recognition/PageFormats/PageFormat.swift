// The formats that are written from the page model. Each has one writer in a file of its own, and a case here.

import PageModel

/// A page with all that any format needs.
package struct StoredPage: Hashable, Sendable {
    package var page: Page
    package var geometry: PageGeometry
    /// How its text layer joins the original. It has no operators yet.
    package var layer: PageLayer
    /// Of its image; see `Companion.terms`.
    package var terms: String = ""

    /// - Parameter geometry: nil for a page that was read as it is shown.
    package init(_ page: Page, geometry: PageGeometry? = nil, layer: PageLayer = PageLayer()) {
        (self.page, self.layer) = (page, layer)
        self.geometry = geometry ?? PageGeometry(width: page.width, height: page.height)
    }

    /// With its operators.
    package var textLayer: PageLayer {
        var layer: PageLayer = layer
        layer.setText(page, geometry)
        return layer
    }
}

/// The raw values are the names of the outputs.
package enum PageFormat: String, CaseIterable, Sendable {
    case hocr, alto, tsv, words, page
    case pdfLayer = "pdf-layer"

    /// The part of a file that belongs to one page.
    ///
    /// - Parameter image: the name of the page's file, which a worker is not told. It is escaped for XML already.
    package func written(_ stored: StoredPage, image: String? = nil) -> [UInt8] {
        let (page, placement): (Page, PagePlacement) = (stored.page, stored.geometry.output)
        return switch self {
        case .hocr: HOCRWriter(page, in: placement, image: image ?? "unknown").text.bytes
        case .alto: ALTOWriter(page, in: placement).text.bytes
        case .page: PAGEWriter.page(page, in: stored.geometry.file, image: image ?? "unknown").bytes
        case .tsv: TSVWriter.page(page, in: placement).bytes
        case .words: WordsWriter.page(page, in: placement).bytes
        case .pdfLayer: stored.textLayer.line.bytes
        }
    }
}

extension Word {
    /// The confidence in whole percent, rounded down.
    var percent: Int { confidence > 0 ? Int(min(confidence, 100)) : 0 }

    /// Tesseract marks the start of a run in the other direction only in its text and not in its other formats.
    var unmarkedText: String {
        text.unicodeScalars.first?.isDirectionMark == true ? String(text.unicodeScalars.dropFirst()) : text
    }
}

extension Unicode.Scalar {
    var isDirectionMark: Bool { value == 0x200E || value == 0x200F }
}

extension Double {
    /// An angle from 0 up to 360 degrees.
    var normalisedDegrees: Double { self - 360 * (self / 360).rounded(.down) }
}

extension Paragraph {
    /// Its language as a tag of BCP 47.
    package var languageTag: String? { language.flatMap(LanguageNames.tag) }
}

extension Line {
    /// Its words without direction marks, and with at most one space between them.
    package var unmarkedText: String {
        words.reduce(into: "") { $0 += ($0.isEmpty || $1.spacesBefore == 0 ? "" : " ") + $1.unmarkedText }
    }

    /// By how much its letters are rotated counterclockwise.
    var degrees: Int { (4 - quarterTurns) % 4 * 90 }
}
