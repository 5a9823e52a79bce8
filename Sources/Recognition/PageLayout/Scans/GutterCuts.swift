// Cuts the lines of a scan that recognition has run on across a gutter.

import PageModel

struct GutterCuts: LayoutStage {
    func apply(to page: Page, _ context: LayoutContext) -> Page {
        guard let columns = context.columns else { return page }
        return page.replacingLines(where: { $0.kind != .table }) { lines in
            lines.flatMap { $0.isLevel ? parts(of: $0, in: columns, context.frame.unmirrored) : [$0] }
        }
    }

    /// Signs just across a gutter stay with their line.
    private func parts(of line: Line, in columns: PageRegions, _ frame: TextFrame) -> [Line] {
        let y: Double = line.middleHeight(in: frame)
        let regions: [Int] = line.words.map { columns.region(x: frame.box($0.box).middle.x, y: y) }
        let filled: Set<Int> = Set(zip(regions, line.words).filter { $1.isSubstantial }.map(\.0))
        guard filled.count > 1 else { return [line] }
        var current: Int? = regions.first(where: filled.contains)
        let parts: [[Int]] = regions.indices.groups { _, next in
            guard filled.contains(regions[next]), regions[next] != current else { return true }
            current = regions[next]
            return false
        }
        return parts.map { line.with($0.map { line.words[$0] }) }
    }
}
