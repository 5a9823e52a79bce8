// Which glyphs of a page's text are seen: those without which its rendering would differ.

import CPoppler
import CTesseract
import ClusterModel
import PageLayout

/// The painted text of a page, by what its rendering shows.
struct PaintedText {
    var visible: [TypesetWord]
    var hidden: [TypesetWord]
    let ink: TextInk
    /// Where `visible` may differ from what the page shows.
    let remarks: [String]
}

extension PDFDocument {
    /// Levels by which a pixel must change to be seen.
    static let leastContrast: Int = 12
    /// No letter fills this share of a square whose side is this share of the font's size.
    static let solidGround: (share: Double, side: Double) = (0.9, 0.5)
    /// Renderings that tell overlapping runs apart. Further runs share the last.
    private static let layerLimit: Int = 8
    /// Each rendering of a page with more operators takes seconds, so the usual checks would exceed its time limit.
    /// It has fewer layers in proportion.
    private static let complexByteCount: Int = 4 << 20
    /// Of a font's size, by which a word must overlap another to lend it ink.
    static let leastOverlap: Double = 0.06
    /// A stamp or a watermark is at least so many times as large as the words that it crosses.
    static let stampSize: Double = 1.5

    /// Nil where the page has no painted text.
    ///
    /// - Parameter page: as the document renders it.
    /// - Throws: `undecodable`, `outOfMemory`.
    func paintedText(
        ofPage number: Int, _ page: borrowing DecodedPage, _ rendering: Rendering, limits: RecognitionLimits
    ) throws(Failure) -> PaintedText? {
        var pieces: [TypesetWord] = try pieces(.painted, ofPage: number, rendering, limits: limits)
        guard !pieces.isEmpty else { return nil }
        try markVariants(in: &pieces, ofPage: number, rendering, limits: limits)
        let ink = try TextInk(
            page,
            withoutText: withoutText(rendering.region, ofPage: number, resolution: rendering.resolution, limits: limits)
        )
        func hasInk(_: Int, _ box: PageBox) -> Bool {
            ink.contrast(in: box, upTo: Self.leastContrast) >= Self.leastContrast
        }
        let drawn: [TypesetWord] =
            textKinds(ofPage: number).contains(.actualText)
            ? try self.pieces(.painted, without: .actualText, ofPage: number, rendering, limits: limits) : []
        if !drawn.isEmpty {
            pieces = TypesetWord.fitted(pieces, to: drawn)
            try TypesetWord.dropMarkSpaces(in: &pieces) { () throws(Failure) in
                try self.pieces(.painted, without: .invisibleMarks, ofPage: number, rendering, limits: limits)
            }
        }
        let actual = ActualText(pieces, drawn: drawn)
        pieces = try TypesetWord.joiningUnspaced(actual.pieces) { () throws(Failure) in
            try unspacedWords(ofPage: number, rendering, limits: limits)
        }
        var sorter = GlyphSorter(models: [])
        for index in pieces.indices {
            pieces[index].noteInk(hasInk)
            guard !drawn.isEmpty, pieces[index].glyphs.contains(where: { !$0.isSeen && $0.scalar.isAlphanumeric })
            else { continue }
            pieces[index].align(with: drawn, sorter: &sorter)
            pieces[index].noteInk(hasInk)
        }
        try measureInColour(&pieces, ofPage: number, rendering, limits: limits)
        for index in pieces.indices { pieces[index].hideInSolidInk(ink) }
        let overlaps: [(Int, Int)] = TypesetWord.overlaps(in: pieces, by: Self.leastOverlap)
        Self.hideUnderMasks(&pieces, overlaps: overlaps, hasInk: { hasInk(0, $0) })
        var (uncheckedCount, traceCount): (Int, Int) = (0, 0)
        if pageInfo(atPage: number).operator_byte_count > Self.complexByteCount {
            let overlapping: [Int] = overlaps.flatMap { [$0, $1] }
            uncheckedCount = Set(overlapping + pieces.indices.filter { pieces[$0].hasUnseenGlyphs }).count
        } else {
            traceCount = try hideInSeams(&pieces, overlaps: overlaps, ink, ofPage: number, rendering, limits: limits)
            try measureUnderStamps(&pieces, ofPage: number, rendering, limits: limits)
            try measureUnderLines(&pieces, ofPage: number, rendering, limits: limits)
        }
        let givenCount: Int = pieces.count
        pieces = TypesetWord.withCorrections(pieces)
        let crossedCount: Int = pieces.crossedCount
        let cutFieldCount: Int = completeFields(&pieces, ofPage: number, rendering)
        var hidden: [TypesetWord] = TypesetWord.assembled(pieces.filter { $0.seenParts.isEmpty })
        for index in hidden.indices { hidden[index].trust = .hidden }
        var visible: [TypesetWord] = TypesetWord.assembled(pieces.flatMap(\.seenParts))
        visible = TypesetWord.joiningPhrases(of: visible, across: hidden)
        ink.revealDrawnBlanks(in: &visible)
        for index in visible.indices { visible[index].isOverInk = ink.isOverMarks(visible[index].pageBox) }
        let counts: [(what: String, count: Int)] = [
            ("words of which a part was left out as covered or clipped", pieces.partialCount),
            ("words that may be wrongly kept or left out, because the page is too complex to check", uncheckedCount),
            ("parts of words that were covered and typed again", givenCount - pieces.count),
            ("form fields whose clipped text was left out, because it meets other text", cutFieldCount),
            ("words whose sign does not show, and may be wrong", pieces.unseenSignCount),
            ("words on a curve, which may be divided or out of order", visible.curvedCount),
            ("words typed over others at another angle, which may be out of order", pieces.skewedCorrectionCount),
            ("slanted lines, which may be out of order", visible.slantedCount),
            ("words kept although other text or a line crosses them", crossedCount),
            ("words kept unchecked although their ink is very thin", traceCount),
            ("words that differ from the PDF's /ActualText, which was ignored", actual.ignoredCount),
            ("words that differ from the PDF's /ActualText, which was used", actual.usedCount),
        ]
        let remarks: [String] = counts.filter { $0.count > 0 }.map { "\($0.what): \($0.count)" }
        return PaintedText(visible: visible, hidden: hidden, ink: ink, remarks: remarks)
    }

