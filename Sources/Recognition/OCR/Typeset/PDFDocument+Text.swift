// The text that the pages of a PDF have already, and those pages without it.
//
// poppler tells neither the font object nor the operator of a glyph, and cuts slanted lines into pieces. It is therefore
// given copies of the page in which runs of text are levelled, moved off the sheet, or marked by a minute change of size.

import CPageText
import CPoppler
import ClusterModel
import PageLayout

/// Kinds of text on a page, as its drawing operators tell them.
struct TextKinds: OptionSet {
    let rawValue: UInt32

    static let inFront = TextKinds(rawValue: UInt32(PDF_TEXT_IN_FRONT))
    static let behind = TextKinds(rawValue: UInt32(PDF_TEXT_BEHIND))
    static let optional = TextKinds(rawValue: UInt32(PDF_TEXT_OPTIONAL))
    static let hidden = TextKinds(rawValue: UInt32(PDF_TEXT_HIDDEN))
    static let icon = TextKinds(rawValue: UInt32(PDF_TEXT_ICON))
    static let graphics = TextKinds(rawValue: UInt32(PDF_TEXT_GRAPHICS))
    static let namedGlyphs: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_NAMED_GLYPHS))
    static let actualText: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_ACTUAL))
    static let lines: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_LINES))
    static let invisibleMarks: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_INVISIBLE_MARKS))
    static let redrawn: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_REDRAWN))
    static let shared: TextKinds = TextKinds(rawValue: UInt32(PDF_TEXT_SHARED))
    static let painted: TextKinds = [.inFront, .behind, .optional]
}

/// A word as poppler finds it, in the units of the page.
private struct Piece {
    var glyphs: [TypesetWord.Glyph]
    let size: Double
    let quarterTurns: Int
    let hasSpaceAfter: Bool
}

/// A character, and a step along the lines of its direction.
private struct GlyphCell: Hashable {
    let scalar: Unicode.Scalar
    let isSideways: Bool
    var step: Double

    init(_ glyph: TypesetWord.Glyph, of piece: Piece, stepLength: Double) {
        (scalar, isSideways) = (glyph.scalar, piece.quarterTurns % 2 == 1)
        step = ((isSideways ? glyph.box.middle.y : glyph.box.middle.x) / stepLength).rounded(.down)
    }

    /// It and those on either side.
    var neighbourhood: [GlyphCell] {
        [-1.0, 0, 1].map { offset in
            var cell: GlyphCell = self
            cell.step += offset
            return cell
        }
    }
}

extension PDFDocument {
    /// Moves a run off any sheet, and leaves the text after it in its place.
    static let offSheet: PageMap = .shift(100_000, 100_000)
    /// Run n, from 0, is marked by a size that is larger by n + 1 times this share.
    private static let markStep: Double = 1e-9
    /// Text that rises by more is slanted.
    private static let levelDegrees: Double = 0.15
    /// The error of an angle whose matrix has three decimals.
    private static let roundedDegrees: Double = 0.05
    /// The size at which every other angle is read.
    private static let curveShare: Double = 0.9
    /// Of its width. poppler takes the letters of a narrower copy for duplicates.
    private static let narrowShare: Double = 0.3
    /// Units by which a mark may move a glyph along its line.
    private static let markSlack: Double = 0.2

    /// Of a page, counted from 1.
    func textKinds(ofPage number: Int) -> TextKinds { TextKinds(rawValue: pageInfo(atPage: number).text_kinds) }

    /// Of a page, counted from 1, in the order in which they are drawn.
    func runs(ofPage number: Int) -> [pdf_run] {
        var start: UnsafePointer<pdf_run>?
        let count: Int = contents.map { pdf_contents_runs($0, Int32(number - 1), &start) } ?? 0
        return Array(UnsafeBufferPointer(start: start, count: count))
    }

