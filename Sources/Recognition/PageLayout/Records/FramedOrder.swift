// Keeps the text within a frame together (docs/internals/workers.md#records). A stamp or a late note on a card stands
// apart from its other lines, so that only the frame shows where it belongs.
//
// Invariants:
// - The parts are only reordered, and no line or table is divided.
// - Lines that share a row with text outside their frame keep their place.

/// The reading order of a page after stray lines have joined the other text of their frame.
package struct FramedOrder {
    private enum Rules {
        /// In heights of a word, from a card without a frame to a stamp or a note that may be its own.
        static let reach: (beside: Double, below: Double) = (12, 20)
        /// Of a word's box, the part within its frame. A watermark lies across the rules.
        static let enclosedShare: Double = 0.9
    }

    /// In how many stretches the text of a frame is read, and the words that those span.
    private typealias Reading = (frame: PageBox, count: Int, span: ClosedRange<Int>)

    /// In reading order.
    package private(set) var parts: [LinePart]
    /// Whether the text of a frame or card is still read apart.
    package private(set) var isAmbiguous: Bool = false

    private let lines: [LayoutLine]
    /// The usual one of a word.
    private let height: Double
    private let frames: PageFrames

    /// Whether the order leaves the way down the page, so that its rules matter.
    package static func needsRules(_ parts: [LinePart], of lines: [LayoutLine]) -> Bool {
        parts.contains { !lines[$0.line].isLevel }
            || parts.map { box(of: $0, in: lines) }.neighbours.contains { $1.bottom < $0.top }
    }

    /// - Parameters:
    ///   - parts: of `lines`, in the order so far.
    ///   - cards: around the lines of each. Without a frame, a card is too uncertain to move a line.
    package init(_ parts: [LinePart], of lines: [LayoutLine], rules: PageRules, cards: [PageBox]) {
        (self.parts, self.lines) = (parts, lines)
        let height: Double = lines.flatMap(\.words).map(\.box.height).quantile(0.5)
        self.height = height
        frames = PageFrames(
            parts.count <= RecordLayout.phraseLimit ? rules : PageRules(), around: lines, height: height)
        let divided: [PageBox] = Self.readings(of: places(frames.outlines)).filter { $0.count > 1 }.map(\.frame)
        for frame in divided {
            // Frames that alternate may be the columns of a table.
            gather(in: frame, movesLevelLines: !divided.contains { $0 != frame && $0.intersection(frame).height > 0 })
        }
        let outlines: Set<PageBox> = Set(frames.outlines.joined().compactMap(\.self))
        let unframed: [PageBox] = cards.filter { card in
            !outlines.contains { $0.contains(middleOf: card) && cards.count(where: $0.contains) == 1 }
        }
        isAmbiguous =
            joinsTurnedLabels
            || [places(frames.outlines), places(frames.cells), places(near: unframed)].contains(
                where: Self.isInterrupted)
    }

    private static func box(of part: LinePart, in lines: [LayoutLine]) -> PageBox {
        Array(lines[part.line].words[part.words]).box
    }

    /// The frame of each word, in reading order.
    private func places(_ frames: [[PageBox?]]) -> [PageBox?] { parts.flatMap { frames[$0.line][$0.words] } }

    /// For each word, in reading order: the nearest of some cards that it may belong to.
    private func places(near cards: [PageBox]) -> [PageBox?] {
        parts.flatMap { lines[$0.line].words[$0.words] }.map { word in
            let near: [(card: PageBox, distance: Double)] = cards.compactMap { card in
                let gap: PageBox = card.intersection(word.box)
                let (beside, below) = (max(-gap.width, 0) / height, max(-gap.height, 0) / height)
                return word.box.bottom > card.top && beside < Rules.reach.beside && below < Rules.reach.below
                    ? (card, beside + below) : nil
            }
            return near.min { $0.distance < $1.distance }?.card
        }
    }

    /// In the order in which they begin.
    private static func readings(of places: [PageBox?]) -> [Reading] {
        Dictionary(grouping: places.indices) { places[$0] }.compactMap { frame, own in
            frame.map { ($0, 1 + own.neighbours.count { $1 > $0 + 1 }, own[0]...own[own.count - 1]) }
        }.sorted { $0.span.lowerBound < $1.span.lowerBound }
    }

    /// Whether a frame begins amid the text of another, of which it is no part. The columns of a table alternate more often.
    private static func isInterrupted(_ places: [PageBox?]) -> Bool {
        let all: [Reading] = readings(of: places)
        return all.contains { outer in
            outer.count > 1
                && all.contains {
                    ($0.count == 1 || $0.count == 2 && outer.count == 2) && outer.span.contains($0.span.lowerBound)
                        && !outer.frame.contains(middleOf: $0.frame)
                }
        }
    }

    /// Whether a turned line joins the labels of several frames.
    private var joinsTurnedLabels: Bool {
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

    /// Moves the lines of a frame to its main stretch, unless they may be parts of several rows.
    private mutating func gather(in frame: PageBox, movesLevelLines: Bool) {
        let boxes: [PageBox] = parts.map { Self.box(of: $0, in: lines) }
        let own: [Int] = parts.indices.filter { index in
            lines[parts[index].line].words[parts[index].words].contains { frame.contains(middleOf: $0.box) }
        }
        let areLoose: Bool = own.allSatisfy { index in
            let part: LinePart = parts[index]
            return frames.outlines[part.line][part.words].allSatisfy { $0 == frame } && lines[part.line].table == nil
                && part.record?.column == nil
        }
        let stretches: [[Int]] = own.runs { $0.last == $1 - 1 }
        guard areLoose,
            stretches.allSatisfy({ !parts[$0[0]].continuesLine && !continuesLine(after: $0[$0.count - 1]) })
        else { return }
        func isLevel(_ index: Int) -> Bool { lines[parts[index].line].isLevel }
        let members: Set<Int> = Set(own)
        let outside: [PageBox] = parts.indices.filter { !members.contains($0) && isLevel($0) }.map { boxes[$0] }
        let anchors: [[Int]] = stretches.filter {
            $0.contains { index in isLevel(index) && outside.contains { $0.intersection(boxes[index]).height > 0 } }
        }
        guard anchors.count <= 1,
            let main = anchors.first ?? stretches.max(by: { $0.count(where: isLevel) < $1.count(where: isLevel) })
        else { return }
        let strays: [Int] = own.filter { !main.contains($0) }
        guard movesLevelLines || !strays.contains(where: isLevel) else { return }
        func leads(_ index: Int) -> Bool { index < main[0] && isLevel(index) && boxes[index].top < boxes[main[0]].top }
        let gathered: [LinePart] = (strays.filter(leads) + main + strays.filter { !leads($0) }).map { index in
            var part: LinePart = parts[index]
            if !main.contains(index) { part.region = parts[main[0]].region }
            return part
        }
        parts = parts.indices.flatMap { $0 == main[0] ? gathered : members.contains($0) ? [] : [parts[$0]] }
    }

    private func continuesLine(after index: Int) -> Bool { index + 1 < parts.count && parts[index + 1].continuesLine }
}
