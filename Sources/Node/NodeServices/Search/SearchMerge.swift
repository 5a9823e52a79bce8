// One answer from the hits of several indexes: those of nodes, of sinks, or of a folder.

import ClusterModel
import Ledger
import SearchWords

/// The best hits of all indexes, one for each matching page: those of a file together and in page order. With
/// near words, the exact ones come first, and the more probable before the less.
package struct SearchMerge {
    /// What each index is asked.
    package struct Question: Sendable {
        package let query: String
        /// See `NearQuery`.
        package let nameVariants: [String]?
        package let limit: Int
        /// The hits only serve as suggestions, so the indexes are neither updated nor checked.
        package let isForSuggestions: Bool

        /// Suggestions must hardly delay the answer that nothing was found.
        package var timeout: Duration { isForSuggestions ? .seconds(2) : SearchConnection.longestSearch }
    }

    package let hits: [PageHit]
    /// Whether the limit has cut the list.
    package let hasMore: Bool
    /// How unusual signs of the query were read.
    package let warnings: [String]
    /// Without hits: words on the searched pages that are near those of the query, and the query that finds them.
    package private(set) var suggestions: [String] = []
    package private(set) var suggestedQuery: String?
    /// Why other pages may match too.
    package private(set) var gap: OperationError?

    /// Pages from which suggestions are taken, and how many are made.
    private static let suggestionPageCount: Int = 20
    private static let suggestionCount: Int = 5
    /// Reasons that the error of an incomplete search names.
    private static let gapCount: Int = 3
    /// The factor by which a repeated search raises its limit.
    private static let limitGrowth: Int = 8

    /// - Parameters:
    ///   - wanted: 0 for the default.
    ///   - current: leaves out the hits that are superseded, which no index can tell by itself.
    ///   - find: gives the answer of each index.
    package init(
        _ text: String, nameVariants: [String]?, limit wanted: UInt32,
        current: ([PageHit]) async throws -> [PageHit] = { $0 },
        find: (Question) async throws -> [SearchResults]
    ) async throws {
        let query = NearQuery(text, nameVariants: nameVariants)
        if let refusal = query.refusal { throw OperationError.badUsage(refusal) }
        let (limit, ceiling): (Int, Int) = (NodeAnswers.hitCount(wanted), NodeAnswers.searchHitCeiling)
        var (parts, matches, asked, isCut): ([SearchResults], [PageHit], Int, Bool) = ([], [], 0, false)
        repeat {
            asked = min(max(limit + 1, asked * Self.limitGrowth), ceiling + 1)
            parts = try await find(
                Question(query: text, nameVariants: nameVariants, limit: asked, isForSuggestions: false))
            // A result that is being delivered is both in a ledger and in its sink.
            var seen: Set<[UInt8]> = []
            matches = try await current(Self.ranked(parts)).filter {
                seen.insert("\($0.origin.key) \($0.page) ".utf8 + $0.origin.source.bytes).inserted
            }
            isCut = matches.count <= limit && parts.contains { $0.hits.count >= asked }
        } while isCut && asked <= ceiling
        let best: [PageHit] = Self.byFile(matches.prefix(limit))
        hits = query.hasMarks ? best.sorted { $0.rank < $1.rank } : best
        (hasMore, warnings) = (matches.count > limit, query.warnings)

        var reasons: [String] = Set(parts.flatMap(\.gaps)).sorted() + warnings.filter { $0.contains("~") }
        if reasons.count > Self.gapCount { reasons[Self.gapCount...] = ["and \(reasons.count - Self.gapCount) more"] }
        if let shortfall = parts.lazy.compactMap(\.shortfall).first {
            gap = shortfall
        } else if isCut {
            gap = .missedPages("too many hits are in earlier versions of files", hint: "narrow the query")
        } else if query.hasMarks, !reasons.isEmpty {
            gap = .missedPages(reasons.joined(separator: "; "), hint: "use ~ on fewer whole words, or ~1 for one edit")
        }

        // A name search has tried the similar words already.
        guard hits.isEmpty, nameVariants == nil else { return }
        let loose: String? = NearQuery.loosened(text)
        // A typing error is no misreading, so a bare `~` may not find the word that was meant.
        for query in [loose, NearQuery.withStatedLimits(loose ?? text)].compactMap(\.self) where suggestions.isEmpty {
            let question = Question(
                query: query, nameVariants: nil, limit: Self.suggestionPageCount, isForSuggestions: true)
            // The answer is complete without suggestions. Being from hits, none is a word of another batch or of a removed one.
            let near: [PageHit] = (try? await current(Self.ranked(find(question)))) ?? []
            var seen: Set<String> = []
            let words: [String] = near.flatMap(\.nearWords).filter { seen.insert($0.lowercased()).inserted }
            (suggestions, suggestedQuery) = (Array(words.prefix(Self.suggestionCount)), words.isEmpty ? nil : query)
        }
    }

    /// Each list has its best first. Distances can be compared between indexes, but ranks cannot.
    private static func ranked(_ parts: [SearchResults]) -> [PageHit] {
        parts.enumerated().flatMap { index, part in
            Dictionary(grouping: part.hits, by: \.distance).flatMap { distance, hits in
                hits.enumerated().map { (sortKey: (distance, $0, index), hit: $1) }
            }
        }.sorted { $0.sortKey < $1.sortKey }.map(\.hit)
    }

    /// Moves the hits of each file to the position of its best hit at the same distance.
    private static func byFile(_ hits: ArraySlice<PageHit>) -> [PageHit] {
        let files = hits.map {
            [UInt8(clamping: $0.distance)] + FileFilter.position(source: $0.origin.source.bytes, batch: $0.origin.batch)
        }
        let ranks = Dictionary(zip(files, files.indices), uniquingKeysWith: min)
        return zip(files, hits).map { (rank: ranks[$0] ?? 0, hit: $1) }
            .sorted { ($0.rank, $0.hit.page) < ($1.rank, $1.hit.page) }.map(\.hit)
    }
}

extension PageHit {
    /// Less for a better hit of a query with near words.
    fileprivate var rank: (Int, Double) { (min(distance, 1), -(probability ?? 1 / Double(1 + distance))) }
}

extension SearchResults {
    /// The answer of an index that may fail. The hits of the others are still worth showing.
    ///
    /// - Parameter location: what is searched.
    package init(of location: String, _ search: () async throws -> SearchResults) async throws {
        do {
            self = try await search()
        } catch {
            try Task.checkCancellation()
            let reason: String = (error as? LedgerError)?.message ?? (error as? SinkError)?.message ?? "\(error)"
            let hint: String = (error as? LedgerError).map { $0.kind == .invalid ? $0.hint : "" } ?? ""
            self.init(
                shortfall: .missedPages(
                    "\(location) cannot be searched (\(reason))",
                    hint: hint.isEmpty ? "fix that, or search another batch with --batch" : hint))
        }
    }
}
