// The words that a page of a PDF has already, put together from the pieces that poppler finds.

import CPageText
import ClusterModel
import PageLayout

/// A word with its box in the pixels of the rendered page. That of a slanted word is turned until the word is level.
struct TypesetWord {
    struct Glyph {
        var scalar: Unicode.Scalar
        /// Equal for the glyphs of one font on a page.
        var font: Int = 0
        /// Differs between the glyphs of one font that claim the same character.
        var variant: UInt32 = 0
        var box: PageBox
        /// The `pdf_run` that draws it, if it has one.
        var run: Int?
        var isSeen: Bool = true
        /// It counts as seen, but lies under a stamp or a line, or beyond the edge of its form field.
        var isObscured: Bool = false
    }

    struct Slant {
        /// Clockwise from the nearest quarter turn.
        let degrees: Double
        let isMirrored: Bool
        let toPage: PageMap
    }

    /// Whether the word may stand for what the page shows.
    enum Trust {
        /// Nothing speaks against the character map of its font.
        case sound
        /// It has flaws, but recognition has no model for its script, or too little to go by.
        case flawed
        /// Its font has a wrong glyph there, or could not be read. It counts unless recognition is confident of another.
        case suspect
        /// Its font shows other words than it claims, which are left to recognition.
        case refuted
        /// It leaves no ink.
        case hidden
        /// Part of an earlier OCR layer that the user keeps.
        case kept
    }

    /// In the order in which they stand, also in a right-to-left script. Never empty.
    private(set) var glyphs: [Glyph]
    private(set) var box: PageBox
    /// Of the font, in pixels.
    let size: Double
    /// Clockwise, 0...3. Vertical script counts as 1.
    private(set) var quarterTurns: Int
    var hasSpaceAfter: Bool
    let slant: Slant?
    /// Its characters stand upright, one below the other.
    private(set) var isVertical: Bool = false
    private(set) var isCurved: Bool = false
    /// Equal for words that follow each other closely on a line.
    var phrase: Int = 0
    /// A covered word lies before it or under it, within its phrase.
    var followsCover: Bool = false
    /// It overlaps another word or the edge of its form field, so that its ink cannot be read.
    private(set) var isOverlapped: Bool = false
    /// Its line is printed over another line, as a second stamp may be.
    var isOverprint: Bool = false
    /// The page has other marks there, such as the letters of a scan.
    var isOverInk: Bool = false
    var trust: Trust = .sound
    /// The whole word with its box on the page, where a picture has a part of it.
    var completion: PositionedWord?

    /// A drop capital is at least so many times as high as the word that it begins.
    static let initialHeight: Double = 1.8

    /// Shares of a word's height.
    enum Gap {
        static let glued: ClosedRange<Double> = -0.25...0.125
        /// A letter of another size may be tucked so far under its neighbour.
        static let tucked: Double = -0.65
        static let phrase: Double = 1
        static let raised: Double = 0.2
        static let curved: Double = 0.2
        static let space: Double = 0.22
        /// That of a typewriter.
        static let widestSpace: Double = 0.8
        static let overlap: Double = 0.3
        /// The greatest distance between the lines of vertical text.
        static let verticalLines: Double = 2.2
        /// By which the gaps between spaced-out letters may differ.
        static let spacedOut: Double = 0.06
        /// The widest gap between spaced-out words.
        static let spacedWords: Double = 2
    }

    /// Of a font's size. A glyph that advances by less has its ink beyond its box.
    static let leastAdvance: Double = 0.02
    /// Along each side of the core of a slanted glyph.
    private static let cellCount: Int = 6
    /// Unicode counts it as a symbol, but it shows nothing.
    private static let brailleBlank: Unicode.Scalar = "\u{2800}"
    /// A hyphen is more than so many times as wide as high.
    private static let hyphenAspect: Double = 1.3
    /// Of the greatest angle between two letters on a curve.
    private static let curveCosine: Double = 0.8
    /// A font's size is a guess where it is outside these shares of its boxes' height.
    private static let credibleSizes: ClosedRange<Double> = 0.6...1.2

