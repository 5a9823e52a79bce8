// Words whose letters are spaced out, which poppler divides.

import PageLayout

extension TypesetWord {
    /// Single letters in a row that make a spaced-out line.
    private static let spacedOutCount: Int = 4
    /// Letters of such a line that kerning may bring close enough for poppler to join them.
    private static let kernedCount: Int = 3
    /// A space is so many times as wide as a gap between kerned letters.
    private static let kernedFactor: Double = 3

    /// Joins the letters of spaced-out words. Those of a heading may be so far apart that each word is a phrase.
    static func withSpacedOutJoined(_ words: [TypesetWord]) -> [TypesetWord] {
        func isShort(_ word: TypesetWord) -> Bool {
            word.glyphs.count <= kernedCount && !word.glyphs[0].scalar.isEastAsian
        }
        func continues(_ run: [TypesetWord], _ next: TypesetWord) -> Bool {
            isShort(run[0]) && isShort(next)
                && run[run.count - 1].gap(to: next).map((Gap.glued.lowerBound...Gap.spacedWords).contains) == true
        }
        var lines: [[TypesetWord]] = []
        var spaced: [(index: Int, pieces: [TypesetWord])] = []
        for line in words.runs(while: continues) {
            // poppler may put the end of such a heading into a later column.
            if let start = spaced.last(where: { continues($0.pieces, line[0]) }),
                let whole = spacedOutWords(start.pieces + line, areKerned: true)
            {
                lines[start.index] = whole
                spaced.append((start.index, start.pieces + line))
            } else if let whole = spacedOutWords(line, areKerned: true) {
                spaced.append((lines.count, line))
                lines.append(whole)
            } else {
                lines.append(
                    line.runs { $0[0].phrase == $1.phrase }.flatMap { spacedOutWords($0, areKerned: false) ?? $0 })
            }
        }
        return withKernedJoined(Array(lines.joined()))
    }

    /// Where poppler has joined most of a spaced-out line, it still divides a pair that kerning moves apart.
    private static func withKernedJoined(_ words: [TypesetWord]) -> [TypesetWord] {
        let gaps: [Double?] = zip(words, words.dropFirst()).map { $0.phrase == $1.phrase ? $0.gap(to: $1) : nil }
        return words.indices.reduce(into: []) { joined, index in
            guard index > 0, let gap = gaps[index - 1], (0..<Gap.glued.upperBound).contains(gap),
                let last = words[index - 1].glyphs.last, case let next = words[index].glyphs[0], last.font == next.font,
                last.scalar.properties.isUppercase, next.scalar.properties.isUppercase,
                words[(index - 1)...index].contains(where: { $0.glyphs.count < kernedCount }),
                let space = [index - 2, index].filter(gaps.indices.contains).compactMap({ gaps[$0] }).min(),
                space > max(Gap.space, kernedFactor * gap)
            else { return joined.append(words[index]) }
            joined[joined.count - 1].append(words[index])
        }
    }

    /// Joins letters that have equal gaps, except at wider ones. Letters in the cells of a table have equal distances
    /// instead, so that their gaps vary with their widths.
    ///
    /// - Parameter areKerned: whether many pieces may have several letters. Their gaps must then be too narrow for spaces,
    ///   by themselves or beside the wider ones.
    private static func spacedOutWords(_ run: [TypesetWord], areKerned: Bool) -> [TypesetWord]? {
        guard run.count >= spacedOutCount else { return nil }
        let gaps: [Double] = zip(run, run.dropFirst()).map { $0.gap(to: $1) ?? 0 }
        let usual: Double = gaps.quantile(0.5)
        // Digits and signs also stand alone in tables and formulas, but never so closely.
        let letters: [TypesetWord] = run.filter {
            $0.glyphs.count == 1 && ($0.glyphs[0].scalar.properties.isCased || usual < Gap.glued.upperBound)
        }
        let isSpacedOut: Bool =
            areKerned
            ? 3 * letters.count >= run.count
                && 4 * run.count(where: \.glyphs[0].scalar.properties.isCased) >= 3 * run.count
                && usual < (gaps.contains { $0 > 2 * usual } ? Gap.phrase / 2 : Gap.glued.upperBound)
            : 4 * letters.count >= 3 * run.count
                && usual < (run.allSatisfy { $0.glyphs.count == 1 } ? Gap.phrase / 2 : Gap.space)
        guard isSpacedOut, Set(letters.map(\.scalars)).count >= spacedOutCount,
            3 * gaps.count(where: { abs($0 - usual) < Gap.spacedOut }) >= 2 * gaps.count
        else { return nil }
        var joined: [TypesetWord] = []
        for (var letter, gap) in zip(run, [.infinity] + gaps) {
            if gap > usual + Gap.glued.upperBound {
                if gap < Gap.phrase + 2 * usual { letter.phrase = joined[joined.count - 1].phrase }
                joined.append(letter)
            } else {
                joined[joined.count - 1].append(letter)
            }
        }
        return joined
    }
}
