// Lines in which words are covered. The gap that those leave is no gutter, however wide it is.

import PageLayout

extension TypesetWord {
    /// The words with one phrase for those before, on and after each covered stretch of a line.
    ///
    /// - Parameter hidden: in the order of their lines.
    static func joiningPhrases(of given: [TypesetWord], across hidden: [TypesetWord]) -> [TypesetWord] {
        guard !hidden.isEmpty else { return given }
        var (words, parents): ([TypesetWord], [Int: Int]) = (given, [:])
        func root(_ phrase: Int) -> Int { sequence(first: phrase) { parents[$0] }.reduce(phrase) { $1 } }
        let bands: [Int: [Int]] = Dictionary(grouping: given.indices) { given[$0].band }
        for stretch in hidden.runs(while: { $0[$0.count - 1].isOneSpace(before: $1) }) {
            let near: [Int] = (stretch[0].band - 2...stretch[0].band + 2).flatMap { bands[$0] ?? [] }
            let line: [Int] = lineAround(stretch, among: near.map { given[$0] }).map { near[$0] }
            for (last, next) in zip(line, line.dropFirst()) {
                words[next].followsCover = true
                let roots: [Int] = [last, next].map { root(given[$0].phrase) }.sorted()
                if roots[0] != roots[1] { parents[roots[1]] = roots[0] }
            }
        }
        guard !parents.isEmpty else { return words }
        let joined: Set<Int> = Set(parents.values)
        for index in words.indices { words[index].phrase = root(words[index].phrase) }
        return Dictionary(grouping: words, by: \.phrase).sorted { $0.key < $1.key }.flatMap { phrase, own in
            joined.contains(phrase) ? own.sorted { $0.levelBox.left < $1.levelBox.left } : own
        }
    }

    /// The indices of the words that adjoin a covered stretch, and of those between them that were typed in its place.
    /// Empty if other text lies on it, as the next cell lies on the overflow of a cell.
    private static func lineAround(_ stretch: [TypesetWord], among words: [TypesetWord]) -> [Int] {
        let (first, last): (TypesetWord, TypesetWord) = (stretch[0], stretch[stretch.count - 1])
        let before: [Int] = words.indices.filter { words[$0].isOneSpace(before: first) }
        let after: [Int] = words.indices.filter { last.isOneSpace(before: words[$0]) }
        let typed: [Int] = words.indices.filter {
            first.gap(to: words[$0]) != nil && words[$0].levelBox.right > first.levelBox.left
                && words[$0].levelBox.left < last.levelBox.right
        }.sorted { words[$0].levelBox.left < words[$1].levelBox.left }
        let takesOver: Bool = typed.prefix(1).allSatisfy {
            abs(words[$0].levelBox.left - first.levelBox.left) < Gap.space * first.size
        }
        return takesOver && before.count + after.count > 0 ? before.prefix(1) + typed + after.prefix(1) : []
    }

    private func isOneSpace(before next: TypesetWord) -> Bool {
        gap(to: next).map((0...Gap.widestSpace).contains) == true && !isVertical && !next.isVertical
            && abs(levelBox.bottom - next.levelBox.bottom) < Gap.spacedOut * size
    }
}
