// Records job commands as `JobOrder`s, applies them to the jobs that arrive later, and settles them.
//
// Invariant: the live nodes have an order before its command changes the existing jobs, and each chunk reads the orders again
// after its commit. So either the command or the chunk sees the other.

import ClusterModel
import Coordination
import Membership
import NodeSupport
import SwiftProtobuf
import Wire

extension Admissions {
    /// How long an order covers a watch after its scan has found incomplete files.
    private static let orderScanTimeout: Duration = .seconds(5)
    private static let orderPollInterval: Duration = .milliseconds(50)

    // MARK: Accepting

    /// The next run of a command's record, not yet announced, with its order and the run that it supersedes.
    func draft(_ change: JobOrder.Change, in batch: BatchID) async throws -> (
        record: SubmissionRecord, order: JobOrder, earlier: SubmissionRecord?
    ) {
        let stored: [UInt64: SubmissionRecord] = try await changes.submissions(of: batch)
        let watches: [Watch] = sinks.watches(of: batch)
        let covers: [UInt64] =
            stored.values.filter { $0.state == .open && $0.kind != .repair && $0.order == nil && !$0.isWatch }.map(\.id)
            + watches.filter(\.isRunning).flatMap { WatchRecords($0, among: watches).coveredIDs }
        let number: Int = (JobOrder.all(in: stored).last?.order.number ?? 0) &+ 1
        let order = JobOrder(change: change, covers: covers.sorted(), number: number)
        let command: String = change.command(batch: batch.name)
        let id: UInt64 = Ocr_V1_SubmitRecipe.id(InventoryHash.of(command.utf8))
        var record: SubmissionRecord = changes.nextRun(id, after: stored[id], kind: .listing)
        (record.command, record.cursor) = (command, order.bytes)
        guard covers.isEmpty || record.cursor.count <= SubmissionRecord.cursorByteCount else {
            throw OperationError.incomplete(
                "batch \(batch.name) has too many submissions in progress to record this command for them",
                hint: "repeat it when they have ended")
        }
        return (record, order, stored[id])
    }

    /// Makes a command on a whole batch cover the files that are not jobs yet. Call it before the jobs are changed.
    ///
    /// - Returns: the open record; nil if the batch has no such files.
    func order(_ kind: ClusterModel.Operation.Kind, in batch: BatchID) async throws -> SubmissionRecord? {
        guard let change = JobOrder.Change(kind) else { return nil }
        let (record, order, earlier) = try await draft(change, in: batch)
        guard !order.covers.isEmpty else {
            if earlier?.isUnfinished == true { try await changes.announce(record.retired, in: batch) }
            return nil
        }
        try await changes.announce(record, in: batch)
        tasks.wake()
        return record
    }

    /// Withdraws the orders that a command on a whole batch contradicts. `retry` withdraws a cancellation. `cancel` withdraws
    /// each `redo` that has yet to select jobs from the batch, or for it.
    func withdrawOrders(against kind: ClusterModel.Operation.Kind, on batch: Batch) async throws {
        guard kind == .cancel || kind == .retry(onlyFailed: false) else { return }
        let first: Batch? = try await own.batches(named: nil).first { kind == .cancel && $0.id == batch.improves }
        for holder in [batch, first].compactMap(\.self) {
            let withdrawn: [SubmissionRecord] = try JobOrder.all(in: try await changes.submissions(of: holder.id))
                .filter {
                    guard $0.record.isUnfinished else { return false }
                    guard case .redo(let bytes) = $0.order.change else {
                        return kind != .cancel && $0.order.kind == .cancel
                    }
                    return try kind == .cancel
                        && (holder.id == batch.id
                            || RedoParameters(Ocr_V1_RedoRequest(serializedBytes: bytes)).name(of: holder)
                                == batch.id.name)
                }.map(\.record.retired)
            if !withdrawn.isEmpty { try await changes.announce(withdrawn, in: holder.id) }
        }
    }

    /// Waits some time until an order covers no watch any more, so that it does not catch files that arrive after its
    /// command. Returns whether it still covers something.
    func outlastsScans(_ id: UInt64, in batch: BatchID) async throws -> Bool {
        let end: ContinuousClock.Instant = .now + Self.orderScanTimeout * 2
        while let record = try await changes.submissions(of: batch)[id], record.state == .open,
            let order = JobOrder(record)
        {
            guard .now < end, !watches(coveredBy: order, in: batch).isEmpty else { return !order.covers.isEmpty }
            try await Task.sleep(for: Self.orderPollInterval)
        }
        return false
    }

    /// The running watches that an order covers, each with the IDs by which it does.
    private func watches(coveredBy order: JobOrder, in batch: BatchID) -> [WatchRecords] {
        let all: [Watch] = sinks.watches(of: batch)
        return all.filter(\.isRunning).map { WatchRecords($0, among: all) }
            .filter { $0.coveredIDs.contains(where: order.covers.contains) }
    }

