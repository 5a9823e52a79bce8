import ClusterModel
import SearchWords
import TestHarness
import Testing

@testable import Ledger

@Suite("Searching words that have confidences and alternatives", .computes)
struct ProbableMatchTests {
    private let directory = TemporaryDirectory()

    /// A page whose words are written as `text`, `text:confidence` or `text:confidence:alternative:chance`. Each is a line.
    private static func text(_ page: String) -> IndexedText {
        let words: [[String]] = page.split(separator: " ").map { $0.split(separator: ":").map(String.init) }
        var text = IndexedText(pages: [words.map { $0[0] }.joined(separator: " ")])
        text.layout = { _ in
            var start: Int = 0
            let measured: [WordLayout.Word] = words.map { parts in
                defer { start += parts[0].utf8.count + 1 }
                return WordLayout.Word(
                    range: start..<start + parts[0].utf8.count,
                    confidence: parts.dropFirst().first.flatMap { Double($0) } ?? 0.99,
                    isHandwritten: parts.count == 4,
                    alternatives: parts.count == 4 ? [(parts[2], Double(parts[3]) ?? 0)] : [])
            }
            return WordLayout(words: measured) { WordLocation(line: $0.lowerBound + 1, box: [], corners: []) }
        }
        return text
    }

    /// A search in pages that are numbered from 1.
    private func searcher(_ pages: [String]) throws -> (String, Int) throws -> [PageHit] {
        let path: String = directory.path + "/search.sqlite"
        let file = try SearchFile.open(path, owner: Bits128(high: 0, low: 0), resultCount: nil)
        try file.transaction { () throws(LedgerError) in
            for (index, page) in pages.enumerated() { try file.add(Self.text(page), id: Int64(index + 1)) }
        }
        let job = SearchedJob(key: "", source: SourceReference(path: "/1"), batch: "")
        return { query, limit in
            try SearchConnection(path).search(query, limit: limit, timeout: .seconds(600)) { ids in
                ids.map { ($0, job, Int($0), Self.text(pages[Int($0) - 1])) }
            }.hits
        }
    }

    @Test func `only uncertain words are misreadings, and the more probable fill the limit`() throws {
        let search = try searcher(["Hartmaun:0.5", "Hartmaun", "Hartmann:0.3", "Hartmenn:0.6", "Hartmenn:0.85"])
        #expect(try search("Hartmann~", 10).map(\.page) == [3, 1, 4, 5])
        #expect(try search("Hartmann~", 2).map(\.page) == [3, 1])
        #expect(try search("Hartmann~1", 10).map(\.page).sorted() == [1, 2, 3, 4, 5])
        #expect(try search("Hartmann", 10).map(\.page) == [3])
    }

    @Test func `an alternative matches at its own position, and only with a tilde`() throws {
        let search = try searcher(["there was Mr there:0.5:Thayer:0.3 today", "Mr there"])
        let hit: PageHit = try #require(try search("Thayer~", 10).first)
        #expect(hit.snippet == "there was Mr \u{2}there\u{3} today" && hit.location?.line == 4)
        #expect(try search("\"Mr Thayer~\"", 10).map(\.page) == [1])
        #expect(try search("\"Thayer~ was\"", 10).isEmpty)
        #expect(try search("Thayer OR Thay*", 10).isEmpty)
        #expect(try search("Mr NOT Thayer~", 10).map(\.page) == [2])
    }
}
