// Finds the words that a correction replaces, also in a later reading that has other lines, and gives its words their boxes.

import ClusterModel
import PageModel

/// Consecutive words of one line.
struct LineSpan {
    /// Among all lines of the page.
    let line: Int
    let words: Range<Int>

    func overlaps(_ other: LineSpan) -> Bool { line == other.line && words.overlaps(other.words) }

    func precedes(_ other: LineSpan) -> Bool { (line, words.lowerBound) < (other.line, other.words.lowerBound) }
}

extension EditablePage {
    /// Without boxes, a line is the corrected one if it shares this much with either of its texts.
    private static let leastSimilarity: Double = 0.6
    /// On another scan, a line must have one of those texts, at most this share of the page away.
    private static let greatestShift: Double = 0.1

    /// The words that a correction stands for, in reading order.
    func spans(of correction: Correction, at box: PageBox, among lines: [Line]) -> [LineSpan] {
        guard correction.page == number else { return [] }
        let texts: [String] = [correction.recognised, correction.text ?? ""]
        func similarity(_ words: some Collection<Word>) -> Double {
            let own: [Unicode.Scalar] = Array(words.flatMap(\.text.unicodeScalars))
            return texts.map { Alignment.similarity(own, Array($0.unicodeScalars.filter { $0 != " " })) }.max() ?? 0
        }
        func distance(_ index: Int) -> Double {
            abs(lines[index].box.middle.y - box.middle.y) + abs(lines[index].box.middle.x - box.middle.x)
        }
        func whole(_ index: Int) -> LineSpan { LineSpan(line: index, words: lines[index].words.indices) }
        let isPlaced: Bool = correction.hasBox && hasBoxes
        if correction.scan != scan {
            // The line may have been moved rather than deleted, and an added line fits no other scan.
            guard correction.text != "" else { return [] }
            let reach: Double = isPlaced ? Self.greatestShift * Double(stored.page.height) : .infinity
            let same: [Int] = lines.indices.filter { texts.contains(lines[$0].text) && distance($0) <= reach }
            return same.min { distance($0) < distance($1) }.map { [whole($0)] } ?? []
        }
        guard isPlaced else {
            guard hasBoxes || !correction.recognised.isEmpty else { return [] }
            let best = lines.indices.map { (similarity(lines[$0].words), -distance($0), $0) }.max { $0 < $1 }
            return best.flatMap { $0.0 >= Self.leastSimilarity ? [whole($0.2)] : nil } ?? []
        }
        if let same = lines.indices.first(where: { lines[$0].text == correction.recognised && distance($0) < 1 }) {
            return [whole(same)]
        }
        return lines.spans(under: box).map { span in
            // A person may have typed the end of a line that only the later reading has found.
            let words: [Word] = lines[span.line].words
            return span.words != words.indices && similarity(words) > similarity(words[span.words])
                ? whole(span.line) : span
        }
    }
}

extension [Line] {
    /// The middles of two boxes of one line are at most this share of the lower one's height apart.
    private static let greatestOffset: Double = 0.6

    /// The words that lie along a box, in reading order. Where the boxes of several lines do, the nearest counts.
    func spans(under given: PageBox) -> [LineSpan] {
        var found: [(offset: Double, box: PageBox, span: LineSpan)] = []
        for (index, line) in enumerated() {
            let box: PageBox = given.levelled(quarterTurns: line.turns)
            let boxes: [PageBox] = line.words.map { $0.box.levelled(quarterTurns: line.turns) }
            func isUnder(_ word: PageBox) -> Bool {
                2 * word.intersection(box).width > Swift.min(word.width, box.width)
            }
            guard let first = boxes.firstIndex(where: isUnder), let last = boxes.lastIndex(where: isUnder) else {
                continue
            }
            let (part, own) = (PageBox(around: [PageBox](boxes[first...last])), PageBox(around: boxes))
            let offset: Double = abs(own.middle.y - box.middle.y)
            guard offset <= Self.greatestOffset * Swift.min(own.height, box.height) else { continue }
            found.append((offset, part, LineSpan(line: index, words: first..<last + 1)))
        }
        var kept: [(offset: Double, box: PageBox, span: LineSpan)] = []
        for next in found.sorted(by: { $0.offset < $1.offset })
        where kept.allSatisfy({ 2 * $0.box.intersection(next.box).width < Swift.min($0.box.width, next.box.width) }) {
            kept.append(next)
        }
        return kept.map(\.span).sorted { $0.precedes($1) }
    }

    /// The words of a text for each span, in the boxes of the words that they replace.
    func words(of text: String, over spans: [LineSpan], in box: PageBox) -> [[Word]] {
        let (typed, old): ([Word], [Word]) = (Page.words(of: text), spans.flatMap { self[$0.line].words[$0.words] })
        let parts: [Line] = spans.map { span in
            var part: Line = self[span.line]
            part.words = [Word](part.words[span.words])
            if typed.count > old.count, part.isLevel { part.words = part.words.withGaps(widerThan: part.box.height) }
            return part
        }
        var edited = Page(lines: [Line(words: typed, level: box)])
        edited.locate(on: Page(lines: parts), leastRoom: 0)
        edited.changeLines { line in
            for index in line.words.indices {
                line.words[index].isInPDF = old.contains { $0.isInPDF && $0.text == line.words[index].text }
            }
        }
        return parts.map { part in edited.lines.filter { $0.start == part.start }.flatMap(\.words) }
    }
}

extension [Word] {
    /// With a placeholder in each gap that can hold a word which the machine has missed.
    fileprivate func withGaps(widerThan width: Double) -> [Word] {
        [Word](prefix(1))
            + zip(self, dropFirst()).flatMap { left, right -> [Word] in
                var gap: PageBox = left.box.union(right.box)
                (gap.left, gap.right) = (left.box.right + width / 4, right.box.left - width / 4)
                guard width > 0, gap.width > width / 2 else { return [right] }
                let filler = String(repeating: "\u{FFFD}", count: Int(2 * gap.width / width))
                return [Word(text: filler, box: gap, source: .tesseract), right]
            }
    }
}

extension Line {
    /// The quarter turns of the direction in which it runs.
    fileprivate var turns: Int { isVerticalScript ? 1 : quarterTurns }
}

extension StoredPage {
    private func shown(_ map: PageMap) -> PageMap {
        map.then(geometry.shown).then(.scale(Double(Correction.side), Double(Correction.side)))
    }

    /// `Correction.corners` of a box of the page.
    func corners(of box: PageBox) -> [Int] {
        let map: PageMap = shown(geometry.file.map(at: box.middle))
        return [map.point(box.left, box.top), map.point(box.right, box.bottom)].flatMap { [$0.x, $0.y] }
            .map { $0 > 0 ? Int(min($0.rounded(), Double(Correction.side))) : 0 }
    }

    /// The inverse of `corners`.
    func box(at corners: [Int]) -> PageBox {
        geometry.file.onPage { map in
            PageBox(
                around: [0, 2].map { index in
                    let (x, y) = shown(map).inverse.point(Double(corners[index]), Double(corners[index + 1]))
                    return PageBox(left: x, top: y, right: x, bottom: y)
                })
        }
    }
}

extension PagePlacement {
    /// The box of the page that `undo` gives for the map of the side on which that box lies.
    func onPage(_ undo: (PageMap) -> PageBox) -> PageBox { undo(map(at: undo(left).middle)) }
}
