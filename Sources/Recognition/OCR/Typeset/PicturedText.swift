// Tells text that lies on a picture of itself from text that is stamped over other words.

import PageLayout

/// The readings of a page's pictures, without those that only repeat the visible text on top of them.
///
/// A reading under a word repeats it if it has the same characters, or if most legible ones of its line or page do.
struct PicturedText {
    /// The given lines, perhaps empty.
    private(set) var lines: [PositionedLine]
    /// Of the confident readings that were left out although their characters differ.
    private(set) var differingCount: Int = 0

    private struct Covered {
        let line: Int
        let word: Int
        let length: Int
        let isEqual: Bool
        /// Whether it is a confident reading of other characters. An illegible one is no evidence.
        let differs: Bool
    }

    private enum Rules {
        /// Of a reading's length, how much must lie under words.
        static let coveredShare: Double = 0.5
        /// A word that is so many times as high as a line is a stamp on it.
        static let stampHeight: Double = 2.5
        static let confident: Float = 80
    }

    /// - Parameter words: typeset ones, which were not on the page when `lines` were read.
    init(under words: [WordOverlay.Word], in given: [PositionedLine]) {
        lines = given
        let covered: [Covered] = given.indices.flatMap { Self.covered(in: given[$0], at: $0, by: words) }
        let isPageRepeated: Bool = Self.areMostlyEqual(covered)
        for own in Dictionary(grouping: covered, by: \.line).values {
            let isRepeated: Bool = isPageRepeated || Self.areMostlyEqual(own)
            for entry in own.reversed() where isRepeated || entry.isEqual {
                lines[entry.line].words.remove(at: entry.word)
                if entry.differs { differingCount += 1 }
            }
        }
    }

    private static func areMostlyEqual(_ readings: [Covered]) -> Bool {
        readings.reduce(0) { $0 + ($1.isEqual ? $1.length : $1.differs ? -$1.length : 0) } > 0
    }

    private static func covered(in line: PositionedLine, at index: Int, by words: [WordOverlay.Word]) -> [Covered] {
        let near: [WordOverlay.Word] = words.filter { $0.box.intersection(line.box).area > 0 }
        guard !near.isEmpty else { return [] }
        return line.words.enumerated().compactMap { position, read in
            let above: [WordOverlay.Word] = near.filter {
                TextAudit.share(of: read.box, on: $0) > TextAudit.touchingShare
            }
            guard !above.isEmpty else { return nil }
            let (key, texts) = (TextAudit.key(read.text), above.map(\.placed.text))
            let isEqual: Bool = !key.isEmpty && (texts + [texts.joined()]).contains { TextAudit.key($0) == key }
            let share: Double = above.filter { !isStamp($0, on: line) }.reduce(0) {
                $0 + TextAudit.share(of: read.box, on: $1)
            }
            guard isEqual || share >= Rules.coveredShare else { return nil }
            return Covered(
                line: index, word: position, length: key.count, isEqual: isEqual,
                differs: !isEqual && !key.isEmpty && read.confidence >= Rules.confident)
        }
    }

    private static func isStamp(_ word: WordOverlay.Word, on line: PositionedLine) -> Bool {
        func height(_ box: PageBox) -> Double { box.levelled(quarterTurns: word.quarterTurns).height }
        return word.isSteep || height(word.box) > Rules.stampHeight * height(line.box)
    }
}
