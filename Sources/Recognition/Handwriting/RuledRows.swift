// Makes paragraphs of rows of writing, and a table of those that vertical rules divide.

import PageModel

enum RuledRows {
    private enum Limits {
        /// A register has so many columns and rows. A margin gives only two columns.
        static let columnCount: Int = 3
        static let rowCount: Int = 3
        /// In thicknesses: the least length of a rule, and the distance within which two are one.
        static let ruleLength: Double = 12
        static let doubleRule: Double = 1.5
        /// In usual distances between rows: the one that begins a paragraph.
        static let paragraphGap: Double = 1.6
    }

    /// A rule that runs down the page.
    private struct Rule {
        var top: PagePoint
        var bottom: PagePoint

        func x(at y: Double) -> Double { top.x + (bottom.x - top.x) * (y - top.y) / (bottom.y - top.y) }
    }

    /// The regions of one column of the page.
    static func regions(of rows: [[PathWords]], rules given: [(PagePoint, PagePoint)]) -> [Region] {
        let lines: [Line] = rows.map(Line.init)
        let rules: [Rule] = joined(given, thickness: rows.flatMap { $0.map(\.path.thickness) }.median)
        func isRuled(_ row: Int) -> Bool {
            let y: Double = lines[row].box.middle.y
            return lines[row].isLevel && rules.count { ($0.top.y...$0.bottom.y).contains(y) } + 1 >= Limits.columnCount
        }
        let runs: [[Int]] = rows.indices.groups { isRuled($0[0]) == isRuled($1) }
        return runs.map { run in
            (isRuled(run[0]) ? table(of: run.map { rows[$0] }, rules) : nil) ?? text(of: run.map { lines[$0] })
        }
    }

    /// From left to right, with the pieces of a broken rule and the lines of a double one joined.
    private static func joined(_ given: [(PagePoint, PagePoint)], thickness: Double) -> [Rule] {
        let pieces: [Rule] = given.map(Rule.init).filter { $0.bottom.y > $0.top.y }
        let y: Double = pieces.map { ($0.top.y + $0.bottom.y) / 2 }.median
        return pieces.sorted { $0.x(at: y) < $1.x(at: y) }
            .groups { $1.x(at: y) - $0[0].x(at: y) < Limits.doubleRule * thickness }
            .map {
                $0.reduce($0[0]) {
                    Rule(
                        top: $1.top.y < $0.top.y ? $1.top : $0.top,
                        bottom: $1.bottom.y > $0.bottom.y ? $1.bottom : $0.bottom)
                }
            }
            .filter { $0.bottom.y - $0.top.y >= Limits.ruleLength * thickness }
    }

    private static func table(of rows: [[PathWords]], _ rules: [Rule]) -> Region? {
        func column(of word: Word) -> Int { rules.count { $0.x(at: word.box.middle.y) < word.box.middle.x } }
        let cells: [[(column: Int, line: Line)]] = rows.map { row in
            let words: [PathWords] = row.flatMap { part in part.words.map { PathWords(path: part.path, words: [$0]) } }
            let columns: [Int: [PathWords]] = Dictionary(grouping: words) { column(of: $0.words[0]) }
            return columns.sorted { $0.key < $1.key }.map { ($0.key, Line($0.value)) }
        }
        let used: [Int] = Set(cells.joined().map(\.column)).sorted()
        guard used.count >= Limits.columnCount, cells.count(where: { $0.count > 1 }) >= Limits.rowCount else {
            return nil
        }
        let paragraphs: [Paragraph] = cells.enumerated().flatMap { row, cells in
            cells.map { Paragraph(lines: [$0.line], cell: Paragraph.Cell(row: row, column: $0.column - used[0])) }
        }
        var table = Region(kind: .table, box: PageBox(around: paragraphs.map(\.box)), paragraphs: paragraphs)
        table.columnCount = used[used.count - 1] - used[0] + 1
        return table
    }

    private static func text(of lines: [Line]) -> Region {
        func gap(_ upper: Line, _ lower: Line) -> Double {
            let turns: Int = upper.quarterTurns
            return lower.box.levelled(quarterTurns: turns).middle.y - upper.box.levelled(quarterTurns: turns).middle.y
        }
        let usual: Double = zip(lines, lines.dropFirst()).map(gap).median
        let groups: [[Line]] = lines.groups { gap($0[$0.count - 1], $1) <= Limits.paragraphGap * usual }
        return Region(box: PageBox(around: lines.map(\.box)), paragraphs: groups.map { Paragraph(lines: $0) })
    }
}
