// Finds the boxes near another without comparing all pairs.

import PageModel

/// The indices of some boxes by the cells of a page that they touch.
struct BoxGrid {
    private static let side: Int = 48

    private let sheet: PageBox
    private var cells: [[Int]] = Array(repeating: [], count: side * side)

    init(_ boxes: some Sequence<(index: Int, box: PageBox)>, on sheet: PageBox) {
        self.sheet = sheet
        for (index, box) in boxes {
            let (columns, rows) = span(of: box)
            for row in rows {
                for column in columns { cells[row * Self.side + column].append(index) }
            }
        }
    }

    /// The indices, in the order in which they were given, of all boxes that may touch this one.
    func indices(near box: PageBox) -> [Int] {
        let (columns, rows) = span(of: box)
        var found: [Int] = []
        var sourceCount = 0
        for row in rows {
            for column in columns where !cells[row * Self.side + column].isEmpty {
                found = sourceCount == 0 ? cells[row * Self.side + column] : found + cells[row * Self.side + column]
                sourceCount += 1
            }
        }
        guard sourceCount > 1 else { return found }
        found.sort()
        return found.indices.filter { $0 == 0 || found[$0] != found[$0 - 1] }.map { found[$0] }
    }

    private func span(of box: PageBox) -> (columns: ClosedRange<Int>, rows: ClosedRange<Int>) {
        func cells(_ low: Double, _ high: Double, of length: Double) -> ClosedRange<Int> {
            func cell(_ value: Double) -> Int {
                let share = value / length
                return share > 0 ? min(Int(min(share, 1) * Double(Self.side)), Self.side - 1) : 0
            }
            return cell(low)...max(cell(low), cell(high))
        }
        return (cells(box.left, box.right, of: sheet.width), cells(box.top, box.bottom, of: sheet.height))
    }
}
