// Admission to a batch with a sink: each job is looked up there first, so that none runs whose result the sink has
// (docs/guides/sinks.md#resuming-on-a-new-cluster). Submissions, watches, repairs and restores all come this way.
//
// Invariant: the sink's journal has a submitted file before the file is admitted. Further parts follow from their first one,
// and the jobs of a backup reach the sink when they are delivered.

import ClusterModel
import Coordination
import Ledger
import NodeCore
import NodeEngine
import ResultDatabases
import SystemSupport

/// The entries of a chunk after the sink was consulted.
struct AdoptedChunk: Sendable {
    /// In the order of the chunk, each with the record that the sink has of it.
    var entries: [Submission]
    /// The number of entries that the sink already has as ended, for the current version of their source.
    var deliveredCount = 0
    /// The entries that the sink had been given before, in that version.
    var knownKeys: Set<JobKey> = []
}

extension BatchSinks {
    /// Attaches what the sink has to the entries of a chunk, adds the new ones to its journal, and admits the jobs that must
    /// exist before they do. Throws where the sink fails: nothing of the chunk may be admitted then.
    func adopt(_ entries: [Submission], of batch: Batch, isDryRun: Bool) async throws -> AdoptedChunk {
        guard let sink = batch.sink, !entries.isEmpty else { return AdoptedChunk(entries: entries) }
        return try await using(sink) { root in
            try await adopt(entries, of: batch, from: try root.child(batch.id.name), isDryRun: isDryRun)
        }
    }

    private func adopt(
        _ entries: [Submission], of batch: Batch, from storage: any SinkStorage, isDryRun: Bool
    ) async throws -> AdoptedChunk {
        let contents = try await indexes.contents(of: storage, isFresh: false)
        var chunk = AdoptedChunk(entries: [])
        while chunk.entries.count < entries.count {
            let rest = entries.dropFirst(chunk.entries.count)
            let adoptions = try await indexes.queue.run { try Self.adoptions(of: rest, contents) }
            if !isDryRun {
                try await indexes.append(
                    adoptions.compactMap(\.acceptance), of: batch, to: contents.journal, in: storage,
                    index: contents.index)
                try await changes.admitAll(adoptions.flatMap(\.parts))
                try await admitToReader(adoptions.flatMap(\.unread), of: batch)
            }
            chunk.entries += adoptions.map(\.first)
            chunk.knownKeys.formUnion(adoptions.filter { $0.acceptance == nil }.map(\.first.key))
            chunk.deliveredCount += adoptions.count { $0.isAdopted }
        }
        return chunk
    }

    /// Of the first entries, until their further parts fill a chunk: a file may have a thousand. Blocks.
    private static func adoptions(of entries: ArraySlice<Submission>, _ contents: SinkContents) throws -> [Adoption] {
        var adoptions: [Adoption] = []
        var partCount = 0
        for entry in entries where partCount < Limits.submissionChunkCount {
            let jobs = try contents.index.jobs(of: entry.specification.source)
            let isRerun: Bool = jobs.contains { $0.record.outcome == .pending && $0.record.epoch > 0 }
            let earlier: [SinkEntry] = isRerun ? try contents.index.earlierLines(of: entry.specification.source) : []
            let adoption = Adoption(
                of: entry, jobs, earlier: earlier, createdSeconds: contents.createdSeconds, formats: .standard)
            partCount += adoption.parts.count
            adoptions.append(adoption)
        }
        return adoptions
    }

    /// Gives the batch's fallback engine the adopted pages that were still waiting for it (Coordinator+Fallback).
    func admitToReader(_ jobs: [JobSpecification], of batch: Batch) async throws {
        guard let reader = batch.profile.reader else { return }
        let readable = jobs.filter { own.engine.fallbackEngines.mayRead($0.language, by: reader) }
        guard !readable.isEmpty else { return }
        let name = Batch.readerPass(of: batch.id.name, reader: reader)
        let passes = try await own.read { try $0.batches() }
            .filter { $0.improves == batch.id && $0.id.name == name }
        // Whoever removed the second pass wants no more of it.
        guard passes.isEmpty || passes.contains(where: { !$0.isRemoved }) else { return }
        let draft = BatchDraft(
            name: name, profile: batch.profile, language: batch.language, createdSeconds: batch.createdSeconds,
            improves: batch.id)
        guard case .batch(.opened(let pass, _)) = try await changes.reply({ .openBatch($0, draft) }) else { return }
        try await changes.admitAll(
            readable.map { job in
                var job = job
                job.batch = pass.id
                return Submission(job)
            })
    }
}
