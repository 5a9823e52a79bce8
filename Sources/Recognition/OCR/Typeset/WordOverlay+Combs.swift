// Keeps the characters of a comb field, which has a box for each, in one row. poppler and layout analysis both take the
// characters of several fields for columns.

import PageLayout

extension WordOverlay {
    private enum CombRules {
        static let leastCharacters: Int = 4
        /// Wide letters may touch, and so form a word.
        static let longestWord: Int = 2
        /// In heights of a word: the gap that an empty box leaves, the widest usual one, and the difference between baselines.
        static let gap: Double = 3.6
        static let usualGap: Double = 1.5
        static let offset: Double = 0.1
    }

    /// Makes each row of spaced characters one phrase, in the position of its first word, and returns their indices.
    mutating func joinCombs() -> [[Int]] {
        let short: [Int] = words.indices.runs { words[$0[0]].phrase == words[$1].phrase }.filter { phrase in
            phrase.map { words[$0] }.allSatisfy {
                $0.placed.isTypeset && $0.quarterTurns == 0 && !$0.isSteep && !$0.placed.isRightToLeft
                    && $0.placed.text.count <= CombRules.longestWord
                    && !$0.placed.text.unicodeScalars.contains(where: \.isEastAsian)
            }
        }.flatMap(\.self)
        let combs: [[Int]] = short.sorted { words[$0].box.bottom < words[$1].box.bottom }
            .runs { words[$1].box.bottom - words[$0[0]].box.bottom < CombRules.offset * words[$1].box.height }
            .flatMap { row in
                row.sorted { words[$0].box.left < words[$1].box.left }.runs { comb, next in
                    gap(from: comb[comb.count - 1], to: next) <= CombRules.gap * words[next].box.height
                }
            }.filter { comb in
                let singleCount: Int = comb.count { words[$0].placed.text.count == 1 }
                let gaps: [Double] = zip(comb, comb.dropFirst()).map(gap)
                return singleCount >= CombRules.leastCharacters && 2 * singleCount > comb.count
                    && gaps.quantile(0.5) <= CombRules.usualGap * words[comb[0]].box.height
            }
        guard !combs.isEmpty else { return [] }
        let members: Set<Int> = Set(combs.joined())
        let byFirst: [Int: [Int]] = Dictionary(uniqueKeysWithValues: combs.map { ($0[0], $0) })
        var (ordered, joined): ([Word], [[Int]]) = ([], [])
        for index in words.indices {
            if !members.contains(index) { ordered.append(words[index]) }
            guard let comb = byFirst[index] else { continue }
            joined.append(Array(ordered.count..<ordered.count + comb.count))
            for member in comb {
                ordered.append(words[member])
                ordered[ordered.count - 1].phrase = words[index].phrase
            }
        }
        words = ordered
        return joined
    }
}
