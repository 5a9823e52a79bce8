// From glyphs to the lines of a page: marks, drop capitals and slanted text.

import CPoppler
import Glibc
import NativeText
import PageLayout
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct GlyphLayoutTests {
    private var canvas = Canvas()

    private var page: Page {
        let region = Region(box: Canvas.sheet, paragraphs: [Paragraph(lines: canvas.text.shown)])
        let drawn = Page(number: 1, width: 2_000, height: 1_000, resolution: 300, regions: [region])
        return PageLayout.arrange(nativeText: drawn, rules: [], mode: .automatic)
    }

    private var words: String { page.words.map(\.text).joined(separator: " ") }
    private var linesWithoutSpaces: [String] { page.lines.map { $0.text.filter { !$0.isWhitespace } } }

    /// Draws a level heading, and below it some text that is turned anticlockwise. Positions are in ems.
    private mutating func draw(_ lines: [(text: String, x: Double, y: Double)], turnedBy degrees: Double) {
        for row in 0..<3 {
            canvas.write("The register lists the events of every parish", y: 40 + 40 * Double(row), size: 30)
        }
        let (cosine, sine) = (cos(degrees * .pi / 180), -sin(degrees * .pi / 180))
        for line in lines {
            canvas.write(line.text, x: 30 * (line.x - 6), y: 30 * line.y, size: 30) {
                ($0.x, $0.y) = (450 + $0.x * cosine - $0.y * sine, 550 + $0.x * sine + $0.y * cosine)
                ($0.along_x, $0.along_y, $0.up_x, $0.up_y) = (30 * cosine, 30 * sine, 30 * sine, -30 * cosine)
            }
        }
    }

    private var turnedWords: String { String(words.split(separator: "every parish ").last ?? "") }

    @Test(arguments: ["1", "[12]", "13, 14, 15, 16, 17"])
    mutating func `a high footnote mark stays behind its word`(mark: String) {
        let lines = ["Adams, John, labourer of this parish, son of William and Mary,", "died in May."]
        for entry in 0..<3 {
            let y = 100 + 94 * Double(entry)
            canvas.write(lines[0], y: y)
            canvas.write(lines[1], y: y + 47)
            canvas.write(mark, x: 340, y: y + 27, size: 32)
        }
        let entry = [lines[0], lines[1] + mark].map { $0.filter { $0 != " " } }
        #expect(linesWithoutSpaces == entry + entry + entry)
    }

    @Test(arguments: [25.0, 15], [0.0, 7]) mutating func `a high mark stays before its word`(size: Double, gap: Double)
    {
        let entries = ["Adams, labourer of this parish", "Baker, son of William and Mary", "Clark, late sergeant"]
        for (row, entry) in entries.enumerated() {
            canvas.write("\(row + 1)", y: 76 + 51 * Double(row), size: size)
            canvas.write(entry, x: 100 + size / 2 + gap, y: 100 + 51 * Double(row))
        }
        #expect(linesWithoutSpaces == entries.enumerated().map { "\($0 + 1)\($1.filter { $0 != " " })" })
    }

    /// A lowered digit that touches its word is part of a formula.
    @Test(arguments: [(27.0, 13.0, 0.0, " 2"), (23, 20, 7, " 2"), (13, -13, 0, "2"), (20, -17, 7, " 2")])
    mutating func `a mark leaves its paragraph whole`(size: Double, rise: Double, gap: Double, mark: String) {
        let lines = [
            "The first line of the report runs along here and", "then we measured water", "closes the paragraph.",
        ]
        canvas.write(lines[0])
        canvas.write(lines[1], y: 148)
        canvas.write("2", x: 540 + gap, y: 148 - rise, size: size)
        canvas.write(" in the old harbour town", x: 540 + gap + size / 2, y: 148)
        canvas.write(lines[2], y: 196)
        let paragraphs = page.regions.flatMap(\.paragraphs).map { $0.lines.map(\.text) }
        #expect(paragraphs == [[lines[0], "\(lines[1])\(mark) in the old harbour town", lines[2]]])
        #expect(page.warnings.isEmpty)
        // Any of these would give the page a remark.
        let counts = canvas.text.counts
        #expect([counts.concealed, counts.corrected, counts.unmapped, counts.unchecked] == [0, 0, 0, 0])
    }

    @Test(arguments: [-17.0, 20]) mutating func `marks stay in their own row between tight lines`(rise: Double) {
        let rows = [["Ammonia", "HN", "3"], ["Methane", "HC", "4"], ["Sulphite", "NH", "3"], ["Ozone", "CH", "3"]]
        for (row, cells) in rows.enumerated() {
            let y = 100 + 43 * Double(row)
            canvas.write(cells[0], y: y)
            canvas.write(cells[1], x: 400, y: y)
            canvas.write(cells[2], x: 440, y: y - rise, size: 23)
        }
        #expect(linesWithoutSpaces.joined() == rows.joined().joined())
    }

    @Test mutating func `a cell that touches the next row is no footnote mark`() {
        let rows = [
            ["Adams", "1701"], ["Baker of the town", "1702"], ["Hill", "1703"], ["Baker of the town", "1704"],
        ]
        for (row, cells) in rows.enumerated() {
            canvas.write(cells[0], y: 100 + 52 * Double(row))
            canvas.write(cells[1], x: 441, y: 124 + 52 * Double(row))
        }
        #expect(words == rows.joined().joined(separator: " "))
    }

    @Test mutating func `a short line beside a drop capital is no footnote mark`() {
        let lines = ["ear Sir,", "of John Adams we have heard nothing", "since the last meeting of the council"]
        canvas.write("D", y: 294, size: 160)
        for (row, line) in lines.enumerated() { canvas.write(line, x: 184, y: 200 + 47 * Double(row)) }
        #expect(words == "D" + lines.joined(separator: " "))
    }

    @Test(arguments: [-30, -6, 3.5, 20, 45, 90, 93, 180, 270])
    mutating func `slanted lines of any length keep their order`(degrees: Double) {
        draw([("Paid", 0, 0), ("by   noon of Monday", 0, 1.3), ("the clerk", 0, 2.6)], turnedBy: degrees)
        #expect(turnedWords == "Paid by noon of Monday the clerk")
    }

    @Test(arguments: [-40.0, -20, 20, 40])
    mutating func `a steep block is not sorted by the heights of its lines`(degrees: Double) {
        draw([("Paid", 10, 0), ("on Monday before the noon", 0, 1.1), ("by Lee", 9.5, 2.2)], turnedBy: degrees)
        #expect(turnedWords == "Paid on Monday before the noon by Lee")
    }

    @Test(arguments: [90.0, 270, 25])
    mutating func `turned columns are not read across a narrow gutter`(degrees: Double) {
        let left = [("Ann Lee of Leeds", 0.0, 0.0), ("born in May 1870", 0, 1.2), ("died in the town", 0, 2.4)]
        draw(left + [("Tom Fox of York", 8.75, 0), ("born in 1871", 8.75, 1.2)], turnedBy: degrees)
        #expect(turnedWords.contains("Ann Lee of Leeds born in May 1870 died in the town"))
    }

    @Test(arguments: [(90.0, 1.6), (270, -1.6)])
    mutating func `turned headings are read as they are drawn`(degrees: Double, step: Double) {
        let names = ["Births", "Deaths", "Marriages", "Burials"]
        draw(names.enumerated().map { ($1, 0, step * Double($0)) }, turnedBy: degrees)
        #expect(turnedWords == names.joined(separator: " "))
    }
}
