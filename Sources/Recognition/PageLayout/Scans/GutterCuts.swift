// Cuts the lines of a scan that recognition has run on across a gutter.

import PageModel

struct GutterCuts: LayoutStage {
    func apply(to page: inout Page, _ context: LayoutContext) {
        guard let columns = context.columns else { return }
        page.replaceLines(where: { $0.kind != .table }) { lines in
            lines.flatMap { $0.isLevel ? parts(of: $0, in: columns, context.frame.unmirrored) : [$0] }
        }
    }

    private func parts(of line: Line, in columns: PageRegions, _ frame: TextFrame) -> [Line] {
        let y: Double = line.middleHeight(in: frame)
        func region(_ word: Word) -> Int { columns.region(x: frame.box(word.box).middle.x, y: y) }
        let parts: [[Word]] = line.words.groups { region($0[0]) == region($1) }
        return parts.count == 1 ? [line] : parts.map(line.with)
    }
}
