// Marks the ink among a page's typeset words for which its text has no character.

import PageLayout

/// Shares of a word's height.
private enum UnreadRules {
    /// A glyph that is further from a word is no part of it.
    static let glyphGap: Double = 0.15
    /// The widest gap between a sign and the words on both its sides, or a number on one.
    static let signGap: (words: Double, number: Double) = (0.6, 1.5)
    /// A line that is lower in the box of a word underlines a space.
    static let descent: Double = 0.3
    /// Above and below a word, where its accents or the bar of its fraction may lie.
    static let reach: Double = 0.4
}

extension WordOverlay.Word {
    /// Its box and another, turned so that it is level.
    fileprivate func levelled(with mark: PageBox) -> (own: PageBox, mark: PageBox) {
        (box.levelled(quarterTurns: quarterTurns), mark.levelled(quarterTurns: quarterTurns))
    }

    /// Whether a glyph is on its line, and closer to it than a space would leave it.
    func touches(_ glyph: PageBox) -> Bool {
        let (own, other) = levelled(with: glyph)
        let shared: PageBox = own.grown(UnreadRules.glyphGap * own.height, 0).intersection(other)
        return shared.width > 0 && shared.height > other.height / 2
    }

    /// In its heights, from it to a mark on its line, and negative for one before it.
    /// It is 0 for a mark within it, and nil for one on another line.
    fileprivate func gap(to mark: PageBox) -> Double? {
        let (own, other) = levelled(with: mark)
        let isUnderline: Bool =
            own.bottom - other.top < UnreadRules.descent * own.height && other.width > 2 * other.height
        guard own.intersection(other).height >= other.height, !isUnderline else { return nil }
        let gap: Double = max(-own.intersection(other).width / own.height, .leastNormalMagnitude)
        return other.middle.x < own.left ? -gap : other.middle.x > own.right ? gap : 0
    }
}

extension WordOverlay {
    /// Counts the glyphs without a character and the pictured signs within lines for which no reading stays, and lowers
    /// the confidence of each word that touches a glyph without a character, whose reading is then missing or apart.
    mutating func markUnread(_ rest: Rest) {
        let read: [PageBox] = (lines.flatMap(\.words) + words.map(\.placed).filter { !$0.isTypeset }).map(\.box)
        func isUnread(_ mark: PageBox) -> Bool { !read.contains { $0.intersection(mark).area > 0 } }
        let all: [PageBox] = rest.glyphs?.filter { !isOverhang($0) } ?? []
        let glyphs: [PageBox] = all.filter(isUnread)
        for index in words.indices where words[index].placed.isTypeset && all.contains(where: words[index].touches) {
            words[index].placed.confidence = Self.suspectWordConfidence
        }
        let signCount: Int =
            rest.marks.map { $0 + rest.smallMarks }?.count { (mayBeSign($0) || isFractionBar($0)) && isUnread($0) } ?? 0
        if !glyphs.isEmpty { remarks.append("glyphs left out because they have no character: \(glyphs.count)") }
        if signCount > 0 { remarks.append("pictured signs left out beside words: \(signCount)") }
    }

    /// Whether a mark is part of a word whose font understates its height, like the dot of an `i`.
    private func isOverhang(_ mark: PageBox) -> Bool {
        words.contains { word in
            let (own, other) = word.levelled(with: mark)
            return own.grown(0, UnreadRules.reach * own.height).intersection(other).area > other.area / 2
        }
            && !words.contains { word in
                let (own, other) = word.levelled(with: mark)
                // A glyph may be a little higher than the box of its font.
                return word.touches(mark) && (other.middle.x < own.left || other.middle.x > own.right)
                    || word.gap(to: mark).map { $0 != 0 && abs($0) < UnreadRules.signGap.words } == true
            }
    }

    /// Whether a mark stands between two words of a line, or beside a number.
    private func mayBeSign(_ mark: PageBox) -> Bool {
        var (isBefore, isAfter, isBesideNumber): (Bool, Bool, Bool) = (false, false, false)
        for word in words where word.placed.isTypeset {
            guard let gap = word.gap(to: mark), abs(gap) < UnreadRules.signGap.number else { continue }
            guard gap != 0 else { return false }
            isBesideNumber = isBesideNumber || word.placed.text.contains(where: \.isNumber)
            guard abs(gap) < UnreadRules.signGap.words else { continue }
            (isBefore, isAfter) = (isBefore || gap < 0, isAfter || gap > 0)
        }
        return isBefore && isAfter || isBesideNumber
    }

    /// Whether a mark is a line between two terms that are no longer than it. poppler may have joined them.
    private func isFractionBar(_ mark: PageBox) -> Bool {
        let terms: [(own: PageBox, bar: PageBox)] = words.compactMap { word in
            let (own, bar) = word.levelled(with: mark)
            let reach: PageBox = bar.grown(bar.width / 2, UnreadRules.reach * own.height)
            return reach.intersection(own).width >= own.width && reach.intersection(own).height > 0
                && bar.width > 2 * bar.height && word.placed.isTypeset ? (own, bar) : nil
        }
        return terms.contains { $0.bar.top - $0.own.top > UnreadRules.descent * $0.own.height }
            && terms.contains { $0.own.bottom - $0.bar.bottom > UnreadRules.descent * $0.own.height }
    }
}
