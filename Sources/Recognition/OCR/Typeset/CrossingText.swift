// Lines and blocks of slanted or turned text, which layout analysis does not find. They are formed as if the text were level.

import PageLayout

/// The phrases of one direction in reading order.
struct CrossingText {
    /// Equal for the words whose `levelBox` has the same coordinates.
    struct Direction: Hashable {
        let degrees: Double
        let quarterTurns: Int
        let isMirrored: Bool

        /// Clockwise from level text.
        var angle: Double { degrees + 90 * Double(quarterTurns) }
    }

    /// A phrase, or the phrases of a line.
    struct Part {
        /// Indices that mean something to the caller.
        var words: [Int]
        /// As if it were level.
        var box: PageBox
        /// The index of the operator that draws its start, if that is known.
        let drawingRank: Int?
        /// Whether it is drawn just after the text before it on its baseline.
        let continuesDrawing: Bool

        /// Turned headings of columns stand like the lines of a block too, but may be drawn from the last to the first.
        fileprivate func isContinued(by next: Part) -> Bool {
            guard let own = drawingRank, let other = next.drawingRank else { return box.isContinued(by: next.box) }
            return own <= other && box.isContinued(by: next.box, leading: CrossingText.widestLeading)
        }
    }

    /// In heights of a line: the widest space of a justified one.
    private static let widestGap: Double = 3
    /// In heights of a line: the widest gap between lines that are drawn in their order.
    private static let widestLeading: Double = 3

    /// The lines of each block.
    private(set) var blocks: [[Part]] = []

    /// - Parameter phrases: in any order.
    init(_ phrases: [Part]) {
        let rows: [[Part]] = phrases.sorted { $0.box.middle.y < $1.box.middle.y }.runs { row, next in
            2 * row[0].box.intersection(next.box).height >= max(row[0].box.height, next.box.height)
        }.map { $0.sorted { $0.box.left < $1.box.left } }
        var open: [Int] = []
        for (index, row) in rows.enumerated() {
            let around: [[Part]] = [index - 1, index + 1].filter(rows.indices.contains).map { rows[$0] }
            open.removeAll { block in
                let last: PageBox = blocks[block][blocks[block].count - 1].box
                return row[0].box.top - last.bottom > Self.widestLeading * last.height
            }
            for line in Self.lines(of: row, between: around) {
                if let block = open.last(where: { blocks[$0].last?.isContinued(by: line) == true }) {
                    blocks[block].append(line)
                } else {
                    open.append(blocks.count)
                    blocks.append([line])
                }
            }
        }
        blocks.sort { $0[0].drawingRank ?? .max < $1[0].drawingRank ?? .max }
    }

    private static func lines(of row: [Part], between around: [[Part]]) -> [Part] {
        row.reduce(into: []) { lines, next in
            guard let last = lines.last, continues(last, with: next, between: around) else { return lines.append(next) }
            lines[lines.count - 1].words += next.words
            lines[lines.count - 1].box = last.box.union(next.box)
        }
    }

    /// Whether a phrase belongs to the line before it. The labels of separate records may stand on one baseline too, so a
    /// gap that is wider than a space needs a paragraph around it.
    private static func continues(_ line: Part, with next: Part, between around: [[Part]]) -> Bool {
        let (gap, height) = (next.box.left - line.box.right, min(line.box.height, next.box.height))
        guard next.continuesDrawing, (TypesetWord.Gap.glued.lowerBound...widestGap).contains(gap / height) else {
            return false
        }
        let space = PageBox(left: line.box.right, top: line.box.top, right: next.box.left, bottom: line.box.bottom)
        return gap <= TypesetWord.Gap.widestSpace * height
            || around.joined().contains {
                let shared: PageBox = $0.box.intersection(space)
                return 2 * shared.width > gap && -shared.height < WordOverlay.leading * height
            }
    }
}

extension PageBox {
    /// Whether the box of a level line is that of the next line of its block.
    ///
    /// - Parameter leading: the widest gap between them, in heights of a line.
    func isContinued(by next: PageBox, leading: Double = WordOverlay.leading) -> Bool {
        next.top > top && next.left < right && next.right > left
            && next.top - bottom < leading * min(height, next.height)
    }
}
