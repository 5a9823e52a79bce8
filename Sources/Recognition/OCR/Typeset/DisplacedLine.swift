// Compares an OCR layer with a reading line by line, where the layer's boxes miss the words of its scan. Words that lie on
// no letters count as redacted, so keeping such a line would lose words that the page shows.

import PageLayout

/// A recognised line that has more than what would be kept of the layer's words on it.
struct DisplacedLine {
    /// Of those words, the share that the reading must have too. Otherwise it may be worse, or another line.
    private static let confirmedShare: Double = 0.5
    /// A word may be so many times further from its line sideways than vertically.
    private static let sidewaysTolerance: Double = 20

    /// Among the lines of the reading.
    let index: Int
    /// The words of the layer that it replaces.
    let entries: [TextAudit.Entry]

    /// Without lines in a script or at an angle that recognition cannot read.
    static func all(in entries: [TextAudit.Entry], on lines: [PositionedLine], labels: CoveringLabels) -> [Self] {
        let layer: [TextAudit.Entry] = entries.filter { $0.source != .visible }
        let rows: [Int?: [TextAudit.Entry]] = Dictionary(grouping: layer) { line(through: $0.word.box, among: lines) }
        return lines.indices.compactMap { index in
            guard let own = rows[index], !own.contains(where: { $0.isForeign || $0.isRotated }) else { return nil }
            let kept: [[Unicode.Scalar]] = own.filter { $0.isOnLetters && !labels.cover($0) }
                .map(\.word.placed.text.foldedLetters)
            let read: [Unicode.Scalar] = lines[index].words
                .filter { !$0.isTypeset && $0.confidence >= TextAudit.plausibleConfidence }.flatMap(
                    \.text.foldedLetters)
            let confirmedCount: Int = own.map(\.word.placed.text.foldedLetters).count {
                $0.isEmpty || read.firstRange(of: $0) != nil
            }
            let isBetter: Bool =
                kept.count < own.count && read.count > kept.joined().count
                && Double(confirmedCount) >= confirmedShare * Double(own.count)
            return isBetter ? DisplacedLine(index: index, entries: own) : nil
        }
    }

    /// The nearest line of text whose baseline, if it is extended, passes within a line's height of a word's.
    private static func line(through box: PageBox, among lines: [PositionedLine]) -> Int? {
        let near: [(index: Int, distance: Double)] = lines.enumerated().compactMap { index, line in
            let below: Double = abs(line.baseline + line.slope * box.middle.x - box.typesetBaseline)
            guard line.quarterTurns == 0, below < box.height,
                line.words.contains(where: { $0.text.unicodeScalars.contains(where: \.isAlphanumeric) })
            else { return nil }
            return (index, below + max(-line.box.intersection(box).width, 0) / Self.sidewaysTolerance)
        }
        return near.min { $0.distance < $1.distance }?.index
    }
}
