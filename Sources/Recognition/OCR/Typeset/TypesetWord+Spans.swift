// The boxes of an /ActualText. poppler spreads its characters evenly over all glyphs of its span, also over a space that
// it does not state. Browsers draw such a space for each invisible mark, and then step back over it.

import PageLayout
import SystemSupport

extension TypesetWord {
    /// The stated pieces of a page, each ending with its last drawn glyph. Marks of line breaking that nothing draws are
    /// dropped, and other marks have no width.
    ///
    /// - Parameter drawn: the pieces of the page without its /ActualText.
    static func fitted(_ stated: [TypesetWord], to drawn: [TypesetWord]) -> [TypesetWord] {
        let boxes: [[Unicode.Scalar]: [PageBox]] = Dictionary(grouping: drawn, by: \.scalars).mapValues {
            $0.map(\.box)
        }
        let fitted: [TypesetWord] = stated.map { piece in
            guard boxes[piece.scalars]?.contains(piece.box) != true else { return piece }
            let start: Double = piece.levelBox.left
            let later: [TypesetWord] = piece.drawnParts(among: stated.filter { $0.levelBox.left > start })
            let next: Double = later.first?.levelBox.left ?? .infinity
            let shown: [Glyph] = piece.drawnParts(among: drawn).flatMap(\.glyphs)
            var fitted: TypesetWord = piece.fitted(to: shown.filter { piece.level($0).middle.x < next })
            // poppler cuts off a narrow letter that such a space overlaps.
            if piece.endsWithinWord(of: drawn) { fitted.hasSpaceAfter = false }
            return fitted
        }
        return withLoneMarksAttached(fitted)
    }

    /// poppler makes a piece of a mark that overlaps the next letter, and may put it after that letter. It belongs to the
    /// piece that ends or begins where it stands, if there is one.
    private static func withLoneMarksAttached(_ given: [TypesetWord]) -> [TypesetWord] {
        func isLone(_ piece: TypesetWord) -> Bool { piece.levelBox.width == 0 && piece.scalars.allSatisfy(\.isUndrawn) }
        func touches(_ gap: Double?) -> Bool { gap.map((-leastAdvance...Gap.glued.upperBound).contains) == true }
        var pieces: [TypesetWord] = given.filter { !isLone($0) }
        for mark in given where isLone(mark) {
            if let index = pieces.firstIndex(where: { touches($0.gap(to: mark)) }) {
                pieces[index] = pieces[index].with(pieces[index].glyphs + mark.glyphs)
                pieces[index].hasSpaceAfter = false
            } else if let index = pieces.firstIndex(where: { touches(mark.gap(to: $0)) }) {
                pieces[index] = pieces[index].with(mark.glyphs + pieces[index].glyphs)
            }
        }
        return pieces
    }

    private func with(_ glyphs: [Glyph]) -> TypesetWord {
        TypesetWord(glyphs, size: size, quarterTurns: quarterTurns, hasSpaceAfter: hasSpaceAfter, slant: slant) ?? self
    }

    private func level(_ glyph: Glyph) -> PageBox { glyph.box.levelled(quarterTurns: quarterTurns) }

    /// Its spans are the runs of glyphs that are not drawn as they are stated.
    private func fitted(to shown: [Glyph]) -> TypesetWord {
        let areDrawn: [Bool] = glyphs.map { own in shown.contains { $0.box == own.box && $0.scalar == own.scalar } }
        let dropped: [Int] = undrawnBreaks(shown)
        let fitted: [[Glyph]] = glyphs.indices.runs { areDrawn[$0[0]] == areDrawn[$1] }.map { span in
            let own: [Glyph] = span.map { glyphs[$0] }
            guard !areDrawn[span[0]] else { return own }
            var whole: PageBox = own.reduce(level(own[0])) { $0.union(level($1)) }
            let end: Double? =
                span.last == glyphs.indices.last
                ? self.end(of: whole, hasBreak: span.contains(where: dropped.contains), shown) : nil
            guard end != nil || own.contains(where: \.scalar.properties.isDefaultIgnorableCodePoint) else { return own }
            whole.right = end ?? whole.right
            return spread(span.filter { !dropped.contains($0) }.map { glyphs[$0] }, over: whole)
        }
        return with(Array(fitted.joined()))
    }

    /// Whether its last glyph is drawn as it is stated, and a drawn word continues after it.
    private func endsWithinWord(of drawn: [TypesetWord]) -> Bool {
        let last: Glyph = glyphs[glyphs.count - 1]
        return drawn.contains { word in
            word.glyphs.dropLast().contains {
                $0.scalar == last.scalar && ($0.box.left, $0.box.top) == (last.box.left, last.box.top)
            }
        }
    }

    /// Where the last character of its last span ends, if a space follows within that span.
    private func end(of span: PageBox, hasBreak: Bool, _ shown: [Glyph]) -> Double? {
        func letters(_ glyphs: [Glyph]) -> [Unicode.Scalar] {
            String(String.UnicodeScalarView(glyphs.map(\.scalar))).normalised(.nfkd).unicodeScalars
                .filter { !$0.properties.isDefaultIgnorableCodePoint && !$0.properties.isWhitespace }
        }
        let (stated, drawn): ([Unicode.Scalar], [Unicode.Scalar]) = (letters(glyphs), letters(shown))
        // poppler ends a drawn letter where its mark stands.
        guard shown.last?.scalar.properties.generalCategory != .nonspacingMark else {
            return glyphs.last { !$0.scalar.isUndrawn }.map { level($0).right }.flatMap {
                $0 > span.left && $0 < span.right ? $0 : nil
            }
        }
        // poppler does not report a ligature that is mapped to a space or U+0000.
        let isComplete: Bool =
            drawn.last?.isMeaningless == true
            || drawn.last == stated.last && !(drawn.count < stated.count && stated.starts(with: drawn))
        guard isComplete, let end = shown.map({ level($0).right }).max() else {
            return hasBreak ? max(span.right - Gap.space * span.height, span.middle.x) : nil
        }
        return end > span.left && span.right - end > Self.leastAdvance * size ? end : nil
    }

    /// Divides a level box evenly among the characters that have a shape.
    private func spread(_ span: [Glyph], over whole: PageBox) -> [Glyph] {
        let width: Double = whole.width / Double(max(span.count { !$0.scalar.isUndrawn }, 1))
        var box: PageBox = whole
        box.right = box.left
        return span.map { glyph in
            (box.left, box.right) = (box.right, box.right + (glyph.scalar.isUndrawn ? 0 : width))
            var own: Glyph = glyph
            own.box = box.levelled(quarterTurns: -quarterTurns)
            return own
        }
    }

    /// The indices of its zero-width spaces, and of its inner soft hyphens if other dashes account for all that are drawn.
    private func undrawnBreaks(_ shown: [Glyph]) -> [Int] {
        func isDash(_ glyph: Glyph) -> Bool { glyph.scalar == .softHyphen || glyph.scalar.properties.isDash }
        let hyphens: [Int] = glyphs.indices.dropLast().filter { glyphs[$0].scalar == .softHyphen }
        let areUndrawn: Bool = glyphs.count(where: isDash) - hyphens.count >= shown.count(where: isDash)
        return glyphs.indices.filter { glyphs[$0].scalar == "\u{200B}" } + (areUndrawn ? hyphens : [])
    }
}

extension Unicode.Scalar {
    fileprivate static let softHyphen: Unicode.Scalar = "\u{AD}"

    /// It has no shape of its own, as a joiner or a variation selector.
    fileprivate var isUndrawn: Bool { properties.isDefaultIgnorableCodePoint && self != .softHyphen }
}
