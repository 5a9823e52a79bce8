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
        /// Of each, as if it were level.
        private(set) var boxes: [PageBox]
        private(set) var box: PageBox
        /// The index of the operator that draws its start, if that is known.
        let drawingRank: Int?

        /// - Parameter boxes: not empty.
        init(words: [Int], boxes: [PageBox], drawingRank: Int?) {
            (self.words, self.boxes, self.drawingRank) = (words, boxes, drawingRank)
            box = boxes.reduce(boxes[0]) { $0.union($1) }
        }

        fileprivate mutating func append(_ other: Part) {
            words += other.words
            boxes += other.boxes
            box = box.union(other.box)
        }

        /// Turned headings of columns stand like the lines of a block too, but may be drawn from the last to the first.
        fileprivate func isContinued(by next: Part) -> Bool {
            guard let own = drawingRank, let other = next.drawingRank else { return box.isContinued(by: next.box) }
            return own <= other && box.isContinued(by: next.box, leading: CrossingText.widestLeading)
        }
    }

    /// In heights of a line: the widest gap within the text of one operator.
    private static let widestGap: Double = 6
    /// In heights of a line: the widest gap between lines that are drawn in their order.
    private static let widestLeading: Double = 3
    /// In heights of a line: a wider gap that recurs in the next line is a gutter.
    private static let narrowestGutter: Double = 0.4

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
            lines[lines.count - 1].append(next)
        }
    }

    /// Whether a phrase belongs to the line before it: it overprints none of its words, and no gutter is between them.
    private static func continues(_ line: Part, with next: Part, between around: [[Part]]) -> Bool {
        let (gap, height) = (next.box.left - line.box.right, min(line.box.height, next.box.height))
        guard gap > narrowestGutter * height else {
            return !line.boxes.contains { own in
                next.boxes.contains { 2 * own.intersection($0).width > min(own.width, $0.width) }
            }
        }
        // The labels of separate records may stand on one baseline.
        let isOneOperator: Bool = line.drawingRank != nil && next.drawingRank == nil
        return gap <= (isOneOperator ? widestGap : TypesetWord.Gap.widestSpace) * height
            && !around.contains { row in
                zip(row, row.dropFirst()).contains { left, right in
                    min(right.box.left, next.box.left) - max(left.box.right, line.box.right) > narrowestGutter * height
                        && -left.box.intersection(line.box).height < WordOverlay.leading * height
                }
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
