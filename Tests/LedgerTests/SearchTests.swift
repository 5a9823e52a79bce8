import ClusterModel
import Glibc
import LedgerWorkload
import SearchWords
import TestHarness
import Testing

@testable import Ledger
@testable import SQLite

@Suite("Searching results", .computes)
struct SearchTests {
    let directory = TemporaryDirectory()

    /// Stores a result whose pages are separated by form feeds.
    func store(
        _ ledger: SQLiteLedger, _ batch: Int, _ number: Int, _ text: String, epoch: UInt32 = 0,
        pages: PageRange = .all
    ) throws {
        let digest = Bits128(high: UInt64(number), low: UInt64(text.utf8.count) << 8 | UInt64(epoch))
        let id = Workload.batchIDs[batch]
        let record = Record(
            key: Workload(seed: 0).key(id, number),
            specification: JobSpecification(
                batch: id, source: SourceReference(path: "/\(number)"), pages: pages, language: "deu"),
            epoch: epoch, outcome: .done, attempts: 1, resultDigest: digest)
        try ledger.begin()
        _ = try ledger.merge(Workload.batch(id))
        _ = try ledger.merge(record, result: StoredResult(digest: digest, body: Array(text.utf8)))
        try ledger.commit()
    }

    func open(_ ledger: SQLiteLedger) throws -> SearchIndex {
        try SearchIndex(reader: LedgerReader(directory: directory.path), node: ledger.nodeID) { body in
            body.isEmpty ? nil : IndexedText(formFed: body)
        }
    }

    func catchUp(_ index: SearchIndex) throws {
        while try index.update(limit: 2) > 0 {}
    }

    func numbers(_ index: SearchIndex, _ query: String, batch: BatchID? = nil) throws -> [String] {
        try index.search(query, batch: batch, limit: 10).hits.map(\.origin.source.text).sorted()
    }

