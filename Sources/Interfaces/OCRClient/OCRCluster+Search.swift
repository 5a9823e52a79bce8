// Searching the recognised text.

import ClusterModel
import GRPCCore
internal import Wire

/// A page that matches a query.
public struct SearchHit: Sendable {
    /// The batch that has the file.
    public let batch: String
    /// The path or URL of the file.
    public let source: String
    /// Counted from 1.
    public let page: Int?
    /// Whether the page matches without allowing for OCR errors.
    public let isExact: Bool
    /// An estimate that the page has the words, from 0 to 1. Nil from a node of release 0.4.
    public package(set) var probability: Double?
    /// The line of the best match, counted from 1. Nil for a result of a release up to 0.4.
    public package(set) var line: Int?
    /// The left, top, right and bottom of that match in pixels, as in the output `words`. Nil whenever `line` is.
    public package(set) var box: [Int]?
    /// As in `WordLocation`.
    package var corners: [Float] = []
    package let job: String
    package let pageCount: Int?
    /// The matching words are between U+0002 and U+0003.
    package let markedSnippet: String

    /// The text around the matches, which are in square brackets.
    public var snippet: String { markedSnippet.replacing("\u{2}", with: "[").replacing("\u{3}", with: "]") }

    package init(
        job: String, batch: String, source: SourceReference, page: Int, pageCount: Int, markedSnippet: String,
        isExact: Bool
    ) {
        (self.job, self.batch, self.source, self.page, self.pageCount) = (job, batch, source.text, page, pageCount)
        (self.markedSnippet, self.isExact) = (markedSnippet, isExact)
    }

    fileprivate init(_ hit: Ocr_V1_SearchHit) {
        self.init(
            job: hit.job, batch: hit.batch, source: SourceReference(bytes: Array(hit.source)), page: Int(hit.page),
            pageCount: Int(hit.pages), markedSnippet: hit.snippet, isExact: hit.distance == 0)
        if hit.probability > 0 { probability = hit.probability }
        if hit.line > 0 { (line, box, corners) = (Int(hit.line), hit.box.map(Int.init), hit.corners) }
    }
}

/// The pages that a search has found, best file first.
public struct SearchResult: Sendable {
    /// One for each matching page.
    public package(set) var hits: [SearchHit] = []
    /// Why other pages may match too; nil if all were searched.
    package var gap: OperationError?
    /// How unusual signs of the query were read.
    public package(set) var warnings: [String] = []
    /// Without hits: words on the searched pages that are near those of the query, and the query that finds them.
    package var suggestions: [String] = []
    package var suggestedQuery: String?

    /// Whether the limit has cut the list.
    public package(set) var hasMore: Bool = false

    package init() {}
}

extension OCRCluster {
    /// Finds up to `limit` pages in one batch, or in all (nil). Throws if a node or sink may have others.
    public func search(_ query: String, batch: String? = nil, limit: Int = 50) async throws -> SearchResult {
        try await search(query, nameVariants: nil, batch: batch, limit: limit)
    }

    /// Finds a name, then its variants, its misreadings and the names that sound like it. Otherwise like `search`.
    ///
    /// - Parameter variants: groups of names that stand for one another, such as `[["Schwarz", "Black"]]`.
    public func search(name: String, variants: [[String]] = [], batch: String? = nil, limit: Int = 50) async throws
        -> SearchResult
    {
        try await search(name, nameVariants: variants.map { $0.joined(separator: ",") }, batch: batch, limit: limit)
    }

    private func search(_ query: String, nameVariants: [String]?, batch: String?, limit: Int) async throws
        -> SearchResult
    {
        guard limit > 0 else { throw OperationError.badUsage("the limit must be at least 1") }
        let result: SearchResult = try await call {
            try await $0.search(query, nameVariants: nameVariants, in: batch, limit: limit)
        }
        if let gap = result.gap { throw gap }
        return result
    }
}

extension AdminClient {
    /// Searches one batch, or all (nil).
    ///
    /// - Parameters:
    ///   - nameVariants: makes it a name search. Each has names that stand for one another, separated by commas.
    ///   - whileIndexing: gets the number of results that the search is waiting for.
    package func search(
        _ query: String, nameVariants: [String]? = nil, in batch: String?, limit: Int,
        whileIndexing: @escaping @Sendable (UInt64) -> Void = { _ in }
    ) async throws -> SearchResult {
        var request = Ocr_V1_SearchRequest()
        (request.query, request.limit, request.wantsSummary) = (query, UInt32(clamping: limit), true)
        (request.names, request.variants) = (nameVariants != nil, nameVariants ?? [])
        if let batch { request.batch = batch }
        return try await stub.search(request, options: options) { response in
            var result = SearchResult()
            do {
                for try await hit in response.messages {
                    if hit.hasIndexing {
                        whileIndexing(hit.indexing)
                    } else if hit.hasSummary {
                        (result.warnings, result.suggestions) = (hit.summary.gaps, hit.summary.suggestions)
                        if hit.summary.hasSuggestedQuery { result.suggestedQuery = hit.summary.suggestedQuery }
                        guard nameVariants != nil, !hit.summary.names else { continue }
                        result.gap = OperationError(
                            "a node of an earlier release finds only the exact name", hint: "upgrade the node",
                            kind: .incomplete)
                    } else {
                        result.hits.append(SearchHit(hit))
                        result.hasMore = hit.more
                    }
                }
                // A node of release 0.4 only warns that it has skipped them.
                if let skipped = result.warnings.firstIndex(where: { $0.hasPrefix("results in a sink") }) {
                    result.gap = OperationError(
                        result.warnings.remove(at: skipped), hint: "or upgrade the node", kind: .incomplete)
                }
            } catch  where OperationError(from: error).kind == .incomplete {
                result.gap = OperationError(from: error)
            }
            return result
        }
    }
}

extension SearchHit {
    /// `probability` to three decimals.
    package var roundedProbability: Double? { probability.map { ($0 * 1_000).rounded() / 1_000 } }

    /// What the command and the HTTP API both say about the match.
    package var matchFields: [(String, JSONValue)] {
        [
            ("exact", .bool(isExact)), ("probability", JSONValue(roundedProbability)),
            ("line", JSONValue(line)), ("box", box.map { .array($0.map { .integer(Int64($0)) }) } ?? .null),
        ]
    }
}
