// Searches in a full-text index: candidates from the index, hits from wherever their texts are kept.
//
// A word that is in half of all texts has more matches than can be ranked while somebody waits. So the newest
// `candidateCount` matches are ranked, and older ones only if those give too few hits.
//
// A query with `~` is run once for each distance, exact matches first, until there are enough hits. So no number of near
// matches can displace an exact one, and no improbable ones a probable one.

import ClusterModel
import SQLite
import SearchWords

/// The job of a hit.
package struct SearchedJob: Hashable, Sendable {
    /// Hexadecimal; empty, like `batch`, for a document in a folder.
    package let key: String
    package let source: SourceReference
    package let batch: String
    /// The version of a result in a sink, which the cluster may have superseded.
    package var delivered: DeliveredVersion?

    package struct DeliveredVersion: Hashable, Sendable {
        package let epoch: UInt32
        package let digest: Bits128

        package init(epoch: UInt32, digest: Bits128) { (self.epoch, self.digest) = (epoch, digest) }
    }

    package init(key: String, source: SourceReference, batch: String) {
        (self.key, self.source, self.batch) = (key, source, batch)
    }
}

/// One page whose text matches.
package struct PageHit: Hashable, Sendable {
    package let origin: SearchedJob
    /// The page of the file, from 1.
    package let page: Int
    /// Pages of the whole file.
    package let pageCount: Int
    /// A few words around the first match, on one page; matches between U+0002 and U+0003.
    package let snippet: String
    /// 0: it matches without any `~`; 1 to 3: less and less probably. Where no confidence is known, 1: with confusions;
    /// 2 and 3: with one and two edits of a word.
    package var distance: Int = 0
    /// The first matches on the page that only a `~` has found, as they are written there.
    package var nearWords: [String] = []
    /// An estimate that the page has the words, 0...1; nil from a node of release 0.4.
    package var probability: Double?
    /// Of its best match; nil without a page model.
    package var location: WordLocation?

    package init(origin: SearchedJob, page: Int, pageCount: Int, snippet: String) {
        (self.origin, self.page, self.pageCount, self.snippet) = (origin, page, pageCount, snippet)
    }
}

/// The answer of one index.
package struct SearchResults: Hashable, Sendable {
    package var hits: [PageHit] = []
    /// Why other pages may be near matches too, a sentence for each reason.
    package var gaps: [String] = []
    /// Why some pages were not searched.
    package var shortfall: OperationError?

    package init(shortfall: OperationError? = nil) { self.shortfall = shortfall }
}

extension OperationError {
    /// The error of a search that could not look everywhere.
    package static func missedPages(_ reason: String, hint: String) -> OperationError {
        OperationError("\(reason): the search may have missed pages", hint: hint, kind: .incomplete, code: "incomplete")
    }
}

