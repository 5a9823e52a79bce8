// Counts and lists the low-confidence pages of this node's jobs.

import ClusterModel
import Ledger
import NodeEngine
import SystemSupport
import Wire

extension NodeAnswers {
    /// How long the confidence index may spend on new results for one status, or for one step of a job listing.
    private static let catchUpTimeout = Duration.milliseconds(50)
    /// The number of jobs that one query of the confidence index returns.
    private static let lookupChunkCount = 50

    /// The page counts of this node's replicas of some shards by batch, and whether every result has been indexed. Nil
    /// while the index is unusable, as with a full disk, which is no reason not to answer.
    func pages(_ shards: ShardSet) async -> (pages: [BatchID: PageTally], isComplete: Bool)? {
        let confidence = indexes.confidence
        return try? await ratings.run {
            let isComplete = (try? confidence.catchUp(within: Self.catchUpTimeout)) ?? false
            return (pages: try confidence.pages(shards: shards), isComplete: isComplete)
        }
    }

    /// Streams this node's jobs in the requested shards that have a page below the threshold, in order of
    /// arrival.
    func listLowConfidenceJobs(
        _ request: Ocr_V1_PeerListRequest, _ write: @Sendable (Ocr_V1_JobLine) async throws -> Void
    ) async throws {
        let shards = try shards(request.shards)
        let limit: PageThreshold = request.threshold
        guard limit.limit > 0, limit.limit <= 100 else {
            throw OperationError.badUsage("a confidence must be more than 0 and at most 100")
        }
        let batch = request.hasBatch ? try await batchID(of: request) : nil
        let confidence = indexes.confidence
        while try await !ratings.run({ try confidence.catchUp(within: Self.catchUpTimeout) }) {}
        let batches: [Batch] = try await self.batches(named: nil)
        var sent: UInt64 = 0
        var position: Int64 = 0
        while true {
            let after = position
            let found = try await ratings.run {
                try confidence.records(
                    below: limit, batch: batch, shards: shards, after: after, limit: Self.lookupChunkCount)
            }
            guard let last = found.last else { return }
            position = last
            let lines = try await reads.run {
                // One after the other: with outputs, results have megabytes.
                try found.compactMap {
                    try reader.records(at: [$0]).first.flatMap { Self.lowConfidenceLine($0, below: limit, batches) }
                }
            }
            for line in lines {
                if request.limit > 0, sent >= request.limit { return }
                try await write(line)
                sent += 1
            }
        }
    }

    /// How many done jobs of the named shards there are by their confidence. Newer results than the index may be left out.
    func distributionHere(_ request: Ocr_V1_PeerListRequest) async throws -> Ocr_V1_JobLine {
        let shards = try shards(request.shards)
        let batch = request.hasBatch ? try await batchID(of: request) : nil
        let confidence = indexes.confidence
        var line = Ocr_V1_JobLine()
        line.distribution = try await ratings.run {
            _ = try confidence.catchUp(within: Self.catchUpTimeout)
            return try confidence.distribution(batch: batch, shards: shards, isAccuracy: request.byAccuracy)
        }
        return line
    }

    /// A job's line in a listing of low-confidence jobs; nil if it no longer has a page below `limit`.
    private static func lowConfidenceLine(_ entry: ReadRecord, below limit: PageThreshold, _ batches: [Batch])
        -> Ocr_V1_JobLine?
    {
        guard let result = entry.summary else { return nil }
        let selected: [Int] = result.pageIndices(below: limit)
        guard let worst = selected.map({ result.pages[$0].reviewConfidence ?? 0 }).min() else { return nil }
        var line = line(entry.record)
        line.confidence = worst
        let first: Int = entry.record.specification.pages.firstPage
        line.reviewed = selected.map { index in
            let estimate: ErrorEstimate? = result.pages[index].estimate
            var page = Ocr_V1_ReviewedPageMessage()
            page.number = UInt32(clamping: first + index)
            (page.errorRate, page.cause) = (estimate?.rate ?? 0, estimate?.cause.rawValue ?? "")
            return page
        }
        if result.pages.count > 1 || first > 1 { line.poorPages = line.reviewed.map(\.number) }
        func numbers(where test: (PageNotes) -> Bool) -> [UInt32] {
            selected.filter { test(result.pages[$0].notes) }.map { UInt32(clamping: first + $0) }
        }
        line.unreadInkPages = numbers(where: \.hasUnreadInk)
        line.ambiguousPages = numbers(where: \.hasAmbiguousLayout)
        if let quality = quality(of: result, entry.record.specification, batches) { line.quality = quality.rawValue }
        return line
    }

    /// The quality level that made a result: that of its batch, or of the second pass whose result was kept.
    private static func quality(of result: JobResult, _ job: JobSpecification, _ batches: [Batch]) -> Profile.Quality? {
        let pass: Batch? = batches.first {
            $0.improves == job.batch
                && ProfileDigest.digest(of: $0.jobProfile, language: job.language) == result.profileDigest
        }
        return (pass ?? batches.first { $0.id == job.batch })?.profile.quality
    }
}
