import ClusterModel
import PageLayout
import TestHarness
import Testing

/// A table of wrapped cells in which no word occurs twice. The seed varies its shape, spacing and alignment.
private struct WrappedTable {
    struct Line {
        let row: Int
        let column: Int
        var words: [LayoutLine.Word]
    }

    struct Reading {
        let words: [String]
        let isChanged: Bool
        let isAmbiguous: Bool
    }

    /// Cell by cell.
    var lines: [Line] = []
    private let isRightToLeft: Bool

    init(seed: UInt64, lineCounts: ClosedRange<Int> = 1...4) {
        var random = SeededGenerator(seed: seed)
        isRightToLeft = seed % 3 == 0
        let unit = Double.random(in: 6...30, using: &random)
        let (pitch, padding) = (unit * .random(in: 2.2...3, using: &random), Double.random(in: 0...2, using: &random))
        let (columnCount, alignment) = (Int.random(in: 2...5, using: &random), Double(seed / 3 % 3) / 2)
        var top = 0.0
        for row in 0..<Int.random(in: 4...9, using: &random) {
            var counts = (0..<columnCount).map { _ in Int.random(in: lineCounts, using: &random) }
            if row == 0 { counts[0] = lineCounts.upperBound }
            let most = counts.max() ?? 1
            for (column, count) in counts.enumerated() {
                for number in 0..<count {
                    let y = top + pitch * (Double(number) + alignment * Double(most - count))
                    let words = (0..<Int.random(in: 1...3, using: &random)).map { index in
                        let x = unit * Double(22 * column + 6 * index)
                        var box = PageBox(left: x, top: y, right: x + 5 * unit, bottom: y + 2 * unit)
                        if isRightToLeft { (box.left, box.right) = (-box.right, -box.left) }
                        let letters = [row, column, number, index].map { UInt8(ascii: "a") + UInt8($0) }
                        return LayoutLine.Word(box: box, text: String(decoding: letters, as: UTF8.self))
                    }
                    lines.append(Line(row: row, column: column, words: words))
                }
            }
            top += pitch * (Double(most) + padding)
        }
        rank(by: { [$0.row, $0.column] })
    }

    /// Draws the lines in another order.
    mutating func rank(by key: (Line) -> [Int]) {
        let order = lines.indices.sorted { key(lines[$0]).lexicographicallyPrecedes(key(lines[$1])) }
        for (rank, line) in order.enumerated() {
            for word in lines[line].words.indices { lines[line].words[word].drawingRank = rank }
        }
    }

    var words: [String] { lines.flatMap(\.words).map(\.text) }

    /// - Parameter cell: of each line, where they are read as a table.
    func read(cell: ((Line) -> (Int, Int))? = nil, by key: (Line) -> [Int]) -> Reading {
        let read = lines.sorted { key($0).lexicographicallyPrecedes(key($1)) }
            .map { LayoutLine(words: $0.words, table: cell.map { _ in 1 }, cell: cell?($0)) }
        let order = DrawnOrder(LinePart.whole(read), of: read, isRightToLeft: isRightToLeft)
        return Reading(
            words: order.parts.flatMap { read[$0.line].words[$0.words].map(\.text) },
            isChanged: order.parts != LinePart.whole(read), isAmbiguous: order.isAmbiguous)
    }

    static func across(_ line: Line) -> [Int] { [Int(line.words[0].box.top), line.column] }
    static func down(_ line: Line) -> [Int] { [line.column, line.row] }
}

@Suite(.computes) struct DrawnOrderTests {
    static let seeds = Tier.seeds(40, long: 300)

    @Test(arguments: seeds)
    func `cells that are drawn whole are read whole and in their rows`(seed: UInt64) {
        let table = WrappedTable(seed: seed)
        for result in [table.read(by: WrappedTable.across), table.read(by: WrappedTable.down)] {
            #expect(result.words == table.words && !result.isAmbiguous)
        }
        #expect(!table.read { [$0.row, $0.column] }.isChanged)
    }

    @Test(arguments: seeds)
    func `rows stay if the PDF draws by column or by line`(seed: UInt64) {
        var table = WrappedTable(seed: seed)
        for drawing in [WrappedTable.down, WrappedTable.across] {
            table.rank(by: drawing)
            #expect(table.read { [$0.row, $0.column] }.words == table.words)
        }
    }

    /// About one table in 500 is not settled.
    @Test(arguments: Tier.seeds(20, long: 1_700))
    func `a wrong order is never certain`(seed: UInt64) {
        var table = WrappedTable(seed: seed + 300)
        var results = [table.read(by: WrappedTable.down)]
        table.rank(by: WrappedTable.across)
        results.append(table.read { [$0.row, $0.column] })
        #expect(results.allSatisfy { $0.words == table.words || $0.isAmbiguous })
    }

    @Test(arguments: seeds)
    func `each word is read once if some lines are drawn late`(seed: UInt64) {
        var table = WrappedTable(seed: seed)
        table.rank { [Int($0.words[0].box.top) % 7 == 0 ? 1 : 0, $0.row, $0.column] }
        #expect(table.read(by: WrappedTable.across).words.sorted() == table.words.sorted())
    }

