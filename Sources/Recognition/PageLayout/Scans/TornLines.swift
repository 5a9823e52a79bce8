// Joins the pieces of each line in a column of a scan. Recognition takes words that line up for a column of their own.

import PageModel

struct TornLines: LayoutStage {
    private enum Limits {
        /// Heights of a line. Two wider pieces are lines of columns that were too short to be found.
        static let widestPiece: Double = 8
        /// Heights of a line, between two pieces.
        static let widestSpace: Double = 2
    }

    func apply(to page: inout Page, _ context: LayoutContext) {
        guard let columns = context.columns else { return }
        let given: [Line] = page.regions.filter { $0.kind != .table }.flatMap { $0.paragraphs.flatMap(\.lines) }
        var boxes: [PageBox] = given.map { context.frame.box(around: $0.words) }
        var lines: [Line?] = given
        var heads = [[Int]](repeating: [], count: columns.count)
        for index in given.indices.filter({ given[$0].isLevel }).sorted(by: { boxes[$0].left < boxes[$1].left }) {
            let region: Int = columns.region(of: given[index], context.frame)
            guard columns.shapes[region].isColumn else { continue }
            guard let head = heads[region].first(where: { continues(boxes[$0], with: boxes[index]) }) else {
                heads[region].append(index)
                continue
            }
            lines[head] = lines[head].map { $0.with($0.words + given[index].wordsAfterSpace) }
            (lines[index], boxes[head]) = (nil, boxes[head].union(boxes[index]))
        }
        var remaining: ArraySlice<Line?> = lines[...]
        page.replaceLines(where: { $0.kind != .table }) { $0.compactMap { _ in remaining.removeFirst() } }
    }

    private func continues(_ head: PageBox, with piece: PageBox) -> Bool {
        let (gap, height): (Double, Double) = (-head.intersection(piece).width, min(head.height, piece.height))
        guard min(head.width, piece.width) < Limits.widestPiece * height else { return false }
        let isLevel: Bool = abs(head.middle.y - piece.middle.y) < height / 2
        return isLevel && gap > -height / 2 && gap < Limits.widestSpace * height
    }
}