    /// Nil without glyphs, and where a box is not finite.
    init?(_ glyphs: [Glyph], size: Double = 0, quarterTurns: Int = 0, hasSpaceAfter: Bool = true, slant: Slant? = nil) {
        guard let first = glyphs.first else { return nil }
        box = glyphs.reduce(first.box) { $0.union($1.box) }
        guard (box.width + box.height).isFinite else { return nil }
        self.slant = slant
        let height: Double = quarterTurns % 2 == 1 ? box.width : box.height
        self.size = Self.credibleSizes.contains(size / height) ? size : 0.9 * height
        (self.glyphs, self.quarterTurns, self.hasSpaceAfter) = (glyphs, quarterTurns, hasSpaceAfter)
    }

    /// As it stands, from left to right.
    var scalars: [Unicode.Scalar] { glyphs.map(\.scalar) }

    var text: String { String(String.UnicodeScalarView(scalars)) }

    var hasDigit: Bool { glyphs.contains { $0.scalar.properties.numericType != nil } }

    /// Its box as if its line were level.
    var levelBox: PageBox { box.levelled(quarterTurns: quarterTurns) }

    /// From the coordinates of `levelBox` to the page.
    var levelToPage: PageMap {
        let (cosine, sine): (Double, Double) = [(1, 0), (0, 1), (-1, 0), (0, -1)][quarterTurns]
        return PageMap(a: cosine, b: sine, c: -sine, d: cosine, x: 0, y: 0).then(slant?.toPage ?? .identity)
    }

    /// The smallest box on the page around it.
    var pageBox: PageBox { slant.map { box.mapped($0.toPage) } ?? box }

    /// The box on the page in which a glyph must have ink to be seen. Neighbours reach into its own box, and a letter shows at
    /// the edge of what covers it, but neither in its middle. It has at least two pixels each way.
    func core(of glyph: Glyph) -> PageBox { onPage(levelCore(of: glyph)) }

    private func levelCore(of glyph: Glyph) -> PageBox {
        var own: PageBox = glyph.box.levelled(quarterTurns: quarterTurns)
        if own.width < Self.leastAdvance * size, glyph.scalar.isAlphanumeric { own.right = own.left + size / 2 }
        return switch glyph.scalar.properties.generalCategory {
        case .uppercaseLetter, .lowercaseLetter, .decimalNumber:
            own.grown(-min(own.width, own.height) / 6, -own.height / 4)
        // Other scripts have letters that lie below or above the middle.
        case .otherLetter, .control: own.grown(-min(own.width, own.height) / 8, -own.height / 8)
        case .dashPunctuation where own.width > size / 8: own.grown(-own.width / 4, 0)
        case _ where own.width > size / 8 && glyph.scalar != "_" && glyphs.contains(where: \.scalar.isAlphanumeric):
            own.grown(-own.width / 8, 0)
        default: own.grown(own.width > size / 8 ? 0 : size / 2, glyph.scalar == "_" ? own.height / 4 : 0)
        }
    }

    private func onPage(_ core: PageBox) -> PageBox {
        let onPage: PageBox = slant == nil && quarterTurns == 0 ? core : core.mapped(levelToPage)
        return onPage.grown(max(1 - onPage.width / 2, 0), max(1 - onPage.height / 2, 0))
    }

    /// Notes which glyphs the rendering shows.
    ///
    /// - Parameter hasInk: told the index of a glyph and its `core`, or a cell of that.
    mutating func noteInk(_ hasInk: (Int, PageBox) -> Bool) {
        for index in glyphs.indices {
            let core: PageBox = levelCore(of: glyphs[index])
            // The corners of the box around a slanted core reach into its neighbours.
            glyphs[index].isSeen =
                hasInk(index, onPage(core))
                && (slant == nil || Self.cells(of: core).contains { hasInk(index, onPage($0)) })
        }
    }