    /// The core of a glyph, or the square of `solidGround` if that is larger.
    static func solidSquare(around core: PageBox, size: Double) -> PageBox {
        let side: Double = solidGround.side * size
        return core.grown(max(side - core.width, 0) / 2, max(side - core.height, 0) / 2)
    }

    /// Measures the words that lack glyphs where much larger text crosses them again, without that text.
    private func measureUnderStamps(
        _ pieces: inout [TypesetWord], ofPage number: Int, _ rendering: Rendering, limits: RecognitionLimits
    ) throws(Failure) {
        guard pieces.contains(where: \.hasUnseenGlyphs) else { return }
        let pairs: [(own: Int, other: Int)] = TypesetWord.overlaps(in: pieces, by: Self.leastOverlap)
            .flatMap { [($0, $1), ($1, $0)] }.filter { pieces[$0.own].hasUnseenGlyphs }
        func runs(_ index: Int) -> Set<Int> { Set(pieces[index].glyphs.compactMap(\.run)) }
        let larger: [Int] = pairs.filter { pieces[$1].size >= Self.stampSize * pieces[$0].size }.map(\.other)
        let masks: [Int] = pairs.map(\.other).filter { pieces[$0].mayBeMask }
        let stamps: Set<Int> = Set(larger.flatMap(runs)).subtracting(masks.flatMap(runs))
        let crossed: Set<Int> = Set(pairs.filter { !runs($0.other).isDisjoint(with: stamps) }.map(\.own))
        // With their other neighbours, whose ink must not count as theirs.
        let indices: [Int] = crossed.union(pairs.filter { crossed.contains($0.own) }.map(\.other))
            .filter { index in pieces[index].glyphs.contains { $0.run.map(stamps.contains) != true } }.sorted()
        var measured: [TypesetWord] = indices.map { pieces[$0] }
        try measureInColour(&measured, without: stamps, ofPage: number, rendering, limits: limits)
        for (index, word) in zip(indices, measured) where crossed.contains(index) {
            pieces[index].keepObscured { word.glyphs[$0].isSeen }
        }
    }

