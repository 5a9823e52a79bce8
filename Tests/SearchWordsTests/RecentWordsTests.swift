// The words that indexing reports for the vocabulary.

import ClusterModel
import TestHarness
import Testing

@testable import SearchWords

@Suite(.computes) struct RecentWordsTests {
    @Test(arguments: UInt64(1)...10) func `indexing ASCII reports each run of letters and digits once`(
        seed: UInt64
    ) throws {
        var random = SeededGenerator(seed: seed)
        // Without line ends, which may join words.
        let text = String(
            (0..<4_000).map { _ in Character(Unicode.Scalar(UInt8.random(in: 14...127, using: &random))) })
        let expected = Set(text.lowercased().split { !$0.isLetter && !$0.isNumber }.map { Array($0.utf8) })
        let recent = RecentWords()
        let page = try #require(
            OnePage(text, tokenizer: WordTokenizer.name, register: { WordTokenizer.register(on: $0, noting: recent) }))
        let words = recent.takeNewWords()
        #expect(Set(words) == expected && words.count == expected.count)

        #expect(page.found("absentword") == nil)
        #expect(recent.takeNewWords() == [], "the words of a query are not in the index")
    }
}
