// Brings the lines and tables of a scan into the order of its regions, and numbers those.
//
// Lines keep the order of recognition unless the page contradicts it: text alternates across a gutter, returns across a
// page-wide rule or line, or goes upward within a region.

import PageModel

struct ColumnOrder: LayoutStage {
    private enum Limits {
        /// Of the width of some columns. A wider line runs across them, and ends them as a rule does.
        static let spanningShare: Double = 0.7
        /// Of the lines. Where the page contradicts the order of more, none of it is trusted.
        static let distrustedShare: Double = 0.1
    }

    /// What moves as a whole: a line, or a table.
    private struct Item {
        /// Where it was read, as indices of the page's regions and their paragraphs.
        let source: (region: Int, paragraph: Int)
        /// Nil for a table.
        let line: Line?
        let box: PageBox
        /// Its region among the columns.
        let column: Int
    }

    func apply(to page: Page, _ context: LayoutContext) -> Page {
        guard let columns = context.columns else { return page }
        let items: [Item] = order(items(of: page, in: columns, context.frame), in: columns.division, context.frame)
            .items
        var ordered: Page = page
        ordered.regions = items.runs { $0[0].column == $1.column }.enumerated().flatMap { number, column in
            column.runs { $0[0].source.region == $1.source.region }.map { items in
                var region: Region = region(of: items, from: page.regions[items[0].source.region])
                region.pageColumn = number + 1
                return region
            }
        }
        ordered.regions += page.regions.filter(\.paragraphs.isEmpty)
        return ordered
    }

    private func items(of page: Page, in columns: PageRegions, _ frame: TextFrame) -> [Item] {
        page.regions.enumerated().flatMap { index, region -> [Item] in
            guard region.kind != .table || region.paragraphs.isEmpty else {
                let words: [Word] = region.paragraphs.flatMap { $0.lines.flatMap(\.words) }
                let (x, y): (Double, Double) = frame.unmirrored.box(around: words).middle
                return [
                    Item(
                        source: (index, 0), line: nil, box: frame.box(around: words), column: columns.region(x: x, y: y)
                    )
                ]
            }
            return region.paragraphs.enumerated().flatMap { number, paragraph in
                paragraph.lines.map {
                    Item(
                        source: (index, number), line: $0, box: frame.box(around: $0.words),
                        column: columns.region(of: $0, frame))
                }
            }
        }
    }

    private func region(of items: [Item], from source: Region) -> Region {
        guard source.kind != .table else { return source }
        let paragraphs: [Paragraph] = items.runs { $0[0].source == $1.source }.map { items in
            var paragraph: Paragraph = source.paragraphs[items[0].source.paragraph]
            paragraph.lines = items.compactMap(\.line)
            return paragraph
        }
        var part: Region = source
        part.paragraphs = paragraphs
        return part
    }

    /// - Returns: also how many items had to move between regions.
    private func order(_ items: [Item], in division: Division, _ frame: TextFrame) -> (items: [Item], moved: Int) {
        let (first, second, isBinding): (Division, Division, Bool)
        switch division {
        case .region: return (items.map(\.box).downward.map { items[$0] }, 0)
        case .stack(let upper, let lower, let isClosed):
            (first, second, isBinding) = (upper, lower, isClosed || hasSpanningLine(items))
        case .columns(let left, let right):
            (first, second, isBinding) = frame.isMirrored ? (right, left, true) : (left, right, true)
        }
        let regions: ClosedRange<Int> = first.regions
        let one = order(items.filter { regions.contains($0.column) }, in: first, frame)
        let other = order(items.filter { !regions.contains($0.column) }, in: second, frame)
        let moved: Int = one.moved + other.moved
        let misplaced: Int = misplacedCount(items.map { regions.contains($0.column) })
        let isTrusted: Bool = Double(moved) <= Limits.distrustedShare * Double(items.count)
        // Text that flows around a picture passes between the parts of a stack more than once.
        let flows: Bool = !isBinding && misplaced > 0 && isTrusted
        return flows ? (items, moved) : (one.items + other.items, moved + misplaced)
    }

    private func hasSpanningLine(_ items: [Item]) -> Bool {
        let width: Double = (items.map(\.box.right).max() ?? 0) - (items.map(\.box.left).min() ?? 0)
        return items.contains { $0.box.width >= Limits.spanningShare * width }
    }

    /// The fewest items that must move for all true ones to precede all false ones.
    private func misplacedCount(_ areFirst: [Bool]) -> Int {
        var count: Int = areFirst.count { $0 }
        var least: Int = count
        for isFirst in areFirst {
            count += isFirst ? -1 : 1
            least = min(least, count)
        }
        return least
    }
}
