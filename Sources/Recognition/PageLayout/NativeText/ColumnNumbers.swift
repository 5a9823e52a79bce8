// Numbers the columns of a page that is set in columns (docs/reference/formats.md#regions).

import PageModel

struct ColumnNumbers: LayoutStage {
    private enum Limits {
        /// Lines of running text on each side of a gutter. Fewer may be a caption or a note.
        static let leastLines: Int = 5
    }

    func apply(to page: Page, _ context: LayoutContext) -> Page {
        let phrases: [[Phrase]] = page.regions.map { $0.phrases(in: context.frame) }
        let boxes: [PageBox] = phrases.map(\.box)
        let columns: [[Int]] = boxes.indices.groups { column, next in
            let above: PageBox = boxes[column[column.count - 1]]
            return boxes[next].top >= above.bottom && !spansColumns(boxes[next], above)
        }
        let prose: [PageBox] = columns.map { $0.flatMap { phrases[$0] } }
            .filter { $0.count >= Limits.leastLines && Phrase.areRunningText($0) }.map(\.box)
        guard zip(prose, prose.dropFirst()).contains(where: { $0.intersection($1).height > 0 }) else { return page }
        var numbered: Page = page
        for (number, column) in columns.enumerated() {
            for index in column { numbered.regions[index].pageColumn = number + 1 }
        }
        return numbered
    }

    /// Whether one of two blocks begins so far before the other that they are in no common column.
    private func spansColumns(_ one: PageBox, _ other: PageBox) -> Bool {
        abs(one.left - other.left) > max(one.width, other.width) / 2
    }
}
