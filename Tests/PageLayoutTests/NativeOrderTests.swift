// The lines of a PDF's own text, and their order.

import ClusterModel
import PageLayout
import PageModel
import TestHarness
import Testing

@Suite(.computes) struct NativeOrderTests {
    let left = NativePage.prose("left", 8)
    let right = NativePage.prose("right", 8)
    var page = NativePage()

    @Test(arguments: [(1.0, 0.0), (0.8, 0.6), (0, 1), (-1, 0), (0, -1)])
    mutating func `columns are read from the left at any angle, whichever is drawn first`(x: Double, y: Double) {
        page.draw(right, 24, 5, along: (x, y))
        page.draw(left, 2, 5, along: (x, y))
        #expect(page.arranged().lineTexts == left + right)
    }

    @Test mutating func `right-to-left columns and cells are read from the right`() {
        page.draw(left, 2, 5, isRightToLeft: true)
        page.draw(right, 24, 5, isRightToLeft: true)
        page.draw("second cell", 2, 20, isRightToLeft: true)
        page.draw("first cell", 30, 20, isRightToLeft: true)
        #expect(page.arranged().lineTexts == right + left + ["first cell second cell"])
    }

    @Test mutating func `a footer that is drawn first comes last, and a header that is drawn last comes first`() {
        page.draw("17", 2, 30)
        page.draw(left, 2, 6)
        page.draw(right, 24, 6)
        page.draw("Minutes", 40, 2)
        #expect(page.arranged().lineTexts == ["Minutes"] + left + right + ["17"])
    }

    @Test mutating func `columns that nearly touch stay apart at their rule`() {
        page.draw(left, 2, 5)
        page.draw(right, 22.4, 5)
        page.grid(xs: [22.2], ys: [4, 14])
        #expect(page.arranged().lineTexts == left + right)
    }

    @Test mutating func `columns run on through gaps that happen to be level`() {
        for (column, x) in [(left, 2.0), (right, 24)] {
            page.draw(Array(column[..<4]), x, 5)
            page.draw(Array(column[4...]), x, 20)
        }
        #expect(page.arranged().lineTexts == left + right)
    }

    @Test mutating func `a register is read by rows`() {
        let rows = (1...5).map { ["Abbott, Anne", "\($0) May 180\($0)", "Elmstead"] }
        page.draw(left, 2, 2)
        page.draw(rows: rows, at: [2, 14, 24], 12)
        #expect(page.arranged().lineTexts == left + rows.map { $0.joined(separator: " ") })
    }

    @Test mutating func `a title that is drawn after the line below it comes first`() {
        page.draw("for the year 1851", 6, 6.2)
        page.draw("Register of the parish of Elmstead", 2, 5)
        #expect(page.arranged().lineTexts == ["Register of the parish of Elmstead", "for the year 1851"])
    }

    @Test mutating func `line numbers that are drawn apart stay out of the sentences`() {
        let numbers = left.indices.map { "\($0 + 1)" }
        page.draw(left, 5, 5)
        page.draw(numbers, 2, 5)
        #expect(page.arranged().lineTexts == numbers + left)
    }

    @Test mutating func `cells of several lines stay whole`() {
        let rows = (1...3).map { ["Adam \($0)/Miller", "labourer of/this parish/and others", "Leeds/Yorkshire"] }
        page.draw(rows: rows, at: [2, 12, 24], 5, pitch: 4.5)
        let words = rows.joined().flatMap { $0.split { " /".contains($0) } }.map(String.init)
        #expect(page.arranged().words.map(\.text) == words)
    }

    @Test mutating func `a stamp and a watermark stay lines of their own`() {
        page.draw("DRAFT COPY", 8, 2, size: 4, along: (0.8, 0.6))
        page.draw(left, 2, 5)
        page.draw("RECEIVED TODAY", 6, 7.4)
        #expect(page.arranged().lineTexts == left + ["RECEIVED TODAY", "DRAFT COPY"])
    }

    @Test mutating func `rows run across columns if the job says so`() {
        page.draw(left, 2, 5)
        page.draw(right, 24, 5)
        #expect(page.arranged(.rows).lineTexts == zip(left, right).map { "\($0) \($1)" })
    }

    @Test mutating func `only a page with columns has their numbers`() {
        page.draw(left, 2, 5)
        #expect(page.arranged(.structured).regions.map(\.pageColumn) == [nil])
        page.draw(right, 24, 5)
        #expect(page.arranged(.structured).regions.map(\.pageColumn) == [1, 2])
        #expect(page.arranged().regions.map(\.pageColumn) == [nil, nil])
    }

    @Test(arguments: [0, 1, 30, 300, 5_000], [PageLayout.Mode.automatic, .structured, .rows, .rowsAndTables])
    mutating func `every word of a random page comes out once`(count: Int, mode: PageLayout.Mode) {
        var random = SeededGenerator(seed: UInt64(count))
        func position() -> Double { Double(Int.random(in: 0..<60, using: &random)) }
        for number in 0..<count {
            let text = [left[0], "12.50", "Name:", "a b"][number % 4]
            let size = [1, 1, 0, 3][Int.random(in: 0..<4, using: &random)] as Double
            page.draw("\(text) \(number)", position(), position(), size: size, along: number % 9 == 8 ? (0, 1) : (1, 0))
        }
        for _ in 0..<4 {
            let (x, y) = (position(), position())
            page.grid(xs: [x, x + 8, x + 16], ys: [y, y + 3, y + 6])
        }
        func counts(_ words: [Word]) -> [Word: Int] { Dictionary(words.map { ($0, 1) }, uniquingKeysWith: +) }
        let areKept = counts(page.arranged(mode).words) == counts(page.phrases.flatMap(\.words))
        #expect(areKept)
    }
}
