// Tells text that lies on a picture of itself from text that is stamped over other words.

import PageLayout

/// The readings of a page's pictures, without those that only repeat the visible text on top of them.
///
/// A reading under a word repeats it if it has the same characters, or if most legible readings of its line fit
/// their words; the page decides for a line with one differing word at most. Their ends count as well as their
/// characters, because a model misreads letters that it lacks.
struct PicturedText {
    /// The given lines, perhaps empty.
    private(set) var lines: [PositionedLine]
    /// Of the confident readings that were left out although their characters differ.
    private(set) var differingCount: Int = 0

    private struct Covered {
        let line: Int
        let word: Int
        let length: Int
        var isEqual: Bool = false
        /// Whether it is a confident reading of other characters. An illegible one is no evidence.
        var differs: Bool = false
        /// Whether it begins and ends with the words on top.
        var isAligned: Bool = false

        var vote: Int { isEqual || isAligned ? length : differs ? -length : 0 }
    }

    private enum Rules {
        /// Of a reading's length, how much must lie under words.
        static let coveredShare: Double = 0.5
        /// In heights of a word, by which the ends of its picture may differ.
        static let alignment: Double = 0.25
        /// In those heights, how far beside a word its picture may stand.
        static let drift: Double = 2
    }

    /// - Parameter words: typeset ones, which were not on the page when `lines` were read.
    init(under words: [WordOverlay.Word], in given: [PositionedLine]) {
        lines = given
        let covered: [Covered] = given.indices.flatMap { Self.covered(in: given[$0], at: $0, by: words) }
        let isPageRepeated: Bool = covered.reduce(0) { $0 + $1.vote } > 0
        for own in Dictionary(grouping: covered, by: \.line).values {
            let vote: Int = own.reduce(0) { $0 + $1.vote }
            let isRepeated: Bool = vote > 0 || isPageRepeated && own.count(where: \.differs) <= 1
            for entry in own.reversed() where isRepeated || entry.isEqual {
                lines[entry.line].words.remove(at: entry.word)
                if entry.differs { differingCount += 1 }
            }
        }
    }

    private static func covered(in line: PositionedLine, at index: Int, by words: [WordOverlay.Word]) -> [Covered] {
        let near: [WordOverlay.Word] = words.filter { $0.box.intersection(line.box).area > 0 }
        guard !near.isEmpty else { return [] }
        return line.words.enumerated().compactMap { position, read in
            let above: [WordOverlay.Word] = near.filter {
                TextAudit.share(of: read.box, on: $0) > TextAudit.touchingShare
            }
            let (key, texts) = (TextAudit.key(read.text), above.map(\.placed.text))
            let isEqual: Bool = !key.isEmpty && (texts + [texts.joined()]).contains { TextAudit.key($0) == key }
            let level: [WordOverlay.Word] = above.filter { !isStamp($0, on: line) }
            let share: Double = level.reduce(0) { $0 + TextAudit.share(of: read.box, on: $1) }
            guard isEqual || share >= Rules.coveredShare else {
                guard near.contains(where: { isDisplaced(read, from: $0, in: line) }) else { return nil }
                return Covered(line: index, word: position, length: key.count)
            }
            return Covered(
                line: index, word: position, length: key.count, isEqual: isEqual,
                differs: !isEqual && !key.isEmpty && read.confidence >= WordOverlay.confident,
                isAligned: isAligned(read, with: level))
        }
    }

    private static func isAligned(_ read: PositionedWord, with words: [WordOverlay.Word]) -> Bool {
        guard let first = words.first else { return false }
        let own: PageBox = words.reduce(first.box) { $0.union($1.box) }.levelled(quarterTurns: first.quarterTurns)
        let other: PageBox = read.box.levelled(quarterTurns: first.quarterTurns)
        return max(abs(own.left - other.left), abs(own.right - other.right)) <= Rules.alignment * own.height
    }

    /// Whether a reading stands just beside an equal word that has no other, as where the picture has a wider typeface.
    private static func isDisplaced(_ read: PositionedWord, from word: WordOverlay.Word, in line: PositionedLine)
        -> Bool
    {
        guard read.text == word.placed.text else { return false }
        let shared: PageBox = word.box.grown(Rules.drift * word.box.height, 0).intersection(read.box)
        return shared.width > 0 && shared.height > read.box.height / 2
            && !line.words.contains {
                $0.text == read.text && TextAudit.share(of: $0.box, on: word) >= Rules.coveredShare
            }
    }

    private static func isStamp(_ word: WordOverlay.Word, on line: PositionedLine) -> Bool {
        func height(_ box: PageBox) -> Double { box.levelled(quarterTurns: word.quarterTurns).height }
        return word.isSteep || height(word.box) > WordOverlay.headingHeight * height(line.box)
    }
}
