// Turns a query with `~` into FTS5 patterns that find more and more distant matches, from the vocabulary of an index.

import ClusterModel
import SQLite
import SearchWords

/// The patterns of one search. Near words are looked up only when a pattern needs them, so a search that its exact hits fill
/// looks up none.
struct NearPatterns {
    /// Near words of one pattern, shared equally by its words. FTS5 holds a page of each segment for each.
    static let nearWordLimit: Int = 2_048

    private struct Lookup: Hashable {
        let word: NearQuery.Word
        let editLimit: Int
    }

    private let query: NearQuery
    private let connection: SQLConnection
    private var known: [Lookup: [[UInt8]]] = [:]
    /// Why the patterns so far may miss pages.
    private(set) var gaps: [String]
    /// The values of `PageHit.distance` that the query can have.
    let distances: ClosedRange<Int>

    init(_ query: NearQuery, _ connection: SQLConnection) {
        (self.query, self.connection, gaps) = (query, connection, query.gaps)
        distances = 0...(query.words.filter { !$0.isExcluded }.map { $0.editLimit + 1 }.max() ?? 0)
    }

    /// The pattern for hits up to a distance. What NOT excludes is the same at every distance.
    mutating func pattern(distance: Int) throws(LedgerError) -> String {
        var synonyms: [[[UInt8]]] = []
        for word in query.words {
            let editLimit: Int = word.isExcluded ? word.editLimit : min(word.editLimit, distance - 1)
            synonyms.append(editLimit < 0 ? [] : try nearWords(Lookup(word: word, editLimit: editLimit)))
        }
        return query.pattern(synonyms: synonyms)
    }

    private mutating func nearWords(_ lookup: Lookup) throws(LedgerError) -> [[UInt8]] {
        if let words = known[lookup] { return words }
        let share: Int = Self.nearWordLimit / query.words.count
        // One transaction, or each of thousands of lookups would lock the file.
        try connection.execute("BEGIN")
        defer { try? connection.execute("ROLLBACK") }
        let next = try connection.prepare("SELECT word FROM vocabulary WHERE word >= ? ORDER BY word LIMIT 1")
        var words: [[UInt8]] = []
        var seen = Set(lookup.word.forms)
        for form in lookup.word.forms {
            var near = NearWord(form, editLimit: lookup.editLimit)
            let found: [[UInt8]] = try near.matches(limit: share + seen.count + 1) { bound throws(LedgerError) in
                next.bind(1, bound)
                defer { next.reset() }
                return try next.step() ? next.bytes(0) : nil
            }
            words += found.filter { seen.insert($0).inserted }
        }
        let gap: String =
            "'\(lookup.word.text)' has more than \(share) similar words, and only that many were searched for"
        if words.count > share, !gaps.contains(gap) { gaps.append(gap) }
        words = Array(words.prefix(share))
        known[lookup] = words
        return words
    }
}
