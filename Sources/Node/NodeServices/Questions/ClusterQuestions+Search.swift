// `node search`: each node searches the texts of the shards that fall to it, and tells its best hits.

import ClusterModel
import FoundationEssentials
import GRPCCore
import Ledger
import Synchronization
import Wire

extension ClusterQuestions {
    /// What comes from one of the nodes that are asked, by its number.
    private enum SearchNews: Sendable {
        case indexing(node: Int, missing: UInt64)
        case hits(node: Int, [Ocr_V1_SearchHit])
    }

    /// The best hits of all nodes, one for each matching page; those of a file together and in page order.
    package func search(
        _ request: Ocr_V1_SearchRequest, to response: GRPCCore.RPCWriter<Ocr_V1_SearchHit>
    ) async throws {
        let batch = request.hasBatch ? try await own.batch(named: request.batch).id : nil
        let limit = NodeAnswers.hitCount(request.limit)
        let survey = try await survey()
        let nodes = chosenNodes(survey)
        var part = Ocr_V1_PeerSearchRequest()
        part.query = request.query
        if let batch {
            part.batch = batch.name
            part.generation = batch.generation
        }
        part.limit = UInt32(limit + 1)
        let lists = try await found(part, nodes) { missing in
            var progress = Ocr_V1_SearchHit()
            progress.indexing = missing
            try await response.write(progress)
        }
        // Each list has its best first; ranks of different nodes cannot be compared.
        let longest = lists.map(\.count).max() ?? 0
        let ranked = (0..<longest).flatMap { position in
            lists.compactMap { position < $0.count ? $0[position] : nil }
        }
        var pages: [Ocr_V1_SearchHit] = []
        for hit in try await current(ranked) where pages.count <= limit {
            pages += try await everyPage(of: hit, query: request.query)
        }
        var hits = Self.byFile(pages.prefix(limit))
        if pages.count > limit { hits[hits.count - 1].more = true }
        for hit in hits { try await response.write(hit) }
        try survey.requireComplete(batch, "the search may have missed pages")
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

    /// Moves the hits of each file to the place of its best one.
    private static func byFile(_ hits: ArraySlice<Ocr_V1_SearchHit>) -> [Ocr_V1_SearchHit] {
        let files = hits.map { FileFilter.position(source: $0.source, batch: $0.batch) }
        let places = Dictionary(zip(files, files.indices), uniquingKeysWith: min)
        return zip(files, hits).map { (place: places[$0] ?? 0, hit: $1) }
            .sorted { ($0.place, $0.hit.page) < ($1.place, $1.hit.page) }.map(\.hit)
    }

    /// The hits of each node, in the order of the nodes.
    ///
    /// - Parameters:
    ///   - request: of each node, without its shards.
    ///   - tell: takes how many results all nodes together still have to index; about once a second.
    private func found(
        _ request: Ocr_V1_PeerSearchRequest, _ nodes: [(node: OtherNode?, shards: ShardSet)],
        tell: (UInt64) async throws -> Void
    ) async throws -> [[Ocr_V1_SearchHit]] {
        var lists: [[Ocr_V1_SearchHit]] = Array(repeating: [], count: nodes.count)
        let (news, maker) = AsyncStream.makeStream(of: SearchNews.self)
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (index, (node, shards)) in nodes.enumerated() {
                var part = request
                part.shards = shards.words
                group.addTask { [part] in
                    // However it ends, nobody may wait for news that do not come.
                    defer { maker.yield(.hits(node: index, [])) }
                    let list = Mutex<[Ocr_V1_SearchHit]>([])
                    let receive: @Sendable (Ocr_V1_SearchHit) async throws -> Void = { hit in
                        guard !hit.hasIndexing else {
                            maker.yield(.indexing(node: index, missing: hit.indexing))
                            return
                        }
                        list.withLock { if $0.count < Int(part.limit) { $0.append(hit) } }
                    }
                    if let node {
                        try await node.follow(PeerMethod.SearchShards.self, part, receive: receive)
                    } else {
                        try await own.searchHere(part, receive)
                    }
                    maker.yield(.hits(node: index, list.withLock { $0 }))
                }
            }
            var missing = Array(repeating: 0 as UInt64, count: nodes.count)
            var toldAt: ContinuousClock.Instant?
            var open = Set(nodes.indices)
            for await item in news {
                switch item {
                case .hits(let node, let list):
                    // The first news of an end are those that count.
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
