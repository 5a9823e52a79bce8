// poppler gives a footnote mark that is raised by half the font's size a line of its own, before that of its word.

import PageLayout

extension [WordOverlay.Word] {
    /// In heights of the word: the most between it and a mark of its own size or a smaller one, and the least that they
    /// share.
    private static let mark: (gap: Double, space: Double, overlap: Double) = (0.1, 0.4, 0.15)
    /// In heights of the mark: a word in larger type, and one that may have several lines beside it, like a drop capital.
    private static let wordHeight: (larger: Double, tall: Double) = (1.15, 2)
    /// Characters of a mark that may be drawn apart from its word.
    private static let shortLength: Int = 3

    /// With each such mark beside the word that it touches. Its box reaches down into their line.
    func attachingRaisedMarks() -> [WordOverlay.Word] {
        let level: [Int] = indices.filter { self[$0].quarterTurns == 0 && !self[$0].isSteep && self[$0].counts }
        let (byTop, ranks) = (
            level.sorted { self[$0].box.top < self[$1].box.top }, level.compactMap { self[$0].drawingRank }
        )
        let positions: [Int: Int] = Dictionary(uniqueKeysWithValues: zip(byTop, byTop.indices))
        var (leading, trailing, hosts): ([Int: [Int]], [Int: [Int]], [Int: Int]) = ([:], [:], [:])
        for phrase in level.runs(while: { self[$0[0]].phrase == self[$1].phrase })
        where phrase.allSatisfy({ leading[$0] == nil && trailing[$0] == nil }) {
            let (first, last) = (self[phrase[0]], self[phrase[phrase.count - 1]])
            let own: PageBox = first.box.union(last.box)
            let isShort: Bool = phrase.count == 1 && first.placed.text.count <= Self.shortLength
            let lower: [Int] = byTop[(positions[phrase[0]] ?? 0)...].prefix { self[$0].box.top < own.bottom }.filter {
                hosts[$0] == nil && self[$0].phrase != first.phrase && Self.isRaised(own, beside: self[$0].box)
            }
            func belongs(_ host: Int, _ before: WordOverlay.Word, _ after: WordOverlay.Word) -> Bool {
                let word: PageBox = self[host].box
                let gap: Double = (after.box.left - before.box.right) / word.height
                let (isSmaller, touches) = (
                    word.height >= Self.wordHeight.larger * own.height, abs(gap) < Self.mark.gap
                )
                // A cell of the row above, or the label of a chart, comes as close by chance.
                guard touches || isSmaller && (0...Self.mark.space).contains(gap),
                    after.mayBeDrawn(after: before, among: ranks) || touches && isSmaller && isShort
                else { return false }
                let below = PageBox(left: own.left, top: own.bottom, right: own.right, bottom: word.bottom)
                return word.height < Self.wordHeight.tall * own.height
                    || !level.contains { $0 != host && self[$0].box.liesAcross(below) }
            }
            if let host = lower.first(where: { trailing[$0] == nil && belongs($0, self[$0], first) }) {
                trailing[host] = phrase
                for index in phrase { hosts[index] = host }
            } else if let host = lower.first(where: { leading[$0] == nil && belongs($0, last, self[$0]) }) {
                leading[host] = phrase
                for index in phrase { hosts[index] = host }
            }
        }
        let order: [Int] = indices.filter { hosts[$0] == nil }.flatMap {
            leading[$0, default: []] + [$0] + trailing[$0, default: []]
        }
        return order.map { index in
            var word: WordOverlay.Word = self[index]
            if let host = hosts[index] {
                (word.phrase, word.placed.box.bottom) = (self[host].phrase, self[host].box.bottom)
            }
            return word
        }
    }

    private static func isRaised(_ own: PageBox, beside word: PageBox) -> Bool {
        own.height <= word.height + 1 && own.middle.y < word.top + mark.overlap * word.height
            && own.intersection(word).height > mark.overlap * word.height
    }
}

extension PageBox {
    /// Whether a word reaches into an area with the middle of its height.
    fileprivate func liesAcross(_ area: PageBox) -> Bool {
        middle.y > area.top && middle.y < area.bottom && intersection(area).width > Swift.min(width, area.width) / 2
    }
}

extension WordOverlay.Word {
    /// False if the page is known to draw it before another word, or to draw a third one in between.
    fileprivate func mayBeDrawn(after other: Self, among ranks: [Int]) -> Bool {
        guard let own = drawingRank, let before = other.drawingRank else { return true }
        return before <= own && !ranks.contains { before < $0 && $0 < own }
    }
}
