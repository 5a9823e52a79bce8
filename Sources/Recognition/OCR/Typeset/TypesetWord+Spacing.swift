// Words whose letters are spaced out, which poppler divides.

import ClusterModel
import PageLayout

extension TypesetWord {
    /// Single letters in a row that make a spaced-out line.
    private static let spacedOutCount: Int = 4
    /// Letters of such a line that kerning may bring close enough for poppler to join them.
    private static let kernedCount: Int = 3
    /// In ems: the usual widths of a capital and of another letter.
    private static let letterWidths: (capital: Double, small: Double) = (0.69, 0.5)
    /// In ems: a narrower gap divides the unspaced words only if it is a drawn space.
    private static let unspacedGap: Double = 0.33
    /// In ems: the widest gap in a word of few pieces, and the widths that fonts give their space.
    private static let kernedGap: Double = 0.24
    private static let spaceWidths: ClosedRange<Double> = 0.1...0.45

    /// Pieces of one line between which no space is drawn.
    private struct Chain {
        let indices: [Int]
        let box: PageBox
        /// In pixels: the widest gap within it, and the distance to the nearest other piece of its line.
        let gap: Double
        let space: Double?
    }

    /// Joins the pieces between which no space is drawn, unless the page also draws none between its words.
    ///
    /// - Parameter unspaced: `PDFDocument.unspacedWords`. Only a page that may have spaced-out words needs them.
    static func joiningUnspaced(_ pieces: [TypesetWord], unspaced: () throws(Failure) -> [TypesetWord])
        throws(Failure) -> [TypesetWord]
    {
        let level: [Int] = pieces.indices.filter { pieces[$0].slant == nil && pieces[$0].quarterTurns == 0 }
        guard mayBeSpacedOut(level.map { pieces[$0] }) else { return pieces }
        let words: [TypesetWord] = try unspaced()
        let chains: [Chain] = chains(of: words, in: pieces, at: level)
        let omitsSpaces: Bool = chains.contains { chain in
            zip(chain.indices, chain.indices.dropFirst()).map { (pieces[$0], pieces[$1]) }.contains {
                min($0.glyphs.count, $1.glyphs.count) > kernedCount && $0.gap(to: $1) ?? 0 > Gap.glued.upperBound
            }
        }
        guard !omitsSpaces else { return pieces }
        let drawsSpaces: Bool = zip(words, words.dropFirst()).contains {
            min($0.glyphs.count, $1.glyphs.count) > 2 && $0.gap(to: $1) != nil
                && (0..<unspacedGap * $0.size).contains($1.box.left - $0.box.right)
        }
        let short: [Chain] = chains.filter { $0.indices.allSatisfy { pieces[$0].glyphs.count <= kernedCount } }
        let certain: [Chain] = short.filter { isSpacedOut($0, of: pieces, drawsSpaces: drawsSpaces) }
        // Digits and pairs of letters also stand in tables, so they must be spaced like a word beside them.
        let accepted: [Chain] = short.filter { chain in
            certain.contains {
                $0.indices == chain.indices
                    || $0.box.intersection(chain.box).height > chain.box.height / 2
                        && abs($0.gap - chain.gap) < $0.gap / 3 && chain.space.map { $0 > 2 * chain.gap } == true
            }
        }
        var joined: [TypesetWord] = pieces
        for chain in accepted {
            for index in chain.indices.dropFirst() { joined[chain.indices[0]].append(pieces[index]) }
        }
        let rest: Set<Int> = Set(accepted.flatMap { $0.indices.dropFirst() })
        return joined.indices.filter { !rest.contains($0) }.map { joined[$0] }
    }

    /// Whether a chain is a word by itself. Spaced-out words are apart by a space and twice the gap between their letters.
    private static func isSpacedOut(_ chain: Chain, of pieces: [TypesetWord], drawsSpaces: Bool) -> Bool {
        let own: [TypesetWord] = chain.indices.map { pieces[$0] }
        let (scalars, em): ([Unicode.Scalar], Double) = (own.flatMap(\.scalars), own.map(\.em).quantile(0.5))
        let isLong: Bool = own.count >= spacedOutCount && own.count(where: \.isLetter) > 1
        let isKerned: Bool =
            scalars.count > own.count && scalars.allSatisfy(\.properties.isUppercase) && chain.gap < kernedGap * em
        guard let space = chain.space else { return isLong && drawsSpaces }
        return (isLong || isKerned) && spaceWidths.contains((space - 2 * chain.gap) / em)
    }

