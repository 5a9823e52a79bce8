// Which of Tesseract's words lie on a line, and whether they leave any of it to be read.

import PageModel

/// The words of Tesseract's reading of a page.
struct PrintedWords {
    private enum Limits {
        /// The confidence from which a word is not read again, and the number of such words that show print.
        static let certain: Float = 88
        static let printCount: Int = 10
        /// In thicknesses: the longest stretch without a certain word that is only a space, and the context that is read
        /// on both sides of a longer one.
        static let space: Double = 2
        static let context: Double = 4
        /// In thicknesses: how far a word's middle may be from its line.
        static let reach: Double = 1
    }

    /// A word, and the distances of its ends from the start of a path.
    struct Span {
        let index: Int
        let range: ClosedRange<Double>
    }

    let words: [Word]
    /// Of the line of each word.
    private let turns: [Int]
    /// Of the usual line of print, in pixels; nil if the page has hardly any.
    let lineHeight: Double?

    init(_ page: Page) {
        words = page.words
        turns = page.lines.flatMap { line in line.words.map { _ in line.quarterTurns } }
        let heights: [Double] = page.lines.flatMap { line in line.words.filter(Self.isCertain).map { _ in line.height }
        }
        lineHeight = heights.count >= Limits.printCount ? heights.median : nil
    }

    static func isCertain(_ word: Word) -> Bool { word.confidence >= Limits.certain }

    /// Whether a word is more than a sign, and lies where Tesseract has none.
    func lacks(_ word: Word) -> Bool {
        word.text.contains { $0.isLetter || $0.isNumber }
            && !words.contains { $0.box.intersection(word.box).area > min($0.box.area, word.box.area) / 2 }
    }

    /// The words on a path, from its start.
    func spans(on path: TextPath) -> [Span] {
        let around: PageBox = path.box(from: 0, to: path.length).union(path.box(from: path.length / 2, to: path.length))
        return words.indices.compactMap { index in
            guard turns[index] % 2 == path.quarterTurns % 2, words[index].box.intersection(around).area > 0 else {
                return nil
            }
            let range: ClosedRange<Double> = path.range(of: words[index].box)
            let (x, y) = words[index].box.middle
            let middle: Double = (range.lowerBound + range.upperBound) / 2
            let isOnPath: Bool =
                (path.point(at: middle) - SIMD2(x, y)).length < Limits.reach * path.thickness
                && (-path.thickness...path.length + path.thickness).contains(middle)
            return isOnPath ? Span(index: index, range: range) : nil
        }.sorted { $0.range.lowerBound < $1.range.lowerBound }
    }

    /// The part of a path that certain words do not cover, with some of them as context; nil if they cover all of it.
    func openPart(of path: TextPath) -> TextPath? {
        let all: [Span] = spans(on: path)
        let covered: [ClosedRange<Double>] = all.filter { Self.isCertain(words[$0.index]) }.map(\.range)
        let (starts, ends) = ([0] + covered.map(\.upperBound), covered.map(\.lowerBound) + [path.length])
        let gaps: [(Double, Double)] = zip(starts, ends).filter { start, end in
            end - start > Limits.space * path.thickness
                || all.contains { (start...max(start, end)).contains(($0.range.lowerBound + $0.range.upperBound) / 2) }
        }
        guard let first = gaps.first?.0, let last = gaps.last?.1 else { return covered.isEmpty ? path : nil }
        // It ends with whole words, because the recogniser would make others of their halves.
        let start: Double = covered.last { $0.lowerBound < first - Limits.context * path.thickness }?.lowerBound ?? 0
        let end: Double? = covered.first { $0.upperBound > last + Limits.context * path.thickness }?.upperBound
        return start <= 0 && end == nil ? path : path.part(from: max(start, 0), to: min(end ?? .infinity, path.length))
    }
}