    private static func cells(of box: PageBox) -> [PageBox] {
        let (width, height) = (box.width / Double(cellCount), box.height / Double(cellCount))
        return (0..<cellCount * cellCount).map { cell in
            let (left, top) = (box.left + Double(cell % cellCount) * width, box.top + Double(cell / cellCount) * height)
            return PageBox(left: left, top: top, right: left + width, bottom: top + height)
        }
    }

    /// Notes that a glyph is not seen after all.
    mutating func hideGlyph(at index: Int) { glyphs[index].isSeen = false }

    /// Gives each glyph the variant of its box.
    mutating func markVariants(_ variant: (PageBox) -> UInt32) {
        for index in glyphs.indices { glyphs[index].variant = variant(glyphs[index].box) }
    }

    /// What is drawn in its box, in the order of its line.
    func drawnParts(among drawn: [TypesetWord]) -> [TypesetWord] {
        drawn.filter {
            $0.box.intersection(box).area > 0 && $0.quarterTurns == quarterTurns && $0.slant?.degrees == slant?.degrees
                && abs($0.levelBox.bottom - levelBox.bottom) < Gap.raised * size
        }
        .flatMap { $0.parts { 2 * $0.box.intersection(box).area < $0.box.area } }
        .sorted { $0.levelBox.left < $1.levelBox.left }
    }

    /// poppler spreads the characters of an /ActualText evenly over its span, also over indents and gaps. This gives them the
    /// boxes of the glyphs that are drawn there, if those differ only in case, accents, signs, spaces and ligatures.
    mutating func align(with drawn: [TypesetWord], sorter: inout GlyphSorter) {
        func letters(_ glyph: Glyph) -> [Unicode.Scalar] {
            glyph.scalar.properties.isWhitespace ? [] : sorter.facts(glyph.scalar).folded
        }
        let shown: [Glyph] = drawnParts(among: drawn).flatMap(\.glyphs)
        guard shown.flatMap(letters) == glyphs.flatMap(letters) else { return }
        var boxes: ArraySlice<PageBox> = shown.flatMap { repeatElement($0.box, count: letters($0).count) }[...]
        for (index, glyph) in glyphs.enumerated() {
            let own: ArraySlice<PageBox> = boxes.prefix(letters(glyph).count)
            if let first = own.first { glyphs[index].box = own.reduce(first) { $0.union($1) } }
            boxes.removeFirst(own.count)
        }
    }

    /// The indices of the glyphs that advance although their characters are invisible. A joiner or a variation selector
    /// may share the glyph of a letter beyond ASCII.
    var blanks: [Int] {
        glyphs.indices.filter { index in
            let own: Unicode.Scalar = glyphs[index].scalar
            guard !own.isASCII, own.properties.isDefaultIgnorableCodePoint || own == Self.brailleBlank else {
                return false
            }
            let mayBeShared: Bool =
                (own.properties.isJoinControl || own.properties.isVariationSelector)
                && scalars.contains { !$0.isASCII && $0 != own }
            return !mayBeShared
                && glyphs[index].box.levelled(quarterTurns: quarterTurns).width > Self.leastAdvance * size
        }
    }

    /// Gives one of its `blanks` the character that its ink stands for: a soft hyphen that shows as a hyphen is one,
    /// unless it divides a word, and anything else is unmapped.
    ///
    /// - Parameter marks: those that lie within the glyph, in the coordinates of `levelBox`.
    mutating func reveal(blank index: Int, marks: [PageBox]) {
        guard glyphs[index].scalar == "\u{AD}", marks.allSatisfy({ $0.width > Self.hyphenAspect * $0.height }) else {
            return glyphs[index].scalar = "\u{FFFD}"
        }
        let dividesWord: Bool =
            index > 0 && index == glyphs.count - 1 && glyphs[index - 1].scalar.properties.isAlphabetic
        if !dividesWord { glyphs[index].scalar = "-" }
    }

