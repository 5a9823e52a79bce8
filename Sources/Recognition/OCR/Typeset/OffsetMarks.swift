// poppler gives a superscript or subscript that is moved by half the font's size a line of its own.

import PageLayout

extension [WordOverlay.Word] {
    /// With each such mark beside the word that it belongs to. Its box reaches into their line.
    func attachingMarks() -> [WordOverlay.Word] {
        let level: [Int] = indices.filter { self[$0].quarterTurns == 0 && !self[$0].isSteep && self[$0].counts }
        let (boxes, ranks) = (level.map { self[$0].box }, level.compactMap { self[$0].drawingRank })
        var (leading, trailing, hosts): ([Int: [Int]], [Int: [Int]], [Int: Int]) = ([:], [:], [:])
        for phrase in level.runs(while: { self[$0[0]].phrase == self[$1].phrase })
        where phrase.allSatisfy({ leading[$0] == nil && trailing[$0] == nil }) {
            let mark = OffsetMark(words: phrase.map { self[$0] }, pageBoxes: boxes, pageRanks: ranks)
            guard mark.isPossible else { continue }
            let near: [Int] = boxes.indices.filter { mark.isOffset(from: boxes[$0]) }.map { level[$0] }
            let sides: [(host: Int, isTrailing: Bool)] = [true, false].flatMap { side in near.map { ($0, side) } }
                .filter { host, isTrailing in
                    hosts[host] == nil && !phrase.contains(host) && (isTrailing ? trailing : leading)[host] == nil
                        && mark.belongs(to: self[host], isTrailing: isTrailing)
                }
            // Between tight lines, it may touch a word of each.
            let distances: [Double] = sides.map { abs(self[$0.host].box.middle.y - self[phrase[0]].box.middle.y) }
            guard let (host, isTrailing) = zip(sides, distances).min(by: { $0.1 < $1.1 - 1 })?.0 else { continue }
            if isTrailing { trailing[host] = phrase } else { leading[host] = phrase }
            for index in phrase { hosts[index] = host }
        }
        let order: [Int] = indices.filter { hosts[$0] == nil }.flatMap {
            leading[$0, default: []] + [$0] + trailing[$0, default: []]
        }
        return order.map { index in
            var word: WordOverlay.Word = self[index]
            guard let host = hosts[index].map({ self[$0] }) else { return word }
            let (own, line) = (word.box, word.box.union(host.box))
            word.placed.box = PageBox(
                left: own.left, top: own.middle.y < host.box.middle.y ? own.top : line.top, right: own.right,
                bottom: line.bottom)
            word.phrase = host.phrase
            return word
        }
    }
}

/// A phrase that may be a superscript or a subscript.
private struct OffsetMark {
    /// In heights of its word, unless they say otherwise.
    private enum Rules {
        /// The most between them, and the most if the mark is smaller.
        static let gap: (touching: Double, space: Double) = (0.1, 0.4)
        /// The least height that they share, and the least if the mark is smaller. Tight lines overlap too.
        static let overlap: (equal: Double, smaller: Double) = (0.25, 0.1)
        /// The most by which the mark's middle lies within the word's line.
        static let inset: Double = 0.15
        /// In heights of the mark: a word in larger type, and one that may have several lines beside it.
        static let wordHeight: (larger: Double, tall: Double) = (1.15, 2)
        /// Characters of a subscript or of a mark that is drawn apart from its word, and of any mark. The box of a word
        /// may be much higher than its letters, and reach whole lines above and below it.
        static let length: (short: Int, most: Int) = (3, 24)
    }

    private let words: [WordOverlay.Word]
    private let box: PageBox
    private let length: Int
    /// Of all level words.
    private let page: (boxes: [PageBox], ranks: [Int])

    /// - Parameter words: at least one.
    init(words: [WordOverlay.Word], pageBoxes: [PageBox], pageRanks: [Int]) {
        self.words = words
        box = words[0].box.union(words[words.count - 1].box)
        length = words.reduce(0) { $0 + $1.placed.text.count }
        page = (pageBoxes, pageRanks)
    }

    var isPossible: Bool { length <= Rules.length.most }
    private var isShort: Bool { length <= Rules.length.short }

    /// Whether it overlaps the top of a word's line, or in smaller type its bottom.
    func isOffset(from word: PageBox) -> Bool {
        let overlap: Double = (isSmaller(than: word) ? Rules.overlap.smaller : Rules.overlap.equal) * word.height
        let inset: Double = Rules.inset * word.height
        guard min(box.bottom, word.bottom) - max(box.top, word.top) > overlap, box.height <= word.height + 1 else {
            return false
        }
        return box.middle.y < word.top + inset || box.middle.y > word.bottom - inset && isShort && isSmaller(than: word)
    }

    func belongs(to host: WordOverlay.Word, isTrailing: Bool) -> Bool {
        let (before, after) = isTrailing ? (host, words[0]) : (words[words.count - 1], host)
        let gap: Double = (after.box.left - before.box.right) / host.box.height
        let (isSmaller, touches) = (isSmaller(than: host.box), abs(gap) < Rules.gap.touching)
        // A cell of another row, or the label of a chart, comes as close by chance.
        return (touches || isSmaller && (0...Rules.gap.space).contains(gap))
            && (mayBeDrawn(after, after: before) || touches && isSmaller && isShort) && !isCrowded(beside: host.box)
    }

    private func isSmaller(than word: PageBox) -> Bool { word.height >= Rules.wordHeight.larger * box.height }

    /// False if the page is known to draw them in the other order, or to draw a third word in between.
    private func mayBeDrawn(_ word: WordOverlay.Word, after other: WordOverlay.Word) -> Bool {
        guard let own = word.drawingRank, let before = other.drawingRank else { return true }
        return before <= own && !page.ranks.contains { before < $0 && $0 < own }
    }

    /// Whether a word's line leaves no room for it, or a tall word, such as a drop capital, has another line beside it.
    private func isCrowded(beside word: PageBox) -> Bool {
        let isTall: Bool = word.height >= Rules.wordHeight.tall * box.height
        return page.boxes.contains { other in
            other != word && (word.top...word.bottom).contains(other.middle.y) && !box.contains(middleOf: other)
                && 2 * other.intersection(box).width > min(other.width, box.width)
                && (isTall || isSmaller(than: other))
        }
    }
}
