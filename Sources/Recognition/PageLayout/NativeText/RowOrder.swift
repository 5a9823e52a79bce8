// Reads a page row by row, across any columns, as `--psm 6` asks.

import PageModel

struct RowOrder: LayoutStage {
    func apply(to page: inout Page, _ context: LayoutContext) {
        let tables: [Region] = page.regions.filter { $0.kind == .table }
            .sorted { context.frame.box($0.box).top < context.frame.box($1.box).top }
        var rows: ArraySlice<[Phrase]> = page.regions.filter { $0.kind == .text }
            .flatMap { $0.phrases(in: context.frame) }.sortedRows[...]
        page.regions = []
        for table in tables {
            let above: ArraySlice<[Phrase]> = rows.prefix { $0.box.top < context.frame.box(table.box).top }
            page.regions += above.isEmpty ? [table] : [Region(above.joined()), table]
            rows = rows.dropFirst(above.count)
        }
        if !rows.isEmpty { page.regions.append(Region(rows.joined())) }
    }
}