    @Test func `delivered results are passed over without being decoded`() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        for number in 1...5 { try store(ledger, 0, number, "fox") }
        try ledger.begin()
        // Their bodies stay, so that a hit shows that one was read.
        for number in [1, 2, 3, 5] {
            #expect(try ledger.markDelivered(Workload(seed: 0).key(Workload.batchIDs[0], number), stub: nil))
        }
        try ledger.commit()
        let index = try open(ledger)
        while try index.update(limit: 1) > 0 {}
        #expect(try numbers(index, "fox") == ["/4"] && index.missingCount(upTo: index.newestResult()) == 0)
    }

    @Test("finds words without regard to case and accents, with a snippet, in one batch or all")
    func finds() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        try store(ledger, 0, 1, "Der Bürgermeister von Köln")
        try store(ledger, 1, 2, "der burgermeister antwortet")
        try store(ledger, 0, 3, "")
        try store(ledger, 0, 4, "quick brown fox")
        let index = try open(ledger)
        #expect(try index.search("fox", batch: nil, limit: 10).hits == [])
        try catchUp(index)
        #expect(try numbers(index, "BURGERMEISTER") == ["/1", "/2"])
        #expect(try numbers(index, "bürgermeister", batch: Workload.batchIDs[1]) == ["/2"])
        #expect(try numbers(index, "quick NOT brown") == [])
        #expect(try numbers(index, "bürger* OR fox") == ["/1", "/2", "/4"])
        #expect(
            try index.search("köln", batch: nil, limit: 10).hits.map(\.snippet) == [
                "Der Bürgermeister von \u{2}Köln\u{3}"
            ])
        #expect(try index.search("der", batch: nil, limit: 1).hits.count == 1)
    }

    @Test("puts the text in which a word weighs more before a newer one")
    func ranks() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        try store(ledger, 0, 1, "fox fox fox")
        try store(ledger, 0, 2, "a fox among many other words that have nothing to do with any animal")
        try store(ledger, 0, 3, "no animal")
        let index = try open(ledger)
        try catchUp(index)
        let found = try index.search("fox", batch: nil, limit: 10).hits.map(\.origin.source.text)
        #expect(found == ["/1", "/2"])
    }

    @Test("names the page of the file that matches, and that with most of the words where no page has all")
    func pages() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        try store(ledger, 0, 1, "alpha\u{0C}\u{0C}the beta fox\u{0C}gamma")
        try store(ledger, 0, 2, "none\u{0C}delta one", pages: .pages(first: 5, last: 6))
        let index = try open(ledger)
        try catchUp(index)
        func hit(_ query: String) throws -> [String] {
            try index.search(query, batch: nil, limit: 10).hits.map { "\($0.page)/\($0.pageCount) \($0.snippet)" }
        }
        #expect(try hit("beta") == ["3/4 the \u{2}beta\u{3} fox"])
        #expect(try hit("alpha beta fox") == ["3/4 the \u{2}beta\u{3} \u{2}fox\u{3}"])
        #expect(try index.search("delta", batch: nil, limit: 10).hits.map(\.page) == [6])
    }

    @Test("finds every matching page of a job, up to the limit, whatever the job's other pages exclude")
    func everyPage() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        try store(ledger, 0, 1, "fox\u{0C}fox dog\u{0C}cat\u{0C}a fox", pages: .pages(first: 5, last: 8))
        let index = try open(ledger)
        try catchUp(index)
        func pages(_ query: String, limit: Int = 10) throws -> [Int] {
            try index.search(query, batch: nil, limit: limit).hits.map(\.page)
        }
        #expect(try pages("fox") == [5, 6, 8])
        #expect(try pages("fox", limit: 2) == [5, 6])
        #expect(try pages("dog OR cat") == [6, 7])
        #expect(try pages("fox NOT dog") == [5, 8])
        #expect(try pages("(fox NOT (dog OR a)) OR cat NOT fox") == [5, 7])
        #expect(try pages("dog NOT fox") == [])
    }

    @Test("leaves the exclusions out of a query, and nothing else")
    func exclusions() {
        let queries: [(String, String?)] = [
            ("a b", nil), ("a \"x NOT y\" NOTE not", nil), ("a NOT b c AND d", "a AND d"), ("a NOT b NOT c", "a "),
            ("(a NOT (b OR c)) OR d", "(a ) OR d"), ("a NOT \"b) OR \"\" c\" OR ü*", "a OR ü*"),
            ("a NOT NEAR(b c, 2) OR d", "a OR d"),
        ]
        for (query, wider) in queries { #expect(QueryText.withoutExclusions(query) == wider, "\(query)") }
    }

    @Test("follows results that are superseded, and survives a restart and the loss of its file")
    func follows() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        try store(ledger, 0, 1, "alpha beta")
        var index: SearchIndex? = try open(ledger)
        try catchUp(try #require(index))
        try store(ledger, 0, 1, "gamma", epoch: 1)
        #expect(try numbers(#require(index), "alpha") == [])
        try catchUp(try #require(index))
        #expect(try numbers(#require(index), "alpha") == [])
        #expect(try numbers(#require(index), "gamma") == ["/1"])
        index = nil
        index = try open(ledger)
        #expect(try numbers(#require(index), "gamma") == ["/1"])
        #expect(try #require(index).update(limit: 5) == 0)
        index = nil
        let descriptor = Glibc.open(directory.path + "/search.sqlite", O_WRONLY | O_TRUNC)
        _ = write(descriptor, "this is no database at all, but long enough to be looked at", 59)
        close(descriptor)
        let again = try open(ledger)
        try catchUp(again)
        #expect(try numbers(again, "gamma") == ["/1"])
    }

    @Test("knows what it lacks, and takes little into memory at once")
    func steps() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        for number in 1...5 { try store(ledger, 0, number, "alpha \(number)") }
        let index = try open(ledger)
        let newest = try index.newestResult()
        #expect(try index.missingCount(upTo: newest) == 5)
        #expect(try index.update(limit: 3) == 3)
        #expect(try index.missingCount(upTo: newest) == 2)
        #expect(try index.update(limit: 3) == 2)
        try store(ledger, 0, 6, "alpha 6")
        #expect(try index.missingCount(upTo: newest) == 0)
        let reader = try LedgerReader(directory: directory.path)
        #expect(try reader.resultsAfter(id: 0, limit: 10, byteLimit: 8).count == 2)
    }

    @Test func `the index of an earlier release is rebuilt`() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        try store(ledger, 0, 1, "Der Schuͤtze")
        try catchUp(open(ledger))
        try SearchFile.connect("\(directory.path)/search.sqlite").execute("PRAGMA user_version = 4")
        let index = try open(ledger)
        #expect(try index.missingCount(upTo: 1) == 1)
        try catchUp(index)
        #expect(try numbers(index, "Schuetze") == ["/1"])
    }

    @Test func `a corrupt result is reported, and does not hide the later ones`() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        for number in 1...6 { try store(ledger, number == 3 ? 1 : 0, number, "fox") }
        try SQLConnection(path: directory.path + "/ledger.sqlite").execute(
            "UPDATE results SET body = x'00' WHERE id = 3")
        let index = try open(ledger)
        while try index.update(limit: 100) > 0 {}
        #expect(try numbers(index, "fox") == ["/1", "/2", "/4", "/5", "/6"])
        #expect(try index.search("fox", batch: nil, limit: 10).shortfall?.kind == .incomplete)
        #expect(try index.search("fox", batch: Workload.batchIDs[0], limit: 10).shortfall == nil)
    }

    @Test func `a result that a sink has taken is left to the sink's index`() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        for number in 1...2 { try store(ledger, 0, number, "fox") }
        let index = try open(ledger)
        try catchUp(index)
        try ledger.begin()
        #expect(try ledger.markDelivered(Workload(seed: 0).key(Workload.batchIDs[0], 2), stub: nil))
        try ledger.commit()
        #expect(try numbers(index, "fox") == ["/1"])
    }

    @Test func `a hit is found behind any number of newer matches that no longer count`() throws {
        let path: String = directory.path + "/other.sqlite"
        let file = try SearchFile.open(path, owner: Bits128(high: 0, low: 0), resultCount: nil)
        try file.transaction { () throws(LedgerError) in
            for id in 1...10_001 as ClosedRange<Int64> { try file.add(IndexedText(pages: ["fox"]), id: id) }
        }
        let job = SearchedJob(key: "", source: SourceReference(path: "/1"), batch: "")
        let found = try SearchConnection(path).search("fox", limit: 50, timeout: .seconds(600)) { ids in
            ids.filter { $0 == 1 }.map { ($0, job, 1, IndexedText(pages: ["fox"])) }
        }
        #expect(found.hits.count == 1 && found.shortfall == nil)
    }

    @Test("gives a search up that takes too long, and answers the next one")
    func timeout() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        for number in 1...100 { try store(ledger, 0, number, "alpha \(number)") }
        let index = try open(ledger)
        try catchUp(index)
        let error = try #require(throws: LedgerError.self) {
            try index.search("a*", batch: nil, limit: 10, timeout: .zero)
        }
        #expect(error.kind == .invalid && error.hint.contains("*"))
        #expect(try index.search("a*", batch: nil, limit: 10).hits.count == 10)
    }

    @Test("does not show texts of a removed batch, nor lets them take the place of others")
    func removed() throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        try store(ledger, 1, 1, "alpha old")
        for number in 2...4 { try store(ledger, 0, number, "alpha \(number)") }
        let index = try open(ledger)
        try catchUp(index)
        try ledger.begin()
        _ = try ledger.merge(Workload.batch(Workload.batchIDs[0], version: 2, isRemoved: true))
        try ledger.commit()
        #expect(try numbers(index, "alpha") == ["/1"])
    }

    @Test(
        "takes a query that is no FTS5 syntax as words",
        arguments: [
            "o'neil (", "\"neil", "o'neil AND", "no:such", "neil ^", "*", "a\u{0}b", "  ", "", "\"", "{",
        ])
    func malformed(query: String) throws {
        let ledger = try SQLiteLedger(directory: directory.path)
        try store(ledger, 0, 1, "O'Neil AND (sons)")
        let index = try open(ledger)
        try catchUp(index)
        let found = try numbers(index, query)
        if query.hasPrefix("o'neil") || query == "\"neil" { #expect(found == ["/1"]) }
    }
}

extension IndexedText {
    /// Of a body that is its text, pages separated by form feeds.
    init(formFed body: [UInt8]) {
        self.init(
            pages: String(decoding: body, as: UTF8.self).split(separator: "\u{0C}", omittingEmptySubsequences: false)
                .map(String.init))
    }
}
