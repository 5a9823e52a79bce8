// Finds the frames whose text is read apart.

extension FramedOrder {
    private enum Rules {
        /// Of a word's box, the part within its frame. A watermark lies across the rules.
        static let enclosedShare: Double = 0.9
    }

    /// In how many stretches the text of a frame is read, and the words that those span.
    typealias Reading = (frame: PageBox, count: Int, span: ClosedRange<Int>)

    /// In the order in which they begin.
    ///
    /// - Parameter enclosing: the frames of a word, by the indices of its line and itself.
    private func readings(_ enclosing: (Int, Int) -> [PageBox]) -> [Reading] {
        var ranks: [PageBox: [Int]] = [:]
        for (rank, own) in parts.flatMap({ part in part.words.map { enclosing(part.line, $0) } }).enumerated() {
            for frame in own { ranks[frame, default: []].append(rank) }
        }
        return ranks.map { frame, own in (frame, 1 + own.neighbours.count { $1 > $0 + 1 }, own[0]...own[own.count - 1])
        }
        .sorted { $0.span.lowerBound < $1.span.lowerBound }
    }

    func readings(of frames: [[PageBox?]]) -> [Reading] { readings { frames[$0][$1].map { [$0] } ?? [] } }

    var outlineReadings: [Reading] {
        readings { line, word in frames.outlines.filter { $0.contains(middleOf: lines[line].words[word].box) } }
    }

    /// Whether a frame begins amid the text of another that it does not overlap. The columns of a table alternate more often.
    static func isInterrupted(_ all: [Reading]) -> Bool {
        all.contains { outer in
            outer.count > 1
                && all.contains {
                    ($0.count == 1 || $0.count == 2 && outer.count == 2) && outer.span.contains($0.span.lowerBound)
                        && !outer.frame.contains(middleOf: $0.frame) && !$0.frame.contains(middleOf: outer.frame)
                }
        }
    }

    /// Whether the last cells of rows that no rule has grouped stand nearer to the next row than to their own.
    func hasDriftingCells(isRightToLeft: Bool) -> Bool {
        let boxes: [PageBox] = parts.filter {
            $0.record == nil && lines[$0.line].table == nil && lines[$0.line].isLevel
        }
        .map { words(of: $0).box }
        return boxes.indices.dropFirst().dropLast().count { index in
            let (own, cell, next): (PageBox, PageBox, PageBox) = (boxes[index - 1], boxes[index], boxes[index + 1])
            return Self.areStaggered(own, cell) && Self.areStaggered(cell, next)
                && [own, next].allSatisfy { ($0.left > cell.left) == isRightToLeft }
                && next.top - cell.bottom + height / 2 < cell.top - own.bottom
        } >= Self.leastRows
    }

    /// Whether a turned line joins the labels of several frames.
    var joinsTurnedLabels: Bool {
        parts.contains { part in
            let line: LayoutLine = lines[part.line]
            let own: [PageBox] = part.words.compactMap { index in
                let word: PageBox = line.words[index].box
                return frames.cells[part.line][index].flatMap {
                    $0.intersection(word).area > Rules.enclosedShare * word.area ? $0 : nil
                }
            }
            return !line.isLevel && Set(own).count > 1
        }
    }
}
