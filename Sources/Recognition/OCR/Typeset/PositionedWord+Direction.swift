// The words of a line with right-to-left text, from the order in which they stand to the order in which they are read.

import PageLayout

extension PositionedWord {
    /// Of a word's height: the widest gap within a phrase or a grouped number.
    private static let widestSpace: Double = 0.6

    /// A letter with its marks, or a recognised word, which is in reading order already and only takes its place.
    private struct Unit {
        let scalars: [Unicode.Scalar]
        /// Nil for a space.
        let word: Int?
    }

    /// Words are divided anew, because a comma or a bracket may stand beside another word than the one that it follows.
    ///
    /// - Parameter words: from left to right.
    static func inReadingOrder(_ words: [PositionedWord], quarterTurns: Int, isRightToLeft: Bool) -> [PositionedWord] {
        let boxes: [PageBox] = words.map { $0.box.levelled(quarterTurns: quarterTurns) }
        var visual: [Unit] = []
        for (index, word) in words.enumerated() {
            if index > 0 {
                let isWide: Bool = boxes[index].left - boxes[index - 1].right > widestSpace * boxes[index].height
                visual.append(Unit(scalars: [isWide ? BidiOrder.wideSpace : " "], word: nil))
            }
            let scalars: [Unicode.Scalar] = Array(word.text.unicodeScalars)
            let standIn: [Unicode.Scalar] = [scalars.first(where: \.isAlphanumeric) ?? "!"]
            visual += (word.isTypeset ? withMarks(scalars) : [standIn]).map { Unit(scalars: $0, word: index) }
        }
        let logical: [Unit] = BidiOrder.logical(visual.map { $0.scalars[0] }, isRightToLeft: isRightToLeft)
            .map { visual[$0] }
        func isTypeset(_ unit: Unit) -> Bool { unit.word.map { words[$0].isTypeset } == true }
        return logical.runs { isTypeset($0[0]) && isTypeset($1) }.compactMap { units in
            guard let index = (units.first { $0.scalars[0].isAlphanumeric } ?? units[0]).word else { return nil }
            var word: PositionedWord = words[index]
            guard word.isTypeset else { return word }
            let text: [Unicode.Scalar] = BidiOrder.withBracketsRepaired(units.flatMap(\.scalars))
            word.text = String(String.UnicodeScalarView(text))
            word.isRightToLeft = text.contains { BidiOrder.isRightToLeft($0) && !$0.properties.isBidiControl }
            return word
        }
    }

    /// Each letter with its vowel marks behind it. Some programs draw the marks first, which shows at a word's beginning.
    private static func withMarks(_ scalars: [Unicode.Scalar]) -> [[Unicode.Scalar]] {
        func isMark(_ scalar: Unicode.Scalar) -> Bool { scalar.properties.generalCategory == .nonspacingMark }
        let areMarksFirst: Bool = scalars.first.map(isMark) ?? false
        var letters: [[Unicode.Scalar]] = []
        for scalar in areMarksFirst ? scalars.reversed() : scalars {
            if isMark(scalar), !letters.isEmpty {
                letters[letters.count - 1].append(scalar)
            } else {
                letters.append([scalar])
            }
        }
        return areMarksFirst ? letters.reversed() : letters
    }
}
