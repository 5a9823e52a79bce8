// Returns a phrase to the line that it touches, if it was drawn at another time: a footnote mark, a word in another font,
// a correction, or a value on the blank of a form.

import PageModel

struct StrayFragments: LayoutStage {
    /// The larger size over the smaller. A superscript differs by less, a drop capital or a watermark by more.
    private static let sizeRatio: Double = 2

    func apply(to page: inout Page, _ context: LayoutContext) {
        page.replaceText(in: context.frame) { phrases in
            var rows = DisjointSets(count: phrases.count)
            for case (let index, let neighbour?) in Phrase.leftNeighbours(in: phrases).enumerated()
            where touches(phrases[neighbour], phrases[index], context.rules) {
                rows.join(index, neighbour)
            }
            // A row takes the position of its widest phrase.
            func widest(_ row: [Int]) -> Int { row.max { phrases[$0].box.width < phrases[$1].box.width } ?? row[0] }
            let ordered: [[Phrase]] = rows.groups.sorted { widest($0) < widest($1) }.map { $0.map { phrases[$0] } }
            return [Region(ordered.flatMap { $0.sorted { $0.box.left < $1.box.left } })]
        }
    }

    private func touches(_ left: Phrase, _ right: Phrase, _ rules: DrawnRules) -> Bool {
        let (smaller, larger): (Double, Double) = (min(left.size, right.size), max(left.size, right.size))
        guard larger < Self.sizeRatio * smaller else { return false }
        guard right.box.left - left.box.right < Phrase.space * smaller else { return false }
        let isAcrossGutter: Bool = rules.divide(left.box.right, from: right.box.left, at: right.box.middle.y)
        return !isAcrossGutter && !left.isOverprinted(by: right)
    }
}
