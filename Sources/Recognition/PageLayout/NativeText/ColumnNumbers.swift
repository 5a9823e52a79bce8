// Numbers the columns of a page that is set in columns (docs/reference/formats.md#regions).

import PageModel

struct ColumnNumbers: LayoutStage {
    private enum Limits {
        /// Lines of running text on each side of a gutter. Fewer may be a caption or a note.
        static let leastLines: Int = 5
        /// Ems. A narrower column holds too few words for sentences.
        static let narrowestProse: Double = 8
    }

    func apply(to page: inout Page, _ context: LayoutContext) {
        let phrases: [[Phrase]] = page.regions.map { $0.phrases(in: context.frame) }
        let boxes: [PageBox] = phrases.map(\.box)
        let columns: [[Int]] = boxes.indices.groups { column, next in
            let above: PageBox = boxes[column[column.count - 1]]
            return boxes[next].top >= above.bottom && !spansColumns(boxes[next], above)
        }
        let prose: [PageBox] = columns.map { $0.flatMap { phrases[$0] } }
            .filter { $0.count >= Limits.leastLines && $0.share(where: continuesSentence) >= Share.most }.map(\.box)
        guard zip(prose, prose.dropFirst()).contains(where: { $0.intersection($1).height > 0 }) else { return }
        for (number, column) in columns.enumerated() {
            for index in column { page.regions[index].pageColumn = number + 1 }
        }
    }

    /// Whether a line is long, and begins with a letter that is no capital. In German, two thirds of all lines do.
    private func continuesSentence(_ phrase: Phrase) -> Bool {
        let first: Word = phrase.line.words[0]
        let isLong: Bool = phrase.box.width >= Limits.narrowestProse * phrase.size
        return isLong && first.beginsWithLetter && first.text.first?.isUppercase == false
    }

    /// Whether one of two blocks begins so far before the other that they are in no common column.
    private func spansColumns(_ one: PageBox, _ other: PageBox) -> Bool {
        abs(one.left - other.left) > max(one.width, other.width) / 2
    }
}
