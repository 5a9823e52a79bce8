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
    /// Counted from 1; nil if an older node does not say.
    public let page: Int?
    /// Whether the page matches without allowing for OCR errors.
    public let isExact: Bool
    package let job: String
    package let pageCount: Int?
    /// The matching words are between U+0002 and U+0003.
    package let markedSnippet: String

    /// The text around the matches, which are in square brackets.
    public var snippet: String { markedSnippet.replacing("\u{2}", with: "[").replacing("\u{3}", with: "]") }

    fileprivate init(_ hit: Ocr_V1_SearchHit) {
        (job, batch, source) = (hit.job, hit.batch, SourceReference(bytes: Array(hit.source)).text)
        (page, pageCount) = (hit.hasPage ? Int(hit.page) : nil, hit.hasPages ? Int(hit.pages) : nil)
        (markedSnippet, isExact) = (hit.snippet, hit.distance == 0)
    }
}

/// The pages that a search has found, best file first.
public struct SearchResult: Sendable {
    /// One for each matching page.
    public fileprivate(set) var hits: [SearchHit] = []
    /// Why other pages may match too; nil if all were searched.
    package fileprivate(set) var gap: OperationError?
    /// What no search covers: the batches whose text is in a sink.
    public fileprivate(set) var warnings: [String] = []
    /// Without hits: words on the searched pages that are near those of the query, and the query that finds them.
    package fileprivate(set) var suggestions: [String] = []
    package fileprivate(set) var suggestedQuery: String?

    /// Whether the limit has cut the list.
    public fileprivate(set) var hasMore: Bool = false
}

extension OCRCluster {
    /// Finds up to `limit` pages in one batch, or in all (nil). Throws if a node that may have others does not answer.
    public func search(_ query: String, batch: String? = nil, limit: Int = 50) async throws -> SearchResult {
        guard limit > 0 else { throw OperationError.badUsage("the limit must be at least 1") }
        let result: SearchResult = try await call { try await $0.search(query, in: batch, limit: limit) }
        if let gap = result.gap { throw gap }
        return result
    }
}

extension AdminClient {
    /// Searches one batch, or all (nil).
    ///
    /// - Parameter whileIndexing: gets the number of results that the search is waiting for.
    package func search(
        _ query: String, in batch: String?, limit: Int,
        whileIndexing: @escaping @Sendable (UInt64) -> Void = { _ in }
    ) async throws -> SearchResult {
        var request = Ocr_V1_SearchRequest()
        (request.query, request.limit, request.wantsSummary) = (query, UInt32(clamping: limit), true)
        if let batch { request.batch = batch }
        return try await stub.search(request, options: options) { response in
            var result = SearchResult()
            do {
                var hasSummary: Bool = false
                for try await hit in response.messages {
                    if hit.hasIndexing {
                        whileIndexing(hit.indexing)
                    } else if hit.hasSummary {
                        (hasSummary, result.suggestions) = (true, hit.summary.suggestions)
                        result.warnings = hit.summary.gaps
                        if hit.summary.hasSuggestedQuery { result.suggestedQuery = hit.summary.suggestedQuery }
                    } else {
                        result.hits.append(SearchHit(hit))
                        result.hasMore = hit.more
                    }
                }
                if !hasSummary, query.contains("~") {
                    result.gap = OperationError(
                        "the node runs an older version, which ignores ~: the search may have missed pages",
                        hint: "upgrade and restart it", kind: .incomplete, code: "incomplete")
                }
            } catch  where OperationError(from: error).kind == .incomplete {
                result.gap = OperationError(from: error)
            }
            return result
        }
    }
}
