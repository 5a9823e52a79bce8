// Brings the lines and tables of a scan into the order of its regions, and numbers those.
//
// Within a region, lines keep the order of recognition unless that goes upward.

import PageModel

struct ColumnOrder: LayoutStage {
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

    func apply(to page: inout Page, _ context: LayoutContext) {
        guard let columns = context.columns else { return }
        let members: [Int: [Item]] = Dictionary(grouping: items(of: page, in: columns, context.frame), by: \.column)
        let order: [Int] = context.frame.isMirrored ? columns.rightToLeftOrder : Array(0..<columns.count)
        let filled: [[Item]] = order.compactMap { members[$0] }
        let ordered: [Region] = filled.enumerated().flatMap { number, column in
            column.map(\.box).downward.map { column[$0] }.groups { $0[0].source.region == $1.source.region }.map {
                items in
                var region: Region = region(of: items, from: page.regions[items[0].source.region])
                region.pageColumn = number + 1
                return region
            }
        }
        page.regions = ordered + page.regions.filter(\.paragraphs.isEmpty)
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
        let paragraphs: [Paragraph] = items.groups { $0[0].source == $1.source }.map { items in
            var paragraph: Paragraph = source.paragraphs[items[0].source.paragraph]
            paragraph.lines = items.compactMap(\.line)
            return paragraph
        }
        var part: Region = source
        part.paragraphs = paragraphs
        return part
    }
}
