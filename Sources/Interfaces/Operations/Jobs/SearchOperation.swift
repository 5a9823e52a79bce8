// Searching the recognised text.

import ClusterModel
import GRPCCore
import SearchWords
import Wire

/// The pages that a search has found, best file first.
package struct SearchResult: Sendable {
    package fileprivate(set) var hits: [Ocr_V1_SearchHit] = []
    /// Why other pages may match too; nil if all were searched.
    package fileprivate(set) var gap: OperationError?
    /// What no search covers: the batches whose text is in a sink.
    package fileprivate(set) var warnings: [String] = []
    /// Without hits: words on the searched pages that are near those of the query, and the query that finds them.
    package fileprivate(set) var suggestions: [String] = []
    package fileprivate(set) var suggestedQuery: String?

    /// Whether the limit has cut the list.
    package var hasMore: Bool { hits.last?.more ?? false }
}

extension AdminClient {
    /// Searches one batch, or all (nil).
    ///
    /// - Parameter whileIndexing: gets the number of results that the search is waiting for.
    package func search(
        _ query: String, in batch: String?, limit: Int, options: CallOptions = .defaults,
        whileIndexing: @escaping @Sendable (UInt64) -> Void = { _ in }
    ) async throws -> SearchResult {
        var request = Ocr_V1_SearchRequest()
        (request.query, request.limit, request.wantsSummary) = (query, UInt32(clamping: limit), true)
        if let batch { request.batch = batch }
        return try await search(request, options: options) { response in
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
                        result.hits.append(hit)
                    }
                }
                if !hasSummary, NearQuery(query).hasMarks {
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