    /// Counts the glyphs at some indices as seen, although a stamp, a line or a form field hides them.
    mutating func keepObscured(where isKept: (Int) -> Bool = { _ in true }) {
        for index in glyphs.indices where !glyphs[index].isSeen && isKept(index) {
            (glyphs[index].isSeen, glyphs[index].isObscured) = (true, true)
        }
    }

    var hasUnseenGlyphs: Bool { glyphs.contains { !$0.isSeen && !$0.scalar.properties.isWhitespace } }

    /// The indices of the unseen glyphs in gaps that one line can make. Scribbling makes longer ones.
    var narrowGaps: [Int] {
        glyphs.indices.split { glyphs[$0].isSeen || glyphs[$0].scalar.properties.isWhitespace }.filter { gap in
            gap.reduce(0) { $0 + glyphs[$1].box.levelled(quarterTurns: quarterTurns).width } < size
        }.flatMap(\.self)
    }

    /// Whether it may be meant to hide text: it has solid shapes, or repeats a letter, which a symbol font may draw as one.
    var mayBeMask: Bool {
        scalars.contains { (0x2580...0x25FF).contains($0.value) || (0x2B1B...0x2B2F).contains($0.value) }
            || scalars.allSatisfy { $0.properties.generalCategory == .privateUse }
            || glyphs.count > 2 && Set(scalars).count == 1
    }

    /// The word without what is covered or clipped away, and split there. A sign has too little ink to be judged beside
    /// letters, so it shares the fate of those before it, unless it shows and leads visible ones, or begins or ends the word.
    var seenParts: [TypesetWord] {
        guard glyphs.contains(where: { !$0.isSeen }) else { return [self] }
        guard glyphs.contains(where: \.scalar.isAlphanumeric) else {
            return glyphs.contains(where: \.isSeen) ? [self] : []
        }
        var own: TypesetWord = self
        var isSeen: Bool = glyphs.first(where: \.scalar.isAlphanumeric)?.isSeen ?? false
        for (index, glyph) in glyphs.enumerated() where glyph.scalar.properties.generalCategory != .control {
            if glyph.scalar.isAlphanumeric, glyph.scalar.properties.generalCategory != .nonspacingMark {
                isSeen = glyph.isSeen
            } else {
                let next: Glyph? = glyphs[(index + 1)...].first(where: \.scalar.isAlphanumeric)
                let leads: Bool =
                    glyph.isSeen && next?.isSeen == true && glyph.scalar.properties.generalCategory != .nonspacingMark
                let isOuter: Bool = next == nil || !glyphs[..<index].contains(where: \.scalar.isAlphanumeric)
                let standsAlone: Bool =
                    glyph.isSeen && isOuter && glyph.scalar.properties.generalCategory != .nonspacingMark
                own.glyphs[index].isSeen = isSeen ? glyph.isSeen || next?.isSeen != false : leads || standsAlone
            }
        }
        return own.parts { !$0.isSeen }
    }

    /// Whether it has a glyph that is seen, and is this one drawn a second time.
    func repeats(_ glyph: Glyph) -> Bool {
        glyphs.contains {
            $0.isSeen && $0.scalar == glyph.scalar
                && $0.box.intersection(glyph.box).area > 0.7 * min($0.box.area, glyph.box.area)
                && abs($0.box.height - glyph.box.height) < size / 10
        }
    }

    private func parts(between isSeparator: (Glyph) -> Bool) -> [TypesetWord] {
        guard glyphs.contains(where: isSeparator) else { return [self] }
        return glyphs.split(whereSeparator: isSeparator).compactMap {
            TypesetWord(
                Array($0), size: size, quarterTurns: quarterTurns,
                hasSpaceAfter: hasSpaceAfter || $0.endIndex < glyphs.count, slant: slant)
        }
    }

