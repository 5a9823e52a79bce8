// Typed queries against a real index.

import ClusterModel
import Ledger
import SearchWords
import TestHarness
import Testing

@Suite(.computes) struct QuerySyntaxTests {
    /// A query, and a naive test of a page that is given as the set of its `subjects`.
    private typealias Query = (text: String, matches: (Set<Int>) -> Bool)

    /// What a page may say, and ways to search for it.
    private static let subjects: [[String]] = [
        ["Acme Inc.", "Inc.", "“Acme Inc”", "„Acme Inc.“", "Acm*", "acme+inc", "Inc.~"],
        ["AT&T", "AT&T", "\"at t\"", "at/t:", "NEAR(AT&T at, 2)"],
        ["J.Wagner", "J.Wagner", "J.Wag*", "J.Wagmer~", "«j wagner»", "Wagner,"],
        ["1,000", "1,000", "$1,000", "[1-000]", "000\""],
    ]

    private let fixture: SearchTests = SearchTests()

    private func query(depth: Int, _ random: inout SeededGenerator) -> Query {
        guard depth > 0 else {
            let subject = Int.random(in: Self.subjects.indices, using: &random)
            return (Self.subjects[subject].dropFirst().randomElement(using: &random) ?? "", { $0.contains(subject) })
        }
        let parts: [Query] = (0..<3).map { _ in
            let inner = Int.random(in: 0..<depth, using: &random)
            let part: Query = query(depth: inner, &random)
            return (inner > 0 ? "(\(part.text))" : part.text, part.matches)
        }
        let (a, b, c): (String, String, String) = (parts[0].text, parts[1].text, parts[2].text)
        let forms: [(text: String, holds: (Bool, Bool, Bool) -> Bool)] = [
            ("\(a) OR \(b) \(c)", { $0 || $1 && $2 }), ("\(a) AND \(b) OR \(c)", { $0 && $1 || $2 }),
            ("\(a) OR \(b) NOT \(c)", { $0 || $1 && !$2 }), ("\(a) NOT \(b) \(c)", { $0 && !($1 && $2) }),
            ("-\(a) \(b) & \(c)", { !$0 && $1 && $2 }), ("\(a) AND NOT \(b) -\(c)", { $0 && !$1 && !$2 }),
            ("\(a) -\(b) OR \(c)", { $0 && !$1 || $2 }), ("NOT \(a) AND \(b) - \(c)", { !$0 && $1 && $2 }),
        ]
        let form = forms[Int.random(in: forms.indices, using: &random)]
        return (form.text, { form.holds(parts[0].matches($0), parts[1].matches($0), parts[2].matches($0)) })
    }

    @Test func `generated queries find what a naive evaluator finds`() throws {
        let ledger = try SQLiteLedger(directory: fixture.directory.path)
        let pages: [Set<Int>] = (0..<16).map { bits in Set(Self.subjects.indices.filter { bits >> $0 & 1 == 1 }) }
        for (number, page) in pages.enumerated() {
            try fixture.store(
                ledger, 0, number, "and or not " + page.sorted().map { Self.subjects[$0][0] + " " }.joined())
        }
        let index: SearchIndex = try fixture.open(ledger)
        try fixture.catchUp(index)
        var random = SeededGenerator(seed: 1)
        for _ in 0..<(Tier.isLong ? 3_000 : 150) {
            let (text, matches) = query(depth: 2, &random)
            let found = Set(try index.search(text, batch: nil, limit: 16).hits.map(\.origin.source.text))
            #expect(found == Set(pages.indices.filter { matches(pages[$0]) }.map { "/\($0)" }), "\(text)")
        }
    }

    @Test func `any text is refused or becomes a valid query, which peers parse alike`() throws {
        let ledger = try SQLiteLedger(directory: fixture.directory.path)
        try fixture.store(ledger, 0, 1, "abc")
        let index: SearchIndex = try fixture.open(ledger)
        try fixture.catchUp(index)
        let pieces: [String] =
            [" abc", "ü ", " OR ", " NOT ", " AND ", " NEAR("] + "7 ~\"“*()-+^,:\0灯".map(String.init)
        var random = SeededGenerator(seed: 2)
        for _ in 0..<(Tier.isLong ? 30_000 : 1_000) {
            let typed: String = (0..<8).map { _ in pieces.randomElement(using: &random) ?? "" }.joined()
            let text: String = NearQuery(typed).text
            #expect(NearQuery(text).text == text, "\(typed)")
            guard NearQuery(typed).refusal == nil else { continue }
            #expect(throws: Never.self, "\(typed)") { try index.search(typed, batch: nil, limit: 1) }
        }
    }

    @Test func `every quotation mark of Unicode makes a phrase, and a separator does not`() {
        let marks = (0..<0x1_0000).compactMap { Unicode.Scalar($0) }.filter(\.properties.isQuotationMark)
        let pairs =
            marks.map { ("\($0)", "\($0)") } + [
                ("〈", "〉"), ("❝", "❞"), ("״", "״"), ("`", "´"), ("« ", " »"), ("``", "''"),
            ]
        for (open, close) in pairs {
            #expect(NearQuery("x \(open)a b\(close)").text.filter { !" '".contains($0) } == #""x"AND"ab""#, "\(open)")
        }
        #expect(NearQuery("a » b OR c » d").text == NearQuery("a b OR c d").text)
        for (open, close) in [("« ", " »"), ("« ", "»"), ("„", "\""), ("\"", "”"), ("「", "」"), ("»", "«"), ("”", "”")] {
            for form in [
                "(<ab c> OR <d e>)", "<ab c>~ -<d e>", "<ab c>*, d", "7 <ab 1914> <c d>", "<the 12″ pipe> OR <c>",
            ] {
                let typed = form.replacing("<", with: open).replacing(">", with: close)
                let plain = String(form.map { "<>".contains($0) ? "\"" : $0 == "″" ? " " : $0 })
                #expect(
                    NearQuery(typed).text.filter { $0 != " " } == NearQuery(plain).text.filter { $0 != " " }, "\(typed)"
                )
            }
        }
        for typed in ["a,OR b", "a、OR b", "a OR, b", "a ＯＲ b", "a” OR “b”"] {
            #expect(NearQuery(typed).text == #""a" OR "b""#)
        }
        #expect(NearQuery("a,-b").text == NearQuery("a -b").text)
        #expect(NearQuery("“May 1914” OR « a b »").text == #""May 1914" OR " a b ""#)
        #expect(NearQuery("O’Brien, J.W. AT&T “a b”.").warnings == [])
        #expect(NearQuery("本『a b』").text == #""本" AND "a b""#)
        #expect(NearQuery("「a『b』c」").text == #""a b c""#)
    }

    @Test func `what cannot be applied is refused or named`() {
        for typed in ["-a", "NOT a", "a OR -b", "NEAR(a OR b)", String(repeating: "(", count: 99) + "a"] {
            #expect(NearQuery(typed).refusal != nil, "\(typed)")
        }
        for typed in [
            "Portland OR", "AND a", "a/OR b", "a -b,c", "1914,1915", "a \"§\"", "a or b", "a !b", "a | b", "a - b",
            "\"a b", "a?b", "a OR b) c", "[a b]", "a” b",
            "“a”-b", "*son", "\"a* b\"",
        ] {
            #expect(NearQuery(typed).warnings.count == 1, "\(typed)")
        }
        #expect(NearQuery("text:^a + b * OR “c d”").text == #"^"a" + "b"* OR "c d""#)
        #expect(NearQuery.loosened("tyger OR Inc. -burning") == "tyger~ OR Inc.~ -burning")
    }
}
