// Turns pages on which Tesseract has low confidence into jobs for the fallback engine. These jobs form a second pass
// over the batch, whose better text replaces the first (Coordinator+Improving). They may run on any node that has the
// engine.
//
// The fallback job is admitted before the first result is stored, like the later parts of a file
// (Coordinator+Splitting). A batch therefore never appears finished while a page still awaits the fallback engine, and
// a crash loses nothing: the node that reruns the first job submits the same fallback job, which is then already known.
//
// Invariants:
// - A low-confidence result is merged only after its fallback job was admitted, or when none is wanted any more.
// - Every result that waits in memory belongs to an assignment in one of this node's slots, which bounds their number.

import ClusterModel

extension Coordinator {
    /// Holds a result back if it needs a job for its batch's fallback engine. Returns whether it did.
    mutating func holdForFallback(
        _ slot: SlotIndex, _ assignment: Assignment, _ outcome: WorkOutcome, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> Bool {
        guard let (result, pageCount) = outcome.recognition else { return false }
        let pages: PageRange = pageCount.map(PageSplit.firstPart) ?? assignment.specification.pages
        guard !configuration.isReadOnly, let batch = try step.ledger.batch(assignment.specification.batch),
            !batch.isRemoved, batch.improves == nil, let reader = batch.profile.reader,
            configuration.needsFallback(result, assignment.specification.language, reader),
            let pass = try readerPass(of: batch, reader, in: &step)
        else { return false }
        var specification = assignment.specification
        specification.batch = pass
        specification.pages = pages
        let job = Submission(
            key: configuration.makeKey(pass, specification.source, pages), specification: specification)
        pendingFallbacks[assignment.key] = PendingFallback(slot: slot, assignment: assignment, result: result, job: job)
        return true
    }

    /// The second-pass batch of a batch's fallback engine, created on first use. Nil if an operator has removed it.
    private mutating func readerPass(
        of first: Batch, _ reader: String, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> BatchID? {
        let name = Batch.readerPass(of: first.id.name, reader: reader)
        let known = try step.ledger.batches().filter { $0.improves == first.id && $0.id.name == name }
        if !known.isEmpty { return known.first { !$0.isRemoved }?.id }
        let draft = BatchDraft(
            name: name, profile: first.profile, language: first.language, createdSeconds: first.createdSeconds,
            improves: first.id)
        // A name that another batch has was refused when the first one was submitted.
        guard case .opened(let batch, _) = try open(draft, in: &step) else { return nil }
        return batch.id
    }

    /// Submits the fallback jobs that are not in flight, and stores the results whose fallback jobs were admitted.
    mutating func advancePendingFallbacks(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard pendingFallbacks.hasReady else { return }
        for (key, end) in pendingFallbacks.inOrder where end.request == nil && !end.isAdmitted {
            let request = takeOwnRequest()
            pendingFallbacks[key]?.request = request
            try submit([end.job], request: request, in: &step)
        }
        for (key, end) in pendingFallbacks.inOrder where end.isAdmitted {
            pendingFallbacks[key] = nil
            try finish(end.slot, end.assignment, .recognised(end.result), in: &step)
        }
    }

    /// Gives up the results that still await their fallback jobs as a drain's deadline nears. Their jobs rerun
    /// elsewhere.
    mutating func giveBackPendingFallbacks(in step: inout Step<some Ledger>) throws(LedgerError) {
        for (key, end) in pendingFallbacks.inOrder {
            pendingFallbacks[key] = nil
            try finish(end.slot, end.assignment, .returned, in: &step)
        }
    }
}
