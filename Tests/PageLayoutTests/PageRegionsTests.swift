import PageLayout
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct PageRegionsTests {
    static let seeds = Tier.seeds(12, long: 500)

    @Test(arguments: seeds)
    func `lines that run across gutters are cut and come out column by column`(seed: UInt64) throws {
        let page = DrawnPage.newspaper(seed: seed)
        let regions = try #require(PageRegions(page.ink))
        let isInOrder = page.rowsAcross.ordered(by: regions) == page.lines.map(\.words)
        #expect(isInOrder)
        let columnCount = Set(page.lines.filter { $0.column > 0 }.map { [$0.band, $0.column] }).count
        let bandCount = Set(page.lines.filter { $0.column > 0 }.map(\.band)).count
        #expect(regions.crossed(in: page.rowsAcross.page, level: .level).count == columnCount + bandCount)
    }

    @Test(arguments: seeds)
    func `a reading in the right order stays, and no column is read again`(seed: UInt64) throws {
        let page = DrawnPage.newspaper(seed: seed)
        let (regions, lines) = (try #require(PageRegions(page.ink)), page.lines.map(\.words))
        let isKept = lines.ordered(by: regions) == lines
        #expect(isKept && regions.crossed(in: lines.page, level: .level).isEmpty)
    }

    @Test(arguments: seeds)
    func `a right-to-left page begins with its right column`(seed: UInt64) throws {
        let page = DrawnPage.newspaper(seed: seed)
        let expected = page.lines.sorted { ($0.band, -$0.column) < ($1.band, -$1.column) }.map {
            Array($0.words.reversed())
        }
        let read = page.rowsAcross.map { Array($0.reversed()) }
        let isInOrder = read.ordered(by: try #require(PageRegions(page.ink)), isRightToLeft: true) == expected
        #expect(isInOrder)
    }

    @Test func `columns end at a page-wide rule`() throws {
        var page = DrawnPage(seed: 1)
        for lineCount in [30, 12] {
            page.columns([500, 500, 500], gutter: 30, isRuled: true, kind: .prose, lineCount: lineCount)
            page.rule(width: 1_560)
        }
        let pastRule = page.lines.sorted { $0.column < $1.column }.map(\.words)
        let isInOrder = pastRule.ordered(by: try #require(PageRegions(page.ink))) == page.lines.map(\.words)
        #expect(isInOrder)
    }

    @Test func `a centred heading also ends the columns that it does not reach`() throws {
        var page = DrawnPage(seed: 5)
        page.columns([500, 500, 500], gutter: 40, isRuled: false, kind: .prose, lineCount: 14)
        let title = page.words(from: 700, to: 1_100, y: page.y + 40, scale: 1.5)
        page.lines.append(DrawnPage.Line(words: title, band: 1, column: 1))
        page.y += 110
        page.columns([500, 500, 500], gutter: 40, isRuled: false, kind: .prose, lineCount: 14)
        let straightDown = page.lines.sorted { $0.column < $1.column }.map(\.words)
        let isInOrder = straightDown.ordered(by: try #require(PageRegions(page.ink))) == page.lines.map(\.words)
        #expect(isInOrder)
    }

    @Test func `first words that were read as a block of their own return to their lines`() throws {
        var page = DrawnPage(seed: 4)
        page.columns([500, 500], gutter: 50, isRuled: false, kind: .list, lineCount: 20)
        let lines = page.lines.map(\.words)
        let torn = lines.map { [$0[0]] } + lines.map { Array($0.dropFirst()) }
        let areJoined = torn.ordered(by: try #require(PageRegions(page.ink))) == lines
        #expect(areJoined)
    }

    @Test func `the line of a drop capital returns before those beside the capital`() {
        func box(_ left: Double, _ top: Double, _ bottom: Double) -> PageBox {
            PageBox(left: left, top: top, right: left + 120, bottom: bottom)
        }
        var first = Line([box(100, 100, 245), box(240, 100, 135), box(380, 100, 135)])
        (first.words[0].text, first.words[1].text) = ("T", "he")
        let others = [Line([box(240, 157, 192)], text: "second"), Line([box(240, 214, 249)], text: "third")]
        var read = Page(others)
        read.regions += Page([first]).regions
        let arranged = PageLayout.arrange(scan: read, columns: nil, level: .level)
        #expect(arranged.paragraphTexts == [["The word", "second", "third"]])
    }

    @Test func `the lines of a table stay together`() throws {
        var page = DrawnPage(seed: 3)
        page.columns([600, 600], gutter: 50, isRuled: false, kind: .prose, lineCount: 20)
        var read = page.lines.map(\.words).page
        // Cells of one row, the right one first, as in a right-to-left table.
        let cells = [400.0, 150].map { PageBox(left: $0, top: 760, right: $0 + 100, bottom: 780) }
        let table = Region(
            kind: .table, box: cells[0].union(cells[1]), paragraphs: cells.map { Paragraph(lines: [Line([$0])]) })
        read.regions.append(table)
        let regions = PageLayout.arrange(scan: read, columns: PageRegions(page.ink), level: .level).regions
        #expect(regions.map(\.pageColumn) == [1, 1, 2] && regions[1].paragraphs == table.paragraphs)
    }

    @Test(arguments: seeds)
    func `one column of text has no regions`(seed: UInt64) {
        var page = DrawnPage(seed: seed)
        page.heading(width: 1_200)
        page.columns([1_400], gutter: 0, isRuled: false, kind: seed % 2 == 0 ? .prose : .list, lineCount: 45)
        #expect(PageRegions(page.ink) == nil)
    }

    @Test(arguments: seeds)
    func `a register is not divided`(seed: UInt64) {
        var page = DrawnPage(seed: seed)
        let widths =
            (seed % 4 < 2 ? [80, 420, 260, 120, 140, 90] : [300, 300, 300, 110]).shuffled(using: &page.random)
            as [Double]
        page.table(widths, gap: 50, isRuled: seed % 2 == 0, rowCount: 30)
        #expect(PageRegions(page.ink) == nil)
    }

    @Test func `pages without letters, and pages beyond the limit, have no regions`() {
        let corners = [0.0, 1e6].map { PageBox(left: $0, top: $0, right: $0 + 5, bottom: $0 + 5) }
        #expect(
            PageRegions(PageInk(size: 0, pieces: [])) == nil && PageRegions(PageInk(size: 5, pieces: corners)) == nil)
    }
}
