// Searches in the full-text index: candidates from the index, hits from the ledger.
//
// A word that is in half of all texts has more matches than can be ranked while somebody waits. So the newest
// `candidateCount` matches (of the wanted batch and shards) are ranked, and no more are examined.
//
// A query with `~` is run once for each distance, exact matches first, until there are enough hits. So no number of near
// matches can displace an exact one.

import ClusterModel
import SQLite
import SearchWords

/// One page whose text matches.
package struct SearchHit: Hashable, Sendable {
    package let record: Record
    /// The page of the file, from 1.
    package let page: Int
    /// Pages of the whole file.
    package let pageCount: Int
    /// A few words around the first match, on one page; matches between U+0002 and U+0003.
    package let snippet: String
    /// 0: it matches without any `~`; 1: with confusions; 2 and 3: with one and two edits of a word.
    package var distance: Int = 0
    /// The first matches on the page that only a `~` has found, as they are written there.
    package var nearWords: [String] = []
}

/// The answer of one index.
package struct SearchResults: Hashable, Sendable {
    package var hits: [SearchHit] = []
    /// Why other pages may match too, a sentence for each reason.
    package var gaps: [String] = []
}

/// The connection of searches, with tables of its own for what is asked and what is shown.
struct SearchConnection {
    let connection: SQLConnection
    let version: SearchFile.Version

    init(_ path: String) throws(LedgerError) {
        connection = try SearchFile.connect(path)
        // Questions are read as the texts of this file were.
        version = SearchFile.Version(rawValue: try connection.integer("PRAGMA user_version") ?? 0) ?? .current
        try connection.execute(
            """
            PRAGMA cache_size = -16384; PRAGMA temp_store = MEMORY;
            CREATE VIRTUAL TABLE temp.hit USING fts5(text, tokenize = '\(version.tokenizer)');
            CREATE TABLE temp.wanted_batches(id INTEGER PRIMARY KEY);
            CREATE TABLE temp.wanted_shards(id INTEGER PRIMARY KEY);
            """)
        try connection.addSampledRanking()
    }
}

extension SearchIndex {
    /// Matches that are ranked.
    private static let candidateCount = 10_000
    /// Searches wait for each other. A word takes a fraction of a second; `a*` is thousands of words.
    package static let longestSearch = Duration.seconds(10)
    /// Hits that are read from the ledger at once.
    private static let readCount = 50
    /// Of one page.
    private static let nearWordCount: Int = 8

    /// The hits of one search so far.
    private struct Collection {
        var hits: [SearchHit] = []
        /// By the row of a result, the pages that are hits, from 0.
        var pages: [Int64: Set<Int>] = [:]
        /// Results of which every page is one: a more distant pattern need not read them again.
        var exhausted: Set<Int64> = []
    }

    /// Pages whose text matches: the nearest matches first, then the jobs best first among the newest, and the
    /// pages of each job in order.
    ///
    /// - Parameters:
    ///   - query: as a user types it, such as `fox~ AND "brown dog" -cat*`.
    ///   - batch: nil for all batches but second passes.
    ///   - shards: only jobs of these; nil for all that are here.
    ///   - timeout: for the index's part of the answer.
    ///
    /// Throws `invalid` when that takes longer, or the query is refused.
    package func search(
        _ query: String, batch: BatchID?, limit: Int, shards: ShardSet? = nil, timeout: Duration = longestSearch
    ) throws(LedgerError) -> SearchResults {
        let near = NearQuery(query)
        if let refusal = near.refusal { throw LedgerError(.invalid, refusal) }
        guard !near.text.isEmpty else { return SearchResults() }
        let batches = try reader.liveBatchRows(batch)
        return try ask { questions throws(LedgerError) in
            let connection = questions.connection
            var patterns = NearPatterns(near, questions)
            var found = Collection()
            var (pattern, timeLeft): (String, Duration) = ("", timeout)
            for distance in patterns.distances where found.hits.count < limit {
                let deadline = ContinuousClock.now + timeLeft
                let candidates: [Int64]
                do throws(LedgerError) {
                    candidates = try connection.until(deadline) { () throws(LedgerError) in
                        let last: String = pattern
                        pattern = try patterns.pattern(distance: distance)
                        return pattern == last
                            ? [] : try Self.pageCandidates(connection, pattern, batches, shards, limit)
                    }
                } catch {
                    guard error.kind == .other, .now >= deadline else { throw error }
                    throw LedgerError(
                        .invalid,
                        "the search timed out after \(Int(timeout / .seconds(1))) s: too many words match",
                        hint: near.hasMarks
                            ? "use fewer ~, or more letters before each *" : "use more letters before each *")
                }
                timeLeft = deadline - .now
                try collect(connection, pattern, candidates, limit, of: near, at: distance, into: &found)
            }
            return SearchResults(hits: Array(found.hits.prefix(limit)), gaps: patterns.gaps)
        }
    }