    /// Of a page, counted from 1, in the pixels of its rendering.
    func areas(_ kind: pdf_area_kind, ofPage number: Int, _ rendering: Rendering) -> [PageBox] {
        var start: UnsafePointer<pdf_box>?
        let count: Int = contents.map { pdf_contents_areas($0, Int32(number - 1), kind, &start) } ?? 0
        let scale: Double = rendering.unitResolution / 72
        return UnsafeBufferPointer(start: start, count: count).map {
            PageBox(left: $0.left, top: $0.top, right: $0.right, bottom: $0.bottom).mapped(.scale(scale, scale))
        }
    }

    /// The pieces of the words of some kinds on a page, whether they are seen or not.
    ///
    /// - Parameter omitted: `actualText` gives the glyphs as they are drawn.
    /// - Throws: `undecodable`, `outOfMemory`.
    func pieces(
        _ kinds: TextKinds, without omitted: TextKinds = [], ofPage number: Int, _ rendering: Rendering,
        limits: RecognitionLimits
    )
        throws(Failure) -> [TypesetWord]
    {
        let runs: [pdf_run] = runs(ofPage: number)
        let scale: Double = rendering.unitResolution / 72
        let (width, height) = (Double(rendering.width), Double(rendering.height))
        let slants: [TypesetWord.Slant?] = Self.withSharedAngles(runs).map { run in
            kinds.rawValue & run.kind == 0 ? nil : Self.slant(of: run, around: .shift(width / 2, height / 2))
        }
        let areLevel: [Bool] = zip(runs, slants).map { kinds.rawValue & $0.kind != 0 && $1 == nil }
        let hasSlants: Bool = slants.contains { $0 != nil }
        // Never of the page itself: only its excerpt has credible font metrics, and an /ActualText that poppler can place.
        func moved(_ moves: [PageMap]) throws(Failure) -> [Piece] {
            try withExcerpt(ofPage: number, without: [.icon, .graphics, omitted], moving: moves, limits: limits) {
                $0.pieces(ofPage: 1)
            }
        }
        var words: [TypesetWord] = []
        if kinds.contains(.optional) || areLevel.contains(true) {
            let moves: [PageMap] = areLevel.map { $0 ? .identity : Self.offSheet }
            let own: [Piece] = try moved(moves)
            words = own.compactMap { Self.word($0, .scale(scale, scale), slant: nil) }
            let fontCount: Int = Set(zip(runs, areLevel).filter(\.1).map(\.0.font)).count
            // Runs matter only to tell apart overlapping words, fonts of one name, and the values of form fields.
            if hasSlants || textKinds(ofPage: number).contains(.optional)
                || kinds != .hidden
                    && (Set(own.lazy.flatMap(\.glyphs).map(\.font)).count != fontCount
                        || !TypesetWord.overlaps(in: words, by: Self.leastOverlap).isEmpty)
            {
                // Those values may have no operator, and so no run.
                words = try withRuns(own, ofPage: number, moves, moved: moved)
                    .filter { kinds.contains(.optional) || $0.glyphs[0].run != nil }
                    .compactMap { Self.word($0, .scale(scale, scale), slant: nil) }
            }
        }
        guard hasSlants else { return words }
        // Shrunk, so that no corner leaves the sheet when it is turned around the middle.
        let share: Double = min(width, height) / (width * width + height * height).squareRoot()
        var (shrinks, last, isSmaller): ([PageMap], Double?, Bool) = ([], nil, true)
        for slant in slants {
            // poppler would join the letters of a curve, which touch when each is levelled, unless their sizes differ.
            if let slant, slant.degrees != last { (last, isSmaller) = (slant.degrees, !isSmaller) }
            let factor: Double = (isSmaller ? Self.curveShare : 1) * share / scale
            shrinks.append(PageMap.scale(factor, factor).then(.shift(width / scale / 2, height / scale / 2)))
        }
        let moves: [PageMap] = zip(slants, shrinks).map { slant, shrink in
            slant.map { PageMap.scale(scale, scale).then($0.toPage.inverse).then(shrink) } ?? Self.offSheet
        }
        let own: [Piece] = try moved(moves)
        let levelled: [(run: Int, word: TypesetWord)] = try withRuns(own, ofPage: number, moves, moved: moved)
            .compactMap { piece in
                guard let run = piece.glyphs.lazy.compactMap(\.run).first, let slant = slants[run] else { return nil }
                return Self.word(piece, shrinks[run].inverse, slant: slant).map { (run, $0) }
            }
        // Lines of different angles may have come to lie among each other.
        let firstRuns = Dictionary(levelled.map { ($0.word.slant?.degrees, $0.run) }, uniquingKeysWith: min)
        return words
            + levelled.map(\.word).sorted { firstRuns[$0.slant?.degrees] ?? 0 < firstRuns[$1.slant?.degrees] ?? 0 }
    }

