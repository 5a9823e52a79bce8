// Checks a finished reading order against the labels and values of a form, whatever analysis led to that order.

/// The phrases of a reading, among which values may stand beside a column of labels.
package struct FormFields {
    enum Rules {
        /// The most words of a label without a colon, and of its value.
        static let words: Int = 5
        /// In heights of a line: between the baselines of a value and its label, and between the edges of labels.
        static let offset: Double = 1.6
        static let alignment: Double = 0.5
        /// In those heights too: by which values are printed too high or low, and by which that differs between them.
        static let shift: Range<Double> = 0.2..<1.2
        static let variation: Double = 0.1
    }

    private struct Field {
        let label: Phrase
        let value: Phrase
        /// Whether the value is read before its label, or after the next.
        let isApart: Bool

        /// In heights of a line. Words that were read as one line share its baseline, wherever they stand.
        private var shift: Double { (value.box.middle.y - label.box.middle.y) / max(label.height, value.height) }

        func sharesColumns(with other: Field) -> Bool {
            label.isAligned(with: other.label) && value.isAligned(with: other.value)
        }

        /// Whether both values are read just before their labels.
        func isEarly(like other: Field) -> Bool {
            [self, other].allSatisfy { $0.value.positions[0] == $0.label.positions[0] - 1 }
                && sharesColumns(with: other) && label.characters != other.label.characters
        }

        /// Whether the next value follows its own, although both are level with their labels.
        func isListed(before next: Field) -> Bool {
            next.value.positions[0] == value.positions[0] + 1 && value.isAligned(with: next.value)
                && label.isLevel(with: value) && next.label.isLevel(with: next.value)
        }

        /// Whether another field has another label in the same row or columns, and both values miss their labels by the same distance.
        func isShifted(like other: Field) -> Bool {
            Rules.shift.contains(abs(shift)) && abs(shift - other.shift) < Rules.variation
                && (label.isLevel(with: other.label) || sharesColumns(with: other))
                && label.characters != other.label.characters
        }
    }

    /// Their positions are those in the reading.
    private let phrases: [Phrase]
    private let isRightToLeft: Bool

    /// - Parameter parts: of `lines`, in reading order.
    package init(_ parts: [LinePart], of lines: [LayoutLine], isRightToLeft: Bool) {
        let runs: [[LayoutLine.Word]] = parts.filter { lines[$0.line].isLevel }.runs { $1.continuesLine }.flatMap {
            own in
            let words: [LayoutLine.Word] = own.flatMap { lines[$0.line].words[$0.words] }.filter { !$0.isInRuledRow }
                .compactMap(Self.withoutFiller)
            return words.phrases(in: words.indices).map { Array(words[$0]) }
        }
        phrases = (runs.count <= RecordLayout.phraseLimit ? runs : []).enumerated()
            .map { Phrase($1, position: $0, isRightToLeft: isRightToLeft) }
        self.isRightToLeft = isRightToLeft
    }

    /// Whether a value is read before its label or after another. Labels without a colon may be any short text, so
    /// several values must be read as a list, or miss theirs alike, as when they are printed onto a form.
    package var areMispaired: Bool {
        guard !areReadAcross, !TallFields(phrases, isRightToLeft: isRightToLeft).haveEarlyValue else { return true }
        var fields: [Field] = []
        for value in phrases where !value.isLabel && !value.pattern.isEmpty && value.legibleShare > 0.5 {
            guard let label = label(of: value) else { continue }
            let (first, own): (Int, Int) = (label.positions[0], value.positions[0])
            let column: [Phrase] = neighbours(of: label)
            if label.isLabel {
                let isApart: Bool = own < first || phrases[(first + 1)..<own].contains(where: \.isLabel)
                if isApart, column.contains(where: \.isLabel) { return true }
            } else if label.pattern.first == "A", !column.isEmpty, ([label, value] + column).allSatisfy(\.isShort),
                neighbours(of: value).allSatisfy(\.isShort)
            {
                let isApart: Bool = own < first || column.contains { (first..<own).contains($0.positions[0]) }
                fields.append(Field(label: label, value: value, isApart: isApart))
            }
        }
        return fields.contains { one in
            one.isApart
                && fields.contains {
                    one.isShifted(like: $0) || one.isEarly(like: $0)
                        || one.isListed(before: $0) && [one, $0].contains(where: hasBlankField)
                }
        }
    }

    /// Whether two rows in succession each repeat their label, as where cards or the parties of a form stand side by side.
    private var areReadAcross: Bool {
        let labels: [LayoutLine.Word] = phrases.flatMap(\.words).filter(\.isLabel)
        let rows: [[LayoutLine.Word]] = labels.runs { $0[0].box.intersection($1.box).height > $1.box.height / 2 }
        let repeated: [Set<String>] = rows.map { row in
            Set(Dictionary(grouping: row, by: \.text).filter { $1.count > 1 }.keys)
        }
        return repeated.neighbours.contains { !$0.isEmpty && !$1.isEmpty && $0 != $1 }
    }

    /// Whether another label of a field's column is read before its value, and has none. Cards side by side are even.
    private func hasBlankField(besides field: Field) -> Bool {
        let (label, value): (Int, Int) = (field.label.positions[0], field.value.positions[0])
        return label < value
            && phrases[max(label - 1, 0)..<value].contains { other in
                other.isAligned(with: field.label) && other.pattern.first == "A" && other.isShort
                    && !phrases.contains { $0.isLevel(with: other) && $0.box.right > field.value.box.left }
            }
    }

    /// Without the underscores, dots or other signs that follow a label, and on which its value may stand.
    private static func withoutFiller(_ word: LayoutLine.Word) -> LayoutLine.Word? {
        guard let last = word.text.lastIndex(where: { $0.isLetter || $0.isNumber || $0 == ":" }) else { return nil }
        guard word.text[last] == ":" else { return word }
        var own: LayoutLine.Word = word
        own.text = String(word.text[...last])
        own.box.right = word.box.left + word.box.width * Double(own.text.count) / Double(word.text.count)
        return own
    }

    /// The phrase at the nearest height in the next column on its left.
    private func label(of value: Phrase) -> Phrase? {
        func offset(_ other: Phrase) -> Double { abs(other.baseline - value.baseline) }
        let left: [Phrase] = phrases.filter {
            $0.box.right < value.box.left && offset($0) < Rules.offset * max($0.height, value.height)
        }
        // The rows above and below may have a cell that its own row lacks.
        let level: [Phrase] = left.filter(value.isLevel)
        let edge: Double = (level.isEmpty ? left : level).map(\.box.left).max() ?? 0
        return left.filter { $0.box.right > edge }.min { offset($0) < offset($1) }
    }

    /// The nearest phrases above and below that begin or end where it does.
    private func neighbours(of label: Phrase) -> [Phrase] {
        let column: [Phrase] = phrases.filter(label.isAligned).sorted { $0.baseline < $1.baseline }
        return [column.last { $0.baseline < label.baseline }, column.first { $0.baseline > label.baseline }]
            .compactMap(\.self)
    }
}

extension Phrase {
    /// Whether it may be a label without a colon, or the value of one.
    var isShort: Bool { words.count <= FormFields.Rules.words && words.contains(where: \.isSubstantial) }
    /// Whether a label ends anywhere in it.
    var hasLabel: Bool { words.contains(where: \.isLabel) }

    /// Whether another begins or ends where it does.
    func isAligned(with other: Phrase) -> Bool {
        min(abs(other.box.left - box.left), abs(other.box.right - box.right)) < FormFields.Rules.alignment * height
    }
}

extension LayoutLine.Word {
    /// Whether it ends a label.
    var isLabel: Bool { text.last == ":" && isSubstantial }
}