    /// The pages of a text that match, from 0, as `search` finds them without any `~`. For results that are not in this
    /// node's ledger.
    package func matches(of query: String, in pages: [String]) throws(LedgerError) -> [(page: Int, snippet: String)] {
        try ask { questions throws(LedgerError) in
            guard case let pattern = NearQuery(query).exact, !pattern.isEmpty else { return [] }
            return try Self.matches(questions.connection, pages, pattern).map { ($0.page, $0.snippet) }
        }
    }

    /// Rows of results of which a page may match, best first.
    private static func pageCandidates(
        _ connection: SQLConnection, _ pattern: String, _ batches: [Int64], _ shards: ShardSet?, _ limit: Int
    ) throws(LedgerError) -> [Int64] {
        let whole = try candidates(connection, pattern, batches, shards, limit)
        // The index knows jobs, not pages: a word behind NOT may be on another page than the others.
        guard let wider = QueryText.withoutExclusions(pattern) else { return whole }
        let known = Set(whole)
        return try whole + candidates(connection, wider, batches, shards, limit).filter { !known.contains($0) }
    }

    /// Rows of results that match, best first.
    private static func candidates(
        _ connection: SQLConnection, _ pattern: String, _ batches: [Int64], _ shards: ShardSet?, _ limit: Int
    ) throws(LedgerError) -> [Int64] {
        try connection.execute("DELETE FROM temp.wanted_batches; DELETE FROM temp.wanted_shards")
        let addBatch = try connection.prepare("INSERT INTO temp.wanted_batches VALUES (?)")
        for batch in batches {
            addBatch.bind(1, batch)
            try addBatch.run()
        }
        var isWantedShard = ""
        // All shards are the usual case of a node alone.
        if let shards, shards.count < shards.layout.count {
            let addShard = try connection.prepare("INSERT INTO temp.wanted_shards VALUES (?)")
            for shard in shards.shards {
                addShard.bind(1, shard.rawValue)
                try addShard.run()
            }
            let shift = SearchFile.rangeBitCount - shards.layout.exponent
            isWantedShard = "AND (d.range >> \(shift)) IN temp.wanted_shards"
        }
        // Matches of other batches that are newer or older are not even read: in a large index they are most.
        var ends: [Int64] = []
        for direction in ["ASC", "DESC"] {
            let end = try connection.integer(
                "SELECT id FROM documents WHERE batch IN temp.wanted_batches ORDER BY id \(direction) LIMIT 1")
            guard let end else { return [] }
            ends.append(end)
        }
        let query = try connection.prepare(
            """
            SELECT id FROM (
                SELECT d.id AS id, \(SQLConnection.rankingFunction)(words) AS score
                FROM words CROSS JOIN documents d ON d.id = words.rowid
                WHERE words MATCH ? AND words.rowid BETWEEN \(ends[0]) AND \(ends[1])
                    AND d.batch IN temp.wanted_batches \(isWantedShard)
                ORDER BY words.rowid DESC LIMIT \(max(candidateCount, limit)))
            ORDER BY score, id DESC
            """)
        query.bind(1, pattern)
        var candidates: [Int64] = []
        while try query.step() { candidates.append(query.integer(0)) }
        return candidates
    }

