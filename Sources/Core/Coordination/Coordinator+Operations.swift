// Operators' bulk changes to jobs: cancel, dismiss, retry and relabel. The request goes to the shards' primaries.
// Each processes one page of records per step, so that neither transactions nor memory grow with the batch.

import ClusterModel

extension Coordinator {
    /// A client's operation: on all shards.
    mutating func begin(
        _ operation: Operation, request: RequestID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        let number = takeNumber()
        var missing = ShardSet.all(layout)
        if case .jobs(let keys) = operation.selection { missing = ShardSet(keys.map(layout.shard), layout: layout) }
        operations.asked[number] = PendingOperation(
            request: request, deadline: step.now + timing.operation, missing: missing)
        carryOut(OperateRequest(number: number, operation: operation, shards: missing), for: node)
        var byPrimary: [NodeID: ShardSet] = [:]
        for shard in missing.shards {
            guard let primary = placement.primary(of: shard), primary != node else { continue }
            byPrimary[primary, default: ShardSet(layout: layout)].insert(shard)
        }
        for (primary, shards) in byPrimary.inOrder {
            send(.operate(OperateRequest(number: number, operation: operation, shards: shards)), to: primary, in: &step)
        }
    }

    /// A peer's: on those of the named shards of which this node is primary.
    mutating func handleOperate(_ request: OperateRequest, from peer: NodeID) {
        guard !operations.underWay.contains(where: { $0.requester == peer && $0.answer.number == request.number }),
            operations.underWay.count < Limits.operationCount
        else { return }
        carryOut(request, for: peer)
    }

    private mutating func carryOut(_ request: OperateRequest, for requester: NodeID) {
        let own = ShardSet(request.shards.shards.filter(ownShards.primary.contains), layout: layout)
        var bulk = BulkOperation(
            requester: requester, kind: request.operation.kind,
            answer: OperateAnswer(number: request.number, changed: 0, shards: own, found: []))
        switch request.operation.selection {
        case .batch(let id): bulk.batches = [id]
        case .allBatches: bulk.expandsAllBatches = true
        case .jobs(let keys): bulk.jobs = keys.filter { own.contains(layout.shard(of: $0)) }
        }
        operations.underWay.append(bulk)
    }

    /// Does one page of the first operation; answers when it is through.
    mutating func continueBulkOperations(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard var operation = operations.underWay.first else { return }
        if operation.expandsAllBatches {
            operation.expandsAllBatches = false
            operation.batches = try step.ledger.batches().filter { !$0.isRemoved }.map(\.id)
        }
        if let batch = operation.batches.first {
            // An outcome that the page's own changes leave is read page by page all the same: sequence only rises.
            let page = try step.ledger.records(
                batch: batch, outcome: operation.kind == .cancel ? .pending : nil,
                afterSequence: operation.afterSequence, limit: Limits.listingPageCount)
            for (_, record) in page where operation.answer.shards.contains(record.key) {
                if try apply(operation.kind, to: record, in: &step) { operation.answer.changed += 1 }
            }
            if let last = page.last {
                operation.afterSequence = last.sequence
            } else {
                operation.batches.removeFirst()
                operation.afterSequence = 0
            }
        } else {
            for key in operation.jobs.prefix(Limits.listingPageCount) {
                guard let record = try step.ledger.record(key) else { continue }
                operation.answer.found.append(key)
                if try apply(operation.kind, to: record, in: &step) { operation.answer.changed += 1 }
            }
            operation.jobs.removeFirst(min(Limits.listingPageCount, operation.jobs.count))
        }
        if operation.batches.isEmpty, operation.jobs.isEmpty {
            operations.underWay.removeFirst()
            guard operation.requester != node else { return handleOperated(operation.answer, in: &step) }
            send(.operated(operation.answer), to: operation.requester, in: &step)
        } else {
            operations.underWay[0] = operation
        }
    }

    mutating func handleOperated(_ answer: OperateAnswer, in step: inout Step<some Ledger>) {
        guard var pending = operations.asked[answer.number] else { return }
        // A doubled answer names nothing that is still missing.
        let newShards = answer.shards.shards.filter { pending.missing.contains($0) }
        for shard in newShards { pending.missing.remove(shard) }
        if !newShards.isEmpty {
            pending.changed += answer.changed
            pending.found += answer.found
        }
        operations.asked[answer.number] = pending
        if pending.missing.isEmpty { finish(answer.number, pending, in: &step) }
    }

    private mutating func finish(_ number: UInt64, _ pending: PendingOperation, in step: inout Step<some Ledger>) {
        operations.asked[number] = nil
        guard !isOwn(pending.request) else { return }
        step.reply(
            .changed(pending.changed, found: pending.found, missing: pending.missing), to: pending.request)
    }

    mutating func expireOperations(in step: inout Step<some Ledger>) {
        for (number, pending) in operations.asked.inOrder where pending.deadline <= step.now {
            finish(number, pending, in: &step)
        }
    }

    /// Changes one record; returns whether it was changed.
    private mutating func apply(
        _ kind: Operation.Kind, to record: Record, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> Bool {
        var changed = record
        switch kind {
        case .cancel:
            guard record.outcome == .pending || record.outcome == .failed && record.isRejected else { return false }
            changed.outcome = .cancelled
            withdraw(record.key, from: [.queue, .lease], in: &step)
        case .dismiss:
            guard record.outcome == .failed, let reason = record.reason else { return false }
            changed.outcome = .cancelled
            if !record.isRejected { changed.lastFailure = AttemptFailure(attempt: 0, failure: reason.dismissed) }
        case .retry(let onlyFailed):
            // A rejected input has no valid form to run: only submitting it again gives it one.
            guard !record.isRejected, !record.part.isBeyondEnd,
                record.outcome == .failed || record.outcome == .cancelled && !onlyFailed || record.hasUnreadPages
                    || record.part.isNotRelabelled
            else { return false }
            changed = Record(
                key: record.key, specification: record.specification, epoch: NextEpoch.retry(after: record.epoch))
        case .relabel(let language, let pattern, let redo):
            guard record.outcome == .pending || redo, !record.part.isBeyondEnd,
                record.specification.language != language || record.part.isNotRelabelled,
                PathPattern(pattern).matches(record.specification.source.bytes)
            else { return false }
            changed = Record(
                key: record.key, specification: record.specification,
                epoch: NextEpoch.relabel(to: language, after: record.epoch))
            changed.specification.language = language
            withdraw(record.key, from: [.queue, .lease, .held], in: &step)
        }
        changed.cohorts = record.cohorts
        try enqueue(try store(changed, result: nil, in: &step), ledger: step.ledger)
        return true
    }

    /// A job is not to be begun as it is: whoever fetches its file, here or elsewhere, ends that at once.
    private mutating func withdraw(_ key: JobKey, from holders: JobHolders, in step: inout Step<some Ledger>) {
        let lease = leases[key]
        takeOut(key, of: holders)
        guard let lease else { return }
        send(
            .lost([HeldJob(key: key, epoch: lease.epoch, attempt: lease.attempt, isRunning: false)]), to: lease.thief,
            in: &step)
    }
}