    /// The pieces of each word that has several, unless it is a formula.
    private static func chains(of words: [TypesetWord], in pieces: [TypesetWord], at indices: [Int]) -> [Chain] {
        let bands: [Int: [Int]] = Dictionary(grouping: indices) { pieces[$0].band }
        return words.compactMap { word in
            let line: [Int] = (word.band - 1...word.band + 1).flatMap { bands[$0] ?? [] }
            let own: [Int] = line.filter {
                word.box.left < pieces[$0].box.middle.x && pieces[$0].box.middle.x < word.box.right
            }
            .sorted { pieces[$0].box.left < pieces[$1].box.left }
            let gaps: [Double] = zip(own, own.dropFirst()).map { pieces[$1].box.left - pieces[$0].box.right }
            guard let widest = gaps.max(), gaps.allSatisfy({ $0 > 0 }),
                own.flatMap({ pieces[$0].scalars }) == word.scalars,
                Set(word.glyphs.map(\.font)).count == 1,
                !word.scalars.contains(where: { $0.properties.generalCategory == .mathSymbol })
            else { return nil }
            let spaces: [Double] = line.filter { !own.contains($0) }.map {
                -pieces[$0].box.intersection(word.box).width
            }
            return Chain(
                indices: own, box: word.box, gap: widest,
                space: spaces.filter { $0 < Gap.spacedWords * word.box.height }.min())
        }
    }

    /// Equal or adjacent for the words of one line.
    var band: Int { Int(min(max(levelBox.bottom / 4, -1e9), 1e9)) }

    private var isLetter: Bool { glyphs.count == 1 && glyphs[0].scalar.properties.isCased }

    /// The size of its font by the width of its letters, with which the width of a space varies too.
    private var em: Double {
        glyphs.map {
            $0.box.width / ($0.scalar.properties.isUppercase ? Self.letterWidths.capital : Self.letterWidths.small)
        }
        .quantile(0.5)
    }

    /// Whether capitals stand beside one or two others, or a piece stands among single letters.
    private static func mayBeSpacedOut(_ pieces: [TypesetWord]) -> Bool {
        pieces.indices.dropFirst().contains { index in
            let (last, next): (TypesetWord, TypesetWord) = (pieces[index - 1], pieces[index])
            guard min(last.glyphs.count, next.glyphs.count) < kernedCount, next.em > 0,
                last.gap(to: next).map((0..<Gap.phrase / 2).contains) == true
            else { return false }
            return [last.glyphs[last.glyphs.count - 1], next.glyphs[0]].allSatisfy(\.scalar.properties.isUppercase)
                || pieces[(index - 1)...].prefix(kernedCount).count(where: \.isLetter) > 1
        }
    }

    /// The start of some short pieces, up to the words of prose at their end, or nothing if they begin with one. Those are
    /// about as far from a spaced-out name as its letters are apart.
    private static func withoutWords(_ run: ArraySlice<TypesetWord>) -> ArraySlice<TypesetWord> {
        func isWord(_ piece: TypesetWord) -> Bool {
            piece.glyphs.count > 1 && piece.scalars.contains(where: \.properties.isLowercase)
        }
        guard zip(run, run.dropFirst()).map({ $0.gap(to: $1) ?? 0 }).quantile(0.5) > Gap.glued.upperBound else {
            return run
        }
        return run.first.map(isWord) == true ? [] : run.dropLast(run.reversed().prefix(while: isWord).count)
    }

    /// Joins runs of single letters that have equal gaps, except at wider ones. Letters in the cells of a table have equal
    /// distances instead, so that their gaps vary with their widths.
    static func withSpacedOutJoined(_ words: [TypesetWord]) -> [TypesetWord] {
        var (joined, rest) = ([TypesetWord](), words[...])
        while let first = rest.first {
            let run: ArraySlice<TypesetWord> = withoutWords(
                rest.prefix {
                    $0.phrase == first.phrase && $0.glyphs.count <= kernedCount && !$0.glyphs[0].scalar.isEastAsian
                })
            rest = rest.dropFirst(max(run.count, 1))
            let gaps: [Double] = zip(run, run.dropFirst()).map { $0.gap(to: $1) ?? 0 }
            let usual: Double = gaps.quantile(0.5)
            // Digits and signs also stand alone in tables and formulas, but never so closely.
            let letters: [TypesetWord] = run.filter {
                $0.glyphs.count == 1 && ($0.glyphs[0].scalar.properties.isCased || usual < Gap.glued.upperBound)
            }
            // Initials and grades are no farther from a word beside them than from each other.
            let beside: [Double?] = [joined.last?.gap(to: first), rest.first.flatMap { run.last?.gap(to: $0) }]
            let areWords: Bool =
                usual > Gap.glued.upperBound && !run.flatMap(\.scalars).contains(where: \.properties.isLowercase)
                && beside.contains { abs(($0 ?? .infinity) - usual) < Gap.spacedOut }
            guard !areWords, Set(letters.map(\.scalars)).count >= spacedOutCount, 4 * letters.count >= 3 * run.count,
                usual < (run.allSatisfy { $0.glyphs.count == 1 } ? Gap.phrase / 2 : Gap.space),
                3 * gaps.count(where: { abs($0 - usual) < Gap.spacedOut }) >= 2 * gaps.count
            else {
                joined += run.isEmpty ? [first] : run
                continue
            }
            for (letter, gap) in zip(run, [.infinity] + gaps) {
                if gap > usual + Gap.glued.upperBound {
                    joined.append(letter)
                } else {
                    joined[joined.count - 1].append(letter)
                }
            }
        }
        return joined
    }
}
