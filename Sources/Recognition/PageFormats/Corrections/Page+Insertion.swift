// Puts a line that a person has typed into a page.

import PageModel

extension Page {
    /// The size of a line in a page without boxes.
    private static let stackedSize: (width: Double, height: Double) = (1_000, 20)

    /// A line above or below a table is no cell of it if it has this share of its width.
    private static let headingShare: Double = 0.9

    /// The words that a person has typed.
    static func words(of text: String) -> [Word] { Page(text: text, source: .correction, confidence: 100).words }

    init(lines: [Line]) {
        let region = Region(box: PageBox(around: []), paragraphs: [Paragraph(lines: lines)])
        self.init(number: 1, width: 0, height: 0, resolution: 0, regions: [region])
    }

    /// The lines of a text, each in a box below the one before.
    init(stacking text: String) {
        self.init(text: text, source: .tesseract)
        var (top, size): (Double, (width: Double, height: Double)) = (Self.stackedSize.height, Self.stackedSize)
        changeLines { line in
            let box = PageBox(left: 0, top: top, right: size.width, bottom: top + size.height)
            line = Line(words: line.words.spread(over: box), level: box)
            top += 2 * size.height
        }
        (width, height) = (Int(size.width), Int(top))
    }

    /// Adds a line beside the nearest one, or to the cell of a table in which it lies. Returns that line.
    mutating func insert(_ words: [Word], at given: PageBox) -> Line {
        func distance(_ box: PageBox) -> Double {
            abs(box.middle.y - given.middle.y) + max(-box.intersection(given).width, 0)
        }
        let paths: [(region: Int, paragraph: Int, line: Int, box: PageBox)] = regions.indices.flatMap { region in
            regions[region].paragraphs.enumerated().flatMap { paragraph, own in
                own.lines.enumerated().map { (region, paragraph, $0, $1.box) }
            }
        }
        // Of lines side by side, `gap(after:)` has chosen one by its left edge. Position alone cannot tell their order.
        let anchors = paths.filter { path in
            let isTyped: Bool =
                regions[path.region].paragraphs[path.paragraph].lines[path.line].words.first?.source == .correction
            return regions[path.region].kind != .table && abs(path.box.left - given.left) < 0.1
                && path.box.middle.y < given.middle.y
                && (isTyped || given.height < 1 || abs(path.box.bottom - given.top) < 0.1)
                && given.top - path.box.bottom < path.box.height
        }
        let cells = paths.filter {
            regions[$0.region].kind == .table && regions[$0.region].box.contains(middleOf: given)
        }
        let nearest = [cells, anchors, paths].first { !$0.isEmpty }?.min { distance($0.box) < distance($1.box) }
        // The gap between two lines may be too narrow to select or highlight a text.
        let box: PageBox = given.grown(0, max((nearest?.box.height ?? 0) - given.height, 0) / 2)
        let line = Line(words: words.spread(over: box), level: box)
        guard let nearest else {
            regions.append(Region(box: box, paragraphs: [Paragraph(lines: [line])]))
            return line
        }
        let table: Region? = regions[nearest.region].kind == .table ? regions[nearest.region] : nil
        if let table, table.columnCount > 1, given.width > Self.headingShare * table.box.width,
            given.middle.y <= table.box.top || given.middle.y >= table.box.bottom
        {
            let region = Region(box: box, paragraphs: [Paragraph(lines: [line])])
            regions.insert(region, at: nearest.region + (given.middle.y <= table.box.top ? 0 : 1))
        } else if table != nil {
            regions[nearest.region].insert(line, inCellAt: given)
        } else {
            let position: Int = nearest.line + (nearest.box.middle.y <= given.middle.y ? 1 : 0)
            regions[nearest.region].paragraphs[nearest.paragraph].lines.insert(line, at: position)
        }
        return line
    }
}

