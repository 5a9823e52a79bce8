// The cells of the tables in a PDF's own text.

import PageLayout
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct NativeTableTests {
    let rows =
        [["Owner", "Boat", "Tons", "Dues"], ["Baines", "Petrel", "", "125.50"]]
        + (1...4).map { ["Ellery", "Puffin", "4\($0)", "61\($0).75"] }
    let lefts = [2.0, 10, 18, 26]
    var page = NativePage()

    @Test(arguments: [PageLayout.Mode.structured, .rowsAndTables])
    mutating func `aligned columns between paragraphs are a table, with its empty cells`(mode: PageLayout.Mode) {
        page.draw(NativePage.prose("above", 3), 2, 2)
        page.draw(rows: rows, at: lefts, 7)
        page.draw(NativePage.prose("below", 3), 2, 17)
        #expect(page.arranged(mode).tables == [rows])
        #expect(page.arranged(mode).regions.map(\.kind) == [.text, .table, .text])
    }

    @Test mutating func `without tables, rows are lines`() {
        page.draw(rows: rows, at: lefts, 7)
        #expect(page.arranged().tables.isEmpty && page.arranged().lineTexts[1] == "Baines Petrel 125.50")
    }

    @Test(arguments: [false, true])
    mutating func `cells of several lines stay in their rows`(isRuled: Bool) {
        let rows = (1...4).map {
            ["\($0) May", "Adam Miller/of this parish", $0.isMultiple(of: 2) ? "Anna/Stone/Leeds" : "Anna"]
        }
        page.draw(rows: rows, at: [2, 10, 22], 5, pitch: 4)
        if isRuled { page.grid(xs: [1, 9, 21, 30], ys: [3.5, 7.9, 11.9, 15.9, 19.9]) }
        #expect(page.arranged(.structured).tables == [rows])
    }

    @Test(arguments: [0, 0.6, 1.2])
    mutating func `a cell of two lines stays whole, however its neighbours are aligned`(drop: Double) {
        let rows = (1...4).map { ["\($0) May", "Adam Miller/of this parish", "Anna"] }
        for (index, row) in rows.enumerated() {
            let y = 5 + 3 * Double(index)
            page.draw(["Adam Miller", "of this parish"], 10, y)
            page.draw(row[0], 2, y + drop)
            page.draw(row[2], 22, y + drop)
        }
        #expect(page.arranged(.structured).tables == [rows])
    }

    @Test mutating func `rules order cells that are drawn in any order`() {
        page.draw(rows: rows, at: lefts, 7)
        page.phrases.reverse()
        page.grid(xs: [1, 9, 17, 25, 33], ys: (0...6).map { 5.9 + 1.5 * Double($0) })
        #expect(page.arranged(.structured).tables == [rows])
    }

    @Test(arguments: [false, true])
    mutating func `a body without rules between its rows is divided into them`(byColumn: Bool) {
        page.draw(rows: rows, at: lefts, 7, byColumn: byColumn)
        page.grid(xs: [1, 9, 17, 25, 33], ys: [5.9, 7.4, 16])
        #expect(page.arranged(.structured).tables == [rows])
    }

    @Test mutating func `a rule divides cells that are only a space apart`() {
        page.draw(["1851 1861", "1200 1400"], 2, 5)
        page.grid(xs: [1.5, 4.2, 7], ys: [4, 5.3, 6.6])
        #expect(page.arranged(.structured).tables == [[["1851", "1861"], ["1200", "1400"]]])
    }

    @Test mutating func `a debit and a credit under one date stay two rows`() {
        let rows = (1...3).flatMap { [["\($0) May", "Transfer", "", "7.50"], ["", "Cheque", "8.00", ""]] }
        page.draw(rows: rows, at: lefts, 5)
        #expect(page.arranged(.structured).tables == [rows])
    }

    @Test(arguments: [Word.Source.nativeText, .tesseract])
    mutating func `a grid that is mostly empty is a table, unless its text was recognised in a picture`(
        source: Word.Source
    ) {
        let rows = (0..<4).map { row in (0..<5).map { $0 == 0 || $0 == row + 1 ? "1\(row)" : "" } }
        page.draw(rows: rows, at: [2, 10, 18, 26, 34], 7)
        page.grid(xs: [1, 9, 17, 25, 33, 41], ys: (0...4).map { 5.9 + 1.5 * Double($0) })
        for index in page.phrases.indices { page.phrases[index].words[0].source = source }
        #expect(page.arranged(.structured).tables == (source == .nativeText ? [rows] : []))
    }

    @Test mutating func `the rules of a form do not part the lines of its fields`() {
        let fields = [["Name of the owner", "and of the master"], ["Port at which the", "boat is registered"]]
        page.draw(fields[0], 2, 5)
        page.draw(fields[1], 14, 5)
        page.draw("Signed", 2, 8)
        page.draw("Date", 14, 8)
        page.grid(xs: [1, 13, 25], ys: [4, 5.3, 6.6, 8.5])
        let arranged = page.arranged(.structured)
        #expect(arranged.tables.isEmpty && arranged.lineTexts == fields.flatMap(\.self) + ["Signed Date"])
    }

    @Test mutating func `a numbered list is no table`() {
        page.draw(rows: (1...5).map { ["\($0).", "Repairs to the pier"] }, at: [2, 5], 5)
        #expect(page.arranged(.structured).tables.isEmpty)
    }

    @Test mutating func `columns of prose within a frame are no table`() {
        let columns = [NativePage.prose("left", 30), NativePage.prose("right", 30)]
        page.draw(columns[0], 2, 5)
        page.draw(columns[1], 24, 5)
        page.grid(xs: [1, 23, 45], ys: [3, 42])
        let arranged = page.arranged(.structured)
        #expect(arranged.tables.isEmpty && arranged.lineTexts == columns.flatMap(\.self))
    }
}
