// The records of a batch's submissions, and withdrawing the failures that a rerun has corrected.

import ClusterModel
import Coordination
import FoundationEssentials
import NodeEngine
import enum Submission.FolderFacts
import Synchronization
import SystemSupport
import Wire

extension Admissions {
    /// Whether the last run of a submission is unfinished, and whether earlier runs may have rejected inputs, in this
    /// cluster or in one that had the batch's sink.
    func history(of submission: UInt64, after earlier: SubmissionRecord?, in id: BatchID) async throws -> (
        isUnfinished: Bool, mayHaveFailures: Bool
    ) {
        // An unfinished run may have rejected inputs after its last checkpoint.
        if let earlier { return (earlier.isUnfinished, earlier.isUnfinished || earlier.position.mayHaveFailures) }
        guard let sink = try await own.batch(id)?.sink else { return (false, false) }
        let proof = try await sinks.using(sink) { try await $0.child(id.name).proof() }
        let name = String(submission, radix: 16)
        return (
            proof.unfinished.contains { $0.id == name }, proof.opening?.submissions.contains { $0.id == name } ?? false
        )
    }

    /// The records of interrupted watches whose sources a finished submission has listed in full, as finished.
    func watches(finishedBy record: SubmissionRecord, in batch: BatchID) async throws -> [SubmissionRecord] {
        guard record.state == .finished, let recipe = SubmissionCodec.recipe(record.recipe), recipe.include.isEmpty,
            recipe.exclude.isEmpty, !recipe.sources.isEmpty
        else { return [] }
        let stored: [UInt64: SubmissionRecord] = try await changes.inventory(of: batch).submissions
        let all: [Watch] = loop.snapshot?.watches.filter { $0.batch == batch } ?? []
        var finished: [SubmissionRecord] = []
        for source in recipe.sources.map({ SourceReference(bytes: Array($0)) }) {
            let watches: [Watch] = all.filter { $0.source == source }
            let same: Watch? = watches.first { !source.isPath || $0.origin == recipe.originID }
            // A record without a watch was inherited from a sink.
            let id: UInt64? =
                watches.isEmpty ? WatchRecords.id(of: source) : same.map { WatchRecords($0, among: all).id }
            guard var watched = id.flatMap({ stored[$0] }), watched.state == .interrupted else { continue }
            if source.isPath, await tasks.files.run({ (try? FolderFacts.identity(of: source.bytes)) == nil }) {
                continue
            }
            if let same {
                let isSame: Bool = await tasks.files.run { [watched] in
                    let points: Set<[UInt8]> = WatchRecords(same, among: all).mountPoints(of: watched)
                    return Ocr_V1_SubmitRecipe(same).displacedSource() == nil
                        && FolderFacts.mounts(below: source.bytes, expecting: points).lost.isEmpty
                }
                guard isSame else { continue }
            } else if source.isPath, await tasks.files.run({ FolderFacts.lacksWatchedScans(source.bytes) }) {
                continue
            }
            watched.state = .finished
            finished.append(watched)
        }
        return finished
    }

    /// Withdraws the failures of inputs that earlier runs of a submission rejected and its latest run did not name.
    ///
    /// - Parameter rejected: the jobs that the latest run rejected.
    /// - Returns: false if some shards did not answer, so that a later run must try again.
    func withdrawRejections(of submission: UInt64, in batch: BatchID, except rejected: Set<JobKey>) async -> Bool {
        let label = RejectedInput.label(of: submission)
        let stale = Mutex<[JobKey]>([])
        let take: @Sendable (Ocr_V1_JobLine) async throws -> Void = { line in
            guard RejectedInput.label(in: line.failure.detail) == label,
                let key = Bits128(hex: line.job).map(JobKey.init), !rejected.contains(key)
            else { return }
            stale.withLock { $0.append(key) }
        }
        do {
            try await sinks.restoreRejections(labelled: label, in: batch)
            var isComplete: Bool = try await questions.list(Outcome.failed.name, of: batch, take)
            for keys in stale.withLock({ $0 }).chunked(by: Limits.operationJobCount) {
                let operation = ClusterModel.Operation(kind: .cancel, selection: .jobs(keys))
                guard case .changed(_, _, let missing) = try await changes.reply({ .operate($0, operation) }) else {
                    return false
                }
                isComplete = isComplete && missing.isEmpty
            }
            return isComplete
        } catch {
            return false
        }
    }
}

extension SubmissionRecord {
    /// The number of the run that supersedes this one.
    var nextRun: UInt32 { min(run, .max - 1) + 1 }

    /// The record of a request that has left nothing to do. Verdicts, repairs and sinks ignore it.
    var retired: SubmissionRecord {
        var record: SubmissionRecord = self
        (record.state, record.kind, record.recipe) = (.accepted, .repair, [])
        return record
    }

    /// The record that leaves a batch as it was before this run, which has changed nothing.
    func withdrawn(after earlier: SubmissionRecord?) -> SubmissionRecord {
        guard var record = earlier else { return retired }
        record.run = nextRun
        return record
    }

    /// The decoded `cursor`.
    var position: Ocr_V1_SubmissionCursor {
        get { SubmissionCodec.cursor(cursor) }
        set { cursor = SubmissionCodec.bytes(newValue) }
    }

    /// Marks it finished, and records the time: files that appear later are not part of it.
    mutating func finish() {
        state = .finished
        guard var decoded = SubmissionCodec.recipe(recipe) else { return }
        decoded.endedNanoseconds = Int64(Date().timeIntervalSince1970 * 1e9)
        recipe = decoded.bytes
    }
}