    /// Stores the record of a submission that begins, and opens the sink.
    func announce(beginning record: SubmissionRecord, in batch: BatchID) async throws {
        try await changes.announce([record] + orders(resumedBy: [record.id], in: batch), in: batch)
        try await sinks.openSink(of: batch)
    }

    /// The next runs of the orders that cover some submissions which are being repeated. A cancellation stops covering them,
    /// because the user wants their files after all. The others stop covering one that had finished.
    func orders(resumedBy ids: [UInt64], in batch: BatchID) async throws -> [SubmissionRecord] {
        let stored: [UInt64: SubmissionRecord] = try await changes.submissions(of: batch)
        return JobOrder.all(in: stored).compactMap {
            var (earlier, order): (SubmissionRecord, JobOrder) = $0
            guard earlier.isUnfinished, order.covers.contains(where: ids.contains) else { return nil }
            let isCancellation: Bool = order.kind == .cancel
            order.covers.removeAll { ids.contains($0) && (isCancellation || stored[$0]?.state == .finished) }
            var next: SubmissionRecord = changes.nextRun(earlier.id, after: earlier, kind: .listing)
            (next.command, next.cursor) = (earlier.command, order.bytes)
            return next
        }
    }

    // MARK: Applying

    /// Applies the orders that cover a submission to the new and changed files of a chunk, before it is admitted.
    ///
    /// - Parameter resumed: the jobs that the sink had been given before.
    /// - Returns: what must run after the chunk's commit.
    func obeyOrders(_ entries: inout [Submission], of submission: UInt64, in batch: Batch, resumed: Set<JobKey>)
        async throws -> @Sendable () async throws -> Void
    {
        let before = JobOrder.all(in: try await changes.submissions(of: batch.id))
        // A cancellation that a sink has passed on is older than every submission of this cluster.
        let inForce: [JobOrder] = before.filter { record, order in
            guard record.isUnfinished else { return false }
            guard order.kind != nil else { return !order.covers.contains(submission) && submission != BatchRepair.id }
            return order.covers.contains(submission) && (order.kind != .cancel || record.run > 0)
        }.map(\.order)
        let keys: [JobKey] = entries.map(\.key)
        if !inForce.isEmpty { entries = try await apply(inForce, to: entries, in: batch, resumed: resumed) }
        return { [self] in
            let late: [ClusterModel.Operation.Kind] = JobOrder.all(in: try await changes.submissions(of: batch.id))
                .filter { record, order in
                    order.covers.contains(submission)
                        && !before.contains { $0.record.id == record.id && $0.order.number == order.number }
                }.compactMap(\.order.kind)
            for kind in late {
                let operation = ClusterModel.Operation(kind: kind, selection: .jobs(keys))
                guard case .changed(_, _, let missing) = try await changes.reply({ .operate($0, operation) }),
                    missing.isEmpty
                else { throw Self.unansweredOrder }
            }
            guard !late.isEmpty || !inForce.isEmpty else { return }
            // It logs a failure, and the jobs' results will tell the sink the same.
            _ = try await sinks.journalJobCommands(for: .jobs(keys), hasRestarted: false)
        }
    }

    private static let unansweredOrder = OperationError.incomplete(
        "some shards did not respond, so a cancel, relabel or redo could not be applied to new jobs",
        hint: "repeat both commands")

    private func apply(_ orders: [JobOrder], to entries: [Submission], in batch: Batch, resumed: Set<JobKey>)
        async throws -> [Submission]
    {
        let (known, missing) = try await questions.details(of: entries.map(\.key))
        guard missing.isEmpty else { throw Self.unansweredOrder }
        return entries.map { entry in
            var epoch: UInt32 = entry.fileEpoch
            // The command itself has changed the jobs that the cluster or its sink had.
            if let detail = known[entry.key] {
                let job = JobSpecification(detail, batch: batch.id)
                let failure: Failure? = detail.line.part.outcome == .pending ? nil : detail.line.part.failure
                guard !entry.keepsOtherOrigin || job.origin == entry.specification.origin,
                    job.isOutdated(
                        by: entry.specification.fingerprint, failure: failure, createdSeconds: batch.createdSeconds)
                else { return entry }
                epoch = max(epoch, NextEpoch.changedFile(after: detail.line.epoch))
            } else if entry.sinkEntry != nil {
                return entry
            }
            let fresh = Submission(key: entry.key, specification: entry.specification, fileEpoch: epoch)
            let ordered: Submission = orders.filter { $0.kind != nil || !resumed.contains(entry.key) }
                .reduce(fresh) { $1.applied(to: $0) }
            return ordered == fresh ? entry : ordered
        }
    }