    /// Drops the spaces that stand for invisible marks, such as a soft hyphen. Browsers draw these as a space without an advance.
    ///
    /// - Parameter unmarked: the pieces without those marks. A kerned space may have no width either, but divides these too.
    static func dropMarkSpaces(in pieces: inout [TypesetWord], unmarked: () throws(Failure) -> [TypesetWord])
        throws(Failure)
    {
        let narrow: [Int] = pieces.indices.dropLast().filter {
            pieces[$0].hasSpaceAfter && pieces[$0].gap(to: pieces[$0 + 1]).map(Gap.glued.contains) == true
        }
        guard !narrow.isEmpty else { return }
        let ends: [PageBox] = try unmarked().filter(\.hasSpaceAfter).map(\.levelBox)
        for index in narrow {
            let (own, slack) = (pieces[index].levelBox, pieces[index].size / 10)
            pieces[index].hasSpaceAfter = ends.contains {
                abs($0.right - own.right) < slack && abs($0.bottom - own.bottom) < slack
            }
        }
    }

    /// Adds the glyphs of a piece that continues it.
    mutating func append(_ other: TypesetWord) {
        glyphs += other.glyphs
        (box, hasSpaceAfter) = (box.union(other.box), other.hasSpaceAfter)
    }
}

extension TypesetWord {
    /// The words of a page.
    ///
    /// - Parameter pieces: in poppler's order. It ends a piece at each gap and each change of size or baseline.
    static func assembled(_ pieces: [TypesetWord]) -> [TypesetWord] {
        // poppler does not know all spaces, such as the no-break space, and takes marks without a width for letters.
        let parts: [TypesetWord] = pieces.flatMap { piece in
            piece.parts {
                $0.scalar.properties.isWhitespace
                    || $0.scalar.value < 0x20 && min($0.box.width, $0.box.height) < piece.size / 8
            }
        }
        let distinct: [TypesetWord] = separatingOverprints(dividingJoinedCopies(parts)).map(withoutShadows).flatMap(
            joiningTiles)
        let (columns, others) = verticalWords(among: withCurvesJoined(withMarksAttached(distinct)))
        var words: [TypesetWord] = []
        for var piece in others {
            let gap: Double? = words.last.flatMap { $0.gap(to: piece) }
            if let gap, let last = words.last, !last.hasSpaceAfter, !last.isApart(from: piece),
                Gap.glued.contains(gap)
                    || (Gap.tucked..<0).contains(gap) && last.glyphs.count == 1 && piece.size < last.size
            {
                words[words.count - 1].append(piece)
                continue
            }
            let isClose: Bool =
                gap.map { (Gap.glued.lowerBound...Gap.phrase).contains($0) } ?? words.last?.precedesOnCurve(piece)
                ?? false
            piece.phrase = (words.last?.phrase ?? 0) + (isClose ? 0 : 1)
            words.append(piece)
        }
        words = withSpacedOutJoined(words)
        for var column in columns {
            column.phrase = (words.last?.phrase ?? 0) + 1
            words.append(column)
        }
        for (first, second) in overlaps(in: words, by: Gap.overlap) {
            (words[first].isOverlapped, words[second].isOverlapped) = (true, true)
        }
        for index in words.indices where words[index].glyphs.contains(where: \.isObscured) {
            words[index].isOverlapped = true
        }
        return words
    }

    /// The distance to a word on the same line, in heights of the lower one; nil for a word on another line, and beside a
    /// drop capital.
    func gap(to next: TypesetWord) -> Double? {
        let (own, other) = (levelBox, next.levelBox)
        let height: Double = min(own.height, other.height)
        let shared: Double = min(own.bottom, other.bottom) - max(own.top, other.top)
        guard own.height < Self.initialHeight * other.height || glyphs.count > 1, slant?.degrees == next.slant?.degrees
        else { return nil }
        return quarterTurns == next.quarterTurns && shared >= height / 2 ? (other.left - own.right) / height : nil
    }