    /// Adds the pages of the first candidates that the ledger still has, with what is shown of them.
    private func collect(
        _ connection: SQLConnection, _ pattern: String, _ candidates: [Int64], _ limit: Int, of query: NearQuery,
        at distance: Int, into found: inout Collection
    ) throws(LedgerError) {
        var rest: ArraySlice<Int64> = candidates.filter { !found.exhausted.contains($0) }[...]
        while found.hits.count < limit, !rest.isEmpty {
            let rows = rest.prefix(min(Self.readCount, limit - found.hits.count))
            rest = rest.dropFirst(rows.count)
            for job in try reader.results(ids: Array(rows)) {
                guard let text = text(job.result.body) else { continue }
                let first = if case .pages(let first, _) = job.record.specification.pages { first } else { 1 }
                for match in try Self.matches(connection, text.pages, pattern, marksPages: distance > 0)
                where found.pages[job.id, default: []].insert(match.page).inserted {
                    found.hits.append(
                        SearchHit(
                            record: job.record, page: first + match.page,
                            pageCount: text.filePageCount ?? text.pages.count, snippet: match.snippet,
                            distance: distance,
                            nearWords: query.nearMatches(in: match.marked, limit: Self.nearWordCount)))
                }
                if found.pages[job.id]?.count == text.pages.count { found.exhausted.insert(job.id) }
            }
        }
    }

    /// Each page that matches, from 0, with its words around the match, or its matching rows. If only the pages together
    /// match, the one with most of the words.
    ///
    /// - Parameter marksPages: whether `marked` is wanted, the whole text with its matches marked; else it is empty.
    private static func matches(
        _ connection: SQLConnection, _ pages: [String], _ pattern: String, marksPages: Bool = false
    ) throws(LedgerError) -> [(page: Int, snippet: String, marked: String)] {
        // Undoing is cheaper than deleting.
        try connection.execute("BEGIN")
        defer { try? connection.execute("ROLLBACK") }
        let insert = try connection.prepare("INSERT INTO temp.hit(rowid, text) VALUES (?, ?)")
        for (index, page) in pages.enumerated() where !page.isEmpty {
            insert.bind(1, index)
            insert.bind(2, page)
            try insert.run()
        }
        let each = try connection.prepare(
            """
            SELECT rowid, replace(snippet(hit, 0, char(2), char(3), '…', ?), char(9), ' '),
                CASE WHEN ? OR instr(text, char(9)) THEN highlight(hit, 0, char(2), char(3)) ELSE '' END
            FROM temp.hit WHERE hit MATCH ? ORDER BY rowid
            """)
        each.bind(1, Script.isUnspaced(pages) ? snippetCharacterCount : snippetWordCount)
        each.bind(2, marksPages ? 1 : 0)
        each.bind(3, pattern)
        var matches: [(page: Int, snippet: String, marked: String)] = []
        while try each.step() {
            let (page, marked): (Int, String) = (Int(each.integer(0)), each.text(2))
            let rows: String? = pages[page].utf8.contains(9) ? RowSnippet.rows(of: marked) : nil
            matches.append((page, rows ?? each.text(1), marksPages ? marked : ""))
        }
        guard matches.isEmpty, pages.count > 1 else { return matches }
        // The words are on several pages: that with most of them is named.
        insert.bind(1, pages.count)
        insert.bind(2, pages.joined(separator: "\u{0C}"))
        try insert.run()
        let all = try connection.prepare("SELECT highlight(hit, 0, char(2), char(3)) FROM temp.hit WHERE hit MATCH ?")
        all.bind(1, pattern)
        guard try all.step() else { return [] }
        defer { all.reset() }
        let whole: String = all.text(0)
        let marked = whole.split(separator: "\u{0C}", omittingEmptySubsequences: false)
        let counts = marked.map { page in page.utf8.count { $0 == 2 } }
        guard let most = counts.max(), most > 0, let page = counts.firstIndex(of: most) else { return [] }
        return [(page, RowSnippet.rows(of: marked[page]) ?? wordsAroundMark(marked[page]), marksPages ? whole : "")]
    }

    /// A piece of a text around its first marked word.
    private static func wordsAroundMark(_ text: Substring) -> String {
        let isUnspaced = Script.isUnspaced([String(text)])
        let words =
            isUnspaced
            ? text.map { $0 == "\t" ? " " : Substring(String($0)) } : text.split(whereSeparator: \.isWhitespace)
        let count = isUnspaced ? snippetCharacterCount : snippetWordCount
        let marked = words.firstIndex { $0.unicodeScalars.contains("\u{2}") } ?? 0
        let first = max(0, marked - count / 3)
        let last = min(words.count, first + count)
        let piece = words[first..<last].joined(separator: isUnspaced ? "" : " ")
        return (first > 0 ? "…" : "") + piece + (last < words.count ? "…" : "")
    }

    private static let snippetWordCount = 12
    /// Where no spaces part the words.
    private static let snippetCharacterCount = 40
}
