// Returns a phrase to the line that it touches, if it was drawn at another time: a footnote mark, a word in another font,
// a correction, or a value on the blank of a form.

import PageModel

struct StrayFragments: LayoutStage {
    /// The larger size over the smaller. A superscript differs by less, a drop capital or a watermark by more.
    private static let sizeRatio: Double = 2

    func apply(to page: Page, _ context: LayoutContext) -> Page {
        page.replacingText(in: context.frame) { phrases in
            let leaders: [Int?] = zip(phrases, Phrase.leftNeighbours(in: phrases)).map { phrase, neighbour in
                neighbour.flatMap { touches(phrases[$0], phrase, context.rules) ? $0 : nil }
            }
            let widest: ([Int]) -> Int = { row in row.max { phrases[$0].box.width < phrases[$1].box.width } ?? row[0] }
            return [Region(phrases.following(leaders, anchor: widest))]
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