    /// Whether a piece that touches this one is a word of its own: because either is the raised mark of a footnote, because
    /// their digits overlap or stand on different baselines, or because it is the same sign below this one, as in a list.
    private func isApart(from next: TypesetWord) -> Bool {
        let last: Glyph = glyphs[glyphs.count - 1]
        let (own, other) = (last.box.levelled(quarterTurns: quarterTurns), next.levelBox)
        let rise: Double = (own.bottom - other.bottom) / max(own.height, other.height)
        let areNumbers: [Bool] = [last, next.glyphs[0]].map { $0.scalar.properties.numericType != nil }
        return areNumbers == [true, true]
            && (abs(rise) > Gap.raised / 4 || own.right - other.left > Gap.glued.upperBound * size)
            || areNumbers[1] && rise > Gap.raised && next.size < size
            || (areNumbers[0] || glyphs.count == 1) && -rise > Gap.raised && size < next.size
                && next.glyphs[0].scalar.isAlphanumeric
            || last.scalar == next.glyphs[0].scalar && other.right <= own.right + size / 20
    }

    private func precedesOnCurve(_ next: TypesetWord) -> Bool {
        guard isCurved || next.isCurved, let own = glyphs.last?.run, let other = next.glyphs[0].run else {
            return false
        }
        return (1...2).contains(other - own) && pageBox.grown(size, size).intersection(next.pageBox).area > 0
    }

    /// Text on a curve has an angle and a run for each letter. Joins those that continue each other, at the first one's angle.
    private static func withCurvesJoined(_ pieces: [TypesetWord]) -> [TypesetWord] {
        let slanted: [(run: Int, index: Int)] = pieces.indices.compactMap { index in
            pieces[index].slant == nil && pieces[index].glyphs.count > 1
                ? nil : pieces[index].glyphs[0].run.map { ($0, index) }
        }.sorted(by: <)
        var joined: [TypesetWord] = pieces
        var firsts: [Int: Int] = [:]
        for (last, next) in zip(slanted, slanted.dropFirst()) where next.run == last.run + 1 {
            var piece: TypesetWord = pieces[next.index]
            let (own, toOwn) = (
                pieces[last.index].levelBox, piece.levelToPage.then(pieces[last.index].levelToPage.inverse)
            )
            let start = toOwn.point(piece.levelBox.left, piece.levelBox.middle.y)
            let first: Int = firsts[last.index] ?? last.index
            guard piece.slant?.degrees != pieces[last.index].slant?.degrees,
                toOwn.a > curveCosine, abs(start.x - own.right) < Gap.curved * own.height,
                abs(start.y - own.middle.y) < Gap.curved * own.height
            else { continue }
            let toFirst: PageMap = (piece.slant?.toPage ?? .identity).then(
                (joined[first].slant?.toPage ?? .identity).inverse)
            for index in piece.glyphs.indices { piece.glyphs[index].box = piece.glyphs[index].box.mapped(toFirst) }
            piece.box = piece.box.mapped(toFirst)
            joined[first].append(piece)
            (joined[first].isCurved, firsts[next.index]) = (true, first)
        }
        return joined.indices.filter { firsts[$0] == nil }.map { joined[$0] }
    }

