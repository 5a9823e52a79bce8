// Marks the ink among a page's typeset words for which its text has no character.

import PageLayout

/// Shares of a word's height.
private enum UnreadRules {
    /// A glyph that is further from a word is no part of it.
    static let glyphGap: Double = 0.15
    /// A mark within a line has at most this gap on either side.
    static let markGap: Double = 0.6
    /// A mark that is lower in its line underlines a space.
    static let descent: Double = 0.3
}

extension WordOverlay.Word {
    /// Whether a glyph is on its line, and closer to it than a space would leave it.
    func touches(_ glyph: PageBox) -> Bool {
        let shared: PageBox = box.grown(UnreadRules.glyphGap * box.height, 0).intersection(glyph)
        return shared.width > 0 && shared.height > glyph.height / 2
    }
}

extension WordOverlay {
    /// Counts the glyphs without a character and the pictured signs within lines for which no reading stays, and lowers
    /// the confidence of each word that touches such a glyph.
    mutating func markUnread(_ rest: Rest) {
        let read: [PageBox] = (lines.flatMap(\.words) + words.map(\.placed).filter { !$0.isTypeset }).map(\.box)
        func isUnread(_ mark: PageBox) -> Bool { !read.contains { $0.intersection(mark).area > 0 } }
        let glyphs: [PageBox] = rest.glyphs?.filter(isUnread) ?? []
        let typeset: [Int] = words.indices.filter { words[$0].placed.isTypeset && words[$0].quarterTurns == 0 }
        for index in typeset where glyphs.contains(where: words[index].touches) {
            words[index].placed.confidence = Self.suspectWordConfidence
        }
        let level: [PositionedWord] = typeset.map { words[$0].placed }
        let signCount: Int = ((rest.marks ?? []) + rest.dashes).count {
            Self.mayBeSign($0, among: level) && isUnread($0)
        }
        if !glyphs.isEmpty { remarks.append("glyphs left out because they have no character: \(glyphs.count)") }
        if signCount > 0 { remarks.append("pictured signs left out beside words: \(signCount)") }
    }

    /// Whether a mark stands between two words of a line, or beside a number.
    private static func mayBeSign(_ mark: PageBox, among words: [PositionedWord]) -> Bool {
        let near: [PositionedWord] = words.filter { word in
            let shared: PageBox = word.box.grown(UnreadRules.markGap * word.box.height, 0).intersection(mark)
            return shared.width > 0 && shared.height >= mark.height
                && word.box.bottom - mark.top > UnreadRules.descent * word.box.height
        }
        guard !near.contains(where: { $0.box.intersection(mark).width > mark.width / 2 }) else { return false }
        let (before, after) = (
            near.filter { $0.box.right <= mark.middle.x }, near.filter { $0.box.left >= mark.middle.x }
        )
        return !before.isEmpty && !after.isEmpty || before.contains { $0.text.last?.isNumber == true }
            || after.contains { $0.text.first?.isNumber == true }
    }
}
