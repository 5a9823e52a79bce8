// A line of a page as the stages measure it. Lengths are in ems: multiples of the size of the letters.

import PageModel

/// A line or a part of one, with its position in a `TextFrame`.
struct Phrase {
    /// Ems. A wider gap is more than a space, and a line that misses its margin by more is indented.
    static let space: Double = 0.5
    /// Ems of white above a line of the same block. Double spacing has less, and so has the space between most paragraphs.
    static let widestLeading: Double = 2
    /// Rows whose gaps or baselines line up. Fewer do so by chance.
    static let leastRows: Int = 3

    private enum Limits {
        /// Ems above the baseline that `box` covers. Even lines without leading stay apart then.
        static let ascent: Double = 0.7
        /// Phrases that are compared with one in the search for its neighbour. It bounds the time for a map.
        static let candidates: Int = 100
    }

    let line: Line
    /// From the baseline to the top of the capitals.
    let box: PageBox

    init(_ line: Line, in frame: TextFrame) {
        let (start, end): (PagePoint, PagePoint) = (frame.point(line.start), frame.point(line.end))
        let baseline: Double = (start.y + end.y) / 2
        self.line = line
        box = PageBox(
            left: min(start.x, end.x), top: baseline - Limits.ascent * Double.maximum(line.height, 1),
            right: max(start.x, end.x),
            bottom: baseline)
    }

    /// One em, in pixels.
    var size: Double { Double.maximum(line.height, 1) }

    /// Whether the two stand at the same height, as also a word and its superscript do.
    func sharesRow(with other: Phrase) -> Bool {
        box.intersection(other.box).height > min(box.height, other.box.height) / 4
    }

    /// Whether another stands directly below it, as the next line of its text would.
    func wraps(into next: Phrase) -> Bool {
        box.intersection(next.box).width > 0 && (0..<next.size).contains(next.box.top - box.bottom)
    }

    var beginsInLowerCase: Bool { line.words[0].text.unicodeScalars.first?.properties.isLowercase == true }

    /// For each phrase, the index of the nearest one in its row that begins before it.
    static func leftNeighbours(in phrases: [Phrase]) -> [Int?] {
        let downward: [Int] = phrases.indices.sorted { phrases[$0].box.bottom < phrases[$1].box.bottom }
        var neighbours = [Int?](repeating: nil, count: phrases.count)
        for (rank, upper) in downward.enumerated() {
            for lower in downward[(rank + 1)...].prefix(Limits.candidates) {
                guard phrases[lower].box.bottom - phrases[upper].box.bottom < phrases[upper].size else { break }
                guard phrases[upper].sharesRow(with: phrases[lower]) else { continue }
                let (left, right) = phrases[lower].box.left < phrases[upper].box.left ? (lower, upper) : (upper, lower)
                if neighbours[right].map({ phrases[$0].box.right < phrases[left].box.right }) ?? true {
                    neighbours[right] = left
                }
            }
        }
        return neighbours
    }
}

extension [Phrase] {
    /// Around all of them, of which there is at least one.
    var box: PageBox { reduce(self[0].box) { $0.union($1.box) } }

    /// Divided wherever one leaves the row of those before it.
    var consecutiveRows: [[Phrase]] {
        var widest: Phrase?
        return groups { row, next in
            // Not the last one, which may be a subscript that reaches into the next line.
            let main: Phrase = widest ?? row[0]
            let continues: Bool = next.sharesRow(with: main)
            widest = !continues ? nil : next.box.width > main.box.width ? next : main
            return continues
        }
    }

    /// From top to bottom, and each from left to right.
    var sortedRows: [[Phrase]] {
        sorted { $0.box.bottom < $1.box.bottom }.consecutiveRows.map { $0.sorted { $0.box.left < $1.box.left } }
    }
}

extension Word {
    var beginsWithLetter: Bool { text.unicodeScalars.first?.properties.isAlphabetic == true }
    /// Its letters and digits.
    var characterCount: Int { text.count { $0.isLetter || $0.isNumber } }
}
