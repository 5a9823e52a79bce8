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

    /// The best hits of all nodes.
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
        part.limit = UInt32(limit)
        let lists = try await found(part, nodes) { missing in
            var progress = Ocr_V1_SearchHit()
            progress.indexing = missing
            try await response.write(progress)
        }
        // Each list has its best first; ranks of different nodes cannot be compared.
        var sent = 0
        for position in 0..<(lists.map(\.count).max() ?? 0) {
            for list in lists where position < list.count && sent < limit {
                try await response.write(list[position])
                sent += 1
            }
        }
        try survey.requireComplete(batch, "the search may have missed pages")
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
