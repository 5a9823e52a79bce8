// Words whose letters are spaced out, which poppler divides.

import PageLayout

extension TypesetWord {
    /// Single letters in a row that make a spaced-out line.
    private static let spacedOutCount: Int = 4
    /// Letters of such a line that kerning may bring close enough for poppler to join them.
    private static let kernedCount: Int = 3
    /// In ems: a capital's usual width, a gap that is too narrow for a space, and the widths that a font gives its space.
    private static let capitalWidth: Double = 0.69
    private static let narrowGap: Double = 0.2
    private static let spaceWidths: ClosedRange<Double> = 0.1...0.45

    /// Joins the letters of spaced-out words. Those of a heading may be so far apart that each word is a phrase.
    static func withSpacedOutJoined(_ words: [TypesetWord]) -> [TypesetWord] {
        func isShort(_ word: TypesetWord) -> Bool {
            word.glyphs.count <= kernedCount && !word.glyphs[0].scalar.isEastAsian
        }
        func continues(_ run: [TypesetWord], _ next: TypesetWord) -> Bool {
            isShort(run[0]) && isShort(next) && run[run.count - 1].sharesLine(with: next)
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
        return lines.joined().runs { run, next in
            [run[0], next].allSatisfy {
                $0.scalars.allSatisfy { !$0.properties.isAlphabetic || $0.properties.isUppercase }
            }
                && run[0].glyphs[0].font == next.glyphs[0].font && run[run.count - 1].sharesLine(with: next)
        }.flatMap { kernedCapitals($0) ?? $0 }
    }

    private func sharesLine(with next: TypesetWord) -> Bool {
        gap(to: next).map((Gap.glued.lowerBound...Gap.spacedWords).contains) == true
    }

    /// Joins the capitals that poppler divides where their kerning differs, although it has joined others of their line.
    /// Spaced-out words are apart by a space and twice the gap between their letters.
    private static func kernedCapitals(_ run: [TypesetWord]) -> [TypesetWord]? {
        // Some fonts state a height that is far from their size.
        let em: Double =
            run.flatMap(\.glyphs).filter(\.scalar.properties.isCased)
            .map { $0.box.levelled(quarterTurns: run[0].quarterTurns).width }.quantile(0.5) / capitalWidth
        let gaps: [Double] = zip(run, run.dropFirst()).map { ($1.levelBox.left - $0.levelBox.right) / em }
        guard em > 0, let least = gaps.min(), least >= 0 else { return nil }
        let narrow: [Int] = gaps.indices.filter { gaps[$0] <= least + Gap.glued.upperBound }
        let usual: Double = narrow.map { gaps[$0] }.quantile(0.5)
        let pairs: [ArraySlice<TypesetWord>] = narrow.map { run[$0...($0 + 1)] }
        let singleCount: Int = run.count { $0.glyphs.count == 1 && $0.glyphs[0].scalar.properties.isCased }
        let wide: Double? = gaps.filter { $0 > least + Gap.glued.upperBound }.min()
        guard pairs.allSatisfy({ $0.contains { $0.glyphs.count < kernedCount } }),
            pairs.contains(where: { $0.allSatisfy(\.glyphs[0].scalar.properties.isCased) }),
            wide.map({ spaceWidths.contains($0 - 2 * usual) }) ?? (usual < narrowGap && singleCount > 0),
            usual < narrowGap || usual < Gap.phrase / 2 && singleCount > 1 && narrow.count >= kernedCount
        else { return nil }
        return joined(run, gaps: gaps, upTo: least + Gap.glued.upperBound)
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
        return joined(run, gaps: gaps, upTo: usual + Gap.glued.upperBound)
    }

    private static func joined(_ run: [TypesetWord], gaps: [Double], upTo widest: Double) -> [TypesetWord] {
        var words: [TypesetWord] = []
        for (var piece, gap) in zip(run, [.infinity] + gaps) {
            if gap > widest {
                if gap < Gap.phrase + widest { piece.phrase = words[words.count - 1].phrase }
                words.append(piece)
            } else {
                words[words.count - 1].append(piece)
            }
        }
        return words
    }
}
