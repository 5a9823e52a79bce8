// The layout of writing, and how it is merged with Tesseract's words.

import Handwriting
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct WrittenPageTests {
    private var desk = Desk()

    @Test(arguments: [32, 48, 64]) mutating func `words lie on a sloping line at any input height`(height: Int) throws {
        desk.write("Smith was born in 1852", y: 100, slope: 0.1)
        var heights: Set<Int> = []
        let merged = desk.read(height: height) { heights.insert($1) }
        #expect(merged.isWritten && heights == [height])
        let year = try #require(merged.page.words.last)
        #expect(year.text == "1852" && abs(year.box.left - 320) < 12 && abs(year.box.right - 384) < 12)
        #expect(abs(year.box.middle.y - 140) < 4)
    }

    @Test mutating func `a page that is upside down is read in its own direction`() {
        desk.write("Smith was born", y: 100)
        desk.write("and died", y: 150)
        desk.turnUpsideDown()
        #expect(desk.lines == ["Smith was born", "and died"])
        #expect(desk.read().page.lines.map(\.quarterTurns) == [2, 2])
    }

    @Test mutating func `lines that a stroke joins are read apart`() {
        desk.write("Smith was born", y: 100)
        desk.write("Smith was sold", y: 132)
        desk.write(" ", x: 32 + 5 * Desk.pitch, y: 116)
        #expect(desk.lines == ["Smith was born", "Smith was sold"])
    }

    @Test mutating func `facing pages are read one after the other`() {
        for row in 0..<5 {
            desk.write("the left page says \(row)", x: 16, y: 60 + 50 * row)
            desk.write("the right one says \(row)", x: 400, y: 60 + 50 * row)
        }
        #expect(desk.lines == (0..<5).map { "the left page says \($0)" } + (0..<5).map { "the right one says \($0)" })
    }

    @Test mutating func `entries fall into the cells of a register, also where they touch across a rule`() throws {
        desk.rules = [136, 300].map { (PagePoint(x: $0, y: 40), PagePoint(x: $0, y: 400)) }
        desk.write("Abrams 1852", y: 100)
        desk.write("born", x: 320, y: 100)
        desk.write("Baker", y: 150)
        desk.write("died", x: 320, y: 150)
        desk.write("Cohens 1861", y: 200)
        let table = try #require(desk.read().page.regions.first)
        #expect(table.kind == .table && table.columnCount == 3)
        let cells = table.paragraphs.map { "\($0.cell?.row ?? -1),\($0.cell?.column ?? -1) \($0.lines[0].text)" }
        #expect(cells == ["0,0 Abrams", "0,1 1852", "0,2 born", "1,0 Baker", "1,2 died", "2,0 Cohens", "2,1 1861"])
    }

    @Test mutating func `certain print is not read again`() {
        desk.write("the name of the child", y: 100)
        desk.recognise("the name of the child", y: 100, [95, 95, 95, 95, 95])
        var runCount = 0
        let merged = desk.read { _, _ in runCount += 1 }
        #expect(runCount == 0 && !merged.isWritten && merged.page.words == desk.printed.words)
    }

    @Test mutating func `a form keeps its print, and gains its entries`() {
        desk.write("the surname of the child Smith", y: 100)
        desk.recognise("the surname of the child $nn1h", y: 100, [95, 95, 95, 95, 95, 30])
        desk.write("the year of birth 1852", y: 150)
        desk.recognise("the year of birth", y: 150, [95, 95, 95, 95])
        desk.write("died", y: 300)
        let merged = desk.read()
        #expect(merged.page.lines.map(\.text) == ["the surname of the child Smith", "the year of birth 1852"])
        #expect(merged.page.words.filter { $0.source == .handwriting }.map(\.text) == ["Smith", "1852"])
        #expect(!merged.isWritten && merged.additions.map(\.text) == ["died"])
    }

    @Test mutating func `uncertain print that the detector misses stays`() {
        desk.recognise("the word Etchmiatzin", y: 100, [95, 95, 20])
        #expect(desk.lines == ["the word Etchmiatzin"])
    }
}
