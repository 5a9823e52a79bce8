// Turns a query with `~` into FTS5 patterns that find more and more distant matches, from the vocabulary of an index.

import ClusterModel
import SQLite
import SearchWords

/// The patterns of one search. Near words are looked up only when a pattern needs them, so a search that its exact hits fill
/// looks up none.
struct NearPatterns {
    /// What is searched for at one distance.
    struct Stage {
        /// Finds candidates in the index.
        let pattern: String
        /// One for each near word. They decide about the words of a candidate.
        let targets: [NearTarget]
    }

    /// Near words of one pattern, shared equally by its words. FTS5 holds a page of each segment for each.
    static let nearWordLimit: Int = 2_048
    /// Uncertain words that are examined for each of those. Most are too implausible to count.
    private static let examinedFactor: Int = 8
    /// Sorts behind every mark and grade, and before every letter.
    private static let space: UInt8 = 0x20

    private struct Lookup: Hashable {
        let word: NearQuery.Word
        let editLimit: Int
    }

    private let query: NearQuery
    private let connection: SQLConnection
    private var known: [Lookup: [[UInt8]]] = [:]
    private var knownReadings: [NearQuery.Word: [NearTarget.RankedToken]] = [:]
    /// Why the patterns so far may miss pages.
    private(set) var gaps: [String]
    /// The values of `PageHit.distance` that the query can have.
    let distances: ClosedRange<Int>

    init(_ query: NearQuery, _ connection: SQLConnection) {
        (self.query, self.connection, gaps) = (query, connection, query.gaps)
        distances = 0...(query.words.allSatisfy(\.isExcluded) ? 0 : NearTarget.greatestDistance)
    }

    private var share: Int { Self.nearWordLimit / query.words.count }

    /// The stage for hits up to a distance. What NOT excludes is the same at every distance.
    mutating func stage(distance: Int) throws(LedgerError) -> Stage {
        guard !query.words.isEmpty else { return Stage(pattern: query.exact, targets: []) }
        let hasUnmeasured: Bool =
            try connection.query("SELECT 1 FROM words WHERE words MATCH ?", [ExtraTokens.unmeasuredPattern]).step()
        var targets: [NearTarget] = []
        for word in query.words {
            let own: Int = word.isExcluded ? NearTarget.greatestDistance : distance
            let lookup = Lookup(word: word, editLimit: min(word.editLimit, own - 1))
            let similar: [[UInt8]] = own > 0 && (hasUnmeasured || word.hasStatedLimit) ? try similarWords(lookup) : []
            let misread: [NearTarget.RankedToken] = own > 0 ? try readings(word) : []
            let target = NearTarget(word, distance: own, similar: similar, misread: misread, limit: share)
            if target.isCut { noteGap(word) }
            targets.append(target)
        }
        let strict: String = query.pattern(synonyms: targets.map { $0.tokens(inUnmeasuredTexts: false) })
        let loose: String = query.pattern(synonyms: targets.map { $0.tokens(inUnmeasuredTexts: true) })
        return Stage(
            pattern: strict == loose ? strict : "(\(strict)) OR (\(ExtraTokens.unmeasuredPattern) AND (\(loose)))",
            targets: targets)
    }

    private mutating func similarWords(_ lookup: Lookup) throws(LedgerError) -> [[UInt8]] {
        if let words = known[lookup] { return words }
        let all: [[UInt8]] = try vocabulary(
            near: lookup, isUncertain: false, limit: share + lookup.word.forms.count + 1
        )
        .filter { !lookup.word.forms.contains($0) }
        if all.count > share { noteGap(lookup.word) }
        let words: [[UInt8]] = Array(all.prefix(share))
        known[lookup] = words
        return words
    }

    /// The tokens of the uncertain words and alternatives that are near a word.
    private mutating func readings(_ word: NearQuery.Word) throws(LedgerError) -> [NearTarget.RankedToken] {
        if let readings = knownReadings[word] { return readings }
        let lookup = Lookup(word: word, editLimit: NearTarget.editLimit(ofUncertain: word))
        let near: [[UInt8]] = try vocabulary(near: lookup, isUncertain: true, limit: Self.examinedFactor * share)
        if near.count >= Self.examinedFactor * share { noteGap(word) }
        var tokens: [[UInt8]] = []
        for start in near.map({ [ExtraTokens.uncertainMark] + $0 }) {
            let graded = try connection.query(
                "SELECT word FROM vocabulary WHERE word > ? AND word < ?", [start, start + [Self.space]])
            while try graded.step() { tokens.append(graded.bytes(0)) }
        }
        let readings: [NearTarget.RankedToken] = NearTarget.ranked(tokens, for: word)
        knownReadings[word] = readings
        return readings
    }

    private mutating func noteGap(_ word: NearQuery.Word) {
        let gap: String = "'\(word.text)' has more than \(share) similar words, and only that many were searched for"
        if !gaps.contains(gap) { gaps.append(gap) }
    }

    /// Up to `limit` near words for each form, of the words of the texts or of the uncertain ones and their alternatives.
    private func vocabulary(near lookup: Lookup, isUncertain: Bool, limit: Int) throws(LedgerError) -> [[UInt8]] {
        // One transaction, or each of thousands of lookups would lock the file.
        try connection.execute("BEGIN")
        defer { try? connection.execute("ROLLBACK") }
        let next = try connection.prepare("SELECT word FROM vocabulary WHERE word >= ? ORDER BY word LIMIT 1")
        let mark: [UInt8] = isUncertain ? [ExtraTokens.uncertainMark] : []
        var (words, seen): ([[UInt8]], Set<[UInt8]>) = ([], [])
        for form in lookup.word.forms {
            var near = NearWord(form, editLimit: lookup.editLimit)
            let found: [[UInt8]] = try near.matches(limit: limit) { bound throws(LedgerError) in
                // This passes over the marked entries before the first word, and over the other grades of the last one.
                next.bind(1, mark + (bound.last ?? 0 == 0 ? bound.dropLast() + [Self.space] : bound))
                defer { next.reset() }
                guard try next.step(), case let word = next.bytes(0), word.starts(with: mark) else { return nil }
                return Array(isUncertain ? word.dropFirst().dropLast() : word[...])
            }
            words += found.filter { seen.insert($0).inserted }
        }
        return words
    }
}
