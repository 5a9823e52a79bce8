// Makes tables of consecutive rows whose gaps line up, where no grid of rules shows their cells.

import PageModel

struct AlignedTables: LayoutStage {
    private enum Limits {
        /// Ems by which the drawing returns upward for the next cell. It goes further for the next column of the page.
        static let tallestCell: Double = 12
        /// Ems of white between two rows. A cell of one line has those of its neighbours below it.
        static let widestRowGap: Double = 3
        /// Characters. A first column with no longer entries holds the bullets or numbers of a list.
        static let longestMarker: Int = 3
    }

    /// Consecutive phrases that stand side by side: a line, or a row with cells of several lines.
    private struct Tier {
        var phrases: [Phrase]
        var box: PageBox

        var cells: [[Phrase]] { phrases.overlapping(from: \.box.left, to: { $0.box.right + Phrase.space * $0.size }) }
    }

    func apply(to page: inout Page, _ context: LayoutContext) {
        page.replaceText(in: context.frame) { phrases in
            let tiers: [Tier] = tiers(of: phrases)
            var (regions, done): ([Region], Int) = ([], 0)
            // Two tables may claim the same wrapped line.
            for (range, table) in tables(in: tiers[...]) where range.lowerBound >= done {
                if done < range.lowerBound { regions.append(Region(tiers[done..<range.lowerBound].flatMap(\.phrases))) }
                regions.append(table)
                done = range.upperBound
            }
            return done < tiers.count ? regions + [Region(tiers[done...].flatMap(\.phrases))] : regions
        }
    }

    private func tiers(of phrases: [Phrase]) -> [Tier] {
        var tiers: [Tier] = []
        for phrase in phrases {
            let passed: Int = tiers.reversed().prefix(while: { $0.box.bottom > phrase.box.middle.y })
                .prefix(Int(Limits.tallestCell) + 1).count
            let rise: Double = (tiers.last?.box.bottom ?? 0) - phrase.box.bottom
            guard passed > 0, rise < Limits.tallestCell * phrase.size else {
                tiers.append(Tier(phrases: [phrase], box: phrase.box))
                continue
            }
            let first: Int = tiers.count - passed
            for tier in tiers[(first + 1)...] + [Tier(phrases: [phrase], box: phrase.box)] {
                tiers[first].phrases += tier.phrases
                tiers[first].box = tiers[first].box.union(tier.box)
            }
            tiers.removeLast(passed - 1)
        }
        return tiers
    }

    private func tables(in tiers: ArraySlice<Tier>) -> [(range: Range<Int>, table: Region)] {
        let candidates: [[Int]] = tiers.indices.filter { tiers[$0].cells.count > 1 }.groups { run, next in
            let last: Int = run[run.count - 1]
            // A few lone lines are a subheading, or the rest of a wrapped cell.
            return next - last - 1 <= Phrase.leastRows && (last..<next).allSatisfy { follows(tiers[$0], tiers[$0 + 1]) }
        }
        return candidates.filter { $0.count >= Phrase.leastRows }.flatMap { split -> [(Range<Int>, Region)] in
            let edges: [Double] = columnEdges(of: split.map { tiers[$0] })
            let range: Range<Int> = split[0]..<split[split.count - 1] + 1
            // A line of text across the columns divides two tables, whose columns may differ.
            let parts: [ArraySlice<Tier>] = tiers[range].split { tier in
                tier.cells.count == 1 && edges.contains { tier.box.left < $0 && $0 < tier.box.right }
            }
            guard parts.count == 1 else { return parts.flatMap(tables) }
            let whole: Range<Int> = addingWrappedLines(to: range, of: tiers, edges: edges)
            let rows: [[[Phrase]]] = rows(of: tiers[whole], edges: edges)
            guard isTable(rows), case let table = Region(rows: rows), table.isCredibleTable else { return [] }
            return [(whole, table)]
        }
    }

    /// With the lines by which its first and last cells are higher than their neighbours.
    private func addingWrappedLines(to range: Range<Int>, of tiers: ArraySlice<Tier>, edges: [Double]) -> Range<Int> {
        func isInLaterColumn(_ index: Int) -> Bool {
            tiers.indices.contains(index) && tiers[index].cells.count == 1
                && tiers[index].box.left > edges.first ?? .infinity
        }
        var (first, last): (Int, Int) = (range.lowerBound, range.upperBound - 1)
        while isInLaterColumn(first - 1), wraps(tiers[first - 1], into: tiers[first]) { first -= 1 }
        while isInLaterColumn(last + 1), wraps(tiers[last], into: tiers[last + 1]) { last += 1 }
        return first..<last + 1
    }

    /// Whether the drawing goes on directly below its last phrase.
    private func wraps(_ upper: Tier, into lower: Tier) -> Bool {
        upper.phrases[upper.phrases.count - 1].wraps(into: lower.phrases[0])
    }

    private func follows(_ upper: Tier, _ lower: Tier) -> Bool {
        lower.box.top > upper.box.top && lower.box.top - upper.box.bottom < Limits.widestRowGap * lower.phrases[0].size
    }

    /// Where each column but the first begins: at the end of a gap that few rows run across.
    private func columnEdges(of tiers: [Tier]) -> [Double] {
        let cells: [PageBox] = tiers.flatMap { $0.cells.map(\.box) }
        let events: [(x: Double, step: Int)] = cells.flatMap { [($0.left, 1), ($0.right, -1)] }.sorted { $0 < $1 }
        let allowed = Int(Share.few * Double(tiers.count))
        var (edges, depth, peak): ([Double], Int, Int) = ([], 0, 0)
        var valley: (x: Double, depth: Int)?
        for (event, next) in zip(events, events.dropFirst()) {
            depth += event.step
            if depth > allowed, let found = valley {
                edges.append(found.x)
                valley = nil
            }
            peak = max(peak, depth)
            if peak > allowed, depth <= min(allowed, valley?.depth ?? .max) { valley = ((event.x + next.x) / 2, depth) }
        }
        return edges
    }

    private func rows(of tiers: ArraySlice<Tier>, edges: [Double]) -> [[[Phrase]]] {
        var rows: [[[Phrase]]] = []
        for (index, tier) in zip(tiers.indices, tiers) {
            let columns: [Int] = tier.phrases.map { phrase in edges.partitionPoint { $0 > phrase.box.left } }
            // In the first column, a line by itself may as well be a subheading.
            let isRest: Bool = columns.allSatisfy { $0 == columns[0] && $0 > 0 }
            let followsLoneLine: Bool = rows.last?.count { !$0.isEmpty } == 1 && tier.phrases[0].beginsInLowerCase
            let continuesCell: Bool =
                !rows.isEmpty && wraps(tiers[index - 1], into: tier) && (isRest || followsLoneLine)
            if !continuesCell { rows.append(Array(repeating: [], count: edges.count + 1)) }
            for (phrase, column) in zip(tier.phrases, columns) { rows[rows.count - 1][column].append(phrase) }
        }
        return rows
    }

    private func isTable(_ rows: [[[Phrase]]]) -> Bool {
        let full: [[[Phrase]]] = rows.filter { $0.count { !$0.isEmpty } > 1 }
        guard full.count >= Phrase.leastRows else { return false }
        let markers: Double = full.share {
            $0[0].flatMap(\.line.words).reduce(0) { $0 + $1.characterCount } <= Limits.longestMarker
        }
        let hasOneGap: Bool = rows[0].count == 2
        let isList: Bool = hasOneGap && markers > Share.most
        return !isList
    }
}
