// What the cluster stores of a page for its searchable PDF (docs/internals/workers.md#text-layers).

import PageModel

/// The invisible text of one page, and how it joins the original. The default leaves a page as it is.
package struct PageLayer: Hashable, Sendable {
    /// Of the page for an image, in points. 0 for a page of a PDF, and for one that was not read.
    package var width: Double = 0
    package var height: Double = 0
    /// Clockwise: by which the page was found to be upright, and level.
    package var quarterTurns: Int = 0
    package var skewDegrees: Double = 0
    package var replacesHiddenText: Bool = false
    /// Whether the image is damaged, so that a viewer could not be trusted with its own bytes.
    package var isRepaired: Bool = false
    package var isArchival: Bool = false
    /// Whether recognition has found that its PDF has no covered words. Only `line` keeps it, and not the page model.
    package var hasNoCoveredWords: Bool = false
    /// As in `pdf_layer`.
    package var operators: String = ""

    /// `PDF_LAYER_SIDE`: the operators draw on a page whose sides have so many units.
    package static let side: Double = 10_000
    /// Longer sheets are scans whose resolution nobody wrote down.
    private static let longestInches: Double = 25
    private static let usualInches: Double = 11.8

    package init(isArchival: Bool = false) { self.isArchival = isArchival }

    /// Gives the page the size of an image. Without a credible resolution that is taken for a sheet of A4 or less.
    package mutating func setSize(width pixelsAcross: Int, height pixelsDown: Int, resolution stated: Int) {
        let side = Double(max(pixelsAcross, pixelsDown))
        var resolution = Double(stated)
        if side > Self.longestInches * resolution {
            let usual: [Double] = [100, 150, 200, 300, 400, 600]
            resolution = usual.first { side <= Self.usualInches * $0 } ?? (side / Self.usualInches).rounded(.down) + 1
        }
        (width, height) = (Double(pixelsAcross) * 72 / resolution, Double(pixelsDown) * 72 / resolution)
    }

    /// "WIDTH HEIGHT TURNS SKEW FLAGS OPERATORS", with its line feed.
    package var line: Markup {
        let flags: String = "-" + (replacesHiddenText ? "h" : "") + (isRepaired ? "r" : "") + (isArchival ? "a" : "")
        let size: Markup = "\(width, decimals: 6) \(height, decimals: 6)"
        let checked: String = hasNoCoveredWords ? "u" : ""
        return "\(size) \(quarterTurns) \(skewDegrees, decimals: 6) \(flags + checked) \(operators)\n"
    }

    /// Takes the words of a page, except those that its PDF has already.
    package mutating func setText(_ page: Page, _ geometry: PageGeometry) {
        let text: Markup = TextLayerWriter.operators(page, in: geometry.file)
        let map: PageMap = geometry.shown.then(.scale(Self.side, Self.side))
        operators = text.bytes.isEmpty ? "" : ("\(map, decimals: 6) cm \(text)" as Markup).string
    }
}
