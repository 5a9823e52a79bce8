// `node search`: each node searches the texts of the shards that fall to it, and tells its best hits.

import ClusterModel
import FoundationEssentials
import GRPCCore
import Ledger
import SearchWords
import Synchronization
import Wire

extension ClusterQuestions {
    /// Pages from which suggestions are taken, and how many are made.
    private static let suggestionPageCount: UInt32 = 20
    private static let suggestionCount: Int = 5
    /// Reasons that the error of an incomplete search names.
    private static let gapCount: Int = 3
    /// The factor by which a repeated search raises its limit.
    private static let limitGrowth: Int = 8

    /// What one of the nodes that are asked has answered.
    private struct SearchPart: Sendable {
        var hits: [Ocr_V1_SearchHit] = []
        var summary: Ocr_V1_SearchSummary?
    }

    /// Indexing progress or the final answer from one node of a search, which is identified by its index.
    private enum SearchEvent: Sendable {
        case indexing(node: Int, missing: UInt64)
        case end(node: Int, SearchPart)
    }

    /// The best hits of all nodes, one for each matching page: exact ones first, and at each distance those of a file
    /// together and in page order.
    package func search(
        _ request: Ocr_V1_SearchRequest, to response: GRPCCore.RPCWriter<Ocr_V1_SearchHit>
    ) async throws {
        let batch = request.hasBatch ? try await own.batch(named: request.batch).id : nil
        let query = NearQuery(request.query)
        if let refusal = query.refusal { throw OperationError.badUsage(refusal) }
        let limit = NodeAnswers.hitCount(request.limit)
        let survey = try await survey()
        let nodes = chosenNodes(survey)
        var part = Ocr_V1_PeerSearchRequest(request.query, in: batch)
        var (parts, matches, isCut): ([SearchPart], [Ocr_V1_SearchHit], Bool) = ([], [], false)
        // No node knows which of its hits are superseded, so they are asked for more until enough remain.
        repeat {
            part.limit = UInt32(
                min(max(limit + 1, Int(part.limit) * Self.limitGrowth), NodeAnswers.searchHitCeiling + 1))
            parts = try await found(part, nodes) { missing in
                var progress = Ocr_V1_SearchHit()
                progress.indexing = missing
                try await response.write(progress)
            }
            matches = try await current(Self.ranked(parts))
            isCut = matches.count <= limit && parts.contains { $0.hits.count >= part.limit }
        } while isCut && part.limit <= NodeAnswers.searchHitCeiling
        var pages: [Ocr_V1_SearchHit] = []
        for hit in matches where pages.count <= limit {
            pages += try await everyPage(of: hit, query: part.query)
        }
        var hits = Self.byFile(pages.prefix(limit))
        if pages.count > limit { hits[hits.count - 1].more = true }
        for hit in hits { try await response.write(hit) }
        if request.wantsSummary {
            var end = Ocr_V1_SearchHit()
            end.summary = hits.isEmpty ? await suggestions(for: request.query, in: batch, nodes) : .init()
            end.summary.gaps = try await query.warnings + unsearchedSinks(in: batch)
            try await response.write(end)
        }
        try survey.requireComplete(batch, "the search may have missed pages")
        guard !isCut else {
            throw OperationError(
                "too many hits are in earlier versions of files: the search may have missed pages",
                hint: "narrow the query", kind: .incomplete, code: "incomplete")
        }
        if part.hasNearQuery { try Self.requireAllNearMatches(of: query, parts, from: nodes.map(\.node)) }
    }

    /// Names the batches whose text is in a sink, and therefore not in the index.
    private func unsearchedSinks(in batch: BatchID?) async throws -> [String] {
        let names: [String] = try await own.batches(named: nil)
            .filter { $0.sink != nil && (batch == nil || $0.id == batch) }.map(\.id.name).sorted()
        guard !names.isEmpty else { return [] }
        let list: String = Self.abridged(names, separator: ", ")
        return ["results in a sink are not searched (batch \(list)): export them to search their text"]
    }

    /// The first `gapCount` items, and how many more there are.
    private static func abridged(_ items: [String], separator: String) -> String {
        let rest: [String] = items.count > gapCount ? ["and \(items.count - gapCount) more"] : []
        return (items.prefix(gapCount) + rest).joined(separator: separator)
    }

    /// Each list has its best first. Distances can be compared between nodes, but ranks cannot.
    private static func ranked(_ parts: [SearchPart]) -> [Ocr_V1_SearchHit] {
        parts.enumerated().flatMap { node, part in
            Dictionary(grouping: part.hits, by: \.distance).flatMap { distance, hits in
                hits.enumerated().map { (sortKey: (distance, $0, node), hit: $1) }
            }
        }.sorted { $0.sortKey < $1.sortKey }.map(\.hit)
    }

    private static func requireAllNearMatches(of query: NearQuery, _ parts: [SearchPart], from nodes: [RemoteNode?])
        throws(OperationError)
    {
        let older: [String] = zip(nodes, parts).compactMap { $1.summary == nil ? $0?.name : nil }
        var gaps: [String] = Set(parts.flatMap { $0.summary?.gaps ?? [] }).sorted()
        gaps += query.warnings.filter { $0.contains("~") }
        if !older.isEmpty {
            gaps.insert("~ was ignored by the older version on \(abridged(older, separator: ", "))", at: 0)
        }
        guard !gaps.isEmpty else { return }
        throw OperationError(
            abridged(gaps, separator: "; ") + ": the search may have missed pages",
            hint: older.isEmpty ? "use ~ on fewer whole words, or ~1 for one edit" : "finish the upgrade",
            kind: .incomplete, code: "incomplete")
    }

