// This node's part of a search: the texts of the shards that fall to it.

import ClusterModel
import FoundationEssentials
import Ledger
import NodeEngine
import SearchWords
import SwiftProtobuf
import SystemSupport
import Wire

extension NodeAnswers {
    private static let searchHitCount = 50
    package static let searchHitCeiling = 10_000
    /// Results that the index takes in at once while somebody waits.
    private static let indexStepCount = 1_000
    /// Between two words about an index that is being completed.
    static let progressInterval = Duration.seconds(1)

    static func hitCount(_ wanted: UInt32) -> Int {
        wanted == 0 ? searchHitCount : min(Int(wanted), searchHitCeiling)
    }

    /// This node's hits in the named shards, the best first.
    func searchHere(
        _ request: Ocr_V1_PeerSearchRequest, _ write: @Sendable (Ocr_V1_SearchHit) async throws -> Void
    ) async throws {
        let shards = try shards(request.shards)
        let batch = request.hasBatch ? try await batchID(of: request) : nil
        if !request.forSuggestions { try await completeIndex(write) }
        // The asking node wants one more than it shows, to learn whether there are more.
        let limit = request.limit == 0 ? Self.searchHitCount : min(Int(request.limit), Self.searchHitCeiling + 1)
        let question = SearchMerge.Question(
            query: request.hasNearQuery ? request.nearQuery : request.query,
            nameVariants: request.names ? request.variants : nil, limit: limit,
            isForSuggestions: request.forSuggestions)
        let search = indexes.search
        let findings: SearchResults
        do {
            findings = try await searches.run {
                try search.search(
                    question.query, nameVariants: question.nameVariants, batch: batch, limit: limit, shards: shards,
                    timeout: question.timeout)
            }
        } catch let error as LedgerError {
            throw OperationError(error.message, hint: error.hint, code: "search")
        }
        for hit in findings.hits { try await write(Ocr_V1_SearchHit(hit)) }
        if let shortfall = findings.shortfall { throw shortfall }
        guard request.hasNearQuery else { return }
        var end = Ocr_V1_SearchHit()
        (end.summary.gaps, end.summary.names) = (findings.gaps, request.names)
        try await write(end)
    }

    /// Takes what was stored before this moment into the index, in bounded steps: what `wait` has shown as done is found.
    /// Where it takes long, it tells how much is left.
    private func completeIndex(_ write: @Sendable (Ocr_V1_SearchHit) async throws -> Void) async throws {
        let search = indexes.search
        let newest = try await searches.run { try search.newestResult() }
        var told = ContinuousClock.now
        while true {
            let missing = try await searches.run {
                let missing = try search.missingCount(upTo: newest)
                if missing == 0 { return 0 }
                return try search.update(limit: Self.indexStepCount) == 0 ? 0 : missing
            }
            if missing == 0 { return }
            guard .now - told >= Self.progressInterval else { continue }
            told = .now
            try await write(Ocr_V1_SearchHit.with { $0.indexing = UInt64(missing) })
        }
    }
}

extension Ocr_V1_SearchHit {
    init(_ hit: PageHit) {
        self.init()
        (job, source, batch) = (hit.origin.key, Data(hit.origin.source.bytes), hit.origin.batch)
        (page, pages, everyPage) = (UInt32(clamping: hit.page), UInt32(clamping: hit.pageCount), true)
        (snippet, distance, nearWords) = (hit.snippet, UInt32(hit.distance), hit.nearWords)
        probability = hit.probability ?? 0
        guard let location = hit.location else { return }
        (line, box, corners) = (
            UInt32(clamping: location.line), location.box.map(UInt32.init(clamping:)), location.corners
        )
    }
}

extension PageHit {
    init(_ hit: Ocr_V1_SearchHit) {
        self.init(
            origin: SearchedJob(key: hit.job, source: SourceReference(bytes: Array(hit.source)), batch: hit.batch),
            page: Int(hit.page), pageCount: Int(hit.pages), snippet: hit.snippet)
        (distance, nearWords) = (Int(hit.distance), hit.nearWords)
        if hit.probability > 0 { probability = min(hit.probability, 1) }
        if hit.line > 0 {
            location = WordLocation(line: Int(hit.line), box: hit.box.map(Int.init), corners: hit.corners)
        }
    }
}
