// Makes lines of the typeset words that are steep or turned. Their blocks are placed by their position on the page, which
// says little of their order.

import PageLayout

extension WordOverlay {
    private typealias Block = (angle: Double, lines: [PositionedLine])

    /// Blocks whose angles differ by less may be one text, as where a word was added by hand.
    private static let relatedDegrees: Double = 10

    /// A line of some words that lie on none of the page.
    func newLine(of indices: [Int]) -> PositionedLine {
        PositionedLine(
            words: indices.map { words[$0].placed },
            box: indices.reduce(words[indices[0]].box) { $0.union(words[$1].box) },
            quarterTurns: words[indices[indices.count / 2]].quarterTurns, rank: indices[0])
    }

    /// Removes the phrases that are steep or turned, and returns their lines.
    mutating func takeCrossingLines(from phrases: inout [[Int]]) -> [PositionedLine] {
        var directions: [CrossingText.Direction: [CrossingText.Part]] = [:]
        phrases.removeAll { phrase in
            let (first, own) = (words[phrase[0]], phrase.compactMap { words[$0].levelled })
            guard first.isSteep || first.quarterTurns != 0, own.count == phrase.count else { return false }
            directions[own[0].direction, default: []] += parts(of: phrase, at: own.map(\.box))
            return true
        }
        let blocks: [Block] = directions.sorted { $0.value[0].words[0] < $1.value[0].words[0] }.flatMap {
            direction, parts in
            CrossingText(parts).blocks.map { (direction.angle, $0.map { newLine(of: $0.words) }) }
        }
        if case let count = uncertainCount(of: blocks), count > 0 {
            remarks.append("blocks of slanted or turned text, which may be out of order: \(count)")
        }
        return blocks.flatMap { block in
            var lines: [PositionedLine] = block.lines
            lines[0].beginsBlock = true
            return lines
        }
    }

    /// Divides a phrase wherever it may cross a gutter or a rule.
    private func parts(of phrase: [Int], at boxes: [PageBox]) -> [CrossingText.Part] {
        phrase.indices.runs { _, next in
            let gap: Double = (boxes[next].left - boxes[next - 1].right) / boxes[next].height
            return words[phrase[next]].followsCover
                || words[phrase[next]].continuesDrawing && gap <= TypesetWord.Gap.widestSpace
        }.map { part in
            let first: Word = words[phrase[part[0]]]
            return CrossingText.Part(
                words: part.map { phrase[$0] }, box: part.reduce(boxes[part[0]]) { $0.union(boxes[$1]) },
                drawingRank: first.drawingRank, continuesDrawing: first.continuesDrawing)
        }
    }

    /// Of the blocks that may continue each other, or belong to some of the level text around them. A watermark belongs
    /// to none.
    private func uncertainCount(of blocks: [Block]) -> Int {
        guard !blocks.isEmpty else { return 0 }
        let level: [PageBox] = words.filter { !$0.isSteep && $0.quarterTurns == 0 }.map(\.box)
        let area: PageBox? = level.first.map { level.reduce($0) { $0.union($1) } }
        func isAmidText(_ line: PositionedLine) -> Bool {
            area.map { $0.intersection(line.box).area > 0 && 4 * line.box.area < $0.area } == true
        }
        return blocks.sorted { $0.angle < $1.angle }.runs { $1.angle - $0[$0.count - 1].angle <= Self.relatedDegrees }
            .filter { $0.count > 1 || $0[0].lines.contains(where: isAmidText) }.joined().count
    }
}
