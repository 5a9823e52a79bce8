// Checks a finished reading order against the labels and values of a form, whatever analysis led to that order.

/// The phrases of a reading, among which values may stand beside a column of labels.
package struct FormFields {
    private enum Rules {
        /// The most words of a label without a colon, and of its value.
        static let words: Int = 5
        /// In heights of a line: between the baselines of a value and its label, and between the edges of labels.
        static let offset: Double = 1.6
        static let alignment: Double = 0.5
    }

    /// Their positions are those in the reading.
    private let phrases: [Phrase]

    /// - Parameter parts: of `lines`, in reading order.
    package init(_ parts: [LinePart], of lines: [LayoutLine], isRightToLeft: Bool) {
        let runs: [[LayoutLine.Word]] = parts.filter { lines[$0.line].isLevel }.runs { $1.continuesLine }.flatMap {
            own in
            let words: [LayoutLine.Word] = own.flatMap { lines[$0.line].words[$0.words] }.compactMap(Self.withoutFiller)
            return words.phrases(in: words.indices).map { Array(words[$0]) }
        }
        phrases = (runs.count <= RecordLayout.phraseLimit ? runs : []).enumerated()
            .map { Phrase($1, position: $0, isRightToLeft: isRightToLeft) }
    }

    /// Whether a value is read before its label or after another. Labels without a colon may be any text, so several
    /// values must come just before theirs.
    package var areMispaired: Bool {
        var earlyCount: Int = 0
        for value in phrases where !value.isLabel && !value.pattern.isEmpty && value.legibleShare > 0.5 {
            guard let label = label(of: value) else { continue }
            let (first, own): (Int, Int) = (label.positions[0], value.positions[0])
            if label.isLabel {
                let isApart: Bool = own < first || phrases[(first + 1)..<own].contains(where: \.isLabel)
                if isApart, neighbours(of: label).contains(where: \.isLabel) { return true }
            } else if own == first - 1, ([label, value] + neighbours(of: label)).allSatisfy(Self.isShort) {
                earlyCount += 1
            }
        }
        return earlyCount >= RecordRows.leastKeys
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

    private static func isShort(_ phrase: Phrase) -> Bool {
        phrase.words.count <= Rules.words && phrase.words.contains(where: \.isSubstantial)
    }

    /// The phrase at the nearest height in the next column on its left.
    private func label(of value: Phrase) -> Phrase? {
        func offset(_ other: Phrase) -> Double { abs(other.baseline - value.baseline) }
        let left: [Phrase] = phrases.filter {
            $0.box.right < value.box.left && offset($0) < Rules.offset * max($0.height, value.height)
        }
        let edge: Double = left.map(\.box.left).max() ?? 0
        return left.filter { $0.box.right > edge }.min { offset($0) < offset($1) }
    }

    /// The nearest phrases above and below that begin or end where it does.
    private func neighbours(of label: Phrase) -> [Phrase] {
        let column: [Phrase] = phrases.filter {
            min(abs($0.box.left - label.box.left), abs($0.box.right - label.box.right)) < Rules.alignment * label.height
        }.sorted { $0.baseline < $1.baseline }
        return [column.last { $0.baseline < label.baseline }, column.first { $0.baseline > label.baseline }]
            .compactMap(\.self)
    }
}
