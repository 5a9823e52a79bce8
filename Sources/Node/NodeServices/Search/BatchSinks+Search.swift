// Searches the delivered results of a cluster. The node that is asked indexes each sink in its data directory.
//
// Invariant: a sink is listed after the survey and after the ledgers were searched, so a result that is delivered
// meanwhile is found in one of them.

import ClusterModel
import FoundationEssentials
import Ledger
import NodeCore
import NodeSupport
import ResultDatabases
import Results
import SystemSupport
import Wire

extension BatchSinks {
    private var indexFolder: String { facts.dataDirectory + "/sink-search" }

    /// The answer of each sink.
    ///
    /// - Parameter batch: nil for all batches.
    func search(
        _ question: SearchMerge.Question, in batch: BatchID?, after survey: ClusterSurvey,
        progress: (UInt64) async throws -> Void
    ) async throws -> [SearchResults] {
        let live: [(batch: Batch, storage: any SinkStorage)] = try await own.batches(named: nil).compactMap { batch in
            try batch.sink.map { (batch, try Sink.storage($0, stores).child(batch.id.name)) }
        }
        let (folder, kept): (String, [String]) = (indexFolder, live.map { TextIndex.fileName(of: $0.storage.text) })
        await own.searches.run {
            for name in (try? Files.names(in: folder)) ?? [] where !kept.contains(where: name.hasPrefix) {
                try? FileManager.default.removeItem(atPath: "\(folder)/\(name)")
            }
        }
        var parts: [SearchResults] = []
        for (found, storage) in live where batch == nil ? found.improves == nil : found.id == batch {
            let isRunning: Bool = (survey.counts[found.id]?.pending ?? 0) + (survey.undelivered[found.id] ?? 0) > 0
            let part = try await SearchResults(of: "the sink of batch \(found.id.name)") {
                try await TextIndex.with(of: storage.text, in: folder) { index in
                    var loss: String? =
                        question.isForSuggestions
                        ? nil : try await update(index, of: found, in: storage, survey, progress)
                    var results: SearchResults = try await index.search(
                        question.query, nameVariants: question.nameVariants, limit: question.limit,
                        timeout: question.timeout, as: found.id)
                    // An answer that is cut at its limit does not claim to be complete.
                    if loss == nil, !question.isForSuggestions, results.hits.count < question.limit, isRunning {
                        loss = try await lostResult(of: found, in: storage).map {
                            "\(storage.text) has lost the text of \($0.text)"
                        }
                    }
                    if let loss { results.shortfall = .missedPages(loss, hint: "restore the sink, or run `node wait`") }
                    return results
                }
            }
            parts.append(part)
        }
        return parts
    }

    /// Brings an index up to date. Returns why it may lack results that the cluster has delivered.
    private func update(
        _ index: TextIndex, of batch: Batch, in storage: any SinkStorage, _ survey: ClusterSurvey,
        _ progress: (UInt64) async throws -> Void
    ) async throws -> String? {
        guard let label = try await storage.label(), !SinkJournal(of: label).excludes(identity: batch.identity) else {
            throw SinkError("\(storage.text) is empty, not mounted, or belongs to a later batch")
        }
        var inventory: SinkInventory? = try await storage.proof().inventory
        if inventory?.identity.map(SinkJournal(of: label).excludes) == true { inventory = nil }
        let listing: SinkJobFiles = try await storage.jobFiles(label)
        let skipped: [String] = try await index.update(to: listing, of: storage, progress: progress)
        let (held, doneCount) = try await index.holdings(of: nil)
        let counts: OutcomeCounts = survey.counts[batch.id] ?? OutcomeCounts()
        let undelivered: Int = survey.undelivered[batch.id] ?? 0
        let loss: String = skipped.first.map { "\(storage.text)/\($0)" } ?? "\(storage.text) has lost results"
        // Jobs and epochs only grow, so an earlier inventory gives lower bounds.
        guard doneCount >= counts.done - undelivered, held.keys.count >= inventory?.jobs ?? 0,
            held.epochs >= inventory?.epochs ?? 0
        else { return loss }
        guard counts.pending + undelivered == 0 else {
            // The cluster may not know all jobs of the one before it yet.
            let isInherited: Bool = inventory?.listing != nil && inventory?.identity != batch.identity
            return skipped.isEmpty && !(isInherited && inventory?.hasLostObjects(listing.listing) == true) ? nil : loss
        }
        let epochs: UInt64? = (survey.epochs[batch.id] ?? ReportedSum()).value
        if held.keys.count == counts.total, UInt64(held.epochs) == epochs { return nil }
        // The totals can differ for harmless reasons, such as a fallback engine whose text was not kept.
        let finding: Finding = await check(.export, of: batch.id, after: survey)
        guard finding.state == .proved else { return finding.detail }
        return held.epochs >= keeper.memory(of: batch.id).exported?.epochs ?? 0 ? nil : loss
    }

    /// The source of a result that has left the cluster and is not in the sink. The totals of a running batch cannot show
    /// that: the lines of reruns, of owed PDFs and of results that were delivered meanwhile make up for a loss.
    private func lostResult(of batch: Batch, in storage: any SinkStorage) async throws -> SourceReference? {
        func lost(_ records: [Record], _ index: SinkIndex) async throws -> [Record] {
            try await indexes.queue.run { try SinkReconciler.differences(of: records, states: index.jobs(of:)).lost }
        }
        var suspects: [Record] = []
        let earlier: SinkIndex = try await indexes.contents(of: storage, isFresh: true).index
        try await records(of: batch, outcomes: [.done]) { records in
            let absent: [Record] = try await lost(records, earlier)
            for chunk in absent.chunked(by: Self.resultChunkCount) {
                guard suspects.count < SinkDifferences.lostLimit else { return }
                // A ledger has searched the results that are still whole.
                let stubs: [String] = try await questions.answered(chunk.map(\.key), withResult: true).filter {
                    try $0.hasResult && !ResultCodec.decode(Array($0.result), withOutputs: false).isWhole
                }.map(\.line.job)
                suspects += chunk.filter { stubs.contains($0.key.description) }
            }
        }
        guard !suspects.isEmpty else { return nil }
        // They may have been delivered since the listing.
        let rest: [Record] = try await lost(suspects, indexes.contents(of: storage, isFresh: true).index)
        guard rest.isEmpty, suspects.count >= SinkDifferences.lostLimit else { return rest.first?.specification.source }
        throw SinkError("it grows faster than it can be checked")
    }
}

extension TextIndex {
    /// Makes the index hold the segments of a listing. Returns a sentence about each one that it lacks.
    ///
    /// - Parameter last: segments that count only where they are newer than all others.
    package func update(
        to listing: SinkJobFiles, of storage: any SinkStorage, last: Set<SinkJobFiles.File> = [],
        progress: (UInt64) async throws -> Void
    ) async throws -> [String] {
        let segments: [SinkJobFiles.File] = listing.segments.filter { !last.contains($0) } + last
        return try await listing.damaged.filter { $0.hasSuffix(SegmentWriter.nameEnding) }.map { "\($0) is damaged" }
            + update(to: segments.map(\.indexedName), maySupersede: true, progress: progress) {
                guard let bytes = try await storage.intactSegment(segments[$0]) else {
                    throw ExportError("it is damaged")
                }
                return .segment(bytes)
            }
    }
}

extension SinkJobFiles.File {
    /// Changes when the segment is written again or found damaged. Archiving it leaves the indexed text valid.
    package var indexedName: String { "\(name) (\(isSuspect ? "suspect " : "")version \(object.tag))" }
}
