// Orders blocks and tables by cutting the page at white space, across and down in turn (the XY cut).
//
// White space across the page may be a coincidence of its columns. The order of drawing tells: it passes down through
// such a gap, and returns above it for the next column.

import PageModel

struct BlockOrder: LayoutStage {
    func apply(to page: inout Page, _ context: LayoutContext) {
        guard page.regions.count <= Blocks.countLimit else { return }
        let boxes: [PageBox] = page.regions.map { $0.phrases(in: context.frame).box }
        let areTall: [Bool] = page.regions.map { $0.phrases(in: context.frame).consecutiveRows.count > 1 }
        page.regions = order(Array(boxes.indices), boxes, areTall).map { page.regions[$0] }
    }

    /// - Parameter blocks: indices of `boxes`, which are in the order of drawing.
    private func order(_ blocks: [Int], _ boxes: [PageBox], _ areTall: [Bool]) -> [Int] {
        guard blocks.count > 1 else { return blocks }
        var parts: [[Int]] = bands(of: blocks, boxes, areTall)
        if parts.count == 1 { parts = blocks.overlapping(from: { boxes[$0].left }, to: { boxes[$0].right }) }
        guard parts.count > 1 else { return blocks }
        return parts.flatMap { order($0.sorted(), boxes, areTall) }
    }

    /// From top to bottom, the parts that white space divides and no column runs through.
    private func bands(of blocks: [Int], _ boxes: [PageBox], _ areTall: [Bool]) -> [[Int]] {
        let strips: [[Int]] = blocks.overlapping(from: { boxes[$0].top }, to: { boxes[$0].bottom })
        var stripOf = [Int](repeating: 0, count: boxes.count)
        for (number, strip) in strips.enumerated() { for block in strip { stripOf[block] = number } }
        var continues = [Bool](repeating: false, count: strips.count)
        var start: Int = 0
        for (position, block) in blocks.enumerated().dropFirst() where stripOf[block] < stripOf[blocks[position - 1]] {
            let last: Int = position - 1
            // The blocks that were drawn down one side of this one, up to the last.
            let column: [Int] = blocks[start...last].reversed().prefix {
                boxes[$0].intersection(boxes[block]).width <= 0
            }
            start = position
            let isFollowed: Bool = position + 1 < blocks.count && stripOf[blocks[position + 1]] <= stripOf[blocks[last]]
            guard let top = column.last, stripOf[top] <= stripOf[block] + 1, areTall[block] || isFollowed else {
                continue
            }
            for strip in stripOf[block]..<stripOf[blocks[last]] { continues[strip + 1] = true }
        }
        return strips.indices.groups { continues[$1] }.map { $0.flatMap { strips[$0] } }
    }
}