    @Test(arguments: seeds)
    func `a table that has a row for each line gets one for each record`(seed: UInt64) {
        let table = WrappedTable(seed: seed, lineCounts: 2...4)
        let result = table.read(cell: { (WrappedTable.across($0)[0], $0.column) }, by: WrappedTable.across)
        #expect(result.words == table.words && !result.isAmbiguous)
    }

    @Test(arguments: seeds)
    func `a disagreement that cannot be settled needs a review`(seed: UInt64) {
        let inTable = WrappedTable(seed: seed, lineCounts: 2...4)
            .read(cell: { (WrappedTable.across($0)[0], 0) }, by: WrappedTable.across)
        let single = WrappedTable(seed: seed, lineCounts: 1...1).read(by: WrappedTable.down)
        #expect([inTable, single].allSatisfy { !$0.isChanged && $0.isAmbiguous })
    }
}

/// Lines in columns of 40 characters, which are drawn in the order given.
private struct DrawnColumns {
    let lines: [LayoutLine]

    init(unit: Double, _ texts: [(column: Int, row: Double, text: String)]) {
        lines = texts.enumerated().map { rank, line in
            var x = 40 * unit * Double(line.column)
            return LayoutLine(
                words: line.text.split(separator: " ").map { text in
                    let (top, width) = (2.5 * unit * line.row, unit * Double(text.count))
                    var word = LayoutLine.Word(
                        box: PageBox(left: x, top: top, right: x + width, bottom: top + 2 * unit), text: String(text))
                    word.drawingRank = rank
                    x += width + unit
                    return word
                })
        }
    }

    /// The indices of the lines after a reading in some order has been checked.
    func checked(_ order: [Int]) -> (order: [Int], isAmbiguous: Bool) {
        let read = order.map { lines[$0] }
        let drawn = DrawnOrder(LinePart.whole(read), of: read, isRightToLeft: false)
        return (drawn.parts.map { order[$0.line] }, drawn.isAmbiguous)
    }
}

@Suite(.computes) struct ContradictedOrderTests {
    @Test(arguments: [6.0, 11, 25], [1.0, 1.5, 2.5])
    func `a heading that is read after its text needs a review`(unit: Double, gap: Double) {
        let page = DrawnColumns(
            unit: unit,
            [
                (0, 0, "Closing remarks"), (0, gap, "The council met again in the spring"),
                (0, gap + 1, "and adjourned."),
            ]
        )
        #expect(page.checked([0, 1, 2]) == ([0, 1, 2], false))
        #expect(page.checked([1, 2, 0]).isAmbiguous)
    }

    @Test(arguments: [6.0, 11, 25], [1, 2])
    func `a wrapped entry that another column interrupts needs a review`(unit: Double, column: Int) {
        let page = DrawnColumns(
            unit: unit,
            [
                (column, 0, "42 Harbour Dues"), (column, 1, "and Pilotage"), (0, 9, "Printed at the Quay"),
                (0, 0, "12 Customs"), (0, 1, "14 Lighthouses"),
            ])
        #expect(!page.checked([3, 4, 0, 1, 2]).isAmbiguous)
        #expect(page.checked([3, 0, 4, 1, 2]).isAmbiguous)
    }

    @Test(arguments: [1.0, 1.8, 2.6], ["was spent on it.", "Bremen."])
    func `a last line that flows under a table and is read with it needs a review`(pitch: Double, last: String) {
        let page = DrawnColumns(
            unit: 10,
            [
                (0, 0, "Dover 12"), (0, pitch, "York 14"), (1, 0, "The council met again in the spring,"),
                (1, pitch, "and heard the report from the town of"), (0, 2 * pitch, last),
            ])
        #expect(page.checked([0, 1, 2, 3, 4]) == ([0, 1, 2, 3, 4], false))
        let early = page.checked([0, 1, 4, 2, 3])
        #expect(early.isAmbiguous || early.order == [0, 1, 2, 3, 4])
    }

    @Test(arguments: [6.0, 11, 25])
    func `a heading stays above its column if the next column begins higher`(unit: Double) {
        let page = DrawnColumns(
            unit: unit,
            [
                (0, 3, "Closing remarks"), (0, 5, "The council met again in the spring,"),
                (0, 6, "and it heard the report of the clerk."), (0, 7, "Then it adjourned until the autumn,"),
                (0, 8, "when the harvest had been brought in."), (1, 0, "The clerk wishes to thank all those"),
                (1, 1, "who lent their books for this report."), (1, 2, "He has returned them to their owners,"),
                (1, 3, "with the exception of the two oldest."), (1, 4, "Those are kept in the parish chest,"),
                (1, 5, "where anyone may ask to consult them."),
            ])
        #expect(page.checked([5, 6, 7, 0, 1, 8, 2, 9, 3, 10, 4]).order == Array(0...10))
    }
}
