// Pages of a PDF's own text, drawn phrase by phrase. Positions are in ems, and a character is half an em wide.

import PageLayout
import PageModel

struct NativePage {
    static let em = 40.0
    static let pitch = 1.2

    var phrases: [Line] = []
    var rules: [PageBox] = []

    /// Lines of 40 characters that run on, each of which names its text and its number.
    static func prose(_ name: String, _ count: Int) -> [String] {
        (0..<count).map { String("and \(name)\($0) runs along with many other words too".prefix(40)) }
    }

    /// - Parameters:
    ///   - y: of the baseline.
    ///   - along: the direction of the baseline, around the origin of the page.
    mutating func draw(
        _ text: String, _ x: Double, _ y: Double, size: Double = 1, along: (x: Double, y: Double) = (1, 0),
        isRightToLeft: Bool = false
    ) {
        func point(_ u: Double, _ v: Double) -> PagePoint {
            PagePoint(x: Self.em * (u * along.x - v * along.y), y: Self.em * (u * along.y + v * along.x))
        }
        func box(_ left: Double, _ right: Double) -> PageBox {
            let corners = [left, right].flatMap { [point($0, y - 0.8 * size), point($0, y + 0.2 * size)] }
                .map { PageBox(left: $0.x, top: $0.y, right: $0.x, bottom: $0.y) }
            return corners.reduce(corners[0]) { $0.union($1) }
        }
        let end = x + size * Double(text.count) / 2
        let words = text.split(separator: " ").map { word in
            let offset = size * Double(text.distance(from: text.startIndex, to: word.startIndex)) / 2
            let width = size * Double(word.count) / 2
            let left = isRightToLeft ? end - offset - width : x + offset
            var own = Word(text: String(word), box: box(left, left + width), source: .nativeText)
            own.isRightToLeft = isRightToLeft
            return own
        }
        guard !words.isEmpty else { return }
        var line = Line(words: words, box: box(x, end), start: point(x, y), end: point(end, y), height: Self.em * size)
        line.quarterTurns = abs(along.x) >= abs(along.y) ? (along.x > 0 ? 0 : 2) : along.y > 0 ? 1 : 3
        phrases.append(line)
    }

    mutating func draw(
        _ lines: [String], _ x: Double, _ y: Double, along: (x: Double, y: Double) = (1, 0), isRightToLeft: Bool = false
    ) {
        for (row, line) in lines.enumerated() {
            draw(line, x, y + Self.pitch * Double(row), along: along, isRightToLeft: isRightToLeft)
        }
    }

    /// Cell by cell, with a line for each part of a cell between slashes.
    mutating func draw(rows: [[String]], at lefts: [Double], _ y: Double, pitch: Double = 1.5, byColumn: Bool = false) {
        let cells = rows.indices.flatMap { row in lefts.indices.map { (row: row, column: $0) } }
        for (row, column) in byColumn ? cells.sorted(by: { $0.column < $1.column }) : cells {
            draw(rows[row][column].split(separator: "/").map(String.init), lefts[column], y + pitch * Double(row))
        }
    }

    mutating func grid(xs: [Double], ys: [Double]) {
        let (xs, ys) = (xs.map { $0 * Self.em }, ys.map { $0 * Self.em })
        // In pieces, as word processors draw them.
        for y in ys { rules += zip(xs, xs.dropFirst()).map { PageBox(left: $0, top: y, right: $1 - 2, bottom: y + 2) } }
        for x in xs { rules += zip(ys, ys.dropFirst()).map { PageBox(left: x, top: $0, right: x + 2, bottom: $1 - 2) } }
    }

    func arranged(_ mode: PageLayout.Mode = .automatic) -> Page {
        PageLayout.arrange(nativeText: Page(phrases), rules: rules, mode: mode)
    }
}

extension Page {
    /// One paragraph.
    init(_ lines: [Line]) {
        let box = PageBox(left: 0, top: 0, right: 2_550, bottom: 3_300)
        self.init(
            number: 1, width: 2_550, height: 3_300, resolution: 300,
            regions: [Region(box: box, paragraphs: [Paragraph(lines: lines)])])
    }

    var lineTexts: [String] { lines.map(\.text) }
    var paragraphTexts: [[String]] { regions.flatMap(\.paragraphs).map { $0.lines.map(\.text) } }

    /// The rows of each table, with a slash between the lines of a cell.
    var tables: [[[String]]] {
        regions.filter { $0.kind == .table }.map { table in
            let rowCount = (table.paragraphs.last?.cell?.row ?? 0) + 1
            var rows = Array(repeating: Array(repeating: "", count: table.columnCount), count: rowCount)
            for paragraph in table.paragraphs {
                guard let cell = paragraph.cell else { continue }
                rows[cell.row][cell.column] = paragraph.lines.map(\.text).joined(separator: "/")
            }
            return rows
        }
    }
}
