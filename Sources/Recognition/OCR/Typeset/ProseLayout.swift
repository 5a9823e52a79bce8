// Pages of plain prose, whose typeset words give their lines and order. They need no layout analysis, which is half of the
// cost of a digital page.

import PageLayout

enum ProseLayout {
    /// Words from which a phrase is a line of a column rather than a cell, a label or a number.
    private static let lineLength: Int = 5
    /// More phrases are no prose.
    private static let phraseLimit: Int = 400

    /// The words in reading order; nil unless all are level, and whatever stands side by side is a column of prose.
    ///
    /// - Parameter words: in poppler's order.
    static func ordered(_ words: [WordOverlay.Word]) -> [WordOverlay.Word]? {
        var phrases: [(words: Range<Int>, box: PageBox)] = []
        for (index, word) in words.enumerated() {
            guard word.quarterTurns == 0, !word.isSteep else { return nil }
            if let last = phrases.last, words[index - 1].phrase == word.phrase {
                phrases[phrases.count - 1] = (last.words.lowerBound..<(index + 1), last.box.union(word.placed.box))
            } else {
                phrases.append((index..<(index + 1), word.placed.box))
            }
        }
        guard phrases.count <= phraseLimit else { return nil }
        var hasColumns: Bool = false
        for (index, (own, box)) in phrases.enumerated() {
            let beside: [PageBox] = phrases.map(\.box).filter {
                $0 != box && $0.intersection(box).height > min($0.height, box.height) / 2
            }
            guard !beside.isEmpty else { continue }
            let above = phrases[max(index - 1, 0)]
            let endsParagraph: Bool =
                above.words.count >= lineLength && abs(above.box.left - box.left) < 1
                && abs(box.top - above.box.bottom) < box.height
            guard own.count >= lineLength || endsParagraph, beside.count == 1, beside[0].intersection(box).width < 0
            else { return nil }
            hasColumns = true
        }
        if !hasColumns { phrases.sort { $0.box.top < $1.box.top } }
        // poppler may take a heading, a footer or a part of a column out of turn. Only the next column begins higher up.
        let isInTurn: Bool = zip(phrases, phrases.dropFirst()).allSatisfy {
            $1.box.top > $0.box.top || $1.box.left > $0.box.right
        }
        let columnCount: Int = 1 + zip(phrases, phrases.dropFirst()).count { $1.box.top <= $0.box.top }
        return isInTurn && columnCount == (hasColumns ? 2 : 1) ? phrases.flatMap { words[$0.words] } : nil
    }
}
