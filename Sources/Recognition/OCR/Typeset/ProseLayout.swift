// Pages of plain prose, whose typeset words give their lines and order. They need no layout analysis, which is half of the
// cost of a digital page.

import PageLayout

enum ProseLayout {
    /// Words from which a phrase is a line of a column rather than a cell, a label or a number.
    private static let lineLength: Int = 5
    /// Between the lines of a column, in their heights.
    private static let widestGap: Double = 2.5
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
        var rows: [(left: PageBox, right: PageBox)] = []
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
            if box.left < beside[0].left { rows.append((box, beside[0])) }
        }
        phrases.sort { $0.box.top < $1.box.top }
        guard let first = rows.first else { return phrases.flatMap { words[$0.words] } }
        let (left, right) = rows.reduce(first) { ($0.left.union($1.left), $0.right.union($1.right)) }
        let heading = phrases.prefix { $0.box.bottom <= left.top && $0.box.left < left.right }
        let columns = [
            phrases[heading.count...].filter { $0.box.right < right.left },
            phrases[heading.count...].filter { $0.box.left > left.right && $0.box.right >= right.left },
        ]
        // Anything across the gutter, or after a wide gap, may be a heading or a footer, which divides the columns.
        let isUnbroken: Bool = columns.allSatisfy { column in
            zip(column, column.dropFirst()).allSatisfy { $1.box.top - $0.box.bottom < widestGap * $1.box.height }
        }
        guard isUnbroken, left.right < right.left, heading.count + columns.joined().count == phrases.count else {
            return nil
        }
        return (heading + columns.joined()).flatMap { words[$0.words] }
    }
}
