import ClusterModel
import LedgerWorkload
import SearchWords
import TestHarness
import Testing

@testable import Ledger
@testable import SQLite

@Suite("Searching with ~", .computes)
struct NearMatchTests {
    private let fixture = SearchTests()

    /// An index of these texts, which are called "/1", "/2" and so on.
    private func index(of texts: [String]) throws -> (SQLiteLedger, SearchIndex) {
        let ledger = try SQLiteLedger(directory: fixture.directory.path)
        for (number, text) in texts.enumerated() { try fixture.store(ledger, 0, number + 1, text) }
        let index = try fixture.open(ledger)
        try fixture.catchUp(index)
        return (ledger, index)
    }

    @Test("finds misread words with ~, also in phrases and with the other operators")
    func near() throws {
        let (_, index) = try index(of: [
            "Tsaac Adame Guy", "Isaac Lincoin, baker", "Wi11iarn Hcndcrson", "Miiller and O'Bricn",
            "Wash-\ninqton Mueler",
            "Guy Adams, Tsaak",
        ])
        for (query, expected) in [
            ("Isaac", [2]), ("Isaac~", [1, 2]), ("Isaac~2", [1, 2, 6]), ("William~0", [3]), ("Henderson~", [3]),
            ("Henderson~1", []), ("Lancolm~", []), ("Müller~", [4, 5]), ("O'Brien~", [4]), ("Washington~", [5]),
            ("\"Adams Guy\"~", [1]), ("\"Adams~ Guy\"", [1]), ("Adams~ Guy", [1, 6]), ("Isaac~ bak*", [2]),
            ("Isa*~ OR Guy", [1, 2, 6]),
            ("Isaac~ NOT baker", [1]), ("Guy NOT Isaac~", [6]), ("NEAR(Isaac~ baker, 1)", [2]),
            ("(Isaac~ OR William~) NOT Lincoln~", [1, 3]), ("\"Isaac\u{1F}guy\u{1F}\"", []),
        ] {
            #expect(try fixture.numbers(index, query) == expected.map { "/\($0)" }, "\(query)")
        }
        let hit: PageHit = try #require(try index.search("\"Adams Guy\"~", batch: nil, limit: 1).hits.first)
        #expect(hit.snippet == "Tsaac \u{2}Adame Guy\u{3}" && hit.nearWords == ["Adame Guy"])
        #expect(try index.search("Washington~", batch: nil, limit: 1).hits.first?.nearWords == ["washinqton"])
    }

    @Test("puts exact pages before confusions and those before edits, whatever their rank and the limit")
    func nearOrder() throws {
        let (_, index) = try index(of: [
            "Harnmersrnith\u{0C}Hammersmith among many other words that lower its rank", "Hammersmitb Hammersmitb",
            "Hammcrsmitb Hammcrsmitb Hammcrsmitb",
        ])
        let all: [String] = ["/1 2 0", "/1 1 1", "/2 1 2", "/3 1 3"]
        for limit in 1...5 {
            let found: SearchResults = try index.search("Hammersmith~", batch: nil, limit: limit)
            let hits: [String] = found.hits.map { "\($0.origin.source.text) \($0.page) \($0.distance)" }
            #expect(hits == Array(all.prefix(limit)) && found.gaps == [])
        }
    }

    @Test("says so if a word has more near words than it searches for")
    func nearLimit() throws {
        let letters: [Character] = Array("abcegjkpqtxyz")
        let variants: [String] = (0..<3).flatMap { position in
            letters.flatMap { one in
                letters.map { "\("mmmm".prefix(position))\(one)\($0)\("mmmmmm".dropFirst(position))" }
            }
        }
        let (_, index) = try index(of: [variants.joined(separator: " "), "mmmmmmmm"])
        #expect(try index.search("mmmmmmmm~", batch: nil, limit: 10).gaps == [])
        let query: String = "mmmmmmmm~" + String(repeating: " OR other~", count: 7)
        let found: SearchResults = try index.search(query, batch: nil, limit: 10)
        #expect(found.hits.count == 2 && found.gaps.count == 1 && found.gaps[0].contains("more than 256 similar words"))
        // The exact hit fills this one.
        #expect(try index.search(query, batch: nil, limit: 1).gaps == [])
    }

    @Test("has the words of a step that failed once, after it was repeated")
    func vocabularyAfterFailure() throws {
        let (ledger, index) = try index(of: ["first"])
        try fixture.store(ledger, 0, 2, "Tsaac")
        let other = try SQLConnection(path: fixture.directory.path + "/search.sqlite")
        try other.execute("CREATE TRIGGER refuse BEFORE UPDATE ON source BEGIN SELECT RAISE(ABORT, 'full'); END")
        #expect(throws: LedgerError.self) { try index.update(limit: 1) }
        try other.execute("DROP TRIGGER refuse")
        try fixture.catchUp(index)
        #expect(try fixture.numbers(index, "Isaac~") == ["/2"])
    }
}
