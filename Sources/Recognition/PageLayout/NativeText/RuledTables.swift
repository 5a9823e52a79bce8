// Makes a table of the text in each grid of rules, in whatever order its cells were drawn.

import PageModel

struct RuledTables: LayoutStage {
    private enum Limits {
        /// Rules of one direction. The time is quadratic, and a page with more is a drawing.
        static let lineCount: Int = 1_000
        /// Of the phrases of a table that is drawn row by row, those that are not followed by the one drawn next.
        static let strayShare: Double = 0.05
    }

    private typealias Entry = (phrase: Phrase, column: Int)

    func apply(to page: inout Page, _ context: LayoutContext) {
        for grid in grids(of: context.rules) {
            var (regions, members, position): ([Region], [Phrase], Int?) = ([], [], nil)
            for region in page.regions {
                guard region.kind == .text, context.frame.box(region.box).intersection(grid).area > 0 else {
                    regions.append(region)
                    continue
                }
                let isInside: (Phrase) -> Bool = { grid.contains(middleOf: $0.box) }
                let runs: [[Phrase]] = region.phrases(in: context.frame).groups { isInside($0[0]) == isInside($1) }
                for (index, run) in runs.enumerated() {
                    // What is drawn between its cells, and stands beside them, is a column without rules.
                    let isBetween: Bool = index > 0 && index + 1 < runs.count
                    let isBeside: Bool = run.allSatisfy { (grid.top...grid.bottom).contains($0.box.middle.y) }
                    if isInside(run[0]) || isBetween && isBeside {
                        members += run
                        position = position ?? regions.count
                    } else {
                        regions.append(Region(run))
                    }
                }
            }
            guard let position, let table = table(of: members, in: grid, context.rules), table.isCredibleTable else {
                continue
            }
            page.regions = regions[..<position] + [table] + regions[position...]
        }
    }

    /// The boxes around rules that cross or touch. The smallest first, so that a table within a frame is found before the frame.
    private func grids(of rules: DrawnRules) -> [PageBox] {
        let (horizontal, vertical): ([PageBox], [PageBox]) = (rules.horizontal, rules.vertical)
        guard max(horizontal.count, vertical.count) <= Limits.lineCount else { return [] }
        var sets = DisjointSets(count: horizontal.count + vertical.count)
        for (row, rule) in horizontal.enumerated() {
            let reach: PageBox = rule.grown(DrawnRules.tolerance, DrawnRules.tolerance)
            for column in vertical.indices {
                let shared: PageBox = reach.intersection(vertical[column])
                if shared.width >= 0, shared.height >= 0 { sets.join(row, horizontal.count + column) }
            }
        }
        let grids: [PageBox] = sets.groups.compactMap { members in
            let across: [PageBox] = members.filter { $0 < horizontal.count }.map { horizontal[$0] }
            let down: [PageBox] = members.dropFirst(across.count).map { vertical[$0 - horizontal.count] }
            guard let first = across.first else { return nil }
            let box: PageBox = (across + down).reduce(first) { $0.union($1) }
            let inner: PageBox = box.grown(-DrawnRules.tolerance, -DrawnRules.tolerance)
            return down.contains(where: inner.contains(middleOf:)) ? box : nil
        }
        return grids.sorted { $0.area < $1.area }
    }

    /// The positions of the rules before and above a phrase. A merged cell so has its first column and row.
    private func corner(of phrase: Phrase, in grid: PageBox, _ rules: DrawnRules) -> PagePoint {
        let (x, y): (Double, Double) = phrase.box.middle
        let isOutside: Bool = !grid.contains(middleOf: phrase.box)
        let before: PageBox? = rules.vertical.last { $0.left < x && $0.top < y && y < $0.bottom }
        let above: PageBox? = rules.horizontal.last { rule in
            rule.top < y && (isOutside ? rule.intersection(grid).width > 0 : rule.left < x && x < rule.right)
        }
        return PagePoint(
            x: x < grid.left ? -.infinity : max(before?.left ?? grid.left, x > grid.right ? grid.right : grid.left),
            y: max(above?.top ?? grid.top, grid.top))
    }