extension Region {
    /// The box around the cells of a table that a test selects; nil if it selects none.
    func box(ofCells isWanted: (Paragraph.Cell) -> Bool) -> PageBox? {
        let boxes: [PageBox] = paragraphs.filter { $0.cell.map(isWanted) == true }.map(\.box)
        return boxes.isEmpty ? nil : PageBox(around: boxes)
    }

    fileprivate mutating func insert(_ line: Line, inCellAt given: PageBox) {
        let (x, y): (Double, Double) = given.middle
        let cells: [Paragraph.Cell] = paragraphs.compactMap(\.cell)
        func offset(_ column: Int) -> Double { abs((box { $0.column == column }?.middle.x ?? 0) - x) }
        let rows: [(row: Int, box: PageBox)] = Set(cells.map(\.row)).sorted().compactMap { row in
            box { $0.row == row }.map { (row, $0) }
        }
        let holder: Int? = rows.filter {
            given.height < 1 ? abs($0.box.middle.y - y) < 1 : $0.box.top < y && y < $0.box.bottom
        }
        .min { abs($0.box.middle.y - y) < abs($1.box.middle.y - y) }?.row
        let cell = Paragraph.Cell(
            row: holder ?? rows.last { $0.box.middle.y < y }.map { $0.row + 1 } ?? 0,
            column: cells.map(\.column).min { offset($0) < offset($1) } ?? 0)
        for index in paragraphs.indices where holder == nil && paragraphs[index].cell?.row ?? -1 >= cell.row {
            paragraphs[index].cell?.row += 1
        }
        if let same = paragraphs.firstIndex(where: { $0.cell == cell }) {
            return paragraphs[same].lines.insert(line, at: paragraphs[same].lines.count { $0.box.middle.y <= y })
        }
        let next: Int? = paragraphs.firstIndex { ($0.cell?.row ?? 0, $0.cell?.column ?? 0) > (cell.row, cell.column) }
        paragraphs.insert(Paragraph(lines: [line], cell: cell), at: next ?? paragraphs.count)
    }
}

extension EditablePage {
    /// On a page without lines, a typed one is at most this share of its height.
    private static let blankLineHeight: Double = 1.0 / 30

    /// A box for one of several lines that the machine has missed below a line, or above the first.
    package func gap(after given: Int?, part: Int = 0, of count: Int = 1) -> PageBox {
        let (page, boxes): (Page, [PageBox]) = (stored.page, lines.prefix(stored.page.lines.count).map(\.box))
        var gap = PageBox(left: 0, top: 0, right: Double(page.width), bottom: Double(page.height))
        var height: Double = Self.blankLineHeight * gap.height
        if case let index = min(given ?? 0, boxes.count - 1), index >= 0 {
            let near: PageBox = boxes[index]
            let region: PageBox = page.regions.first { $0.hasWords && $0.box.contains(middleOf: near) }?.box ?? near
            (gap.left, gap.right, height) = (region.left, region.right, 1.5 * page.lines[index].box.height)
            let isCell: Bool = page.regions.contains { $0.kind == .table && $0.box == region }
            if given != nil, !isCell { gap.left = near.left }
            let next: PageBox? = boxes.filter {
                $0.middle.y > ($0.intersection(near).width > 0 ? near.middle.y : near.bottom)
                    && $0.intersection(region).width > 0
            }.min { $0.middle.y < $1.middle.y }
            (gap.top, gap.bottom) =
                given == nil
                ? (max(near.top - height * Double(count), 0), near.top) : (near.bottom, next?.top ?? gap.bottom)
            if gap.height < Double(count) {
                // Boxes without height cover no line, and keep their order.
                let (from, to) = given == nil ? (0, near.middle.y) : (near.middle.y, next?.middle.y ?? near.bottom)
                let middle: Double = from + (to - from) * Double(part + 1) / Double(count + 1)
                return PageBox(left: gap.left, top: middle, right: gap.right, bottom: middle)
            }
        }
        height = min(height, gap.height / Double(count))
        (gap.top, gap.bottom) = (gap.top + Double(part) * height, gap.top + Double(part + 1) * height)
        return gap
    }
}
