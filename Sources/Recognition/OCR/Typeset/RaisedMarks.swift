// poppler gives a footnote mark that is raised by half the font's size a line of its own, before that of its word.

import PageLayout

extension [WordOverlay.Word] {
    /// The most characters of a mark, and in heights of its word, the most between them and the least that they share.
    private static let mark: (length: Int, gap: Double, overlap: Double) = (12, 0.1, 0.15)
    /// In heights of its mark. A drop capital is taller beside its first line.
    private static let tallestWord: Double = 2

    /// With each such mark behind the word that it touches. Its box reaches down into their line.
    func attachingRaisedMarks() -> [WordOverlay.Word] {
        let level: [Int] = indices.filter { self[$0].quarterTurns == 0 && !self[$0].isSteep && self[$0].counts }
        var (marks, moved): ([Int: [Int]], Set<Int>) = ([:], [])
        for phrase in level.runs(while: { self[$0[0]].phrase == self[$1].phrase })
        where phrase.reduce(0, { $0 + self[$1].placed.text.count }) <= Self.mark.length {
            let own: PageBox = self[phrase[0]].box
            let host: Int? = level.first {
                let other: PageBox = self[$0].box
                return abs(own.left - other.right) < Self.mark.gap * other.height && own.height <= other.height + 1
                    && other.height < Self.tallestWord * own.height
                    && own.middle.y < other.top + Self.mark.overlap * other.height
                    && own.intersection(other).height > Self.mark.overlap * other.height
            }
            // A mark has no mark of its own.
            guard let host, marks[host] == nil, !moved.contains(host), phrase.allSatisfy({ marks[$0] == nil }) else {
                continue
            }
            marks[host] = phrase
            moved.formUnion(phrase)
        }
        return indices.filter { !moved.contains($0) }.flatMap { index in
            [self[index]]
                + marks[index, default: []].map {
                    var mark: WordOverlay.Word = self[$0]
                    (mark.phrase, mark.placed.box.bottom) = (self[index].phrase, self[index].box.bottom)
                    return mark
                }
        }
    }
}
