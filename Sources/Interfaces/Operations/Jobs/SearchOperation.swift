// Searching the recognised text.

import ClusterModel
import GRPCCore
import Wire

/// The pages that a search has found, best file first.
package struct SearchResult: Sendable {
    package fileprivate(set) var hits: [Ocr_V1_SearchHit] = []
    /// Why other pages may match too; nil if all were searched.
    package fileprivate(set) var gap: OperationError?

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
        (request.query, request.limit) = (query, UInt32(clamping: limit))
        if let batch { request.batch = batch }
        return try await search(request, options: options) { response in
            var result = SearchResult()
            do {
                for try await hit in response.messages {
                    if hit.hasIndexing { whileIndexing(hit.indexing) } else { result.hits.append(hit) }
                }
            } catch  where OperationError(from: error).kind == .incomplete {
                result.gap = OperationError(from: error)
            }
            return result
        }
    }
}