    /// poppler makes a piece of a combining mark that is raised or lowered. It belongs behind the glyph on which it stands.
    private static func withMarksAttached(_ pieces: [TypesetWord]) -> [TypesetWord] {
        var pieces: [TypesetWord] = pieces
        for (index, mark) in pieces.enumerated().reversed()
        where mark.glyphs.allSatisfy({ $0.scalar.properties.generalCategory == .nonspacingMark }) {
            let near: PageBox = mark.box.grown(mark.size / 8, mark.size / 8)
            let bases = pieces.indices.dropFirst(max(index - 1, 0)).prefix(3).filter { $0 != index }.flatMap { piece in
                pieces[piece].glyphs.enumerated().map {
                    (piece: piece, glyph: $0, area: $1.box.intersection(near).area)
                }
            }
            // A mark without a width stands between two letters. In left-to-right text it follows its own.
            let preceding = bases.last { $0.piece < index }.flatMap { base in
                let own: Glyph = pieces[base.piece].glyphs[base.glyph]
                let left: Double = own.box.levelled(quarterTurns: mark.quarterTurns).left
                return base.area > 0 && left < mark.levelBox.left - mark.size / 8
                    && mark.levelBox.width < leastAdvance * mark.size
                    && !pieces[base.piece].scalars.contains(where: BidiOrder.isRightToLeft) ? base : nil
            }
            guard let base = preceding ?? bases.max(by: { $0.area < $1.area }), base.area > 0 else { continue }
            let marks: [Glyph] = pieces[index].glyphs
            pieces[base.piece].glyphs.insert(contentsOf: marks, at: base.glyph + 1)
            pieces[base.piece].hasSpaceAfter = pieces[max(base.piece, index)].hasSpaceAfter
            pieces.remove(at: index)
        }
        return pieces
    }

    /// Joins East Asian characters that were placed one below the other. The columns come from right to left.
    private static func verticalWords(among pieces: [TypesetWord]) -> (columns: [TypesetWord], others: [TypesetWord]) {
        let singles: [Int] = pieces.indices.filter {
            pieces[$0].glyphs.count == 1 && pieces[$0].quarterTurns == 0 && pieces[$0].slant == nil
                && pieces[$0].glyphs[0].scalar.isEastAsian
        }
        var columns: [[Int]] = []
        for index in singles.sorted(by: { (pieces[$0].box.top, $0) < (pieces[$1].box.top, $1) }) {
            let (box, size) = (pieces[index].box, pieces[index].size)
            let above: Int? = columns.lastIndex { column in
                let last: PageBox = pieces[column[column.count - 1]].box
                return abs(last.left - box.left) < size / 3 && box.top - last.top < 1.15 * size
            }
            if let above { columns[above].append(index) } else { columns.append([index]) }
        }
        let rows: [PageBox] =
            columns.isEmpty ? [] : pieces.filter { $0.glyphs.count > 1 && $0.quarterTurns == 0 }.map(\.box)
        // The cells of a closely set table are stacked too, but each stands on the line of its row, and no column is beside them.
        columns.removeAll { $0.count < 2 }
        let tops: [PageBox] = columns.map { pieces[$0[0]].box }
        columns.removeAll { column in
            let top: TypesetWord = pieces[column[0]]
            return tops.count { abs($0.left - top.box.left) < Gap.verticalLines * top.size } == 1
                && column.map { pieces[$0] }.allSatisfy { own in
                    rows.contains { abs($0.middle.y - own.box.middle.y) < Gap.raised * own.size }
                }
        }
        let taken: Set<Int> = Set(columns.joined())
        let words: [TypesetWord] = columns.map { column in
            var word: TypesetWord = pieces[column[0]]
            for index in column.dropFirst() { word.append(pieces[index]) }
            (word.quarterTurns, word.isVertical) = (1, true)
            return word
        }
        return (
            words.sorted { $0.box.left > $1.box.left }, pieces.indices.filter { !taken.contains($0) }.map { pieces[$0] }
        )
    }
}

extension Unicode.Scalar {
    /// Whether it is punctuation or a symbol.
    var isSign: Bool { Character(self).isPunctuation || Character(self).isSymbol }

    /// Of Chinese, Japanese or Korean, their punctuation included.
    var isEastAsian: Bool {
        (0x2E80...0xD7FF).contains(value) || (0xF900...0xFAFF).contains(value) || (0xFE10...0xFE4F).contains(value)
            || (0xFF00...0xFFEF).contains(value) || (0x20000...0x3FFFF).contains(value)
    }
}
