// Divides the text into blocks: regions in which each phrase follows the one before it as a reader expects.

import PageModel

struct Blocks: LayoutStage {
    /// A page with more blocks is a map or a chart, which has no reading order, and keeps that of its drawing.
    static let countLimit: Int = 500
    /// Ems by which a phrase may stand above the one before it, as in a formula or a row of turned headings.
    private static let highestRise: Double = 1.5

    func apply(to page: inout Page, _ context: LayoutContext) {
        page.replaceText(in: context.frame) { phrases in Self.blocks(of: phrases).map { Region($0) } }
    }

    /// The phrases of each block.
    private static func blocks(of phrases: [Phrase]) -> [ArraySlice<Phrase>] {
        guard var row = phrases.first?.box else { return [] }
        return phrases.runs { last, next in
            let isInRow: Bool = continuesRow(last, with: next)
            defer { row = isInRow ? row.union(next.box) : next.box }
            return isInRow || isNextLine(next, below: row)
        }
    }

    private static func continuesRow(_ last: Phrase, with next: Phrase) -> Bool {
        if next.sharesRow(with: last) { return !last.isOverprinted(by: next) }
        let isNear: Bool = last.box.grown(last.size, highestRise * last.size).intersection(next.box).area > 0
        // A formula rises as it runs on, unlike a title that is drawn after the line below it.
        return isNear && next.box.bottom < last.box.bottom && next.box.left >= last.box.left
    }

    private static func isNextLine(_ next: Phrase, below row: PageBox) -> Bool {
        let isBeneath: Bool = next.box.grown(Phrase.widestLeading * next.size, 0).intersection(row).width > 0
        return isBeneath && next.box.top > row.top && next.box.top - row.bottom < Phrase.widestLeading * next.size
    }
}
