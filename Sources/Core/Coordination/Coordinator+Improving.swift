// Second passes: a batch whose jobs recognise those of another batch again, with better models or in another language.
// A better result replaces the first one (docs/guides/accuracy.md).
//
// The primary of the first job decides, because it has the first result. The node that ran the second job sends the new
// result there. In one transaction, the primary compares the two and stores the new one in a later epoch if it is
// better. Two second passes therefore cannot overwrite each other's better result, and the job is never pending in
// between. During a network partition there may be two such primaries, so the epoch encodes the quality and the best
// result wins the merge (NextEpoch).
//
// The result that is kept also gets the fallback engines' readings from the other one, and their cost.
//
// The second job does not finish until the decision is made, as a first part waits for the later parts
// (Coordinator+Splitting). A crash in between leaves the second job pending. It runs again, which is harmless because a
// result is not better than itself.
//
// Invariants:
// - A second-pass result is merged only after the first job's primary has decided and the better result is replicated,
//   or when there is no first result to decide about.
// - Only a done record replaces the first result.
// - Every result that waits in memory belongs to an assignment in one of this node's slots, which bounds their number.

import ClusterModel

extension Coordinator {
    /// Whether the end of an assignment waits for the primary of the job that it may better.
    mutating func holdForFirst(
        _ slot: SlotIndex, _ assignment: Assignment, _ outcome: WorkOutcome, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> Bool {
        guard case .recognised(let result) = outcome, !configuration.isReadOnly,
            let batch = try step.ledger.batch(assignment.specification.batch), !batch.isRemoved,
            let first = batch.improves, try step.ledger.batch(first)?.isRemoved != true
        else { return false }
        var specification = assignment.specification
        specification.batch = first
        specification.pages = PageSplit.firstPass(of: specification.pages)
        let request = ImproveRequest(
            number: takeNumber(),
            key: configuration.makeKey(first, specification.source, specification.pages),
            specification: specification, result: result)
        improvements.byNumber[request.number] = Improvement(
            slot: slot, assignment: assignment, request: request,
            deadline: step.now + timing.copies + timing.resend * 3,
            nextCheck: step.now)
        if let record = try step.ledger.record(assignment.key), record.outcome == .pending,
            record.epoch == assignment.epoch, record.attempts == assignment.attempt, isSuspect(record)
        {
            // It kills no nodes, should this one die while it waits.
            try endAttempt(of: record, because: "recognised, and not compared yet", in: &step)
        }
        try findFirstResult(request.number, in: &step)
        return true
    }

    /// Asks again where nobody has answered, and ends what is decided.
    mutating func continueImprovements(in step: inout Step<some Ledger>) throws(LedgerError) {
        for number in improvements.byNumber.filter({ $0.value.nextCheck <= step.now }).keys.sorted() {
            try findFirstResult(number, in: &step)
        }
        for number in improvements.byNumber.filter(\.value.isDecided).keys.sorted() {
            try endImprovement(number, in: &step)
        }
    }

    /// Asks the primary of the first job to compare a second-pass result with the first one. Defers the second job if
    /// there is no primary or the wait has timed out.
    private mutating func findFirstResult(_ number: UInt64, in step: inout Step<some Ledger>) throws(LedgerError) {
        guard let improvement = improvements.byNumber[number] else { return }
        guard step.now < improvement.deadline else {
            return try putOff(number, "the first result is not available yet", in: &step)
        }
        let request = improvement.request
        let next = step.now + timing.resend
        improvements.byNumber[number]?.nextCheck = next
        switch placement.primary(of: request.key) {
        case node?: try handleImprove(request, of: node, in: &step)
        case let primary?:
            send(.improve(request), to: primary, in: &step)
            if isBroken(by: .forgetBetterResult) { try endImprovement(number, in: &step) }
        case nil:
            try putOff(number, "the nodes that have the first result are unavailable", in: &step)
        }
    }

    /// The second job goes back to the queue, and is run again later. Its slot may be the one that the first job needs.
    private mutating func putOff(
        _ number: UInt64, _ reason: String, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        try endImprovement(number, .failed(Failure(.sourceUnreachable, reason)), in: &step)
    }

    /// The primary has decided, or nobody can: the second job ends.
    mutating func endImprovement(
        _ number: UInt64, _ outcome: WorkOutcome? = nil, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        guard let ended = improvements.byNumber.removeValue(forKey: number) else { return }
        try finish(ended.slot, ended.assignment, outcome ?? .recognised(ended.request.result), in: &step)
    }

    /// A drain ends: what still waits is given back, and its jobs run again elsewhere.
    mutating func giveBackImprovements(in step: inout Step<some Ledger>) throws(LedgerError) {
        for number in improvements.byNumber.keys.sorted() {
            try endImprovement(number, .returned, in: &step)
        }
    }

    // MARK: At the primary of the first job

    /// Stores the new result if it is the better one, and answers when it has its copies. Does not answer when this node
    /// cannot tell now: it is asked again.
    mutating func handleImprove(
        _ request: ImproveRequest, of runner: NodeID, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        let shard = layout.shard(of: request.key)
        let requester = PendingAdmission.Requester.secondPass(runner, number: request.number)
        guard ownShards.primary.contains(shard), !configuration.isReadOnly,
            !submissions.isAwaited(by: requester)
        else { return }
        if try step.ledger.batch(request.specification.batch)?.isRemoved == true {
            return answerImprovement(request.number, of: runner, in: &step)
        }
        let known = try step.ledger.record(request.key)
        // A pending job here is being recognised again: its result was lost with a node, or is across a network
        // partition.
        guard let first = known, first.outcome == .done else {
            guard comparisons.unsynced[shard] == nil else { return }
            if !NextEpoch.hasRestarted(known?.epoch ?? 0) {
                guard known?.outcome != .pending, isLost(request.key, at: step.now) else { return }
                step.report(.firstMissing(request.key, request.specification.source))
            }
            return answerImprovement(request.number, of: runner, in: &step)
        }
        if let result = try step.ledger.result(first.key) {
            if let better = better(request, than: first, result, of: runner) {
                let whole = configuration.addReadings(result, request.result) ?? request.result
                try store(better, result: whole, in: &step)
                step.report(.improved(first.key, first.specification.source))
            } else if let second = configuration.decodeSummary(request.result),
                configuration.decodeSummary(result)?.isOfSameFile(as: second, at: first.specification.source) == false
            {
                step.report(.secondPassOfOtherFile(first.key, first.specification.source))
            } else if let noted = configuration.addReadings(request.result, result) {
                var same = first
                same.epoch = NextEpoch.sameResult(after: first.epoch)
                try store(same, result: noted, in: &step)
            }
        }
        // Stored a moment ago, too, here or by a primary that is gone: the answer was lost.
        var owed: [NodeID: [JobKey: Int64]] = [:]
        for peer in try step.ledger.pendingRecipients(of: first.key) {
            owed[peer] = [first.key: try owe(first.key, to: peer, ledger: step.ledger)]
        }
        try awaitCopies(
            PendingAdmission(
                requester: requester, owed: owed, shards: ShardSet(layout: layout),
                table: placement.table, deadline: step.now + timing.copies),
            in: &step)
    }

    /// Whether a first result that is missing here is lost. It existed when the second pass was requested, so after a
    /// membership change it may still be in transit, or on a node that will return. A node that is draining or passed over
    /// may have yet to hand it over.
    private mutating func isLost(_ key: JobKey, at now: Instant) -> Bool {
        now - improvements.missing(key, at: now) >= timing.replaceAfter && placement.alive.isSubset(of: servingNodes)
    }

    /// The first job with the new result; nil where that is not better.
    private func better(
        _ request: ImproveRequest, than first: Record, _ result: StoredResult, of runner: NodeID
    ) -> Record? {
        guard first.resultDigest != request.result.digest,
            let quality = configuration.betterQuality(request.result, result, first.specification.source)
                ?? (isBroken(by: .keepWorseResult) ? 0 : nil)
        else { return nil }
        let language = request.specification.language
        var better = Record(
            key: first.key, specification: first.specification,
            epoch: isBroken(by: .ignoreQuality)
                ? NextEpoch.retry(after: first.epoch)
                : NextEpoch.betterResult(quality: quality, in: language, after: first.epoch),
            attempts: 1, runner: runner, cohorts: first.cohorts)
        better.end(with: request.result, damage: configuration.damage(request.result, first.specification.pages))
        better.specification.language = language
        return better
    }

    /// Tells whoever has run the second pass that it has ended.
    mutating func answerImprovement(_ number: UInt64, of runner: NodeID, in step: inout Step<some Ledger>) {
        guard runner == node else { return send(.improved(number), to: runner, in: &step) }
        improvements.byNumber[number]?.isDecided = true
    }
}
