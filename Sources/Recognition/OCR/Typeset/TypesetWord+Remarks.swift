// Counts the words of a page that may differ from what it shows, for its remarks.

import ClusterModel
import PageLayout

extension [TypesetWord] {
    /// Text that is so many times as large as the words that it crosses is not aimed at any of them.
    private static let watermarkSize: Double = 4
    /// Single letters at so many angles stand on a curve.
    private static let curveAngles: Int = 3
    /// So many steep lines may be the headings of columns.
    private static let slantedLines: Int = 3

    /// Of the words of which only some letters are seen.
    var partialCount: Int {
        count { piece in
            piece.hasUnseenGlyphs
                && (1..<Swift.max(piece.scalars.count(where: \.isAlphanumeric), 1)).contains(
                    piece.seenParts.flatMap(\.scalars).count(where: \.isAlphanumeric))
        }
    }

    /// Of the visible words that may be crossed out: they have obscured glyphs, or lie mostly under a repeated letter or
    /// another word. A watermark that leaves every glyph visible does not count.
    var crossedCount: Int {
        let overtyped: [Int] = TypesetWord.overlaps(in: self, by: PDFDocument.leastOverlap).flatMap {
            [($0, $1), ($1, $0)]
        }
        .filter { pair in
            let (own, other): (TypesetWord, TypesetWord) = (self[pair.0], self[pair.1])
            return own.scalars != other.scalars && other.size < Self.watermarkSize * own.size && other.slant == nil
                && (other.size >= PDFDocument.stampSize * own.size || own.glyphs.count > 1 && own.overprints(other)
                    || other.glyphs.count > 1 && Set(other.scalars).count == 1)
                && [own, other].allSatisfy { $0.glyphs.contains { $0.isSeen && $0.scalar.isAlphanumeric } }
                && 2 * own.pageBox.intersection(other.box.grown(0, -other.box.height / 5)).area > own.pageBox.area
        }.map(\.0)
        return Set(overtyped + indices.filter { self[$0].glyphs.contains(where: \.isObscured) }).count
    }

    /// Of the visible words that stand on a covered word of their size, but at another angle, so that they join no line.
    var skewedCorrectionCount: Int {
        guard contains(where: \.hasUnseenGlyphs), contains(where: { $0.slant != nil || $0.quarterTurns != 0 }) else {
            return 0
        }
        let pairs: [(old: Int, new: Int)] = TypesetWord.overlaps(in: self, by: TypesetWord.Gap.overlap).flatMap {
            [($0, $1), ($1, $0)]
        }
        return Set(
            pairs.filter { pair in
                let (old, new): (TypesetWord, TypesetWord) = (self[pair.old], self[pair.new])
                return old.hasUnseenGlyphs && !new.hasUnseenGlyphs
                    && (old.slant?.degrees != new.slant?.degrees || old.quarterTurns != new.quarterTurns)
                    && new.size < PDFDocument.stampSize * old.size
            }.map(\.new)
        ).count
    }

    /// Of the signs without ink that stay in a visible word, or stand before a visible number. Such a sign may be erased,
    /// or only struck through.
    var unseenSignCount: Int {
        func isUnseenSign(_ glyph: TypesetWord.Glyph) -> Bool {
            !glyph.isSeen && [.dashPunctuation, .mathSymbol].contains(glyph.scalar.properties.generalCategory)
        }
        let glyphs: [TypesetWord.Glyph] = flatMap(\.glyphs)
        let leading: [PageBox] = glyphs.indices.filter { index in
            guard isUnseenSign(glyphs[index]),
                let next = glyphs[(index + 1)...].prefix(3).first(where: \.scalar.isAlphanumeric)
            else { return false }
            return next.isSeen && next.scalar.properties.numericType != nil
        }.map { glyphs[$0].box }
        let kept: [PageBox] = filter(\.hasUnseenGlyphs).flatMap { piece in
            piece.seenParts.flatMap(\.glyphs).filter { glyph in
                glyph.scalar.isSign && piece.glyphs.contains { !$0.isSeen && $0.box == glyph.box }
            }.map(\.box)
        }
        return kept.count + leading.count { !kept.contains($0) }
    }

    /// Of the words that are drawn letter by letter along a curve, whether those have been joined or not.
    var curvedCount: Int {
        let letters: [Double] = filter { $0.glyphs.count == 1 }.compactMap(\.slant?.degrees)
        return count(where: \.isCurved) + (Set(letters).count >= Self.curveAngles ? letters.count : 0)
    }

    /// Of the lines that are steep beside the others, if they are too many for a stamp.
    var slantedCount: Int {
        let usual: Double = map { $0.slant?.degrees ?? 0 }.quantile(0.5)
        let steep: [TypesetWord] = filter {
            abs(($0.slant?.degrees ?? 0) - usual) > ExistingText.steepDegrees && !$0.isCurved
        }
        let lineCount: Int = Set(steep.map(\.phrase)).count
        return lineCount < Self.slantedLines ? 0 : lineCount
    }
}