    // MARK: Settling

    /// Runs an order that this node owns until the evidence settles it.
    func runOrder(_ given: SubmissionRecord, in id: BatchID) async throws {
        guard let batch = try await own.batch(id) else { return }
        let start: SubmissionRecord = try await afterScans(given, in: id)
        var record: SubmissionRecord = start
        (record.state, record.kind) = (.interrupted, .client)
        guard let order = JobOrder(start) else { return try await changes.announce(record, in: id) }
        let isInherited: Bool = start.run == 0
        switch order.change {
        case .cancel, .relabel:
            if JobOrder(given)?.covers.isEmpty == true || isInherited && order.kind == .cancel {
                return try await changes.announce(start.retired, in: id)
            }
            if try await awaitEnd(of: order, in: id) { record = start.retired }
            // A node of release 0.4 admits jobs without looking at orders.
            if await questions.otherNodes().contains(where: { $0.member.facts.version != NodeFacts.version }),
                let operation = order.kind.map({ ClusterModel.Operation(kind: $0, selection: .batch(id)) })
            {
                _ = try await changes.reply { .operate($0, operation) }
            }
        case .redo(let bytes):
            let request = try Ocr_V1_RedoRequest(serializedBytes: bytes)
            // Only a command to this cluster may send pages to a fallback engine.
            if isInherited, try RedoParameters(request).reader != nil {
                record.cursor = []
                break
            }
            try await sinks.catchUp([batch])
            guard try await awaitEnd(of: order, in: id) else { break }
            do {
                var pass = try await SecondPass(of: batch, request, self)
                let latest: Int = JobOrder.all(in: try await changes.submissions(of: id)).last?.order.number ?? .min
                pass.laterOrders = order.number...max(order.number, latest)
                try await pass.select { _ in }
                guard pass.progress.unanswered == 0 else { throw Self.unansweredOrder }
                if pass.progress.skipped == 0 { record.state = .finished }
            } catch let error as OperationError where [.refused, .notFound].contains(error.kind) {
                // It stays interrupted, and repeating the command shows the reason.
            }
        }
        try await changes.announce(record, in: id)
    }

    /// Has the watches that an order covers submit what their sources hold, and stores the order without them.
    private func afterScans(_ start: SubmissionRecord, in batch: BatchID) async throws -> SubmissionRecord {
        guard var order = JobOrder(start) else { return start }
        var (begin, isScanned): (ContinuousClock.Instant, Bool) = (.now, false)
        while case let covered = watches(coveredBy: order, in: batch), !covered.isEmpty {
            if !isScanned, try await questions.scan(covered.map(\.watch)) { (begin, isScanned) = (.now, true) }
            let (survey, ids): (ClusterSurvey, [UInt64]) = (try await questions.survey(), covered.flatMap(\.coveredIDs))
            let isIdle: Bool = !survey.submissions[batch, default: []].contains {
                $0.isUnfinished && ids.contains($0.id)
            }
            let isDue: Bool = .now - begin >= Self.orderScanTimeout
            // A failing watch may recover at any time, and a cancellation must not catch all that has arrived by then.
            if isScanned ? isIdle || isDue : isDue && order.kind == .cancel {
                order.covers.removeAll(where: ids.contains)
                var record: SubmissionRecord = start
                (record.step, record.cursor) = (start.step + 1, order.bytes)
                try await changes.announce(record, in: batch)
                return record
            }
            try await Task.sleep(
                for: WaitInterval.pause(nodeCount: survey.nodes.count, waited: .now - begin, remaining: nil))
        }
        return start
    }

    /// Waits until what an order covers has ended and, for a second pass, has its first results.
    ///
    /// - Returns: false if some of it was interrupted.
    private func awaitEnd(of order: JobOrder, in batch: BatchID) async throws -> Bool {
        let begin: ContinuousClock.Instant = .now
        while true {
            let survey: ClusterSurvey = try await questions.survey()
            let unfinished: [SubmissionRecord] = survey.submissions[batch, default: []].filter {
                $0.isUnfinished && order.covers.contains($0.id)
            }
            if !unfinished.contains(where: { $0.isActive(ownerBoot: survey.boots[$0.owner]) }) {
                guard unfinished.isEmpty, order.kind == nil else { return unfinished.isEmpty }
                let isRepairing: Bool = survey.repairs[batch].map { $0.stage != .exhausted } ?? false
                if survey.coversAllShards, survey.counts[batch]?.pending ?? 0 == 0, !isRepairing { return true }
            }
            try await Task.sleep(
                for: WaitInterval.pause(nodeCount: survey.nodes.count, waited: .now - begin, remaining: nil))
        }
    }
}
