// The sample of a whole cluster: the next jobs of every node, merged in their common order. A few of each node are in memory.

import ClusterModel
import SystemSupport
import Wire

/// What a node says about its part of a sample.
struct SamplePage: Sendable {
    var jobs: [SampledJob]
    /// Results behind the last job that repeat another one's recognition.
    var reusedAfter: UInt64
    /// The node has no more jobs.
    var isLast: Bool
}

struct SampleFeed: Sendable {
    /// Asks a node for its next jobs after a rank, or with nil for its first jobs.
    typealias Fetch = @Sendable (SampleRank?) async throws -> SamplePage

    private struct Part: Sendable {
        let fetch: Fetch
        /// The next one is the last.
        var jobs: [SampledJob] = []
        var last: SampleRank?
        var reusedAfter: UInt64 = 0
        var isAtEnd = false
    }

    private var parts: [Part]
    /// The latest job that was taken.
    private(set) var last: SampleRank?
    /// Results that were passed over so far.
    private(set) var reusedCount: UInt64 = 0

    init(_ fetches: [Fetch]) { parts = fetches.map { Part(fetch: $0) } }

    /// Goes on behind what was taken, with other nodes.
    mutating func takeUp(_ fetches: [Fetch]) { parts = fetches.map { Part(fetch: $0, last: last) } }

    /// The next job of the sample; nil when there are no more.
    mutating func next() async throws -> SampledJob? {
        try await refill()
        let heads = parts.indices.compactMap { index in
            parts[index].jobs.last.map { (index: index, rank: SampleRank($0.key)) }
        }
        guard let first = heads.min(by: { $0.rank < $1.rank }), let job = parts[first.index].jobs.popLast() else {
            reusedCount += parts.reduce(0) { $0 + $1.reusedAfter }
            for index in parts.indices { parts[index].reusedAfter = 0 }
            return nil
        }
        reusedCount += job.reusedBefore
        last = SampleRank(job.key)
        return job
    }

    private mutating func refill() async throws {
        let empty = parts.indices.filter { parts[$0].jobs.isEmpty && !parts[$0].isAtEnd }
        guard !empty.isEmpty else { return }
        let pages = try await empty.map { parts[$0] }.concurrentMap(limit: .max) { try await $0.fetch($0.last) }
        for (index, page) in zip(empty, pages) {
            parts[index].last = page.jobs.last.map { SampleRank($0.key) } ?? parts[index].last
            parts[index].jobs = page.jobs.reversed()
            parts[index].reusedAfter = page.reusedAfter
            parts[index].isAtEnd = page.isLast
        }
    }
}