    /// The painted, level words of a page, divided only at drawn spaces and at gaps that are wider than most spaces.
    /// poppler does not tell the two apart, so it gets a copy that is too narrow for other gaps to count.
    ///
    /// - Throws: `undecodable`, `outOfMemory`.
    func unspacedWords(ofPage number: Int, _ rendering: Rendering, limits: RecognitionLimits)
        throws(Failure)
        -> [TypesetWord]
    {
        let scale: Double = rendering.unitResolution / 72
        let moves: [PageMap] = runs(ofPage: number).map {
            TextKinds.painted.rawValue & $0.kind != 0 && abs($0.degrees) <= Self.levelDegrees
                ? .scale(Self.narrowShare, 1) : Self.offSheet
        }
        return try withExcerpt(ofPage: number, without: [.icon, .graphics], moving: moves, limits: limits) {
            $0.pieces(ofPage: 1)
        }.compactMap { Self.word($0, .scale(scale / Self.narrowShare, scale), slant: nil) }
    }

    /// Gives the slanted runs in front one angle where theirs differ only by the rounding of their matrices.
    private static func withSharedAngles(_ given: [pdf_run]) -> [pdf_run] {
        var (runs, angles): ([pdf_run], [Double: Double]) = (given, [:])
        for (index, run) in given.enumerated()
        where run.kind == TextKinds.inFront.rawValue && abs(run.degrees.remainder(dividingBy: 90)) > levelDegrees {
            let step: Double = (run.degrees / roundedDegrees).rounded()
            if let angle = angles[step] ?? angles[step - 1] ?? angles[step + 1] {
                runs[index].degrees = angle
            } else {
                angles[step] = run.degrees
            }
        }
        return runs
    }

    /// Nil for a run that poppler reads as it stands.
    private static func slant(of run: pdf_run, around middle: PageMap) -> TypesetWord.Slant? {
        let turns: Double = (run.degrees / 90).rounded()
        let degrees: Double = run.degrees - 90 * turns
        guard abs(degrees) > levelDegrees || run.is_mirrored else { return nil }
        let mirror: PageMap = !run.is_mirrored ? .identity : turns != 0 ? .scale(-1, 1) : .scale(1, -1)
        return TypesetWord.Slant(
            degrees: degrees, isMirrored: run.is_mirrored, toPage: mirror.then(.rotation(degrees: degrees)).then(middle)
        )
    }

    private static func word(_ piece: Piece, _ toPixels: PageMap, slant: TypesetWord.Slant?) -> TypesetWord? {
        var glyphs: [TypesetWord.Glyph] = piece.glyphs
        for index in glyphs.indices { glyphs[index].box = glyphs[index].box.mapped(toPixels) }
        return TypesetWord(
            glyphs, size: toPixels.a * piece.size, quarterTurns: piece.quarterTurns, hasSpaceAfter: piece.hasSpaceAfter,
            slant: slant)
    }

