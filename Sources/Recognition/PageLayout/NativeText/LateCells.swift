// Returns to their rows the cells that were drawn after their table, as spreadsheets draw merged and overflowing cells.
//
// They are blocks that lie within an earlier one. Within running text, such a block is a caption or a box, and stays.

import PageModel

struct LateCells: LayoutStage {
    func apply(to page: Page, _ context: LayoutContext) -> Page {
        page.replacingText(in: context.frame) { phrases in
            let ranges: [Range<Int>] = Blocks.ranges(in: phrases)
            guard ranges.count <= Blocks.countLimit else { return [Region(phrases)] }
            var blocks: [(box: PageBox, phrases: [Phrase])] = []
            for block in ranges.map({ Array(phrases[$0]) }) {
                let box: PageBox = block.box
                if let host = blocks.firstIndex(where: { $0.box.contains(middleOf: box) }),
                    let index = position(of: block, in: blocks[host].phrases)
                {
                    blocks[host].phrases.insert(contentsOf: block, at: index)
                } else {
                    blocks.append((box, block))
                }
            }
            return [Region(blocks.flatMap(\.phrases))]
        }
    }

    /// Behind the phrases of a table that come before the cell; nil unless rows with several cells follow below it.
    private func position(of cell: [Phrase], in table: [Phrase]) -> Int? {
        let box: PageBox = cell.box
        let below: [[Phrase]] = table.filter { $0.box.top > box.bottom }.consecutiveRows
        guard below.count >= Phrase.leastRows, below.share(where: { $0.count > 1 }) > Share.nearlyAll else {
            return nil
        }
        return table.firstIndex { $0.box.top > box.bottom || $0.box.bottom > box.top && $0.box.left > box.left }
    }
}
