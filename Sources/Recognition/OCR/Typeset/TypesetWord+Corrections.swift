// Words of which a part was covered and typed again, as PDF editors correct a digit.

import PageLayout

extension TypesetWord {
    /// Of a font's size: a correction that is farther from the rest of its word is a word of its own.
    private static let correctionGap: Double = 0.15

    /// The pieces with each correction inside the word that it corrects, instead of the glyphs under it.
    static func withCorrections(_ given: [TypesetWord]) -> [TypesetWord] {
        guard given.contains(where: \.hasUnseenGlyphs) else { return given }
        var pieces: [TypesetWord] = given
        var used: Set<Int> = []
        for (own, other) in overlaps(in: given, by: PDFDocument.leastOverlap).flatMap({ [($0, $1), ($1, $0)] })
        where !used.contains(own) && !used.contains(other) {
            guard let corrected = pieces[own].corrected(by: pieces[other]) else { continue }
            pieces[own] = corrected
            used.insert(other)
        }
        return pieces.indices.filter { !used.contains($0) }.map { pieces[$0] }
    }

    /// Nil unless the other piece stands on its line, in a gap that is covered, and touches the rest.
    private func corrected(by other: TypesetWord) -> TypesetWord? {
        func level(_ index: Int) -> PageBox { glyphs[index].box.levelled(quarterTurns: quarterTurns) }
        let (typed, slack): (PageBox, Double) = (other.levelBox, Self.correctionGap * size)
        guard hasUnseenGlyphs, !other.hasUnseenGlyphs, slant?.degrees == other.slant?.degrees,
            slant?.isMirrored == other.slant?.isMirrored,
            quarterTurns == other.quarterTurns, abs(size - other.size) < size / 3,
            abs(levelBox.bottom - typed.bottom) < size / 4,
            let gap = glyphs.indices.split(whereSeparator: { glyphs[$0].isSeen && !other.repeats(glyphs[$0]) })
                .first(where: { $0.contains { !glyphs[$0].isSeen && level($0).intersection(typed).width > 0 } }),
            let first = gap.first, let last = gap.last,
            // A sign under the correction may have only the ink of that.
            glyphs.indices.contains(where: {
                !gap.contains($0) && glyphs[$0].isSeen
                    && (glyphs[$0].scalar.isAlphanumeric || level($0).intersection(typed).width < level($0).width / 2)
            })
        else { return nil }
        let before: Double = first > 0 ? typed.left - level(first - 1).right : .infinity
        let after: Double = last + 1 < glyphs.count ? level(last + 1).left - typed.right : .infinity
        guard (-2 * slack..<slack).contains(min(before, after)) else { return nil }
        // The next cell of a table stands on the end of a word too, where that is clipped or covered.
        let digits: [Bool] = [glyphs[first], other.glyphs[0]].map { $0.scalar.properties.numericType != nil }
        let takesOver: Bool =
            abs(typed.left - level(first).left) < slack / 2 && digits[0] == digits[1]
            && other.glyphs[0].scalar.properties.isUppercase == glyphs[first].scalar.properties.isUppercase
        guard takesOver || max(before, after) < 2 * slack else { return nil }
        // A further correction may fill what stays covered.
        func covered(where isBeside: (Double) -> Bool) -> [Glyph] {
            gap.filter { !glyphs[$0].isSeen && isBeside(level($0).middle.x) }.map { glyphs[$0] }
        }
        let leading: [Glyph] = before < slack ? [] : covered { $0 < typed.left }
        let trailing: [Glyph] = after < slack ? [] : covered { $0 > typed.right }
        return TypesetWord(
            Array(glyphs[..<first]) + leading + other.glyphs + trailing + Array(glyphs[(last + 1)...]), size: size,
            quarterTurns: quarterTurns, hasSpaceAfter: hasSpaceAfter, slant: slant)
    }
}
