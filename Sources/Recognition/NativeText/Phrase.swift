// From letters to words and phrases, by their gaps.

import CPoppler
import PageModel

/// The letters of one word, from the left of its line to the right.
typealias LetterRun = ArraySlice<Letter>

/// Words on one baseline, without a wide gap between them.
typealias Phrase = [LetterRun]

/// Lengths are in ems.
private enum Rules {
    /// A gap that divides words. Kerning and italic corrections are narrower, and a thin space is a sixth of an em.
    static let wordGap: Double = 0.125
    /// A gap that divides phrases, and an overlap that does.
    static let phraseGap: Double = 1.1
    static let phraseOverlap: Double = 0.5
    /// Letters whose baselines differ by more are on different lines.
    static let lineRise: Double = 0.55
    /// From this ratio of sizes, the smaller letter may stand as high as the larger one reaches: a note's mark, or the
    /// line beside a drop capital.
    static let raisedRatio: Double = 1.5
    /// Letters whose baselines differ by less share one.
    static let baselineSlack: Double = 0.15
    /// Letters that are spaced out stand no further apart. Wider gaps are those of cells.
    static let widestTracking: Double = 0.55
    /// Gaps in a row that show their width to be tracking.
    static let evenCount: Int = 6
    /// The quantile of a phrase's gaps that lies within words, however short they are.
    static let usualQuantile: Double = 0.25
    /// A line through a word lies between these heights above its baseline.
    static let strikeHeights: ClosedRange<Double> = 0.15...0.5
    /// In letters. Longer phrases are not searched for room for later ones.
    static let joinedLimit: Int = 1_000
}

extension PageDrawing {
    /// The phrases of the glyphs that have one visibility, in the order of drawing.
    func phrases(_ wanted: Visibility, _ visibility: [Visibility]) -> [Phrase] {
        let drawn = letters(wanted, visibility).runs { last, next in
            let (gap, rise) = last.offset(to: next)
            let width = max(last.width, next.width)
            let (small, large) = (min(last.size, next.size), max(last.size, next.size))
            let isSmallOneRaised = large >= Rules.raisedRatio * small && (rise > 0) == (next.size == small)
            let hangsFromTop = isSmallOneRaised && gap < Rules.phraseGap * small
            return (-Rules.phraseOverlap * width...Rules.phraseGap * width).contains(gap)
                && abs(rise) <= (hangsFromTop ? Letter.ascent : Rules.lineRise) * large
        }
        let lines = marks.lazy.filter { $0.kind == PDF_MARK_RECTANGLE }.map { PageBox($0.box) }
        let strikes = Array(lines.filter { $0.height <= Self.thinLine * point && $0.width > $0.height })
        let grid = BoxGrid(strikes.enumerated().map { ($0, $1) }, on: sheet)
        return joined(drawn.map(Array.init)).map { letters in
            let area = letters.map(\.box).reduce(letters[0].box) { $0.union($1) }
            // A line that goes on beyond the phrase is part of a drawing.
            let reach = area.grown(Rules.phraseOverlap * letters[0].width, 0)
            let own = grid.indices(near: area).map { strikes[$0] }
            return words(of: letters, strikes: own.filter { reach.left <= $0.left && $0.right <= reach.right })
        }
    }

    /// Joins the parts of a line that are drawn out of order: retyped digits, letters of another font, right-to-left text.
    private func joined(_ given: [[Letter]]) -> [[Letter]] {
        var parts = given
        let keys = given.map { part -> (angle: Double, height: Double, start: Double) in
            let first = part[0]
            let angle = (100 * (first.direction.x + 3 * first.direction.y + 9 * first.up.y)).rounded()
            return (angle, (first.origin * first.up).sum(), (first.origin * first.direction).sum())
        }
        let byHeight = given.indices.sorted {
            (keys[$0].angle, keys[$0].height, $0) < (keys[$1].angle, keys[$1].height, $1)
        }
        let baselines = byHeight.runs {
            keys[$0].angle == keys[$1].angle
                && keys[$1].height - keys[$0].height < Rules.baselineSlack * given[$0][0].size
        }
        for baseline in baselines where baseline.count > 1 {
            var host: Int?
            for index in baseline.sorted(by: { (keys[$0].start, $0) < (keys[$1].start, $1) }) {
                guard let last = host, let whole = interleaved(parts[last], parts[index]) else {
                    host = index
                    continue
                }
                (parts[min(last, index)], parts[max(last, index)], host) = (whole, [], min(last, index))
            }
        }
        return parts.filter { !$0.isEmpty }
    }

    /// The letters of two parts in the order of their positions; nil if the parts are apart, or print over each other.
    private func interleaved(_ left: [Letter], _ right: [Letter]) -> [Letter]? {
        let (last, first) = (left[left.count - 1], right[0])
        let isRightToLeft = (left + right.prefix(1)).contains {
            shapes[$0.shape].text.contains(where: BidiOrder.isRightToLeft)
        }
        let (gap, rise) = last.offset(to: first)
        guard gap < (isRightToLeft ? Rules.phraseGap : Rules.wordGap) * last.width,
            abs(rise) < Rules.baselineSlack * last.size, left.count + right.count <= Rules.joinedLimit
        else { return nil }
        let whole = (left + right).sorted { ($0.origin * last.direction).sum() < ($1.origin * last.direction).sum() }
        let collides = zip(whole, whole.dropFirst()).contains {
            -$0.offset(to: $1).gap > Rules.phraseOverlap * min($0.advance, $1.advance)
        }
        return collides ? nil : whole
    }

