// Which glyphs a page shows. Their state and the marks around them decide most cases, and two renderings the rest.
//
// Invariant: a glyph counts as shown without a rendering only if nothing but a thin line is drawn over it, and its colour
// differs from everything that may be under it.

import CPoppler
import PageModel

/// Whether a glyph is seen.
package enum Visibility: Sendable {
    case shown
    /// Only a rendering can tell whether it differs from its ground.
    case uncertainGround
    /// Only two can tell whether it is seen through what is drawn over it, or through its own mask.
    case uncertain
    /// Not painted, or painted where it cannot be seen on an image. OCR layers are written in these ways.
    case layer
    /// Covered, or in the colour of its ground.
    case concealed
    /// Outside its clip or the page.
    case clipped

    package var isUncertain: Bool { self == .uncertain || self == .uncertainGround }
}

private enum Rules {
    /// The share of a glyph's box that its clip must leave. A page that is drawn in bands cuts glyphs in two.
    static let unclippedShare: Double = 0.3
    /// In ems: the height of most letters.
    static let bodyHeight: Double = 0.6
    /// In ems: the width of a letter that a line can hide.
    static let narrowLetter: Double = 0.3
    /// Shares of a glyph's box: a solid mark hides it from the first, and any mark concerns it from the second.
    static let coveredShare: Double = 0.9
    static let touchedShare: Double = 0.1
    /// Of 255, in any channel: the difference that can be seen.
    static let contrast: Int = 12
    /// Colours up to this level are the same black. CMYK black is rendered as 35, and #333 as 51.
    static let lightestBlack: Int = 55
    /// The share of a glyph's ink that a rendering must show.
    static let shownShare: Double = 0.4
    /// In ems: the room around a glyph that counts as its ground; and the share of that ground which must differ from it.
    static let cellMargin: Double = 0.12
    static let groundShare: Double = 0.5
    /// In square ems. A glyph with more ink is a block, with which some programs redact.
    static let blockArea: Double = 0.55
    /// Among more marks than this, a rendering is quicker than comparing each.
    static let markLimit: Int = 400
}

extension PageDrawing {
    /// Of each glyph, as far as it can be told without a rendering.
    package func visibility() -> [Visibility] {
        let thick = marks.indices.lazy.map { (index: $0, box: PageBox(marks[$0].box)) }.filter {
            min($0.box.width, $0.box.height, marks[$0.index].line_width) > Self.thinLine * point
        }
        let markGrid = BoxGrid(thick, on: sheet)
        let blocks = glyphs.indices.filter { shapes[Int(glyphs[$0].shape)].inkArea > Rules.blockArea }
        let blockGrid = BoxGrid(blocks.map { ($0, box(of: glyphs[$0])) }, on: sheet)
        return glyphs.indices.map { index in
            let (glyph, box) = (glyphs[index], box(of: glyphs[index]))
            guard !isClipped(glyph, in: box) else { return .clipped }
            guard glyph.paint != PDF_PAINT_NONE else { return .layer }
            let near = markGrid.indices(near: box)
            let verdict = visibility(of: glyph, in: box, among: near)
            // A rendering shows nothing of a missing font, and cannot leave out a stencil.
            let canBeRendered = !shapes[Int(glyph.shape)].ink.isEmpty && glyph.paint != PDF_PAINT_STENCIL
            guard canBeRendered else {
                let isWhiteOnPaper = verdict == .uncertainGround && near.isEmpty
                return isWhiteOnPaper ? .concealed : verdict.isUncertain ? .shown : verdict
            }
            let meetsBlock = blockGrid.indices(near: box).contains {
                $0 != index && box.share(in: self.box(of: glyphs[$0])) > Rules.coveredShare / 2
            }
            return (verdict == .shown || verdict == .uncertainGround) && meetsBlock ? .uncertain : verdict
        }
    }

    /// A clip that cuts off the foot of a line leaves its full stops readable from their neighbours.
    private func isClipped(_ glyph: pdf_glyph, in box: PageBox) -> Bool {
        let clip = PageBox(glyph.clip).intersection(sheet)
        guard box.share(in: clip) < Rules.unclippedShare else { return false }
        var body = shapes[Int(glyph.shape)].bounds
        (body.top, body.bottom) = (-Rules.bodyHeight, 0)
        return body.mapped(glyph.map).share(in: clip) < Rules.unclippedShare
    }

    private func visibility(of glyph: pdf_glyph, in box: PageBox, among near: [Int]) -> Visibility {
        guard hasAllMarks, near.count <= Rules.markLimit else { return .uncertain }
        var (isDirect, standsOut) = (glyph.paint == PDF_PAINT_DIRECT, true)
        var verdict: Visibility { !isDirect ? .uncertain : standsOut ? .shown : .uncertainGround }
        for index in near.reversed() {
            let (mark, share) = (marks[index], box.share(in: PageBox(marks[index].box)))
            guard share > Rules.touchedShare else { continue }
            let fillsBox = mark.is_solid && share >= Rules.coveredShare
            if index >= glyph.mark_count {
                if fillsBox { return mark.kind == PDF_MARK_IMAGE ? .layer : .concealed }
                isDirect = false
                continue
            }
            let hasOneColour = mark.kind == PDF_MARK_RECTANGLE || mark.kind == PDF_MARK_OUTLINE
            standsOut = standsOut && hasOneColour && Self.differ(glyph.colour, mark.colour)
            if fillsBox { return verdict }
        }
        standsOut = standsOut && Self.differ(glyph.colour, Self.paper)
        return verdict
    }

    /// For each glyph, whether it is chosen and painted in a way that a rendering can leave out.
    package func omissions(_ visibility: [Visibility], where isChosen: (Visibility) -> Bool) -> [Bool] {
        zip(glyphs, visibility).map { isChosen($1) && $0.paint != PDF_PAINT_STENCIL && $0.paint != PDF_PAINT_NONE }
    }

