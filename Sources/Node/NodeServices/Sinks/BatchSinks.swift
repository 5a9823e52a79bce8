// Starts the procedures of `SinkLifecycle` for submissions, job commands and verdicts.

import ClusterModel
import Coordination
import FoundationEssentials
import Ledger
import NodeCore
import NodeEngine
import NodeSupport
import Results
import Synchronization
import SystemSupport
import Wire
import WorkerMain

/// The sinks of the cluster's batches, as one node opens, reads, reconciles and closes them.
package struct BatchSinks: ClusterUser {
    /// Sinks that one verdict checks at the same time.
    private static let checkConcurrency: Int = 8

    let questions: ClusterQuestions
    let indexes: SinkIndexes
    package let keeper = SinkKeeper()
    package let models: ClusterModels

    init(_ own: NodeAnswers) {
        questions = ClusterQuestions(own: own)
        indexes = SinkIndexes(dataDirectory: own.facts.dataDirectory, logger: own.engine.logger)
        models = ClusterModels(questions: questions, indexes: indexes)
    }

    /// The sink that a submission goes with: that which it names, or that of the batch.
    package func sink(_ header: Ocr_V1_SubmitHeader, _ existing: Batch?) throws -> String? {
        guard !header.sink.isEmpty else { return existing?.sink }
        guard let sink = Sink.normalised(header.sink) else {
            throw OperationError.refused(
                "sink", "'\(header.sink)' is not a sink", hint: "specify a folder or s3://bucket/prefix")
        }
        if let existing, existing.sink != sink { throw sinkDiffers(existing) }
        return sink
    }

    func sinkDiffers(_ existing: Batch) -> OperationError {
        let destination = existing.sink.map { "its results go to \($0)" } ?? "its results stay in the cluster"
        return OperationError.refused(
            "sink-differs", "the batch \(existing.id.name) exists, and \(destination)",
            hint: "submit without --sink, or to another --batch")
    }

    /// Runs something on a sink; its failure refuses the submission.
    func using<Value>(_ sink: String, _ body: (any SinkStorage) async throws -> Value) async throws -> Value {
        do {
            return try await body(try Sink.storage(sink, stores))
        } catch let error as SinkError {
            throw OperationError.refused(
                "sink", "results cannot be written to \(sink): \(error.message)",
                hint: error.hint.isEmpty ? "fix it and submit again" : error.hint)
        }
    }

    /// What this node knows of a batch; nil if it has been removed. Throws if the node has never heard of it.
    func state(of id: BatchID) async throws -> SinkBatchState? {
        let (all, inventory) = try await own.read { (try $0.batches(), try $0.inventory(of: id)) }
        guard let batch = all.first(where: { $0.id == id }) else {
            throw OperationError("node \(facts.name) does not know batch \(id.name) yet", kind: .incomplete)
        }
        guard !batch.isRemoved else { return nil }
        let removed: [Batch] = batch.disowned(among: all.removed(named: id.name, sink: batch.sink))
        return SinkBatchState(
            batch: batch, removed: removed, inventory: inventory,
            watches: watches(of: id), hasSecondPasses: all.contains { $0.improves == id && !$0.isRemoved },
            models: ModelCatalogue(all).needed(by: id), memory: keeper.memory(of: id))
    }

    func watches(of id: BatchID) -> [Watch] { loop.snapshot?.watches.filter { $0.batch == id } ?? [] }

    // MARK: Opening

    /// Refuses a submission whose sink cannot work, before anything is changed, and reads what the sink has of the batch.
    func beginSink(_ draft: BatchDraft, existing: Batch?, isDryRun: Bool = false) async throws {
        guard let sink = draft.sink, BatchName.complaint(about: draft.name) == nil else { return }
        try await using(sink) { root in
            guard let existing else {
                let removed = try await own.read { try $0.batches() }.removed(named: draft.name, sink: sink)
                try await refuseScansInOutputFolder(of: draft)
                return try await SinkShell.run(self, BatchID(name: draft.name), in: sink) {
                    $0.begin(draft, removed: removed, isDryRun: isDryRun)
                }
            }
            let storage: any SinkStorage = try root.child(draft.name)
            let isAbsent: Bool = await BlockingQueue("sink").run {
                storage is SinkFolder && FileStatus(storage.text) == nil
            }
            let label: SinkLabel? = try await SinkShell.run(self, existing.id, in: sink) {
                $0.rejoin(isDryRun: isDryRun, mayBeUnmounted: isAbsent)
            }
            // Each upload is a submission and adds a journal file, so it must not list the whole sink as well.
            if try await indexes.contents(of: storage, isFresh: false).journal != SinkJournal(of: label) {
                _ = try await indexes.contents(of: storage, isFresh: true)
            }
        }
    }

    /// Records in the sink of a batch that jobs are being added. Callers that wait at the same time share one write, since
    /// some stores allow only one a second to a key. Does nothing for a batch without a sink.
    func openSink(of id: BatchID) async throws {
        guard let state = try await state(of: id), let sink = state.batch.sink, !state.isOpened else { return }
        try await keeper.openings.run(id, variant: id) {
            try await using(sink) { _ in try await SinkShell.run(self, id, in: sink) { $0.open() } }
        }
    }

    /// Opens the sink of a batch that has got work without a new submission: from a job command such as `retry`, a
    /// second pass or a watch.
    func reopenSink(of id: BatchID) async throws {
        guard let state = try await state(of: id), state.batch.sink != nil, state.isRecorded else { return }
        keeper.remember(id) { $0.opened = nil }
        var failure: (any Error)?
        do { try await openSink(of: id) } catch { failure = error }
        // Also after a failure: this record tells every node that the sink's inventory is out of date.
        let earlier: SubmissionRecord? = try await changes.inventory(of: id).submissions[SinkLifecycle.reopeningID]
        var record: SubmissionRecord = changes.nextRun(SinkLifecycle.reopeningID, after: earlier, kind: .repair)
        record.state = .accepted
        try await changes.announce(record, in: id)
        if let failure { throw failure }
    }

    /// The same for work that has gone ahead although the sink may be down. Throws with exit status 2.
    func reopenAfterChange(_ id: BatchID) async throws {
        do { try await reopenSink(of: id) } catch {
            throw OperationError.incomplete(
                "the jobs were queued, but the sink of batch \(id) may still be marked as complete: \(error)",
                hint: "fix the sink, and run `node wait` before you use it")
        }
    }

    /// Gives the cluster the jobs and results that only the sinks of these batches have, so that a command which selects
    /// jobs overlooks none and supersedes no result. Throws with exit status 2.
    func catchUp(_ batches: [Batch], isForCommand: Bool = true) async throws {
        for batch in batches {
            guard let sink = batch.sink else { continue }
            do {
                try await SinkShell.run(self, batch.id, in: sink) { $0.catchUp(isForCommand: isForCommand) }
            } catch {
                throw OperationError.incomplete(
                    "the jobs in the sink of batch \(batch.id) are unknown: \(error)",
                    hint: "fix the sink and repeat the command, or name another batch with --batch")
            }
        }
    }

    // MARK: Checking

    /// Checks the sink of one batch.
    ///
    /// - Parameters:
    ///   - survey: one that the caller has made.
    ///   - isForPeer: whether this node must run the check itself, as when another has delegated it.
    func check(_ check: SinkCheck, of id: BatchID, after survey: ClusterSurvey? = nil, isForPeer: Bool = false) async
        -> Finding
    {
        do {
            guard let sink = try await state(of: id)?.batch.sink else { return .proved("batch \(id.name) has no sink") }
            var earlier: SinkSurvey?
            if let survey { earlier = try await questions.sinkSurvey(of: id, survey) }
            let run: @Sendable () async throws -> Finding = { [earlier] in
                try await SinkShell.run(self, id, in: sink) {
                    $0.check(check, after: earlier, mayDelegate: !isForPeer)
                }
            }
            guard check != .locate else { return try await run() }
            // Two nodes that delegate to each other must not wait for each other's turn.
            let finding = try await (isForPeer ? keeper.peerChecks : keeper.checks).run(id, variant: check, run)
            guard check != .export else { return finding }
            own.sinks.failedChecks.withLock { failed in
                if finding.isFinal || finding.state == .unknown {
                    failed[id] = finding.detail
                } else if finding.state == .proved {
                    failed[id] = nil
                }
            }
            return finding
        } catch {
            return .unknown("the sink of batch \(id.name) cannot be checked: \(error)")
        }
    }

    /// At least this many results of a finished batch are lost from its sink, and cannot be recognised again.
    func unrecoverableCount(of id: BatchID) async -> Int {
        keeper.remember(id) { $0.unrecoverableCount = 0 }
        _ = await check(.close, of: id, isForPeer: true)
        return keeper.memory(of: id).unrecoverableCount
    }

    /// Checks the sinks of some batches. A sink that fails does not keep the others open. Does not use `concurrentMap`,
    /// because that throws and a verdict needs a finding for every sink.
    func check(_ check: SinkCheck, of batches: [Batch], after survey: ClusterSurvey) async -> SinkFindings {
        await withTaskGroup(of: (Batch, Finding).self) { group in
            var findings = SinkFindings()
            for (number, batch) in batches.filter({ $0.sink != nil }).enumerated() {
                if number >= Self.checkConcurrency, let (ended, finding) = await group.next() {
                    findings.byBatch[ended] = finding
                }
                group.addTask { (batch, await self.check(check, of: batch.id, after: survey)) }
            }
            for await (batch, finding) in group { findings.byBatch[batch] = finding }
            return findings
        }
    }

    /// Writes to the sink of a batch why its fleet shrinks. The sink outlives the logs.
    func recordStall(_ reason: String, of batch: Batch) async throws {
        guard let sink = batch.sink else { return }
        try await SinkShell.run(self, batch.id, in: sink) {
            $0.recordStall(reason, seconds: Int64(Date().timeIntervalSince1970))
        }
    }
}

/// What the checks of several sinks have found.
struct SinkFindings: Sendable {
    var byBatch: [Batch: Finding] = [:]

    /// The finding about all of them.
    var worst: Finding {
        let all: [Finding] = byBatch.sorted { $0.key.id < $1.key.id }.map(\.value)
        let proof: String = all.isEmpty ? "no batch has a sink" : "all \(all.count) sinks have every result"
        return .worst(of: all, otherwise: all.count == 1 ? all[0] : .proved(proof))
    }
}

extension [Batch] {
    /// The removed batches that had a name and a sink, the oldest first.
    func removed(named name: String, sink: String?) -> [Batch] {
        filter { $0.isRemoved && $0.id.name == name && $0.sink == sink }
    }
}

extension SinkFormats {
    /// Those of real results.
    package static let standard = SinkFormats(
        key: JobKeys.key, decodeSummary: ResultCodec.summary,
        stub: ResultCodec.stub, needsFallback: \.needsFallback)
}
