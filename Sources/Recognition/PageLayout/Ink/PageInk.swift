// What is known of a page before it is recognised, and the same on a coarse grid.

import PageModel

/// The ink of a page, in level coordinates: pixels after the page's skew has been removed.
package struct PageInk: Sendable {
    /// A long thin line from `begin` to `end` along its axis, with its position on the other axis at both ends.
    package struct Rule: Sendable {
        package var begin: Double
        package var end: Double
        package var atBegin: Double
        package var atEnd: Double

        package init(begin: Double, end: Double, atBegin: Double, atEnd: Double) {
            (self.begin, self.end, self.atBegin, self.atEnd) = (begin, end, atBegin, atEnd)
        }

        func position(at along: Double) -> Double {
            atBegin + (atEnd - atBegin) * (along - begin) / max(end - begin, 1)
        }
    }

    /// The height of capital letters; 0 where the page has too few.
    package var size: Double
    /// The boxes of the connected components other than rules, dots and dashes.
    package var pieces: [PageBox]
    /// Those of dots, commas and dashes.
    package var marks: [PageBox]
    package var verticalRules: [Rule]
    package var horizontalRules: [Rule]

    package init(
        size: Double, pieces: [PageBox], marks: [PageBox] = [], verticalRules: [Rule] = [], horizontalRules: [Rule] = []
    ) {
        (self.size, self.pieces, self.marks) = (size, pieces, marks)
        (self.verticalRules, self.horizontalRules) = (verticalRules, horizontalRules)
    }
}

/// A value for each cell of a grid, row by row.
struct Grid<Value> {
    let width: Int
    let height: Int
    private(set) var values: [Value]

    init(width: Int, height: Int, repeating value: Value) {
        (self.width, self.height, values) = (width, height, Array(repeating: value, count: width * height))
    }

    subscript(x: Int, y: Int) -> Value {
        get { values[y * width + x] }
        set { values[y * width + x] = newValue }
    }

    /// Cells outside the grid are ignored.
    mutating func fill(_ columns: Range<Int>, _ rows: Range<Int>, with value: Value) {
        for y in rows.clamped(to: 0..<height) {
            for x in columns.clamped(to: 0..<width) { self[x, y] = value }
        }
    }
}

extension Grid: Sendable where Value: Sendable {}

/// Where a grid lies on the page.
package struct GridFrame: Sendable {
    /// The upper left corner, in level coordinates.
    package let left: Double
    package let top: Double
    /// The side of a cell, in pixels.
    package let cell: Double

    func column(_ x: Double) -> Int { Int(((x - left) / cell).rounded(.down)) }
    func row(_ y: Double) -> Int { Int(((y - top) / cell).rounded(.down)) }
}

/// The text and the rules of a page as masks.
struct InkMasks {
    /// Cells per capital height. The lengths of this target are multiples of it.
    static let unit: Int = 5
    /// A page of 400 by 400 capital heights. A larger one has specks for letters.
    static let cellLimit: Int = 4_000_000

    /// In capital heights.
    private enum Limits {
        /// Higher pieces are pictures, frames or the edge of the book.
        static let highestLetter: Double = 14
        /// Times its height. Letters that touch make no wider piece.
        static let widestWord: Double = 12
        /// Half of the widest gap between the dots of a leader.
        static let dotReach: Double = 0.4
    }

    let frame: GridFrame
    private(set) var letters: Grid<Bool>
    /// Letters, and the spaces between their words.
    private(set) var text: Grid<Bool>
    /// Dots and dashes, each widened to reach the next one of a leader.
    private(set) var dots: Grid<Bool>
    private(set) var vertical: Grid<Bool>
    private(set) var horizontal: Grid<Bool>

    /// Nil for a page without letters, or beyond `cellLimit`.
    init?(_ ink: PageInk) {
        guard ink.size > 0, let first = ink.pieces.first else { return nil }
        let extent: PageBox = ink.pieces.reduce(first) { $0.union($1) }.grown(ink.size, ink.size)
        frame = GridFrame(left: extent.left, top: extent.top, cell: ink.size / Double(Self.unit))
        let (width, height) = (frame.column(extent.right) + 1, frame.row(extent.bottom) + 1)
        guard width * height <= Self.cellLimit else { return nil }
        text = Grid(width: width, height: height, repeating: false)
        (letters, dots, vertical, horizontal) = (text, text, text, text)
        for piece in ink.pieces { add(piece, size: ink.size) }
        for mark in ink.marks {
            let (box, row) = (mark.grown(Limits.dotReach * ink.size, 0), frame.row(mark.middle.y))
            dots.fill(frame.column(box.left)..<frame.column(box.right) + 1, row - 1..<row + 2, with: true)
        }
        for rule in ink.verticalRules {
            for y in frame.row(rule.begin)...frame.row(max(rule.end, rule.begin)) {
                let x: Int = frame.column(rule.position(at: frame.top + Double(y) * frame.cell))
                vertical.fill(x..<x + 1, y..<y + 1, with: true)
            }
        }
        for rule in ink.horizontalRules {
            for x in stride(from: frame.column(rule.begin), to: frame.column(rule.end), by: 1) {
                let y: Int = frame.row(rule.position(at: frame.left + Double(x) * frame.cell))
                horizontal.fill(x..<x + 1, y..<y + 2, with: true)
            }
        }
    }

    private mutating func add(_ piece: PageBox, size: Double) {
        let isRule: Bool = piece.width > Limits.widestWord * piece.height
        guard !isRule, piece.height <= Limits.highestLetter * size else { return }
        let rows: Range<Int> = frame.row(piece.top)..<frame.row(piece.bottom) + 1
        letters.fill(frame.column(piece.left)..<frame.column(piece.right) + 1, rows, with: true)
        // In proportion to the letter, so that it closes the spaces of headlines too.
        let reach: Double = min(piece.height, 2 * piece.width) / 3
        text.fill(frame.column(piece.left - reach)..<frame.column(piece.right + reach) + 1, rows, with: true)
    }

    /// The stretches of text in a part of a row. They bridge up to `gap` white cells, and end at vertical rules.
    func runs(in span: Range<Int>, row: Int, gap: Int) -> [Range<Int>] {
        var runs: [Range<Int>] = []
        var isOpen: Bool = false
        for x in span {
            if vertical[x, row] {
                isOpen = false
            } else if text[x, row] {
                if isOpen, let last = runs.last, x - last.upperBound <= gap {
                    runs[runs.count - 1] = last.lowerBound..<x + 1
                } else {
                    runs.append(x..<x + 1)
                }
                isOpen = true
            }
        }
        return runs
    }
}