    /// The pieces of a page whose runs are moved, with the run and the font of each glyph.
    private func withRuns(
        _ pieces: [Piece], ofPage number: Int, _ moves: [PageMap], moved: ([PageMap]) throws(Failure) -> [Piece]
    )
        throws(Failure) -> [Piece]
    {
        var own: [Piece] = pieces
        let runs: [pdf_run] = runs(ofPage: number)
        let marks: [PageMap] = moves.enumerated().map { run, move in
            let factor: Double = 1 + Double(run + 1) * Self.markStep
            return move.then(.scale(factor, factor))
        }
        // These cannot stand for the words, because poppler ends a word wherever the size changes.
        let marked: [Piece] = try moved(marks)
        var locations: [GlyphCell: [(piece: Int, glyph: Int, middle: (x: Double, y: Double))]] = [:]
        for (index, piece) in own.enumerated() {
            for (position, glyph) in piece.glyphs.enumerated() {
                let cell = GlyphCell(glyph, of: piece, stepLength: Self.markSlack)
                locations[cell, default: []].append((index, position, glyph.box.middle))
            }
        }
        for piece in marked {
            let first: TypesetWord.Glyph = piece.glyphs[0]
            let (middle, isSideways) = (first.box.middle, piece.quarterTurns % 2 == 1)
            let slack = isSideways ? (x: piece.size / 2, y: Self.markSlack) : (x: Self.markSlack, y: piece.size / 2)
            var best: (piece: Int, glyphs: Range<Int>, run: Int, worth: Int)?
            let cells: [GlyphCell] = GlyphCell(first, of: piece, stepLength: Self.markSlack).neighbourhood
            for location in cells.flatMap({ locations[$0] ?? [] }).sorted(by: { $0.piece < $1.piece })
            where abs(location.middle.x - middle.x) < slack.x && abs(location.middle.y - middle.y) < slack.y {
                let steps: Double = (piece.size / own[location.piece].size - 1) / Self.markStep
                guard abs(steps - steps.rounded()) < 0.1, steps > 0.5, steps < Double(runs.count) + 0.5 else {
                    continue
                }
                // Words that were written over each other may begin alike.
                let rest: ArraySlice<TypesetWord.Glyph> = own[location.piece].glyphs[location.glyph...]
                let count: Int = zip(rest, piece.glyphs).prefix { $0.scalar == $1.scalar }.count
                let worth: Int = 2 * count + (count == rest.count ? 1 : 0)
                guard worth > best?.worth ?? 0 else { continue }
                best = (location.piece, location.glyph..<(location.glyph + count), Int(steps.rounded()) - 1, worth)
            }
            guard let best else { continue }
            for position in best.glyphs {
                own[best.piece].glyphs[position].run = best.run
                own[best.piece].glyphs[position].font = Int(runs[best.run].font)
            }
        }
        return own
    }

    /// Until its run is known, the font of a glyph is a negative number for its name.
    private func pieces(ofPage number: Int) -> [Piece] {
        var start: UnsafePointer<pdf_word>?
        let count: Int = pdf_page_words(handle, renderedIndex(ofPage: number), &start)
        return UnsafeBufferPointer(start: start, count: count).filter { $0.character_count > 0 }.map { word in
            let glyphs: [TypesetWord.Glyph] = UnsafeBufferPointer(start: word.characters, count: word.character_count)
                .map {
                    TypesetWord.Glyph(
                        scalar: $0.code == 0 ? "\u{FFFD}" : Unicode.Scalar($0.code) ?? "\u{FFFD}",
                        font: -1 - Int($0.font),
                        box: PageBox(left: $0.box.left, top: $0.box.top, right: $0.box.right, bottom: $0.box.bottom))
                }
            return Piece(
                glyphs: glyphs, size: word.size, quarterTurns: Int(word.quarter_turns) & 3,
                hasSpaceAfter: word.has_space_after)
        }
    }

    /// Calls `body` with a document that is only this page, without some of its text and with its runs moved.
    ///
    /// - Throws: `undecodable`, `outOfMemory`, and what `body` throws.
    func withExcerpt<Value>(
        ofPage number: Int, without kinds: TextKinds = .icon, moving moves: [PageMap] = [], limits: RecognitionLimits,
        _ body: (PDFDocument) throws(Failure) -> Value
    ) throws(Failure) -> Value {
        let copy: [UInt8] = try excerpt(ofPage: number, without: kinds, moving: moves)
        return try copy.withUnsafeBytes { bytes in
            Result { () throws(Failure) in
                try body(PDFDocument(bytes, resolution: nil, limits: limits, isExamined: false))
            }
        }.get()
    }
}
