// Makes a table of the text in each grid of rules, in whatever order its cells were drawn.

import PageModel

struct RuledTables: LayoutStage {
    private enum Limits {
        /// DrawnRules of one direction. A page with more is a drawing, and crossing them all would take quadratic time.
        static let ruleCount: Int = 1_000
        /// Rows with text in several cells. One is a frame with a divider.
        static let leastRows: Int = 2
        /// Lines. A cell with more is a column of the page, or the body of a table without rules between its rows.
        static let tallestCell: Int = 25
    }

    /// DrawnRules that cross or touch each other.
    private struct Grid {
        let box: PageBox
        let horizontal: [PageBox]
        let vertical: [PageBox]

        /// The rules above and before a phrase, by their positions. A merged cell so has its first row and column.
        func corner(of phrase: Phrase) -> PagePoint {
            let (x, y): (Double, Double) = phrase.box.middle
            return PagePoint(
                x: vertical.last { $0.left < x && $0.top < y && y < $0.bottom }?.left ?? box.left,
                y: horizontal.last { $0.top < y && $0.left < x && x < $0.right }?.top ?? box.top)
        }
    }

    func apply(to page: Page, _ context: LayoutContext) -> Page {
        grids(of: context.rules).reduce(page) { page, grid in
            var outside: Page = page
            var inside: [Phrase] = []
            var position: Int?
            outside.regions = []
            for region in page.regions {
                guard region.kind == .text, context.frame.box(region.box).intersection(grid.box).area > 0 else {
                    outside.regions.append(region)
                    continue
                }
                let isInside: (Phrase) -> Bool = { grid.box.contains(middleOf: $0.box) }
                for run in region.phrases(in: context.frame).runs(while: { isInside($0[0]) == isInside($1) }) {
                    if isInside(run[0]) {
                        inside += run.flatMap { cut($0, context) }
                        position = position ?? outside.regions.count
                    } else {
                        outside.regions.append(Region(run))
                    }
                }
            }
            guard let position, let table = table(of: inside, in: grid) else { return page }
            outside.regions.insert(table, at: position)
            return outside
        }
    }

    /// The smallest first, so that a table within a frame is found before the frame.
    private func grids(of rules: DrawnRules) -> [Grid] {
        let (horizontal, vertical): ([PageBox], [PageBox]) = (rules.horizontal, rules.vertical)
        guard max(horizontal.count, vertical.count) <= Limits.ruleCount else { return [] }
        var sets = DisjointSets(count: horizontal.count + vertical.count)
        for (row, rule) in horizontal.enumerated() {
            let reach: PageBox = rule.grown(DrawnRules.tolerance, DrawnRules.tolerance)
            for column in vertical.indices {
                let shared: PageBox = reach.intersection(vertical[column])
                if shared.width >= 0, shared.height >= 0 { sets.join(row, horizontal.count + column) }
            }
        }
        let grids: [Grid] = sets.groups.compactMap { members in
            let across: [PageBox] = members.filter { $0 < horizontal.count }.map { horizontal[$0] }
            let down: [PageBox] = members.dropFirst(across.count).map { vertical[$0 - horizontal.count] }
            guard let first = across.first else { return nil }
            let box: PageBox = (across + down).reduce(first) { $0.union($1) }
            let inner: PageBox = box.grown(-DrawnRules.tolerance, -DrawnRules.tolerance)
            return down.contains(where: inner.contains(middleOf:))
                ? Grid(box: box, horizontal: across, vertical: down) : nil
        }
        return grids.sorted { $0.box.area < $1.box.area }
    }

    /// Divides a phrase where a rule runs between its words.
    private func cut(_ phrase: Phrase, _ context: LayoutContext) -> [Phrase] {
        let parts: [[Word]] = phrase.line.words.runs { part, next in
            let (one, other) = (context.frame.box(part[part.count - 1].box), context.frame.box(next.box))
            let gap: PageBox = one.intersection(other).grown(-DrawnRules.tolerance / 2, 0)
            return !context.rules.divide(gap.right, from: gap.left, at: phrase.box.middle.y)
        }
        return parts.count == 1 ? [phrase] : parts.map { Phrase(phrase.line.with($0), in: context.frame) }
    }

    private func table(of phrases: [Phrase], in grid: Grid) -> Region? {
        let corners: [PagePoint] = phrases.map(grid.corner)
        let (lefts, tops): ([Double], [Double]) = (Set(corners.map(\.x)).sorted(), Set(corners.map(\.y)).sorted())
        var rows = [[[Phrase]]](repeating: Array(repeating: [], count: lefts.count), count: tops.count)
        for (phrase, corner) in zip(phrases, corners) {
            rows[tops.partitionPoint { $0 >= corner.y }][lefts.partitionPoint { $0 >= corner.x }].append(phrase)
        }
        rows = rows.flatMap(records)
        guard rows.count(where: { $0.count { !$0.isEmpty } > 1 }) >= Limits.leastRows,
            rows.joined().allSatisfy({ $0.count <= Limits.tallestCell })
        else { return nil }
        return Region(rows: rows)
    }

    /// The rows between two rules: one, unless numbers stand below each other, which no cell's text does.
    private func records(in cells: [[Phrase]]) -> [[[Phrase]]] {
        let lines: [[[Phrase]]] = cells.map(\.sortedRows)
        let stacked: [[[Phrase]]] = lines.filter { $0.count > 1 }
        guard stacked.count > 1, let key = stacked.filter(areNumbers).max(by: { $0.count < $1.count }) else {
            return [lines.map { Array($0.joined()) }]
        }
        var rows = [[[Phrase]]](repeating: cells.map { _ in [] }, count: key.count)
        for (column, cell) in lines.enumerated() {
            for line in cell {
                rows[max(key.partitionPoint { $0[0].box.top > line[0].box.bottom } - 1, 0)][column] += line
            }
        }
        return rows
    }

    private func areNumbers(_ lines: [[Phrase]]) -> Bool {
        let numbers: Int = lines.count { $0.allSatisfy { $0.line.words.allSatisfy { !$0.beginsWithLetter } } }
        return numbers > 2 && 2 * numbers > lines.count
    }
}
