// Turns tables into ordinary text, row by row, for a quality that has no cells.

import PageModel

struct TablesAsText: LayoutStage {
    func apply(to page: Page, _ context: LayoutContext) -> Page {
        var flat: Page = page
        flat.regions = page.regions.map { region in
            guard region.kind == .table else { return region }
            let rows: [[Paragraph]] = region.paragraphs.runs { $0[0].cell?.row == $1.cell?.row }
            // A row with a cell of several lines is a paragraph of its own.
            let paragraphs: [[[Paragraph]]] = rows.runs { isOneLine($0[0]) && isOneLine($1) }
            return Region(around: paragraphs.map { Paragraph(lines: $0.flatMap { lines(of: $0, context.frame) }) })
        }
        return flat
    }

    private func isOneLine(_ row: [Paragraph]) -> Bool { row.allSatisfy { $0.lines.count == 1 } }

    /// A cell of one line shares it with the beginning of the next cell.
    private func lines(of row: [Paragraph], _ frame: TextFrame) -> [Line] {
        row.runs {
            $0[$0.count - 1].lines.count == 1
                && Phrase($0[0].lines[0], in: frame).sharesRow(with: Phrase($1.lines[0], in: frame))
        }
        .flatMap { cells in
            [cells[0].lines[0].with(cells.flatMap { $0.lines[0].words })] + cells[cells.count - 1].lines.dropFirst()
        }
    }
}