    private func words(of letters: [Letter], strikes: [PageBox]) -> Phrase {
        let gaps = zip(letters, letters.dropFirst()).map { last, next in
            let (gap, rise) = last.offset(to: next)
            let isLevel = abs(rise) < Rules.baselineSlack * min(last.size, next.size)
            return gap / (isLevel ? min(last.width, next.width) : max(last.width, next.width))
        }
        let tracking = tracking(of: letters, gaps: gaps)
        return Array(letters.indices).runs { index, _ in
            let (last, next) = (letters[index], letters[index + 1])
            if next.followsSpace || gaps[index] - tracking[index] > Rules.wordGap { return false }
            // The next cell begins where a long word is cut off. The next tile of a page continues the word.
            let isCutOff = last.clippedSuccessor.map { $0 != next.shape } ?? false
            let changesStrike = !strikes.isEmpty && isStruck(last, by: strikes) != isStruck(next, by: strikes)
            return !isCutOff && !changesStrike && !isNoteMark(after: index, in: letters)
        }.map { letters[$0.indices] }
    }

    /// For each gap, in ems, how much of it is letter spacing.
    private func tracking(of letters: [Letter], gaps: [Double]) -> [Double] {
        guard gaps.contains(where: { $0 > Rules.wordGap }) else { return gaps.map { _ in 0 } }
        // Italic corrections add a little to every gap.
        let usual = gaps.count < Rules.evenCount ? 0 : gaps.quantile(Rules.usualQuantile)
        var tracking = [Double](repeating: usual < Rules.wordGap ? max(usual, 0) : 0, count: gaps.count)
        // Where spaces are drawn, the other gaps are less likely to divide words.
        let evenCount = letters.contains(where: \.followsSpace) ? Evidence.wordLength : Rules.evenCount
        let undrawn = gaps.indices.filter { !letters[$0 + 1].followsSpace }
        // Some programs set a character spacing only to take it back between the letters of a word.
        for run in undrawn.runs(continuing: { letters[$0].spacing == letters[$1].spacing }) {
            let first = letters[run[run.startIndex]]
            let spacing = first.spacing / first.width
            guard spacing > 0, spacing <= Rules.widestTracking, run.count + 1 >= Evidence.wordLength,
                run.map({ gaps[$0] }).median > spacing / 2
            else { continue }
            for index in run where letters[index + 1].spacing == first.spacing { tracking[index] = spacing }
        }
        func isLetter(_ index: Int) -> Bool { shapes[letters[index].shape].text.allSatisfy(\.isLetter) }
        let wide = gaps.indices.filter {
            gaps[$0] - tracking[$0] > Rules.wordGap / 2 && isLetter($0) && isLetter($0 + 1)
        }
        for run in wide.runs(continuing: { $1 == $0 + 1 }) {
            let own = run.filter { !letters[$0 + 1].followsSpace }.map { gaps[$0] }
            guard own.count >= evenCount, own.median <= Rules.widestTracking else { continue }
            for index in run { tracking[index] = own.median }
        }
        return tracking
    }

    private func isStruck(_ letter: Letter, by strikes: [PageBox]) -> Bool {
        let middle = (letter.origin + letter.end) / 2
        return strikes.contains {
            $0.left < middle.x && middle.x < $0.right && $0.width > 2 * letter.advance
                && Rules.strikeHeights.contains((middle.y - $0.middle.y) / letter.size)
        }
    }

    /// Whether a raised or lowered digit would become part of a number, or a raised mark part of a word.
    private func isNoteMark(after index: Int, in letters: [Letter]) -> Bool {
        let (last, next) = (letters[index], letters[index + 1])
        let rise = last.offset(to: next).rise / max(last.size, next.size)
        guard abs(rise) > Rules.baselineSlack, let one = shapes[last.shape].text.last,
            let other = shapes[next.shape].text.first
        else { return false }
        let stem = letters[...index].suffix(Evidence.wordLength)
        let endsWord =
            stem.count == Evidence.wordLength && stem.allSatisfy { shapes[$0.shape].text.allSatisfy(\.isLetter) }
            && zip(stem, stem.dropFirst()).allSatisfy { $0.offset(to: $1).gap < Rules.wordGap * $0.width }
        let isRaisedBefore = rise < 0 && last.size < next.size && other.isAlphanumeric
        return other.isASCIIDigit && (one.isASCIIDigit || rise > 0 && endsWord) || isRaisedBefore
    }
}

extension Letter {
    /// One em high.
    var box: PageBox {
        let map = PageMap(a: direction.x, b: direction.y, c: -up.x, d: -up.y, x: origin.x, y: origin.y)
        return PageBox(left: 0, top: -Self.ascent * size, right: max(advance, 1), bottom: (1 - Self.ascent) * size)
            .mapped(map)
    }
}
