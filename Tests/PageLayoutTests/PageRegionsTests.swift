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

    @Test func `similar columns are a table if only one of them has numbers`() throws {
        var page = DrawnPage(seed: 6)
        page.columns([300, 300, 300], gutter: 60, isRuled: false, kind: .list, lineCount: 18)
        let regions = try #require(PageRegions(page.ink))
        let verdicts = [[], [0], [0, 1, 2]].map { numbered in
            let lines = page.lines.map { Line($0.words, text: numbered.contains($0.column) ? "12" : "word") }
            return regions.areFields(in: Page(lines), level: .level)
        }
        #expect(verdicts == [false, true, false])
    }

    @Test func `text that flows around a picture keeps the order of its reading`() throws {
        var page = DrawnPage(seed: 2)
        var lines: [[PageBox]] = []
        for (full, narrow) in [((100.0, 800.0), (100.0, 500.0)), ((850, 1_550), (1_150, 1_550))] {
            for row in 0..<50 {
                let (left, right) = (15..<35).contains(row) ? narrow : full
                lines.append(page.words(from: left, to: right, y: 100 + Double(row) * DrawnPage.pitch))
            }
        }
        // The grain of the picture closes the gutter.
        for row in 16..<34 { _ = page.words(from: 520, to: 1_130, y: 100 + Double(row) * DrawnPage.pitch, scale: 1.5) }
        let regions = try #require(PageRegions(page.ink))
        let isKept = lines.ordered(by: regions) == lines
        #expect(regions.count > 2 && isKept)
    }

    @Test func `first words that were read as a block of their own return to their lines`() throws {
        var page = DrawnPage(seed: 4)
        page.columns([500, 500], gutter: 50, isRuled: false, kind: .list, lineCount: 20)
        let lines = page.lines.map(\.words)
        let torn = lines.map { [$0[0]] } + lines.map { Array($0.dropFirst()) }
        let areJoined = torn.ordered(by: try #require(PageRegions(page.ink))) == lines
        #expect(areJoined)
    }

    @Test(arguments: seeds)
    func `a scratch does not divide a column`(seed: UInt64) {
        var page = DrawnPage(seed: seed)
        page.columns([1_400], gutter: 0, isRuled: false, kind: .prose, lineCount: 45)
        page.ink.verticalRules = [PageInk.Rule(begin: 0, end: page.y, atBegin: 700, atEnd: 720)]
        #expect(PageRegions(page.ink) == nil)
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
        let regions = PageLayout.arrange(scan: read, columns: try #require(PageRegions(page.ink)), level: .level)
            .regions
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