    private func table(of phrases: [Phrase], in grid: PageBox, _ rules: DrawnRules) -> Region? {
        var corners: [PagePoint] = phrases.map { corner(of: $0, in: grid, rules) }
        // A rule that a row lacks still divides it, if it has a gap there.
        let neighbours: [Int?] = Phrase.leftNeighbours(in: phrases)
        let edges: [Double] = rules.vertical.filter { $0.intersection(grid).height > 0 }.map(\.left)
        for (index, neighbour) in neighbours.enumerated() {
            guard let neighbour, case let next = edges.partitionPoint(where: { $0 > phrases[index].box.left }),
                next > 0,
                edges[next - 1] > phrases[neighbour].box.right,
                phrases[index].box.left - phrases[neighbour].box.right > Phrase.space * phrases[index].size
            else { continue }
            corners[index].x = max(corners[index].x, edges[next - 1])
        }
        // So does one that a column lacks, for phrases that were drawn as one line.
        for line in phrases.indices.groups(while: { phrases[$1].sharesRow(with: phrases[$1 - 1]) }) {
            let top: Double = line.map { corners[$0].y }.max() ?? grid.top
            for index in line { corners[index].y = top }
        }
        let (lefts, tops): ([Double], [Double]) = (Set(corners.map(\.x)).sorted(), Set(corners.map(\.y)).sorted())
        var bands = [[Entry]](repeating: [], count: tops.count)
        for (phrase, corner) in zip(phrases, corners) {
            bands[tops.partitionPoint { $0 >= corner.y }].append((phrase, lefts.partitionPoint { $0 >= corner.x }))
        }
        let rows: [[[Phrase]]] = bands.flatMap { records(in: $0, columnCount: lefts.count) }
        // One row is a frame with a divider.
        let hasRows: Bool = rows.count { $0.count { !$0.isEmpty } > 1 } > 1
        return hasRows && !isForm(rows, drawn: phrases) ? Region(rows: rows) : nil
    }

    /// Whether the rules are those of a form, whose rows would part lines that are drawn together. A table is drawn row
    /// by row, or else in quite another order and with most of its cells filled.
    private func isForm(_ rows: [[[Phrase]]], drawn: [Phrase]) -> Bool {
        let read: [PageBox] = rows.joined().joined().map(\.box)
        let successors: [PageBox: PageBox] = Dictionary(zip(read, read.dropFirst())) { first, _ in first }
        let strays: [(Phrase, Phrase)] = zip(drawn, drawn.dropFirst()).filter { successors[$0.box] != $1.box }
        let share: Double = strays.count.share(of: drawn.count)
        let isFilledOtherwise: Bool = share > Share.most && rows.joined().share { !$0.isEmpty } > Share.most
        let torn: [Phrase] = strays.filter { $0.wraps(into: $1) }.map(\.1)
        let tearsText: Bool = torn.count >= Phrase.leastRows || torn.contains(where: \.beginsInLowerCase)
        return share > Limits.strayShare && !isFilledOtherwise && tearsText
    }

    /// The rows between two rules. They are several if they were drawn so, or if numbers stand below each other.
    private func records(in band: [Entry], columnCount: Int) -> [[[Phrase]]] {
        var cells = [[Phrase]](repeating: [], count: columnCount)
        for (phrase, column) in band { cells[column].append(phrase) }
        let lines: [[[Phrase]]] = cells.map(\.sortedRows)
        let stacked: [[[Phrase]]] = lines.filter { $0.count > 1 }
        let numbers: [[Phrase]] = stacked.filter(areNumbers).max { $0.count < $1.count } ?? []
        let returns: Int = zip(band, band.dropFirst()).count {
            $1.column < $0.column && $1.phrase.box.top > $0.phrase.box.bottom
        }
        guard stacked.count > 1, !numbers.isEmpty || returns + 1 >= Phrase.leastRows else { return [cells] }
        let keys: [[Phrase]] = lines[0].filter { !$0[0].beginsInLowerCase }
        let starts: [[Phrase]] = Array((numbers + keys).joined()).sortedRows
        var rows = [[[Phrase]]](repeating: cells.map { _ in [] }, count: max(starts.count, 1))
        for (column, cell) in lines.enumerated() {
            for line in cell {
                rows[max(starts.partitionPoint { $0[0].box.top > line[0].box.bottom } - 1, 0)][column] += line
            }
        }
        return rows
    }

    private func areNumbers(_ lines: [[Phrase]]) -> Bool {
        let numbers: Int = lines.count { $0[0].line.words.allSatisfy { !$0.beginsWithLetter } }
        return numbers >= Phrase.leastRows && numbers.share(of: lines.count) > Share.most
    }
}
