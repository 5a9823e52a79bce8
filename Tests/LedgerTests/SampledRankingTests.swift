// The ranking of searches against that of SQLite.

import ClusterModel
import TestHarness
import Testing

@testable import Ledger
@testable import SQLite

@Suite("Sampled ranking", .computes)
struct SampledRankingTests {
    private static let words = ["the", "fox", "hunts", "an", "old", "hare"]

    /// An index of texts in which the first words are in most, the last in few.
    private func index(_ count: Int) throws -> SQLConnection {
        let connection = try SQLConnection(path: ":memory:")
        try connection.addSampledRanking()
        try connection.execute("CREATE VIRTUAL TABLE words USING fts5(text); BEGIN")
        let insert = try connection.prepare("INSERT INTO words VALUES (?)")
        var random = SeededGenerator(seed: 5)
        for _ in 0..<count {
            let length = Int.random(in: 1...12, using: &random)
            let text = (0..<length).map { _ in
                Self.words[min(Int.random(in: 0..<6, using: &random), Int.random(in: 0..<6, using: &random))]
            }
            insert.bind(1, text.joined(separator: " "))
            try insert.run()
        }
        try connection.execute("COMMIT")
        return connection
    }

    private func scores(_ connection: SQLConnection, _ function: String, _ query: String) throws -> [Double] {
        let statement = try connection.prepare(
            "SELECT CAST(1e9 * \(function)(words) AS INTEGER) FROM words WHERE words MATCH ? ORDER BY rowid")
        statement.bind(1, query)
        var scores: [Double] = []
        while try statement.step() { scores.append(Double(statement.integer(0)) / 1e9) }
        return scores
    }

    @Test(
        "is SQLite's own where the matches of each phrase are few",
        arguments: ["fox", "the hare", "\"old fox\" OR an"])
    func exact(query: String) throws {
        let connection = try index(2_000)
        let expected = try scores(connection, "bm25", query)
        let found = try scores(connection, SQLConnection.rankingFunction, query)
        #expect(expected.count > 100 && found.count == expected.count)
        #expect(zip(found, expected).allSatisfy { abs($0 - $1) < 1e-6 })
    }

    @Test("is near it where they are many")
    func estimated() throws {
        let connection = try index(40_000)
        let expected = try scores(connection, "bm25", "hare OR \"old an\"")
        let found = try scores(connection, SQLConnection.rankingFunction, "hare OR \"old an\"")
        #expect(expected.count > 5_000 && found.count == expected.count)
        #expect(zip(found, expected).allSatisfy { abs($0 - $1) < 0.05 * abs($1) })
        #expect(found != expected)
    }
}
