// The boxes of an /ActualText. poppler spreads its characters evenly over all glyphs of its span, also over a space that
// it does not state. Browsers draw such a space for each invisible mark, and then step back over it.

import PageLayout
import SystemSupport

extension TypesetWord {
    /// The stated pieces of a page, each ending with its last drawn glyph. Marks that nothing draws have no width, and
    /// soft hyphens among them are dropped.
    ///
    /// - Parameter drawn: the pieces of the page without its /ActualText.
    static func fitted(_ stated: [TypesetWord], to drawn: [TypesetWord]) -> [TypesetWord] {
        let boxes: [[Unicode.Scalar]: [PageBox]] = Dictionary(grouping: drawn, by: \.scalars).mapValues {
            $0.map(\.box)
        }
        return stated.map { piece in
            guard boxes[piece.scalars]?.contains(piece.box) != true else { return piece }
            let starts: [Double] = piece.drawnParts(among: stated).map(\.levelBox.left)
            let next: Double = starts.filter { $0 > piece.levelBox.left }.min() ?? .infinity
            let shown: [Glyph] = piece.drawnParts(among: drawn).flatMap(\.glyphs).filter {
                $0.box.levelled(quarterTurns: piece.quarterTurns).middle.x < next
            }
            var fitted: TypesetWord = piece.fitted(to: shown)
            // poppler cuts off a narrow letter that such a space overlaps.
            if piece.endsWithinWord(of: drawn) { fitted.hasSpaceAfter = false }
            return fitted
        }
    }

    private func fitted(to shown: [Glyph]) -> TypesetWord {
        var fitted: [Glyph] = []
        var rest: ArraySlice<Glyph> = glyphs[...]
        let dropsSoftHyphens: Bool = !shown.isEmpty && hasUndrawnSoftHyphens(shown)
        while let first = rest.first {
            var span: [Glyph] = Array(
                rest.prefix { glyph in !shown.contains { $0.box == glyph.box && $0.scalar == glyph.scalar } })
            rest = rest.dropFirst(max(span.count, 1))
            guard !span.isEmpty else {
                fitted.append(first)
                continue
            }
            var whole: PageBox = span.reduce(first.box) { $0.union($1.box) }.levelled(quarterTurns: quarterTurns)
            let end: Double? = rest.isEmpty ? drawnEnd(shown).flatMap { $0 > whole.left ? $0 : nil } : nil
            let hasMarks: Bool = span.contains(where: \.scalar.properties.isDefaultIgnorableCodePoint)
            if dropsSoftHyphens {
                span = span.filter { $0.scalar != .softHyphen || rest.isEmpty && $0.box == glyphs.last?.box }
            }
            whole.right = end ?? whole.right
            fitted += hasMarks || end != nil ? spread(span, over: whole) : span
        }
        return TypesetWord(fitted, size: size, quarterTurns: quarterTurns, hasSpaceAfter: hasSpaceAfter, slant: slant)
            ?? self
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

    /// Where its last character ends, if a glyph shows that. A ligature that is mapped to a space does not.
    private func drawnEnd(_ shown: [Glyph]) -> Double? {
        func letters(_ glyphs: [Glyph]) -> [Unicode.Scalar] {
            String(String.UnicodeScalarView(glyphs.map(\.scalar))).normalised(.nfkd).unicodeScalars
                .filter { !$0.properties.isDefaultIgnorableCodePoint }
        }
        let (stated, drawn): ([Unicode.Scalar], [Unicode.Scalar]) = (letters(glyphs), letters(shown))
        let isComplete: Bool = drawn.count >= stated.count || drawn.contains(where: \.isMeaningless)
        guard let last = shown.last, isComplete, last.scalar.isMeaningless || drawn.last == stated.last else {
            return nil
        }
        let end: Double = shown.reduce(last.box) { $0.union($1.box) }.levelled(quarterTurns: quarterTurns).right
        return levelBox.right - end > Self.leastAdvance * size ? end : nil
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

    /// Whether its other dashes account for all that are drawn, as where a soft hyphen lies within a ligature.
    private func hasUndrawnSoftHyphens(_ shown: [Glyph]) -> Bool {
        func isDash(_ glyph: Glyph) -> Bool { glyph.scalar == .softHyphen || glyph.scalar.properties.isDash }
        return glyphs.count(where: isDash) - glyphs.dropLast().count { $0.scalar == .softHyphen }
            >= shown.count(where: isDash)
    }
}

extension Unicode.Scalar {
    fileprivate static let softHyphen: Unicode.Scalar = "\u{AD}"

    /// It has no shape of its own, as a joiner or a variation selector.
    fileprivate var isUndrawn: Bool { properties.isDefaultIgnorableCodePoint && self != .softHyphen }
}
