import ClusterModel
import TestHarness
import Testing

@testable import SearchWords

@Suite(.computes) struct NearQueryTests {
    @Test(arguments: [
        ("Isaac~", "Isaac 1"), ("Anderson~ Lincoln~", "Anderson 2, Lincoln 1"),
        ("Anderson~1 Ross~2", "Anderson 1, Ross 2"),
        ("\"Adams Guy\"~", "Adams 1, Guy 1"), ("\"Adams~ Guy\"", "Adams 1"), ("\"Adams 1900\"~2", "Adams 2, 1900 1"),
        ("O'Brien~", "Brien 1"), ("St.~ Paul", "St 1"), ("NEAR(a~ b~0, 5)", "a 1, b 0"), ("Жуковский~", "Жуковский 2"),
        ("a~ NOT (b~ OR c) OR d~", "a 1, not b 1, d 1"), ("10~20 a~b ~c", ""), ("a~\"b\"c~", "a 1, c 1"),
        ("Smith-Jones~ OR Guy", "Smith 1, Jones 1"), ("“Adams Isaac”~", "Adams 1, Isaac 1"), ("Isaac～", "Isaac 1"),
    ])
    func `a tilde belongs to the word or phrase before it`(query: String, expected: String) {
        let near = NearQuery(query)
        #expect(
            near.words.map { "\($0.isExcluded ? "not " : "")\($0.text) \($0.editLimit)" }.joined(separator: ", ")
                == expected)
        #expect(near.gaps == [] && near.hasMarks == !expected.isEmpty)
    }

    @Test(arguments: [
        "Isa*~", "Isa~*", "Isa~1*", "灯塔~", "\"a b\"~5", "a~99999999999999999999",
        String(repeating: "a", count: 65) + "~",
        String(repeating: "word~ ", count: 17),
    ])
    func `a tilde that is not applied as written is reported`(query: String) {
        #expect(NearQuery(query).hasMarks && !NearQuery(query).gaps.isEmpty)
    }

    @Test(arguments: ["Isaac ~", "(Isaac OR Guy)~", "NEAR(Isaac Adams)~ baker"])
    func `a tilde that follows no word is reported`(query: String) { #expect(!NearQuery(query).warnings.isEmpty) }

    @Test func `a name with a hyphen or an apostrophe is a phrase, and leaves the operators alone`() {
        #expect(NearQuery("O'Brien~ OR Smith-Jon* NOT x").exact == #""O'Brien" OR ("Smith-Jon"* NOT "x")"#)
    }

    @Test(
        arguments: [
            ("Isaac", "Isaac~"), ("\"Adams Guy\" AND 1900", "\"Adams~ Guy~\" AND 1900"),
            ("J Ross NOT Rose", "J Ross~ NOT Rose"),
            ("NEAR(one two, 100) bend* \"pre\"*", "NEAR(one~ two~, 100) bend* \"pre\"*"), ("Isaac~", nil),
            ("\"Adams Guy\"~", nil),
            ("灯塔", nil),
        ] as [(String, String?)])
    func `a query is loosened at its plain words only`(query: String, expected: String?) {
        #expect(NearQuery.loosened(query) == expected)
    }

    @Test func `reading any query a second time loses no near word`() {
        var random = SeededGenerator(seed: 1)
        let pieces: [String] = [
            "abc", "7", "~", "~", "\"", " ", "*", "(", ")", " NOT ", "灯", "-\n", "ü", "\u{1F}", ".", "—",
        ]
        for _ in 0..<2_000 {
            let query: String = (0..<8).map { _ in pieces.randomElement(using: &random) ?? "" }.joined()
            let (near, again) = (NearQuery(query), NearQuery(NearQuery(query).text))
            // In "a~~7", the 7 may be a word or a number of edits.
            let isKept: Bool = Set(again.words.map(\.text)).isSuperset(of: near.words.map(\.text))
            #expect(isKept || query.contains("~~"), "\(query)")
            #expect(!near.exact.utf8.contains(WordTokenizer.synonymMark), "\(query)")
            _ = (NearQuery.loosened(query), NearQuery.withStatedLimits(query), NearQuery(query, nameVariants: [query]))
        }
    }
}