    /// How the glyphs of an OCR layer are painted; empty without a layer. Blank glyphs, such as zero-width spaces, are none.
    package func layerPaints(_ visibility: [Visibility]) -> [pdf_paint] {
        zip(glyphs, visibility).filter { $1 == .layer && !shapes[Int($0.shape)].isBlank }.map(\.0.paint)
    }

    /// The box around the glyphs that need a rendering; nil if none does.
    package func uncertainArea(_ visibility: [Visibility]) -> PageBox? {
        let boxes = glyphs.indices.lazy.filter { visibility[$0].isUncertain }.map { cell(of: glyphs[$0]) }
        return boxes.first.map { boxes.reduce($0) { $0.union($1) }.intersection(sheet) }
    }

    /// The box of a glyph with the room around it, most of which is ground even where the same letter is under it.
    private func cell(of glyph: pdf_glyph) -> PageBox {
        shapes[Int(glyph.shape)].bounds.grown(Rules.cellMargin, Rules.cellMargin).mapped(glyph.map)
    }

    /// Decides the uncertain glyphs by renderings in rows of pixels 0xRRGGBB00.
    ///
    /// - Parameters:
    ///   - ground: without the uncertain glyphs.
    ///   - whole: with them. It may be empty if no glyph is `uncertain`.
    ///   - toPixels: from the page to those renderings.
    package func resolve(
        _ visibility: inout [Visibility], ground: [UInt32], whole: [UInt32], width: Int, toPixels: PageMap
    ) {
        let frame = PageBox(left: 0, top: 0, right: Double(width), bottom: Double(ground.count / width))
        func count(in box: PageBox, where test: (Int) -> Bool) -> Double {
            let pixels = box.mapped(toPixels).intersection(frame)
            guard pixels.area > 0 else { return 0 }
            return (Int(pixels.top)..<Int(pixels.bottom.rounded(.up))).reduce(0) { sum, row in
                sum
                    + Double(
                        (row * width + Int(pixels.left)..<row * width + Int(pixels.right.rounded(.up))).count(
                            where: test))
            }
        }
        func isShown(_ glyph: pdf_glyph, isOnlyGroundUncertain: Bool) -> Bool {
            if isOnlyGroundUncertain {
                let contrasting = count(in: cell(of: glyph)) { Self.differ(glyph.colour, ground[$0] >> 8) }
                return contrasting >= Rules.groundShare * cell(of: glyph).mapped(toPixels).area
            }
            let inkCount = shapes[Int(glyph.shape)].inkArea * glyph.emArea * toPixels.a * toPixels.d
            let changed = count(in: box(of: glyph)) { Self.differ(whole[$0] >> 8, ground[$0] >> 8) }
            return changed >= Rules.shownShare * inkCount * box(of: glyph).share(in: PageBox(glyph.clip))
        }
        let images = marks.lazy.filter { $0.kind == PDF_MARK_IMAGE }.map { PageBox($0.box) }
        let imageGrid = BoxGrid(images.enumerated().map { ($0, $1) }, on: sheet)
        let uncertain = glyphs.indices.filter { visibility[$0].isUncertain }
        for index in uncertain {
            let isOnImage = !imageGrid.indices(near: box(of: glyphs[index])).isEmpty
            let isSeen = isShown(glyphs[index], isOnlyGroundUncertain: visibility[index] == .uncertainGround)
            visibility[index] = isSeen ? .shown : isOnImage ? .layer : .concealed
        }
        // The frame of a stamp may cross one narrow letter of a word.
        for index in uncertain where index > 0 && index + 1 < glyphs.count && visibility[index] == .concealed {
            let shape = shapes[Int(glyphs[index].shape)]
            let isNarrowLetter = shape.bounds.width < Rules.narrowLetter && shape.text.allSatisfy(\.isLetter)
            if isNarrowLetter, visibility[index - 1] == .shown, visibility[index + 1] == .shown {
                visibility[index] = .shown
            }
        }
    }

    /// Whether two colours 0xRRGGBB can be told apart.
    private static func differ(_ one: UInt32, _ other: UInt32) -> Bool {
        guard one != other else { return false }
        var (difference, lightest) = (0, 0)
        for shift in stride(from: 0, through: 16, by: 8) {
            let (first, second) = (Int(one >> UInt32(shift) & 0xFF), Int(other >> UInt32(shift) & 0xFF))
            (difference, lightest) = (max(difference, abs(first - second)), max(lightest, first, second))
        }
        return difference >= Rules.contrast && lightest > Rules.lightestBlack
    }

    /// Shows the end of a form value that is too long for its field, unless it would run into other text.
    package func showOverflow(in visibility: inout [Visibility]) {
        guard glyphs.contains(where: \.is_in_field) else { return }
        let shown = glyphs.indices.lazy.filter { [visibility] in visibility[$0] == .shown }
        let grid = BoxGrid(shown.map { ($0, box(of: glyphs[$0])) }, on: sheet)
        let lines = Array(glyphs.indices).runs { glyphs[$0].y == glyphs[$1].y && glyphs[$0].x <= glyphs[$1].x }
        for line in lines where line.contains(where: { glyphs[$0].is_in_field && visibility[$0] == .shown }) {
            let overflow = line.filter { glyphs[$0].is_in_field && visibility[$0] == .clipped }
            let meetsText = overflow.map { box(of: glyphs[$0]) }.contains { own in
                grid.indices(near: own).contains { !line.contains($0) && own.share(in: box(of: glyphs[$0])) > 0 }
            }
            for index in overflow where !meetsText { visibility[index] = .shown }
        }
    }
}
