// Divides a phrase where a rule runs between its words, because the cells of a table may be only a space apart.

import PageModel

struct RuleCuts: LayoutStage {
    func apply(to page: inout Page, _ context: LayoutContext) {
        guard !context.rules.vertical.isEmpty else { return }
        page.replaceLines { $0.flatMap { parts(of: $0, context) } }
    }

    private func parts(of line: Line, _ context: LayoutContext) -> [Line] {
        let parts: [[Word]] = line.words.groups { part, next in
            let (one, other): (PageBox, PageBox) = (
                context.frame.box(part[part.count - 1].box), context.frame.box(next.box)
            )
            // The intersection of boxes that are apart has its edges exchanged.
            let gap: PageBox = one.intersection(other).grown(-DrawnRules.tolerance / 2, 0)
            return !context.rules.divide(gap.right, from: gap.left, at: one.middle.y)
        }
        return parts.count == 1 ? [line] : parts.map(line.with)
    }
}
