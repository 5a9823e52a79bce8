// Recognition reads a part of a word in a logo with full confidence, if the rest has another colour or touches a drawing.

import PageLayout

enum WordFragments {
    /// Lengths are in heights of the word.
    private enum Rules {
        /// Between the letters of a word.
        static let letterGap: Double = 0.22
        /// Strokes fill this share of the square beside a fragment. Rules and punctuation fill less.
        static let strokeShare: Double = 0.5
        /// Of a column of pixels that crosses a letter, the share that is ink.
        static let inkShares: ClosedRange<Double> = 0.15...0.95
        /// A reading with more letters is rather a whole word beside an emblem.
        static let letterLimit: Int = 6
        /// Ink counts as read from this confidence.
        static let legible: Float = 50
    }

    /// Joins the readings that share a letter, and marks those that unread letters continue.
    ///
    /// - Parameter greys: the pixels in a box, column by column, as far as it lies on the page.
    static func resolved(in given: [PositionedLine], greys: (PageBox) -> [[UInt8]]) -> [PositionedLine] {
        var lines: [PositionedLine] = given
        let read: [PageBox] = lines.flatMap(\.words).filter { $0.confidence >= Rules.legible }.map(\.box)
        for line in lines.indices where lines[line].quarterTurns == 0 {
            lines[line].words = joined(lines[line].words)
            for (index, word) in lines[line].words.enumerated()
            where word.confidence >= Rules.legible && word.text.count <= Rules.letterLimit
                && (word.text.allSatisfy(\.isCased) || word.text.contains(where: \.isNumber))
            {
                lines[line].words[index].isFragment = isContinued(word.box, besides: read, greys: greys)
            }
        }
        return lines
    }

    /// Where a word was cut at a narrow letter, both parts have that letter.
    private static func joined(_ words: [PositionedWord]) -> [PositionedWord] {
        words.reduce(into: []) { words, tail in
            guard var word = words.last, word.text.last == tail.text.first, tail.text.first.map("il".contains) == true,
                case let shared = word.box.intersection(tail.box), shared.area > 0,
                shared.width < Rules.letterGap * shared.height
            else { return words.append(tail) }
            (word.text, word.box) = (word.text + tail.text.dropFirst(), word.box.union(tail.box))
            word.confidence = min(word.confidence, tail.confidence)
            words[words.count - 1] = word
        }
    }

    private static func isContinued(_ box: PageBox, besides read: [PageBox], greys: (PageBox) -> [[UInt8]]) -> Bool {
        [(box.left - box.height, true), (box.right, false)].contains { left, isBefore in
            let square = PageBox(left: left, top: box.top, right: left + box.height, bottom: box.bottom)
            guard !read.contains(where: { 4 * $0.intersection(square).area > square.area }) else { return false }
            let own: [UInt8] = Array(greys(box).joined())
            guard let darkest = own.min(), let lightest = own.max() else { return false }
            let middle: UInt8 = darkest + (lightest - darkest) / 2
            let isDark: Bool = 2 * own.count { $0 < middle } < own.count
            let inks: [Double] = greys(square).map { column in
                Double(column.count { ($0 < middle) == isDark }) / box.height
            }
            let gap: Int = (isBefore ? inks.reversed() : inks).dropFirst().prefix { $0 == 0 }.count + 1
            return Double(gap) <= Rules.letterGap * box.height
                && Double(inks.count(where: Rules.inkShares.contains)) >= Rules.strokeShare * box.height
        }
    }
}