/// The connection of searches, with a table of its own for what is shown.
package struct SearchConnection {
    package typealias Text = (id: Int64, job: SearchedJob, firstPage: Int, text: IndexedText)
    /// Gives the texts that still count among some IDs of the index, in their order.
    package typealias Reader = ([Int64]) throws(LedgerError) -> [Text]

    let connection: SQLConnection
    private let extra: ExtraTokens = ExtraTokens()

    package init(_ path: String) throws(LedgerError) {
        connection = try SearchFile.connect(path, adding: extra)
        try connection.execute(
            """
            PRAGMA cache_size = -16384; PRAGMA temp_store = MEMORY;
            CREATE VIRTUAL TABLE temp.hit USING fts5(text, tokenize = '\(WordTokenizer.name)');
            """)
        try connection.addSampledRanking()
    }

    /// Matches that are ranked.
    private static let candidateCount = 10_000
    /// Searches wait for each other. A word takes a fraction of a second; `a*` is thousands of words.
    package static let longestSearch = Duration.seconds(10)
    /// Texts that are read at once.
    private static let readCount = 50

    /// A matching page. `marked` is the text from the offset `start` on, with its matches marked.
    private typealias Match = (page: Int, snippet: String, marked: String, start: Int)

    /// The hits of one search so far.
    private struct Collection {
        var hits: [PageHit] = []
        /// By the row of a result, the pages that are hits, from 0.
        var pages: [Int64: Set<Int>] = [:]
        /// Results of which every page is one: a more distant pattern need not read them again.
        var exhausted: Set<Int64> = []
        /// How much longer near candidates may be examined that turn out to have no hit.
        var spareTime: Duration
    }

    /// Pages whose text matches: the nearest matches first, then the jobs best first among the newest, and the
    /// pages of each job in order.
    ///
    /// - Parameters:
    ///   - query: as a user types it, such as `fox~ AND "brown dog" -cat*`.
    ///   - nameVariants: see `NearQuery`.
    ///   - scope: an SQL condition on the rows `d` of the table `documents`.
    ///   - timeout: for the index's part of the answer, and for the matches beyond the newest.
    ///
    /// Throws `invalid` when the index takes longer, or the query is refused.
    package func search(
        _ query: String, nameVariants: [String]? = nil, scope: String = "1", limit: Int, timeout: Duration, read: Reader
    ) throws(LedgerError) -> SearchResults {
        let near = NearQuery(query, nameVariants: nameVariants)
        if let refusal = near.refusal { throw LedgerError(.invalid, refusal) }
        var results = SearchResults()
        // Matches of other batches that are newer or older are not even read: in a large index they are most.
        let ends: String = "SELECT id FROM documents d WHERE \(scope) ORDER BY id"
        guard !near.text.isEmpty, let oldest = try connection.integer(ends + " LIMIT 1"),
            let newest = try connection.integer(ends + " DESC LIMIT 1")
        else { return results }
        var (patterns, found) = (NearPatterns(near, connection), Collection(spareTime: timeout))
        var (pattern, timeLeft): (String, Duration) = ("", timeout)
        let windowCount: Int = max(Self.candidateCount, limit)
        let timedOut = LedgerError(
            .invalid, "the search timed out after \(Int(timeout / .seconds(1))) s: too many words match",
            hint: near.hasMarks ? "use fewer ~, or more letters before each *" : "use more letters before each *")
        func timed<Value>(_ body: () throws(LedgerError) -> Value) throws(LedgerError) -> Value {
            let deadline = ContinuousClock.now + timeLeft
            defer { timeLeft = deadline - .now }
            do throws(LedgerError) {
                return try connection.until(deadline, body)
            } catch {
                throw error.kind == .other && .now >= deadline ? timedOut : error
            }
        }
        // The pages of a candidate are asked for the words that its targets have accepted.
        let verified: String = near.pattern(synonyms: near.words.indices.map { [ExtraTokens.accepted($0)] })
        for distance in patterns.distances where found.hits.count < limit {
            let stage = try timed { () throws(LedgerError) in try patterns.stage(distance: distance) }
            guard stage.pattern != pattern || stage.targets.contains(where: \.dependsOnProbability) else { continue }
            pattern = stage.pattern
            var seen: Set<Int64> = found.exhausted
            // The index knows jobs, not pages: a word behind NOT may be on another page than the others.
            for candidate in [pattern, QueryText.withoutExclusions(pattern)].compactMap(\.self) {
                var (end, deadline): (Int64?, ContinuousClock.Instant) = (newest, .now + timeLeft / 2)
                while let top = end, found.hits.count < limit {
                    guard top == newest || .now < deadline else {
                        results.shortfall = .missedPages(
                            "there was no time to examine the oldest candidates", hint: "add words to the query")
                        break
                    }
                    let window: [Int64] = try timed { () throws(LedgerError) in
                        try candidates(candidate, scope, from: oldest, to: top, limit: windowCount)
                    }
                    end = window.count < windowCount ? nil : window.min().map { $0 - 1 }
                    let unseen: [Int64] = window.filter { seen.insert($0).inserted }
                    try collect(verified, unseen, limit, of: stage.targets, at: distance, read, into: &found)
                }
            }
        }
        if found.spareTime < .zero {
            results.shortfall = .missedPages(
                "there was no time to examine all similar words", hint: "add words to the query")
        }
        (results.hits, results.gaps) = (Array(found.hits.prefix(limit)), patterns.gaps)
        return results
    }

    /// The newest matching IDs in a range, best first.
    private func candidates(_ pattern: String, _ scope: String, from oldest: Int64, to newest: Int64, limit: Int)
        throws(LedgerError) -> [Int64]
    {
        let query = try connection.prepare(
            """
            SELECT id FROM (
                SELECT d.id AS id, \(SQLConnection.rankingFunction)(words) AS score
                FROM words CROSS JOIN documents d ON d.id = words.rowid
                WHERE words MATCH ? AND words.rowid BETWEEN \(oldest) AND \(newest) AND \(scope)
                ORDER BY words.rowid DESC LIMIT \(limit))
            ORDER BY score, id DESC
            """)
        return try query.with(pattern).rows { $0.integer(0) }
    }

    /// Adds the pages of the first candidates that still count, with what is shown of them.
    private func collect(
        _ pattern: String, _ candidates: [Int64], _ limit: Int, of targets: [NearTarget], at distance: Int,
        _ read: Reader,
        into found: inout Collection
    ) throws(LedgerError) {
        var rest: ArraySlice<Int64> = candidates[...]
        while found.hits.count < limit, !rest.isEmpty, found.spareTime >= .zero {
            let rows = rest.prefix(min(Self.readCount, limit - found.hits.count))
            rest = rest.dropFirst(rows.count)
            for (id, job, firstPage, text) in try read(Array(rows)) {
                let (start, paged) = (ContinuousClock.now, PagedText(pages: text.pages, layout: text.layout))
                let words = TextMatches(paged, targets: targets)
                let matches: [Match] = try matches(in: paged, words, pattern)
                if matches.isEmpty, distance > 0 { found.spareTime -= .now - start }
                for match in matches where found.pages[id, default: []].insert(match.page).inserted {
                    let summary: TextMatches.Summary = words.summary(
                        ofPage: match.page, marked: match.marked, from: match.start, snippet: match.snippet)
                    let better: String? = match.snippet.utf8.contains(9) ? nil : summary.remarked
                    var hit = PageHit(
                        origin: job, page: firstPage + match.page, pageCount: text.filePageCount ?? text.pages.count,
                        snippet: better.map { Self.wordsAroundMark($0[...]) } ?? match.snippet)
                    (hit.distance, hit.nearWords) = (distance, summary.nearWords)
                    (hit.probability, hit.location) = (summary.probability, summary.location)
                    found.hits.append(hit)
                }
                if found.pages[id]?.count == text.pages.count { found.exhausted.insert(id) }
            }
        }
    }

    /// Each page that matches, from 0, with its words around the match, or its matching rows. If only the pages together
    /// match, the one with most of the words.
    private func matches(in text: PagedText, _ words: TextMatches, _ pattern: String) throws(LedgerError) -> [Match] {
        let pages: [String] = text.pages
        // Undoing is cheaper than deleting.
        try connection.execute("BEGIN")
        defer { try? connection.execute("ROLLBACK") }
        let insert = try connection.prepare("INSERT INTO temp.hit(rowid, text) VALUES (?, ?)")
        for (index, page) in pages.enumerated() where !page.isEmpty {
            words.addTokens(to: extra, from: text.starts[index])
            try insert.with(index, page).run()
        }
        let each = try connection.prepare(
            """
            SELECT rowid, replace(snippet(hit, 0, char(2), char(3), '…', ?), char(9), ' '),
                highlight(hit, 0, char(2), char(3))
            FROM temp.hit WHERE hit MATCH ? ORDER BY rowid
            """)
        each.with(Script.isUnspaced(pages) ? Self.snippetCharacterCount : Self.snippetWordCount, pattern)
        var matches: [Match] = []
        while try each.step() {
            let (page, marked): (Int, String) = (Int(each.integer(0)), each.text(2))
            let rows: String? = pages[page].utf8.contains(9) ? RowSnippet.rows(of: marked) : nil
            matches.append((page, rows ?? each.text(1), marked, text.starts[page]))
        }
        guard matches.isEmpty, pages.count > 1 else { return matches }
        // The words are on several pages: that with most of them is named.
        words.addTokens(to: extra, from: 0)
        try insert.with(pages.count, text.joined).run()
        let all = try connection.prepare("SELECT highlight(hit, 0, char(2), char(3)) FROM temp.hit WHERE hit MATCH ?")
        all.bind(1, pattern)
        guard try all.step() else { return [] }
        defer { all.reset() }
        let whole: String = all.text(0)
        let marked = whole.split(separator: "\u{0C}", omittingEmptySubsequences: false)
        let counts = marked.map { page in page.utf8.count { $0 == 2 } }
        guard let most = counts.max(), most > 0, let page = counts.firstIndex(of: most) else { return [] }
        return [(page, RowSnippet.rows(of: marked[page]) ?? Self.wordsAroundMark(marked[page]), whole, 0)]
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
