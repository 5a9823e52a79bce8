// Checks a finished reading order against the labels and values of a form, whatever analysis led to that order.

/// The lines of a reading, among which short texts may stand beside a column of labels.
package struct FormFields {
    private enum Rules {
        /// The most words of a label or a value.
        static let words: Int = 5
        /// In heights of a line: between the baselines of a value and its label, and between the edges of labels.
        static let offset: Double = 1.2
        static let alignment: Double = 0.5
    }

    /// Their positions are those in the reading.
    private let lines: [Phrase]
    private let fields: [Phrase]

    /// - Parameter parts: of `lines`, in reading order.
    package init(_ parts: [LinePart], of lines: [LayoutLine], isRightToLeft: Bool) {
        let level: [LinePart] =
            parts.count <= RecordLayout.phraseLimit ? parts.filter { lines[$0.line].isLevel && !$0.words.isEmpty } : []
        self.lines = level.runs { $1.continuesLine }.enumerated().map { position, own in
            Phrase(own.flatMap { lines[$0.line].words[$0.words] }, position: position, isRightToLeft: isRightToLeft)
        }
        fields = self.lines.filter {
            $0.words.count <= Rules.words && $0.words.contains(where: \.isSubstantial) && $0.legibleShare > 0.5
        }
    }

    /// Whether a value is read after another label than its own. Labels without a colon may be any text, so several
    /// values must come just before theirs.
    package var areMispaired: Bool {
        var earlyCount: Int = 0
        for value in fields where !value.isLabel {
            guard let label = label(of: value) else { continue }
            let column: [Phrase] = fields.filter {
                min(abs($0.box.left - label.box.left), abs($0.box.right - label.box.right)) < Rules.alignment
                    * label.height
            }
            let (first, own): (Int, Int) = (label.positions[0], value.positions[0])
            if label.isLabel, column.count(where: \.isLabel) > 1 {
                if own < first || lines[(first + 1)..<own].contains(where: \.isLabel) { return true }
            } else if own == first - 1, column.count >= RecordRows.leastKeys {
                earlyCount += 1
            }
        }
        return earlyCount >= RecordRows.leastKeys
    }

    /// The line at the nearest height in the next column on its left, if that is short.
    private func label(of value: Phrase) -> Phrase? {
        func offset(_ other: Phrase) -> Double { abs(other.baseline - value.baseline) }
        let left: [Phrase] = lines.filter {
            $0.box.right < value.box.left && offset($0) < Rules.offset * max($0.height, value.height)
        }
        let edge: Double = left.map(\.box.left).max() ?? 0
        let nearest: Phrase? = left.filter { $0.box.right > edge }.min { offset($0) < offset($1) }
        return nearest?.words.count ?? 0 <= Rules.words ? nearest : nil
    }
}
