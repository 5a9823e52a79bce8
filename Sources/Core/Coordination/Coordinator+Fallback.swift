// Pages that Tesseract doubts become jobs of the second reader: of a second pass over the batch, whose better text replaces the
// first (Coordinator+Improving). They may run wherever such a reader is.
//
// They are jobs before the first result is stored, as the further parts of a file are (Coordinator+Splitting). So there is no
// moment at which everything is done and a page still to be read, and a crash loses none: whoever runs the first job again makes
// the same job of the reader once more, which is known then.
//
// Invariants:
// - a doubtful result is merged only after its job of the reader was admitted, or where nobody wants one any more;
// - what waits in memory belongs to assignments that slots of this node hold: no more than those.

import ClusterModel

extension Coordinator {
    /// Whether the end of an assignment waits for a job of its batch's second reader.
    mutating func holdForReader(
        _ slot: SlotIndex, _ assignment: Assignment, _ outcome: WorkOutcome, in step: inout Step<some Ledger>
    ) throws(LedgerError) -> Bool {
        let result: StoredResult
        var pages = assignment.specification.pages
        switch outcome {
        case .recognised(let whole): result = whole
        case .recognisedInPart(let first, let pageCount):
            result = first
            pages = PageSplit.firstPart(pageCount: pageCount)
        case .failed, .returned: return false
        }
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

    /// The second pass of a batch's reader, made with its first page. Nil where somebody has removed it: he wants no more.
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

    /// Submits what has not been, and takes the results whose jobs were admitted.
    mutating func advancePendingFallbacks(in step: inout Step<some Ledger>) throws(LedgerError) {
        guard pendingFallbacks.hasReady else { return }
        for (key, end) in pendingFallbacks.byKey.inOrder where end.request == nil && !end.isAdmitted {
            let request = takeOwnRequest()
            pendingFallbacks[key]?.request = request
            try submit([end.job], request: request, in: &step)
        }
        for (key, end) in pendingFallbacks.byKey.inOrder where end.isAdmitted {
            pendingFallbacks[key] = nil
            try finish(end.slot, end.assignment, .recognised(end.result), in: &step)
        }
    }

    /// A drain ends: what still waits is given back, and its jobs run again elsewhere.
    mutating func giveBackPendingFallbacks(in step: inout Step<some Ledger>) throws(LedgerError) {
        for (key, end) in pendingFallbacks.byKey.inOrder {
            pendingFallbacks[key] = nil
            try finish(end.slot, end.assignment, .returned, in: &step)
        }
    }
}