    /// What the same search finds with a `~` behind its words. Being from hits, no suggestion is a word of another batch or
    /// of a removed one.
    private func suggestions(for query: String, in batch: BatchID?, _ nodes: [(node: RemoteNode?, shards: ShardSet)])
        async -> Ocr_V1_SearchSummary
    {
        var summary = Ocr_V1_SearchSummary()
        guard let loose = NearQuery.loosened(query) else { return summary }
        var part = Ocr_V1_PeerSearchRequest(loose, in: batch)
        (part.limit, part.forSuggestions) = (Self.suggestionPageCount, true)
        // The answer is complete without suggestions.
        let hits: [Ocr_V1_SearchHit] = (try? await current(Self.ranked(found(part, nodes) { _ in }))) ?? []
        var seen: Set<String> = []
        let words: [String] = hits.flatMap(\.nearWords).filter { seen.insert($0.lowercased()).inserted }
        summary.suggestions = Array(words.prefix(Self.suggestionCount))
        if !words.isEmpty { summary.suggestedQuery = loose }
        return summary
    }

    /// The hit itself, or all matching pages of its job if it comes from a node before 0.2.
    private func everyPage(of hit: Ocr_V1_SearchHit, query: String) async throws -> [Ocr_V1_SearchHit] {
        guard !hit.everyPage, hit.pages > 1, let key = Bits128(hex: hit.job).map(JobKey.init) else { return [hit] }
        guard let job = try await details(of: [key], withResult: true).found[key], job.hasResult else {
            throw OperationError(
                "the result of job \(hit.job) is unavailable: the search may have missed pages", hint: "try again",
                kind: .incomplete, code: "incomplete")
        }
        let pages = try await own.everyPage(of: hit, job, query: query)
        return pages.isEmpty ? [hit] : pages
    }

    /// Moves the hits of each file to the position of its best hit at the same distance.
    private static func byFile(_ hits: ArraySlice<Ocr_V1_SearchHit>) -> [Ocr_V1_SearchHit] {
        let files = hits.map {
            [UInt8(clamping: $0.distance)] + FileFilter.position(source: $0.source, batch: $0.batch)
        }
        let ranks = Dictionary(zip(files, files.indices), uniquingKeysWith: min)
        return zip(files, hits).map { (rank: ranks[$0] ?? 0, hit: $1) }
            .sorted { ($0.rank, $0.hit.page) < ($1.rank, $1.hit.page) }.map(\.hit)
    }

    /// The answer of each node, in the order of the nodes.
    ///
    /// - Parameters:
    ///   - request: of each node, without its shards.
    ///   - tell: takes how many results all nodes together still have to index; about once a second.
    private func found(
        _ request: Ocr_V1_PeerSearchRequest, _ nodes: [(node: RemoteNode?, shards: ShardSet)],
        tell: (UInt64) async throws -> Void
    ) async throws -> [SearchPart] {
        var lists: [SearchPart] = Array(repeating: SearchPart(), count: nodes.count)
        let (events, maker) = AsyncStream.makeStream(of: SearchEvent.self)
        if nodes.isEmpty { maker.finish() }
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (index, (node, shards)) in nodes.enumerated() {
                var part = request
                part.shards = shards.words
                group.addTask { [part] in
                    // Always report an end, so that the loop below never waits for an event that does not come.
                    defer { maker.yield(.end(node: index, SearchPart())) }
                    let list = Mutex(SearchPart())
                    let receive: @Sendable (Ocr_V1_SearchHit) async throws -> Void = { hit in
                        guard !hit.hasIndexing else {
                            maker.yield(.indexing(node: index, missing: hit.indexing))
                            return
                        }
                        list.withLock { list in
                            if hit.hasSummary {
                                list.summary = hit.summary
                            } else if list.hits.count < Int(part.limit) {
                                list.hits.append(hit)
                            }
                        }
                    }
                    if let node {
                        try await node.follow(PeerMethod.SearchShards.self, part, receive: receive)
                    } else {
                        try await own.searchHere(part, receive)
                    }
                    maker.yield(.end(node: index, list.withLock { $0 }))
                }
            }
            var missing = Array(repeating: 0 as UInt64, count: nodes.count)
            var toldAt: ContinuousClock.Instant?
            var open = Set(nodes.indices)
            for await item in events {
                switch item {
                case .end(let node, let list):
                    // Only a node's first end event counts.
                    if open.remove(node) != nil { lists[node] = list }
                    missing[node] = 0
                case .indexing(let node, let count): missing[node] = min(count, UInt64(UInt32.max))
                }
                if open.isEmpty { break }
                let isDue = toldAt.map { .now - $0 >= NodeAnswers.progressInterval } ?? true
                if isDue, case let sum = missing.reduce(0, +), sum > 0 {
                    toldAt = .now
                    try await tell(sum)
                }
            }
            try await group.waitForAll()
        }
        return lists
    }
}

extension Ocr_V1_PeerSearchRequest {
    /// The query is sent as parsed, so that every release reads it alike. A node before 0.3 finds its exact matches.
    init(_ text: String, in batch: BatchID?) {
        self.init()
        let near = NearQuery(text)
        query = near.exact
        if near.hasMarks { nearQuery = near.text }
        if let batch { (self.batch, generation) = (batch.name, batch.generation) }
    }
}
