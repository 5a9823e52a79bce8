// Splits multi-page files into parts. The later parts become jobs before the first part's result is stored.
//
// The submitted job is the only record that says that the file must be recognised. If it were done before the other
// parts were jobs, a crash would lose them without a trace. Its result is therefore held back until the primaries of
// all later parts have confirmed them, as they would to a client. Until then the job is pending, and a node that reruns
// it submits the same parts, which are then already known.
//
// A file that had more pages when it was submitted earlier has stale parts beyond its end. The node that ran the
// restarted job has them cancelled after it has stored the result. Their number is unknown, so it searches in order
// until it finds none. If the node dies meanwhile, the remaining parts stay as they are.
//
// Invariants:
// - A first part's result is merged only after the admission of all later parts was confirmed, or their batch is gone.
// - Every split in memory belongs to an assignment in one of this node's slots, which bounds their number.

import ClusterModel

extension Coordinator {
    func isOwn(_ request: RequestID) -> Bool { request.rawValue & Self.ownRequests != 0 }

    /// Numbers of requests that the core makes itself: no client has one of these.
    private static let ownRequests: UInt64 = 1 << 63

    mutating func takeOwnRequest() -> RequestID { RequestID(Self.ownRequests | takeNumber()) }

    /// A slot has found that the file of its job has so many pages: the further parts are submitted.
    mutating func split(
        _ assignment: Assignment, pageCount: Int, in step: inout Step<some Ledger>
    ) throws(LedgerError) {
        guard !configuration.isReadOnly, assignment.specification.pages == .all else { return }
        if let known = splits[assignment.key], known.assignment == assignment, known.pageCount == pageCount { return }
        splits[assignment.key] = Split(assignment: assignment, pageCount: pageCount)
        try submitParts(of: assignment.key, in: &step)
    }

    private mutating func submitParts(of key: JobKey, in step: inout Step<some Ledger>) throws(LedgerError) {
        guard let split = splits[key] else { return }
        let entries = PageSplit.furtherParts(pageCount: split.pageCount).map { part(of: split.assignment, $0) }
        // Whoever cancelled the file did not mean that the rest of it comes after that.
        guard !entries.isEmpty, try !isCancelled(split.assignment, ledger: step.ledger) else {
            splits[key]?.request = nil
            splits[key]?.lacksParts = !entries.isEmpty
            return
        }
        let request = takeOwnRequest()
        splits[key]?.request = request
        try submit(entries, request: request, in: &step)
    }

    private func part(of parent: Assignment, _ pages: PageRange, isBeyondEnd: Bool = false) -> Submission {
        var specification = parent.specification
        specification.pages = pages
        if let claim = claims[parent.key], claim.epoch == parent.epoch, let version = claim.foundVersion {
            specification.fingerprint = version
        }
        return Submission(
            key: configuration.makeKey(specification.batch, specification.source, pages), specification: specification,
            fileEpoch: parent.epoch, isBeyondEnd: isBeyondEnd)
    }

    private func isCancelled(_ assignment: Assignment, ledger: some Ledger) throws(LedgerError) -> Bool {
        guard let record = try ledger.record(assignment.key) else { return false }
        return record.epoch == assignment.epoch && record.outcome == .cancelled
    }

    /// Answers a submission: the client, or what this node has made it for.
    mutating func answer(_ request: RequestID, _ admission: Admission, in step: inout Step<some Ledger>) {
        guard isOwn(request) else {
            return step.reply(.submitted(admission), to: request)
        }
        splits.note(admission, for: request)
        pendingFallbacks.note(admission, for: request)
    }

    /// Whether the end of an assignment can be taken now. One that has to wait is kept.
    mutating func holdBack(
        _ slot: SlotIndex, _ assignment: Assignment, _ outcome: WorkOutcome, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> Bool {
        guard case .recognisedFirstPart(let stored, let pageCount) = outcome, !configuration.isReadOnly,
            assignment.specification.pages == .all
        else {
            if case .recognised = outcome, !configuration.isReadOnly { splits.search(beyond: 0, of: assignment) }
            if splits[assignment.key]?.assignment == assignment { splits[assignment.key] = nil }
            return false
        }
        // Unknown to a core that is new since the ledger failed.
        try self.split(assignment, pageCount: pageCount, in: &step)
        guard let split = splits[assignment.key], split.request != nil || split.lacksParts else {
            try endSplit(assignment, in: &step)
            return false
        }
        splits[assignment.key]?.result = (slot, stored)
        return true
    }

    /// The parts of a file are jobs. Those of one that was cancelled after they had been submitted are cancelled, too: the
    /// one who did it reached those only that were jobs then.
    private mutating func endSplit(_ assignment: Assignment, in step: inout Step<some Ledger>) throws(LedgerError) {
        guard let split = splits[assignment.key] else { return }
        splits[assignment.key] = nil
        splits.search(beyond: split.pageCount, of: assignment)
        guard try isCancelled(assignment, ledger: step.ledger) else { return }
        let keys = PageSplit.furtherParts(pageCount: split.pageCount).map { part(of: assignment, $0).key }
        try begin(
            Operation(kind: .cancel, selection: .jobs(keys)), request: takeOwnRequest(),
            in: &step)
    }

    /// Asks for what searches look for next.
    private mutating func continueSearches(in step: inout Step<some Ledger>) throws(LedgerError) {
        for key in splits.takeWaitingSearches() {
            guard let search = splits.searches[key] else { continue }
            let entries = PageSplit.partsBeyond(pageCount: search.pageCount).dropFirst(search.next)
                .prefix(search.count).map { part(of: search.assignment, $0, isBeyondEnd: true) }
            guard !entries.isEmpty else {
                splits.searches[key] = nil
                continue
            }
            let request = takeOwnRequest()
            splits.searches[key]?.request = request
            try submit(entries, request: request, in: &step)
        }
    }

    /// Takes the results whose further parts are jobs now; asks again for those that nobody has answered for.
    mutating func continueSplits(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard splits.hasReady else { return }
        try continueSearches(in: &step)
        for key in splits.takeUnanswered() { try submitParts(of: key, in: &step) }
        for (_, split) in splits.byKey.inOrder {
            guard split.request == nil, let result = split.result else { continue }
            try endSplit(split.assignment, in: &step)
            guard !split.lacksParts else {
                try finish(result.slot, split.assignment, .returned, in: &step)
                continue
            }
            let outcome = WorkOutcome.recognisedFirstPart(result.stored, pageCount: split.pageCount)
            if try holdForFallback(result.slot, split.assignment, outcome, in: &step) { continue }
            try finish(result.slot, split.assignment, .recognised(result.stored), in: &step)
        }
    }

    /// A drain ends: results that still wait are given back, and their jobs run again elsewhere. Searches end unfinished:
    /// another node that drains would never answer.
    mutating func giveBackSplits(in step: inout Step<some Ledger>) throws(LedgerError) {
        for (key, split) in splits.byKey.inOrder {
            guard let result = split.result else { continue }
            splits[key] = nil
            try finish(result.slot, split.assignment, .returned, in: &step)
        }
        for request in splits.endSearches() { submissions.byRequest[request] = nil }
    }
}
