// Decodes the lines of a page, and merges their words with Tesseract's.
//
// A page that is mostly print keeps Tesseract's layout. Any other is laid out from the detector's lines.

import Glibc
import PageModel

/// Both readings of a page as one.
package struct MergedPage {
    package var page: Page
    /// Whether it is laid out from the detector's lines.
    package let isWritten: Bool
    /// The lines that a page of print still lacks.
    package let additions: [Line]
    /// The lines that were found and could not be read.
    package let illegibleCount: Int
}

/// What the networks have seen on a page.
package struct WrittenPage {
    private enum Limits {
        /// From this share of the characters in Tesseract's words, a page is print.
        static let printShare: Double = 0.6
        /// Tesseract's confidence to these powers is the chance that a word is right: one in the lexicon, and another.
        static let knownPower: Float = 2
        static let unknownPower: Float = 5
        /// From this confidence its punctuation and spaces stay if both have read the same letters.
        static let agreement: Float = 60
        /// In thicknesses: by how much two readings of one word overlap at least.
        static let overlap: Double = 0.5
        /// The confidence from which a word of Tesseract stays beside all lines: on print, and on other pages.
        static let strayOnPrint: Float = 40
        /// The letters from which it stays on print in any case, if its line has a certain word.
        static let wordLength: Int = 3
        static let stray: Float = 80
    }

    /// Those that Tesseract has read with certainty have no frames.
    let lines: [WrittenLine]
    let printed: Page

    /// Without a language model, which is enough to tell the language.
    package var greedyText: String { lines.filter { !$0.isNoise }.map(\.frames.greedyText).joined(separator: "\n") }

    /// The page with the better reading of each word.
    ///
    /// - Parameter rules: the vertical rules of the page, from top to bottom.
    package func merged(_ model: LanguageModel, rules: [(PagePoint, PagePoint)]) -> MergedPage {
        let illegibleCount: Int = lines.count(where: \.isIllegible)
        let given = PrintedWords(printed)
        var (free, replacements): (Set<Int>, [Int: [Word]]) = (Set(given.words.indices), [:])
        var (read, added): ([PathWords], [PathWords]) = ([], [])
        for line in lines {
            let spans: [PrintedWords.Span] = given.spans(on: line.path).filter { free.contains($0.index) }
            guard !line.frames.isEmpty || !spans.isEmpty, line.frames.isEmpty || !line.isNoise else { continue }
            free.subtract(spans.map(\.index))
            var (words, host): ([Word], Int?) = ([], spans.first?.index)
            for (old, new) in Self.rivals(spans, line.frames.isEmpty ? [] : line.words(model), on: line.path) {
                let chosen: [Word] = Self.better(old.map { given.words[$0] }, new, model)
                words += chosen
                guard !old.isEmpty || chosen.allSatisfy(given.lacks) else { continue }
                host = old.first ?? host
                for index in old where replacements[index] == nil { replacements[index] = [] }
                if let host { replacements[host, default: []] += chosen }
            }
            guard !words.isEmpty else { continue }
            read.append(PathWords(path: line.path, words: words))
            if case let lacking = words.filter(given.lacks), spans.isEmpty, !lacking.isEmpty {
                added.append(PathWords(path: line.path, words: lacking))
            }
        }
        let kept: [Word] = read.flatMap(\.words) + free.map { given.words[$0] }.filter(PrintedWords.isCertain)
        func size(_ words: [Word]) -> Double { Double(words.reduce(0) { $0 + $1.text.utf8.count }) }
        var page: Page = printed
        var index: Int = -1
        if size(kept.filter { $0.source != .handwriting }) >= Limits.printShare * size(kept) {
            page.changeLines { line in
                let isText: Bool = line.words.contains(where: PrintedWords.isCertain)
                line.words = line.words.flatMap { word in
                    index += 1
                    let isLong: Bool = word.text.count(where: \.isLetter) >= Limits.wordLength
                    return replacements[index]
                        ?? (word.confidence >= Limits.strayOnPrint || isText && isLong ? [word] : [])
                }
            }
            page.tidy()
            return MergedPage(
                page: page, isWritten: false, additions: added.map { Line([$0]) }, illegibleCount: illegibleCount)
        }
        for line in printed.lines {
            let strays: [Word] = line.words.filter { word in
                index += 1
                return free.contains(index) && word.confidence >= Limits.stray && word.text.count > 1
            }
            if line.isLevel, let path = TextPath(around: strays) { read.append(PathWords(path: path, words: strays)) }
        }
        page.regions = RowOrder.columns(of: read).flatMap { RuledRows.regions(of: $0, rules: rules) }
        page.tidy()
        return MergedPage(page: page, isWritten: true, additions: [], illegibleCount: illegibleCount)
    }

    /// The words of both readings of a line, in groups that overlap.
    private static func rivals(_ spans: [PrintedWords.Span], _ words: [Word], on path: TextPath) -> [([Int], [Word])] {
        let all: [(range: ClosedRange<Double>, old: Int?, new: Word?)] =
            spans.map { ($0.range, $0.index, nil) } + words.map { (path.range(of: $0.box), nil, $0) }
        return all.sorted { $0.range.lowerBound < $1.range.lowerBound }.groups { group, next in
            group.contains {
                let shared: Double = min($0.range.upperBound, next.range.upperBound) - next.range.lowerBound
                let shorter: Double = [$0.range, next.range].map { $0.upperBound - $0.lowerBound }.min() ?? 0
                return ($0.old == nil) != (next.old == nil)
                    && shared > min(Limits.overlap * path.thickness, shorter / 2)
            }
        }.map { ($0.compactMap(\.old), $0.compactMap(\.new)) }
    }

    private static func better(_ old: [Word], _ new: [Word], _ model: LanguageModel) -> [Word] {
        guard !old.isEmpty else { return new }
        func mean(_ words: [Word], _ value: (Word) -> Float) -> Float {
            words.reduce(0) { $0 + value($1) * Float($1.text.count) } / Float(words.reduce(0) { $0 + $1.text.count })
        }
        guard !new.isEmpty else { return old }
        guard !old.allSatisfy(PrintedWords.isCertain) else { return old }
        func letters(_ words: [Word]) -> String { words.map(\.text).joined().filter { $0.isLetter || $0.isNumber } }
        guard letters(old) != letters(new) || mean(old, \.confidence) < Limits.agreement else {
            return old.map { given in
                var word: Word = given
                word.confidence = max(given.confidence, (given.confidence + mean(new, \.confidence)) / 2)
                return word
            }
        }
        func chance(_ word: Word) -> Float {
            100 * powf(word.confidence / 100, model.knows(word.text) ? Limits.knownPower : Limits.unknownPower)
        }
        return mean(old, chance) > mean(new, \.confidence) ? old : new
    }
}