    /// Measures the words with narrow gaps again, without the rules and frames of the page.
    private func measureUnderLines(
        _ pieces: inout [TypesetWord], ofPage number: Int, _ rendering: Rendering, limits: RecognitionLimits
    ) throws(Failure) {
        let cut: Set<Int> = Set(pieces.indices.filter { pieces[$0].hasUnseenGlyphs && !pieces[$0].narrowGaps.isEmpty })
        guard !cut.isEmpty, pageInfo(atPage: number).has_lines else { return }
        let neighbours: [Int] = TypesetWord.overlaps(in: pieces, by: Self.leastOverlap).map { [$0, $1] }
            .filter { !cut.isDisjoint(with: $0) }.flatMap(\.self)
        let indices: [Int] = cut.union(neighbours).sorted()
        var measured: [TypesetWord] = indices.map { pieces[$0] }
        try measureInColour(&measured, omitting: .lines, ofPage: number, rendering, limits: limits)
        for (index, word) in zip(indices, measured) {
            let gaps: [Int] = pieces[index].narrowGaps
            pieces[index].keepObscured { gaps.contains($0) && word.glyphs[$0].isSeen }
        }
    }

    /// Measures the pieces again of which the grey rendering of all text says too little: a glyph without ink may only have
    /// the grey of its ground, and the ink in an overlapped one may be that of the other word.
    ///
    /// No rendering has the runs of `stamps`, or `graphics`.
    private func measureInColour(
        _ pieces: inout [TypesetWord], without stamps: Set<Int> = [], omitting graphics: TextKinds = [],
        ofPage number: Int, _ rendering: Rendering,
        limits: RecognitionLimits
    ) throws(Failure) {
        var suspects: Set<Int> = Set(pieces.indices.filter { pieces[$0].hasUnseenGlyphs })
        var rivals: [Int: Set<Int>] = [:]
        var neighbours: [Int: [Int]] = [:]
        for (first, second) in TypesetWord.overlaps(in: pieces, by: Self.leastOverlap) {
            let (own, other) = (Set(pieces[first].glyphs.map(\.run)), Set(pieces[second].glyphs.map(\.run)))
            guard own != other, !pieces[first].isBesideOnSlant(pieces[second]) else { continue }
            suspects.formUnion([first, second])
            neighbours[first, default: []].append(second)
            neighbours[second, default: []].append(first)
            for case let run? in own { rivals[run, default: []].formUnion(other.compactMap(\.self)) }
            for case let run? in other { rivals[run, default: []].formUnion(own.compactMap(\.self)) }
        }
        guard let region = ColourRegion(around: suspects.map { pieces[$0] }, rendering) else { return }
        var layers: [Int: Int] = [:]
        let byteCount: Int = max(pageInfo(atPage: number).operator_byte_count, Self.complexByteCount)
        let layerLimit: Int = max(Self.layerLimit * Self.complexByteCount / byteCount, 1)
        for run in rivals.keys.sorted() {
            let taken: Set<Int> = Set(rivals[run, default: []].compactMap { layers[$0] })
            layers[run] = (0..<layerLimit).first { !taken.contains($0) } ?? layerLimit - 1
        }
        let runs: Range<Int> = runs(ofPage: number).indices
        func rendered(without kinds: TextKinds, layer: Int? = nil) throws(Failure) -> [UInt32] {
            let omitted: Set<Int> = stamps.union(layers.filter { $0.value == layer }.keys)
            let moves: [PageMap] = omitted.isEmpty ? [] : runs.map { omitted.contains($0) ? Self.offSheet : .identity }
            return try region.rendered(
                ofPage: number, in: self, without: kinds.union(graphics), moving: moves, limits: limits)
        }
        let (whole, bare) = (try rendered(without: .icon), try rendered(without: [.painted, .icon]))
        let inGrey: [TypesetWord] = pieces
        for layer in [nil] + Set(layers.values).sorted() {
            let others: [UInt32] = layer == nil ? bare : try rendered(without: .icon, layer: layer)
            // White text that is drawn over other text changes pixels too, but only toward the colour of the ground.
            func hasInk(_ box: PageBox, from contrast: Int) -> Bool {
                region.hasPixel(in: box) {
                    whole[$0] != others[$0]
                        && ColourRegion.distance(whole[$0], bare[$0]) - ColourRegion.distance(others[$0], bare[$0])
                            >= contrast
                }
            }
            // Where the other text is a solid shape, such as a bar or a badge, that shape is the ground.
            func isKnockedOut(_ core: PageBox, size: Double) -> Bool {
                guard layer != nil,
                    region.hasPixel(
                        in: core, where: { ColourRegion.distance(whole[$0], others[$0]) >= 2 * Self.leastContrast })
                else { return false }
                let around = region.pixels(in: Self.solidSquare(around: core, size: size)).joined()
                let filled: Int = around.count { ColourRegion.distance(others[$0], bare[$0]) >= Self.leastContrast }
                return Double(filled) >= Self.solidGround.share * Double(around.count)
            }
            for index in suspects {
                let (glyphs, size): ([TypesetWord.Glyph], Double) = (pieces[index].glyphs, pieces[index].size)
                // The thin letters of a word that is just seen have less contrast than the others.
                let box: PageBox = pieces[index].pageBox
                let isFaint: Bool = hasInk(box, from: Self.leastContrast) && !hasInk(box, from: 2 * Self.leastContrast)
                pieces[index].noteInk { position, core in
                    let glyph: TypesetWord.Glyph = glyphs[position]
                    guard glyph.run.flatMap({ layers[$0] }) == layer else { return glyph.isSeen }
                    return layer == nil && glyph.isSeen || hasInk(core, from: Self.leastContrast / (isFaint ? 2 : 1))
                        || isKnockedOut(core, size: size)
                }
            }
        }
        // The substitute for a missing font may lack a letter. A placeholder shows whether anything would hide it.
        let undrawn: Set<Int> = suspects.filter { index in
            neighbours[index] == nil && pieces[index].glyphs.contains { !$0.isSeen && !$0.scalar.isASCII }
        }
        let filled: [UInt32] = undrawn.isEmpty ? [] : try rendered(without: [.icon, .namedGlyphs])
        for index in undrawn {
            let glyphs: [TypesetWord.Glyph] = pieces[index].glyphs
            pieces[index].noteInk { position, core in
                glyphs[position].isSeen
                    || !glyphs[position].scalar.isASCII
                        && region.hasPixel(in: core) {
                            ColourRegion.distance(filled[$0], whole[$0]) >= Self.leastContrast
                        }
            }
        }
        // A glyph that is drawn twice changes no pixel either time, and poppler may report only the copy that is covered.
        let inLayers: [TypesetWord] = pieces
        for (index, others) in neighbours {
            defer {
                // A hidden word may have a glyph in common with the one above it by chance.
                let seen: [TypesetWord.Glyph] = pieces[index].glyphs.filter { $0.isSeen && $0.scalar.isAlphanumeric }
                if !seen.isEmpty, seen.allSatisfy({ glyph in others.contains { inLayers[$0].repeats(glyph) } }) {
                    pieces[index] = inLayers[index]
                }
            }
            pieces[index].noteInk { position, core in
                let glyph: TypesetWord.Glyph = inLayers[index].glyphs[position]
                guard !glyph.isSeen, inGrey[index].glyphs[position].isSeen else { return glyph.isSeen }
                return others.contains { inLayers[$0].repeats(glyph) }
                    || !others.contains { other in
                        let word: TypesetWord = inLayers[other]
                        return word.glyphs.contains {
                            let box: PageBox = $0.box.mapped(word.slant?.toPage ?? .identity)
                            return $0.isSeen && box.grown(word.size / 8, word.size / 8).intersection(core).area > 0
                        }
                    }
            }
        }
    }
}
