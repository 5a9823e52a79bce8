// The measures of `plan --truth` and `make bench`.

import ClusterModel
import Results
import TestHarness
import Testing

@Suite(.computes) struct TextScoreTests {
    /// By the whole matrix.
    private static func plainDistance(_ first: [Int], _ second: [Int]) -> Int {
        var above = Array(0...second.count)
        for (row, left) in first.enumerated() {
            var below: [Int] = [row + 1]
            for (column, right) in second.enumerated() {
                below.append(min(above[column + 1] + 1, below[column] + 1, above[column] + (left == right ? 0 : 1)))
            }
            above = below
        }
        return above[second.count]
    }

    @Test func `historical letter forms are no errors`() {
        #expect(TextScore(truth: "Schütze Christ-", text: "Schuͤtze Chꝛiſt⸗").characterErrorRate == 0)
        #expect(TextScore(truth: "iſt", text: "ift").characterErrorRate > 0)
    }

    @Test func `the edit distance is that of the whole matrix, also across blocks`() {
        var generator = SeededGenerator(seed: 7)
        func sequence() -> [Int] {
            let count: Int = [0, 1, 5, 63, 64, 65, 128, 200].randomElement(using: &generator) ?? 0
            return (0..<count).map { _ in Int.random(in: 0..<3, using: &generator) }
        }
        for _ in 0..<300 {
            let (first, second) = (sequence(), sequence())
            #expect(EditDistance.between(first, second) == Self.plainDistance(first, second))
        }
    }

    @Test func `white space and the composition of letters are no errors`() {
        let score = TextScore(truth: "Über  uns\r\n", text: "U\u{308}ber\tuns")
        #expect(score.characterErrorRate == 0 && score.wordErrorRate == 0 && score.words.share == 1)
    }

    @Test func `error rates count order and case, and the words found do not`() {
        let score = TextScore(truth: "one two", text: "Two one")
        #expect(score.wordErrorRate == 1 && score.unorderedErrorRate == 0 && score.words.share == 1)
        #expect(TextScore(truth: "abcd efghi", text: "abxd efghi").characterErrorRate == 0.1)
        #expect(TextScore(truth: "no no no yes", text: "no yes yes").words.share == 0.5)
    }

    @Test func `an empty page is right when nothing is read, and at most all wrong`() {
        let empty = TextScore(truth: "", text: "\n")
        #expect(empty.characterErrorRate == 0 && empty.unorderedErrorRate == 0 && empty.words.share == nil)
        #expect(TextScore(truth: "", text: "much dirt").characterErrorRate == 1)
    }

    @Test func `surnames and numbers are counted apart`() {
        let truth = "Yesterday Mr. Miller met J. Baker at the Mill, an old mill. Nobody came.\nAbbott, 1863\t12."
        let score = TextScore(truth: truth, text: "Yesterday Nobody Mill MILLER Bakor Abbott 1868 12")
        #expect(score.surnames.wanted == 3 && score.surnames.found == 2, "Miller, Baker and Abbott")
        #expect(score.numbers.wanted == 2 && score.numbers.found == 1)
    }

    @Test func `pages weigh alike in error rates, and by their words in what was found`() throws {
        let total = try #require(
            TextScore(of: [TextScore(truth: "a b c", text: "a b c"), TextScore(truth: "d", text: "")]))
        #expect(total.characterErrorRate == 0.5 && total.words.share == 0.75)
        #expect(TextScore(of: []) == nil)
    }
}