extension Line {
    /// The lines of one row as one.
    init(_ parts: [PathWords]) {
        let (first, last) = (parts[0].path, parts[parts.count - 1].path)
        let (words, thickness) = (parts.flatMap(\.words), parts.map(\.path.thickness).median)
        let start: SIMD2<Double> =
            first.point(at: first.range(of: words[0].box).lowerBound) + first.down * thickness / 2
        let end: SIMD2<Double> =
            last.point(at: last.range(of: words[words.count - 1].box).upperBound) + last.down * thickness / 2
        self.init(
            words: words, box: PageBox(around: words.map(\.box)), start: PagePoint(x: start.x, y: start.y),
            end: PagePoint(x: end.x, y: end.y), height: TextPath.wordHeight * thickness)
        (ascent, descent, quarterTurns) = ((height - thickness) / 2, (height - thickness) / 2, first.quarterTurns)
        for index in self.words.indices { self.words[index].spacesBefore = 1 }
    }
}

extension TextPath {
    /// Through some level words; nil without any.
    fileprivate init?(around words: [Word]) {
        let box = PageBox(around: words.map(\.box))
        guard box.area > 0 else { return nil }
        self.init(
            points: [SIMD2(box.left, box.middle.y), SIMD2(box.right, box.middle.y)],
            thickness: box.height / Self.wordHeight)
    }
}
