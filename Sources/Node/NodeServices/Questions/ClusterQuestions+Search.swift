// `node search`: each node searches the texts of the shards that fall to it, and the one that was asked also searches
// the sinks.

import ClusterModel
import GRPCCore
import Ledger
import SearchWords
import SwiftProtobuf
import Synchronization
import SystemSupport
import Wire

extension ClusterQuestions {

    /// Answers with the hits of a `SearchMerge`, and then fails if other pages may match too.
    package func search(
        _ request: Ocr_V1_SearchRequest, sinks: BatchSinks, to response: GRPCCore.RPCWriter<Ocr_V1_SearchHit>
    ) async throws {
        let batch = request.hasBatch ? try await own.batch(named: request.batch).id : nil
        let survey = try await survey()
        func tell(_ missing: UInt64) async throws {
            try await response.write(Ocr_V1_SearchHit.with { $0.indexing = missing })
        }
        let merge = try await SearchMerge(
            request.query, nameVariants: request.names ? request.variants : nil, limit: request.limit,
            current: currentHits
        ) { question in
            let held = try await found(Ocr_V1_PeerSearchRequest(question, in: batch), chosenNodes(survey), tell: tell)
            return try await held + sinks.search(question, in: batch, after: survey, progress: tell)
        }
        for (number, hit) in merge.hits.enumerated() {
            var message = Ocr_V1_SearchHit(hit)
            message.more = merge.hasMore && number == merge.hits.count - 1
            try await response.write(message)
        }
        var end = Ocr_V1_SearchHit()
        (end.summary.gaps, end.summary.suggestions) = (merge.warnings, merge.suggestions)
        end.summary.names = request.names
        if let query = merge.suggestedQuery { end.summary.suggestedQuery = query }
        try await response.write(end)
        try survey.requireComplete(batch, "the search may have missed pages")
        if let gap = merge.gap { throw gap }
    }

    /// Leaves out the pages of a file's earlier version, and the results in a sink whose jobs have run again since.
    private func currentHits(_ hits: [PageHit]) async throws -> [PageHit] {
        let keys = Array(Set(hits.filter { $0.origin.delivered != nil }.compactMap { Bits128(hex: $0.origin.key) }))
        let found: [JobKey: Ocr_V1_JobDetail] = try await details(of: keys.map(JobKey.init)).found
        let jobs = Dictionary(uniqueKeysWithValues: found.map { ($0.key.description, $0.value) })
        return try await current(
            hits.filter { hit in
                guard let line = hit.origin.delivered, let job = jobs[hit.origin.key] else { return true }
                return job.line.epoch <= line.epoch || job.resultDigest == line.digest.hex
            })
    }

    /// The answer of each node, in the order of the nodes.
    ///
    /// - Parameters:
    ///   - request: of each node, without its shards.
    ///   - tell: takes how many results all nodes together still have to index; about once a second.
    private func found(
        _ request: Ocr_V1_PeerSearchRequest, _ nodes: [(node: RemoteNode?, shards: ShardSet)],
        tell: (UInt64) async throws -> Void
    ) async throws -> [SearchResults] {
        let (updates, report) = AsyncStream.makeStream(of: (node: Int, missing: UInt64).self)
        async let lists: [SearchResults] = {
            defer { report.finish() }
            return try await nodes.indices.concurrentMap(limit: .max) { index in
                defer { report.yield((index, 0)) }
                var part = request
                part.shards = nodes[index].shards.words
                return try await found(part, on: nodes[index].node) { report.yield((index, $0)) }
            }
        }()
        var missing = Array(repeating: 0 as UInt64, count: nodes.count)
        var toldAt: ContinuousClock.Instant?
        for await (node, count) in updates {
            missing[node] = min(count, UInt64(UInt32.max))
            let isDue = toldAt.map { .now - $0 >= NodeAnswers.progressInterval } ?? true
            if isDue, case let sum = missing.reduce(0, +), sum > 0 {
                toldAt = .now
                try await tell(sum)
            }
        }
        return try await lists
    }

    /// The answer of another node, or of this one (nil).
    private func found(
        _ request: Ocr_V1_PeerSearchRequest, on node: RemoteNode?, onIndexing: @escaping @Sendable (UInt64) -> Void
    ) async throws -> SearchResults {
        let list = Mutex(SearchResults())
        let receive: @Sendable (Ocr_V1_SearchHit) async throws -> Void = { hit in
            guard !hit.hasIndexing else { return onIndexing(hit.indexing) }
            list.withLock { list in
                if hit.hasSummary {
                    list.gaps = hit.summary.gaps
                    guard request.names, !hit.summary.names else { return }
                    list.shortfall = .missedPages(
                        "a node of an earlier release finds only the exact name", hint: "upgrade all nodes")
                } else if list.hits.count < Int(request.limit) {
                    list.hits.append(PageHit(hit))
                }
            }
        }
        do {
            if let node {
                try await node.follow(PeerMethod.SearchShards.self, request, receive: receive)
            } else {
                try await own.searchHere(request, receive)
            }
        } catch let error as OperationError where error.kind == .incomplete {
            list.withLock { $0.shortfall = error }
        }
        return list.withLock { $0 }
    }
}

extension Ocr_V1_PeerSearchRequest {
    /// The query is sent as parsed, so that every release reads it alike.
    init(_ question: SearchMerge.Question, in batch: BatchID?) {
        self.init(batch)
        (limit, forSuggestions) = (UInt32(question.limit), question.isForSuggestions)
        let near = NearQuery(question.query, nameVariants: question.nameVariants)
        (names, variants) = (question.nameVariants != nil, question.nameVariants ?? [])
        query = near.exact
        if near.hasMarks { nearQuery = near.text }
    }
}

extension PageHit: JobReference {
    var job: String { origin.key }
    var sourceBytes: [UInt8] { origin.source.bytes }
    var batch: String { origin.batch }
    var pageRange: PageRange {
        page > Limits.partPageCount && pageCount > Limits.unsplitPageCount
            ? PageSplit.part(with: page, pageCount: pageCount) : .all
    }
}
