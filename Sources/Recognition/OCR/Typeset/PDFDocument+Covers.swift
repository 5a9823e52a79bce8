// Finds the covered glyphs that still have ink in the rendering of a page: that of the cover itself, or traces in its seams.

import CPoppler
import ClusterModel
import PageLayout

extension TypesetWord {
    /// Of a font's size. No letter fills a box of this height that is as wide as its advance, or this if it is narrower.
    private static let solidSide: Double = 0.5
    /// Pixels at the edge of a bar, which anti-aliasing makes lighter.
    private static let edgeWidth: Double = 1.5

    /// Hides the letters and digits that lie in an even patch of other text, such as a bar of block characters. If that has
    /// their own run, no rendering has one without the other.
    mutating func hideInSolidInk(_ ink: TextInk) {
        let (side, toPage): (Double, PageMap) = (Self.solidSide * size, levelToPage)
        for (index, glyph) in glyphs.enumerated() where glyph.isSeen {
            let own: PageBox = glyph.box.levelled(quarterTurns: quarterTurns)
            let box: PageBox = own.grown(-Self.edgeWidth, (side - own.height) / 2)
            // The bar may end beside a narrow letter.
            var (leftward, rightward): (PageBox, PageBox) = (box, box)
            (leftward.left, rightward.right) = (min(box.left, box.right - side), max(box.right, box.left + side))
            if ink.isSolid(leftward.mapped(toPage)) || ink.isSolid(rightward.mapped(toPage)),
                glyph.scalar.isAlphanumeric
            {
                hideGlyph(at: index)
            }
        }
    }

    /// Whether a letter or a digit is seen, but has no stroke. In a word without any, a sign counts.
    fileprivate func hasThinInk(_ ink: TextInk) -> Bool {
        glyphs.contains { glyph in
            glyph.isSeen && !ink.hasStroke(in: core(of: glyph))
                && (glyph.scalar.isAlphanumeric || !scalars.contains(where: \.isAlphanumeric))
        }
    }
}

extension PDFDocument {
    /// Lengths are in pixels of the enlarged renderings.
    private enum SeamRules {
        /// The size at which a font is rendered, and the square that its strokes then fill, unlike any seam.
        static let fontSize: Double = 128
        static let strokeWidth: Int = 3
        /// Of the range of levels around a glyph, by which it differs from its ground if the page shows it.
        static let shapeShare: Double = 0.5
        /// A font that cannot be enlarged to this size has thin strokes too.
        static let leastFontSize: Double = 48
        static let scaleLimit: Double = 12
        /// poppler enlarges an image as a whole, however little of it is rendered.
        static let imagePixelLimit: Double = 24e6
        /// Of one rendering, and the regions of a page that are rendered.
        static let pixelLimit: Double = 4e6
        static let regionLimit: Int = 3
    }

    /// Words that are rendered together.
    private struct SeamGroup {
        var indices: [Int]
        var box: PageBox
        var scale: Double

        var fits: Bool { box.area * scale * scale <= SeamRules.pixelLimit }
    }

    /// Hides the glyphs under shapes of their own run that leave small gaps, such as shaded blocks.
    static func hideUnderMasks(_ pieces: inout [TypesetWord], overlaps: [(Int, Int)], hasInk: (PageBox) -> Bool) {
        for (own, other) in overlaps.flatMap({ [($0, $1), ($1, $0)] }) {
            let (word, mask) = (pieces[own], pieces[other])
            guard mask.mayBeMask, word.glyphs[0].run == mask.glyphs[0].run,
                word.glyphs.contains(where: \.scalar.isAlphanumeric)
            else { continue }
            pieces[own].noteInk { position, core in
                let square: PageBox = solidSquare(around: core, size: word.size)
                let box: PageBox = square.intersection(mask.pageBox)
                guard word.glyphs[position].isSeen, box.area >= square.area / 2 else {
                    return word.glyphs[position].isSeen
                }
                let samples: [PageBox] = stride(from: box.top, to: box.bottom - 1, by: 2).flatMap { y in
                    stride(from: box.left, to: box.right - 1, by: 2).map {
                        PageBox(left: $0, top: y, right: $0 + 1, bottom: y + 1)
                    }
                }
                return Double(samples.count(where: hasInk)) < solidGround.share * Double(max(samples.count, 1))
            }
        }
    }

