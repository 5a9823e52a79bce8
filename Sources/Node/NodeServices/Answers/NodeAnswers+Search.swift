// This node's part of a search: the texts of the shards that fall to it.

import ClusterModel
import FoundationEssentials
import Ledger
import NodeEngine
import SearchWords
import Synchronization
import SystemSupport
import Wire

extension NodeAnswers {
    private static let searchHitCount = 50
    package static let searchHitCeiling = 10_000
    /// Results that the index takes in at once while somebody waits.
    private static let indexStepCount = 1_000
    /// Between two words about an index that is being completed.
    static let progressInterval = Duration.seconds(1)
    /// How long the search for suggestions may delay the answer that nothing was found.
    private static let suggestionTimeout: Duration = .seconds(2)

    static func hitCount(_ wanted: UInt32) -> Int {
        wanted == 0 ? searchHitCount : min(Int(wanted), searchHitCeiling)
    }

    /// This node's hits in the named shards, the best first.
    func searchHere(
        _ request: Ocr_V1_PeerSearchRequest, _ write: @Sendable (Ocr_V1_SearchHit) async throws -> Void
    ) async throws {
        let shards = try shards(request.shards)
        let batch =
            request.hasBatch
            ? try await batchID(request.batch, request.hasGeneration ? request.generation : nil) : nil
        // That node would ignore the `~` or `-` for its own shards, and present the rest as the whole answer.
        let typed = NearQuery(request.query)
        guard request.hasNearQuery || !typed.hasMarks, !typed.hasMinus else {
            throw OperationError(
                "the node that was asked runs an older version, which cannot search with \(typed.hasMinus ? "-word" : "~")",
                hint: "search through an upgraded node", kind: .incomplete, code: "incomplete")
        }
        if !request.forSuggestions { try await completeIndex(forNearMatches: request.hasNearQuery, write) }
        // The asking node wants one more than it shows, to learn whether there are more.
        let limit = request.limit == 0 ? Self.searchHitCount : min(Int(request.limit), Self.searchHitCeiling + 1)
        let query: String = request.hasNearQuery ? request.nearQuery : request.query
        let timeout: Duration = request.forSuggestions ? Self.suggestionTimeout : SearchIndex.longestSearch
        let search = indexes.search
        let findings: SearchResults
        do {
            findings = try await searches.run {
                try search.search(query, batch: batch, limit: limit, shards: shards, timeout: timeout)
            }
        } catch let error as LedgerError {
            throw OperationError(error.message, hint: error.hint, code: "search")
        }
        for hit in findings.hits {
            var message = Ocr_V1_SearchHit()
            message.job = hit.record.key.description
            message.source = Data(hit.record.specification.source.bytes)
            message.batch = hit.record.specification.batch.name
            message.page = UInt32(clamping: hit.page)
            message.pages = UInt32(clamping: hit.pageCount)
            message.snippet = hit.snippet
            message.everyPage = true
            (message.distance, message.nearWords) = (UInt32(hit.distance), hit.nearWords)
            try await write(message)
        }
        guard request.hasNearQuery else { return }
        var end = Ocr_V1_SearchHit()
        end.summary.gaps = findings.gaps
        try await write(end)
    }

    /// A hit for each matching page of a job, of which a node before 0.2 has named only the best one.
    func everyPage(of hit: Ocr_V1_SearchHit, _ job: Ocr_V1_JobDetail, query: String) async throws -> [Ocr_V1_SearchHit]
    {
        let search = indexes.search
        let matches = try await searches.run {
            let result = try ResultCodec.decode(Array(job.result), withOutputs: false)
            return try search.matches(of: query, in: result.pages.map(\.text))
        }
        return matches.map { index, snippet in
            var page = hit
            page.page = (job.line.hasFirstPage ? job.line.firstPage : 1) &+ UInt32(index)
            page.snippet = snippet
            return page
        }
    }

    /// Takes what was stored before this moment into the index, in bounded steps: what `wait` has shown as done is found.
    /// Where it takes long, it tells how much is left.
    private func completeIndex(forNearMatches: Bool, _ write: @Sendable (Ocr_V1_SearchHit) async throws -> Void)
        async throws
    {
        let search = indexes.search
        let newest = try await searches.run { try search.newestResult() }
        var told = ContinuousClock.now
        while true {
            let missing = try await searches.run {
                let missing = try search.missingCount(upTo: newest, forNearMatches: forNearMatches)
                if missing == 0 { return 0 }
                return try search.update(limit: Self.indexStepCount) == 0 ? 0 : missing
            }
            if missing == 0 { return }
            guard .now - told >= Self.progressInterval else { continue }
            told = .now
            var progress = Ocr_V1_SearchHit()
            progress.indexing = UInt64(missing)
            try await write(progress)
        }
    }
}
