// poppler gives a footnote mark that is raised by half the font's size a line of its own, before that of its word.

import PageLayout

extension [WordOverlay.Word] {
    /// The most characters of a mark, and in heights of its word, the most between them and the least that they share.
    private static let mark: (length: Int, gap: Double, overlap: Double) = (3, 0.1, 0.15)

    /// With each such mark behind the word that it touches. Its box reaches down into their line.
    func attachingRaisedMarks() -> [WordOverlay.Word] {
        let level: [Int] = indices.filter { self[$0].quarterTurns == 0 && !self[$0].isSteep && self[$0].counts }
        let lengths: [Int: Int] = reduce(into: [:]) { $0[$1.phrase, default: 0] += 1 }
        var marks: [Int: Int] = [:]
        for index in level where lengths[self[index].phrase] == 1 && self[index].placed.text.count <= Self.mark.length {
            let own: PageBox = self[index].box
            let host: Int? = level.first {
                let other: PageBox = self[$0].box
                return lengths[self[$0].phrase] != 1 && abs(own.left - other.right) < Self.mark.gap * other.height
                    && own.middle.y < other.top + Self.mark.overlap * other.height && own.height <= other.height + 1
                    && own.intersection(other).height > Self.mark.overlap * other.height
            }
            if let host, marks[host] == nil { marks[host] = index }
        }
        let moved: Set<Int> = Set(marks.values)
        return indices.filter { !moved.contains($0) }.flatMap { index -> [WordOverlay.Word] in
            guard var mark = marks[index].map({ self[$0] }) else { return [self[index]] }
            (mark.phrase, mark.placed.box.bottom) = (self[index].phrase, self[index].box.bottom)
            return [self[index], mark]
        }
    }
}