    /// Hides the glyphs that show only in the seams which a renderer leaves between abutting shapes or glyphs, and between
    /// the tiles of a pattern. Unlike the strokes of a glyph, a seam does not widen with the resolution.
    ///
    /// - Returns: the number of words with thin ink that were not checked.
    /// - Throws: `undecodable`, `outOfMemory`.
    func hideInSeams(
        _ pieces: inout [TypesetWord], overlaps: [(Int, Int)], _ ink: TextInk, ofPage number: Int,
        _ rendering: Rendering, limits: RecognitionLimits
    ) throws(Failure) -> Int {
        guard pageInfo(atPage: number).has_graphics || !overlaps.isEmpty else { return 0 }
        let imageArea: Double = pageInfo(atPage: number).image_share * rendering.sheet.area
        let thin: [Int] = pieces.indices.filter { pieces[$0].hasThinInk(ink) }
        let groups: [SeamGroup] = Self.seamGroups(of: thin, among: pieces, imageArea: imageArea)
        for group in groups {
            guard let region = ColourRegion(group.box, rendering, scale: group.scale) else { continue }
            let others: Set<Int> = Set(
                overlaps.map { [$0, $1] }.filter { $0.contains(where: group.indices.contains) }.joined()
            ).subtracting(group.indices)
            let covers: Set<Int> = Set(others.flatMap { pieces[$0].glyphs.compactMap(\.run) })
            let uncovering: [PageMap] = runs(ofPage: number).indices.map {
                covers.contains($0) ? Self.offSheet : .identity
            }
            func rendered(without kinds: TextKinds, moving moves: [PageMap] = []) throws(Failure) -> [UInt32] {
                try region.rendered(
                    ofPage: number, in: self, without: kinds.union(.icon), moving: moves, limits: limits)
            }
            func hasStroke(in core: PageBox, of text: [UInt32], on ground: [UInt32]) -> Bool {
                region.hasSquare(side: SeamRules.strokeWidth, in: core) {
                    ColourRegion.distance(text[$0], ground[$0]) >= Self.leastContrast
                }
            }
            let (whole, bare) = (try rendered(without: []), try rendered(without: .painted))
            var (uncovered, paper): ([UInt32], [UInt32]) = ([], [])
            for index in group.indices {
                for (position, glyph) in pieces[index].glyphs.enumerated() where glyph.isSeen {
                    let core: PageBox = pieces[index].core(of: glyph)
                    guard !hasStroke(in: core, of: whole, on: bare) else { continue }
                    if uncovered.isEmpty {
                        uncovered = try rendered(without: [.graphics, .lines], moving: uncovering)
                        paper = try rendered(without: [.graphics, .lines, .painted])
                    }
                    // A hairline is as thin without any cover, and a glyph adds little to a picture of itself.
                    if hasStroke(in: core, of: uncovered, on: paper),
                        !Self.hasShape(
                            region.pixels(in: core).joined().map {
                                (
                                    ColourRegion.distance(uncovered[$0], paper[$0]) >= Self.leastContrast,
                                    ColourRegion.distance(whole[$0], paper[$0])
                                )
                            })
                    {
                        pieces[index].hideGlyph(at: position)
                    }
                }
            }
        }
        return thin.count - groups.flatMap(\.indices).count
    }

    /// Without the words that cannot be enlarged within `SeamRules`.
    private static func seamGroups(of indices: [Int], among pieces: [TypesetWord], imageArea: Double) -> [SeamGroup] {
        let scaleLimit: Double = min((SeamRules.imagePixelLimit / max(imageArea, 1)).squareRoot(), SeamRules.scaleLimit)
        var groups: [SeamGroup] = []
        for index in indices {
            let word: TypesetWord = pieces[index]
            let own = SeamGroup(
                indices: [index], box: word.pageBox, scale: min(SeamRules.fontSize / word.size, scaleLimit))
            guard own.scale * word.size >= SeamRules.leastFontSize else { continue }
            let joined: [SeamGroup] = groups.map {
                SeamGroup(indices: $0.indices + [index], box: $0.box.union(own.box), scale: max($0.scale, own.scale))
            }
            if let position = joined.firstIndex(where: \.fits) {
                groups[position] = joined[position]
            } else if own.fits, groups.count < SeamRules.regionLimit {
                groups.append(own)
            }
        }
        return groups
    }

    /// Whether the levels of a glyph's pixels stand out from those around them.
    private static func hasShape(_ pixels: [(isOwn: Bool, level: Int)]) -> Bool {
        func mean(ofOwn isOwn: Bool) -> Double {
            let levels: [Int] = pixels.filter { $0.isOwn == isOwn }.map(\.level)
            return Double(levels.reduce(0, +)) / Double(levels.count)
        }
        let range: Int = (pixels.map(\.level).max() ?? 0) - (pixels.map(\.level).min() ?? 0)
        return range >= leastContrast && pixels.contains { !$0.isOwn }
            && abs(mean(ofOwn: true) - mean(ofOwn: false)) >= SeamRules.shapeShare * Double(range)
    }
}
