// Checks a finished reading order for values that begin above their labels, as in a text area or a centred cell. They are
// read after the label before, and seem to continue its value.

/// The rows of a reading, in its order.
struct TallFields {
    private enum Rules {
        /// In the distances between the lines of a value: a wider one begins another field.
        static let fieldGap: Double = 1.15
        /// In widths of a character: the widest distance between the lines of a value, and from a label to its field.
        static let linePitch: Double = 2.8
        static let labelGap: Double = 4
        /// Below a label without a colon, the rows among which another field must be.
        static let reach: Int = 6
    }

    /// A row, divided where the values of a form begin.
    private struct Field {
        let label: Phrase
        /// Whether a word begins at that edge, and whether one begins before it and crosses it.
        let hasValue: Bool
        let isCrossed: Bool

        var isShort: Bool { label.isShort && label.pattern.contains("A") && !label.words[0].hasDigit }
    }

    private let rows: [[Phrase]]
    private let isRightToLeft: Bool

    /// - Parameter phrases: in reading order.
    init(_ phrases: [Phrase], isRightToLeft: Bool) {
        rows = phrases.runs { $1.continuesLine(after: $0[$0.count - 1]) }
        self.isRightToLeft = isRightToLeft
    }

    /// Whether lines with nothing on their left are followed by a label, and nothing shows that they end the field above.
    var haveEarlyValue: Bool {
        rows.indices.dropFirst().contains { index in
            let above: Phrase = rows[index - 1][0]
            guard !rows[index - 1].contains(where: \.hasLabel), above.baseline < rows[index][0].baseline,
                let own = field(at: index, beside: above), !own.isCrossed
            else { return false }
            let first: Int = rows[..<(index - 1)].lastIndex { !$0[0].sharesColumn(with: above) }.map { $0 + 1 } ?? 0
            return isInForm(own, at: index, below: first) && mayOwn(own, at: index, linesFrom: first)
        }
    }

    /// The index of a row's phrase in the column of `value`, unless that is its first.
    private func cell(in row: Int, under value: Phrase) -> Int? {
        rows[row].dropFirst().firstIndex(where: value.sharesColumn)
    }

    /// Nil for a row with nothing on the left of `value`.
    private func field(at index: Int, beside value: Phrase) -> Field? {
        if let cell = cell(in: index, under: value) {
            return Field(label: Phrase(joining: Array(rows[index][..<cell])), hasValue: true, isCrossed: false)
        }
        let slack: Double = FormFields.Rules.alignment * max(value.height, rows[index][0].height)
        let words: [Phrase] = rows[index].flatMap(\.words).map {
            Phrase([$0], position: 0, isRightToLeft: isRightToLeft)
        }
        let left: [Phrase] = words.filter { $0.box.right < value.box.left }
        guard !left.isEmpty else { return nil }
        let start: Double = words.first { $0.box.right >= value.box.left }?.box.left ?? .infinity
        return Field(
            label: Phrase(joining: left), hasValue: abs(start - value.box.left) < slack,
            isCrossed: start <= value.box.left - slack)
    }

    /// Whether a label has a colon and is near its field or one of several, or the lines stand between two cells of a
    /// column. Any other label must be short, and another must have a value in the same column, beside or above it.
    private func isInForm(_ own: Field, at index: Int, below first: Int) -> Bool {
        let above: Phrase = rows[index - 1][0]
        let near: [Int] = (first > 0 ? [first - 1] : []) + rows.indices.dropFirst(index + 1).prefix(Rules.reach)
        if own.hasValue ? own.label.hasLabel : own.label.isLabel {
            return own.hasValue || above.box.left - own.label.box.right < Rules.labelGap * above.words.characterWidth
                || near.contains { rows[$0][0].isAligned(with: own.label) && rows[$0][0].hasLabel }
        }
        if first > 0, [first - 1, index].allSatisfy({ cell(in: $0, under: above) != nil }) {
            // The bullets and numbers of a list stand beside the first lines of their items.
            return own.label.words.contains { $0.isSubstantial || $0.text.allSatisfy(\.isNumber) }
        }
        return rows[index - 1].count == 1 && own.isShort && !rows[first][0].beginsInLowerCase
            && near.contains { other in
                guard let field = field(at: other, beside: above), field.isShort, field.label.isAligned(with: own.label)
                else { return false }
                if field.hasValue { return rows[other].count == 2 || field.label.isLabel }
                return !own.hasValue && other > index && rows[other].count == 1 && !field.isCrossed
                    && rows[other - 1][0].isAligned(with: above)
            }
    }

    /// Whether the lines above a label are set off from the text before them, or it has a colon but no value. Evenly
    /// spaced lines may belong to either neighbour, unless they continue a wrapped text.
    private func mayOwn(_ own: Field, at index: Int, linesFrom first: Int) -> Bool {
        guard first > 0, own.hasValue || !own.label.isLabel else { return true }
        let steps: [Double] = rows[(first - 1)...(first + 1)].neighbours.map { $1[0].baseline - $0[0].baseline }
        guard steps[0] > 0 else { return own.hasValue }
        let isSingle: Bool = first == index - 1 && !own.hasValue
        if steps[0] > (isSingle ? Rules.linePitch * rows[first][0].words.characterWidth : Rules.fieldGap * steps[1]) {
            return true
        }
        let isSetOffBelow: Bool = rows[index][0].baseline - rows[index - 1][0].baseline > Rules.fieldGap * steps[0]
        return own.hasValue && !isSetOffBelow && !areWrapped(first..<index)
    }

    /// Whether none of some lines begins a text as the line below them does: with a capital, or after a full stop.
    private func areWrapped(_ block: Range<Int>) -> Bool {
        let left: Double = rows[block.lowerBound][0].box.left
        let lines: [Phrase] = rows[(block.lowerBound - 1)...block.upperBound].compactMap { row in
            row.first { $0.box.right > left }
        }
        guard let (last, next) = lines.neighbours.last else { return false }
        return lines.dropLast().neighbours.allSatisfy { above, line in
            line.beginsInLowerCase && !next.beginsInLowerCase || last.endsWithFullStop && !above.endsWithFullStop
        }
    }
}

extension Phrase {
    /// Whether another begins, ends or is centred where it is.
    fileprivate func sharesColumn(with other: Phrase) -> Bool {
        isAligned(with: other) || abs(other.box.middle.x - box.middle.x) < FormFields.Rules.alignment * height
    }
}
