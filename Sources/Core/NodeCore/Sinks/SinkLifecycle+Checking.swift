// Proves that a sink has every result of its batch, repairs it where it has not, and closes it.
//
// Invariants:
// - An inventory is written only with a token that was read before the survey that allows it, and with a listing that
//   was made before the index that proves it. Whatever changes later therefore changes the token or the listing.
//   `SinkRequestOrder` asserts this.
// - A sink is proved only by an index, or by an inventory and a listing that are unchanged since an index proved them.
//   A listing includes each object's tag, so an object that is written again changes it.

package import ClusterModel
internal import Coordination

extension SinkLifecycle {
    /// The token of an inventory that is written while a watch keeps the sink open.
    private static let watchedToken: String = "watched"

    /// Finds out whether the sink has every result of its batch and is closed. The procedure does not throw: what fails
    /// is unknown.
    ///
    /// - Parameters:
    ///   - earlier: a survey that the caller has made. It spares another one if the sink is closed and unchanged.
    ///   - mayDelegate: whether a peer is asked if this node cannot use the sink.
    package func check(_ check: SinkCheck, after earlier: SinkSurvey? = nil, mayDelegate: Bool)
        -> SinkProcedure<Finding>
    {
        SinkProcedure(mayChange: check.writes) { ask in
            let own: Finding
            do {
                guard let state = try ask(SinkRequest.readBatch) else { return .proved("the batch has been removed") }
                let header: SinkHeader = try ask(SinkRequest.readHeader).excluding(state.removed)
                if check == .locate {
                    guard header.label != nil else { return .unknown("\(location) has no label") }
                    // Another machine may have a folder of the same name, left by another cluster.
                    let writers: [String] = [header.proof.opening?.identity, header.proof.inventory?.identity]
                        .compactMap(\.self)
                    return writers.isEmpty || state.batch.allCreations.map(\.identity).contains(where: writers.contains)
                        ? .proved("\(location) is visible") : .unknown("\(location) is another cluster's")
                }
                if check == .unchanged {
                    guard let label = header.label, label.excludes(state.removed),
                        conflict(of: label, with: state) == nil,
                        let closed = header.proof.inventory, closed.token == header.proof.token,
                        try closed.listing == ask({ .list(label, $0) })
                    else { return .refuted("\(location) has changed since it was closed") }
                    return .proved("\(location) is closed")
                }
                if try header.label != nil || !isEmpty(header, ask) {
                    return try verify(state, header, check, after: earlier, ask)
                }
                // Not repaired unasked: its owner may have moved it, and would pay for recognising everything again.
                own = Finding(
                    .unknown,
                    "\(location) is empty or not mounted; mount or restore it, repeat the submissions to recognise "
                        + "everything again, or forget the batch with `node batch rm \(state.batch.id.name)`",
                    isFinal: true)
            } catch let failure as SinkFailure {
                own = .unknown("\(location) cannot be checked or marked complete: \(failure)")
            }
            guard mayDelegate else { return own }
            do {
                return try ask { .delegate(check, $0) } ?? own
            } catch is SinkFailure {
                return .unknown(own.detail)
            }
        }
    }

    /// - Parameter isRepeated: whether this run has already marked damaged segments.
    private func verify(
        _ state: SinkBatchState, _ header: SinkHeader, _ check: SinkCheck, after earlier: SinkSurvey?,
        isRepeated: Bool = false, _ ask: SinkSteps
    ) throws -> Finding {
        if let conflict = header.label.flatMap({ conflict(of: $0, with: state) }) {
            return .refuted("\(conflict.message); \(conflict.hint)", isFinal: true)
        }
        var label: SinkLabel? = header.label
        if check.writes, state.isRecorded || label == nil { label = try repairLabel(label, of: state, ask) }
        guard let label, label.excludes(state.removed) || !state.isRecorded else {
            return .refuted("\(location) has lost its \(SinkLabel.name); `node wait` repairs it")
        }
        let inherited: [SinkSubmission] = try inherited(from: header.proof, label, by: state, ask)
        guard inherited.isEmpty else {
            if check.writes { try ask { .inherit(inherited, $0) } }
            return .refuted("\(location) has an unfinished submission of another cluster")
        }
        let closes: Bool = state.isRecorded && (!state.isWatched || check == .shutdown)
        var (token, earlier): (String, SinkSurvey?) = (header.proof.token, earlier)
        // Without an opening, the inventory would also cover a later submission whose opening is lost in turn.
        if header.proof.opening == nil && state.isRecorded || Self.hasMissedOpening(header.proof, state), check.writes {
            (token, earlier) = (try writeOpening(of: state, after: nil, ask).token, nil)
        }

        let proved: Finding = .proved("\(location) has every result and is \(closes ? "closed" : "open for more")")
        var survey: SinkSurvey = try earlier ?? ask(SinkRequest.survey)
        guard survey.allows(check) else { return Self.unfinished(state) }
        let recorded: SinkInventory? = closes ? header.proof.inventory : state.memory.verified
        var inventory = SinkInventory(of: state.batch, survey, token: token, measuredAs: recorded)
        if check == .background, !state.isWatched {
            // Earlier releases record neither a listing nor the reopening.
            if recorded?.listing == nil { inventory.reopening = nil }
            if recorded?.revision == nil || inventory.revision == nil { inventory.revision = recorded?.revision }
            if !closes || inventory == recorded { return .proved("\(location) needs no closing") }
        }
        let listing: SinkListing = try ask { .list(label, $0) }
        // An export may read restored copies.
        if let name = listing.archived, check != .export { return archived(name) }
        // An export needs neither PDFs nor models, and a watch would have them listed several times a minute.
        let needsOutputs: Bool = check != .export && (check != .background || !state.isWatched)
        var isUnchanged: Bool =
            survey.hasFinished && survey.revision != nil && inventory == recorded && inventory.listing == listing
        if isUnchanged, needsOutputs { isUnchanged = try inventory.outputs == outputs(of: state, ask) }
        if !isUnchanged, earlier != nil { survey = try ask(SinkRequest.survey) }
        guard survey.allows(check) else { return Self.unfinished(state) }
        let totals: SinkTotals? = isUnchanged ? nil : try ask { .index(label, $0) }
        if let name = try damagedSegment(among: listing, isProved: isUnchanged, label, state, check, ask) {
            guard check.writes, !isRepeated else {
                return .refuted("\(location)/\(name) is damaged; `node wait` repairs the sink")
            }
            return try verify(
                state, ask(SinkRequest.readHeader).excluding(state.removed), check, after: nil, isRepeated: true, ask)
        }
        guard let totals else { return check == .export ? try provedForExport(inventory, ask) : proved }
        if let refusal = stranger(in: totals, label, header.proof, own: state.batch.allCreations.map(\.identity)) {
            return .refuted(refusal.description, isFinal: true)
        }
        if let difference = try reconcile(state, label, survey, totals, check, token: token, ask) {
            return difference
        }
        if totals.hasDisplaced {
            if check.repairs { try ask(SinkRequest.restoreDisplaced) }
            return displaced(check)
        }
        if let closed = header.proof.inventory, check != .accept,
            let loss = try inheritedLoss(since: closed, label, listing, totals, state, ask)
        {
            return try unrecoverable("\(location) has lost \(loss.text)", count: loss.count, state, ask)
        }
        if check != .accept, let conflict = try fork(since: header.proof.inventory, totals, state, ask) {
            return conflict
        }
        inventory = SinkInventory(of: state.batch, survey, token: token, measuredAs: nil)
        if needsOutputs {
            let models: UInt64 = try listModels(of: state, ask)
            let lacked: AdaptedModel? = try repairModels(of: state, check, ask)
            if let lacked, !check.writes {
                return .refuted("\(location) has lost the model \(lacked); `node wait` repairs it")
            }
            let pdfs: PDFAudit = state.hasPDFs ? try ask { .auditPDFs(records: check.writes, $0) } : PDFAudit()
            if let loss = try repair(pdfs, state, survey, check, token: token, ask) { return loss }
            // A listing from before a repair must not pass for a proved one.
            if lacked == nil { inventory.outputs = Self.outputs(pdfs: pdfs.listing, models: models) }
        }
        (inventory.files, inventory.epochs) = (totals.counts.files, totals.epochs)
        (inventory.segments, inventory.listing) = (listing.segments, listing)
        inventory.identity = state.batch.identity
        if check == .export { return try provedForExport(inventory, ask) }
        if !closes {
            try ask { [inventory] in .remember({ $0.verified = inventory }, $0) }
            guard check.writes, state.isRecorded else { return proved }
            // The next cluster needs it to notice a loss. It closes no opening, and covers no running submission.
            (inventory.token, inventory.submissions) = (Self.watchedToken, header.proof.inventory?.submissions ?? [])
        }
        guard check.writes else {
            // An export is measured against the inventory, which may be older than the last repair.
            return recorded?.token == token && recorded?.jobs == inventory.jobs
                && recorded?.epochs ?? 0 <= totals.epochs
                ? proved : .refuted("\(location) has every result, but is not closed yet")
        }
        // Indexing can take minutes, and a late inventory would replace that of a later opening.
        guard try ask(SinkRequest.readHeader).proof.token == token else { return Self.unfinished(state) }
        precondition(survey.hasFinished, "the sink of an unfinished batch is closed")
        try ask { .write(inventory, $0) }
        try ask { .remember({ $0.opened = nil }, $0) }
        return proved
    }

    /// Whether this cluster has closed the sink before an unfinished submission or watch began, which could not reopen it.
    private static func hasMissedOpening(_ proof: SinkProof, _ state: SinkBatchState) -> Bool {
        guard let closed = proof.inventory, closed.token == proof.token, closed.identity == state.batch.identity else {
            return false
        }
        return SinkSubmission.listed(state.inventory.orderedSubmissions.filter(\.isUnfinished)).contains { open in
            !closed.submissions.contains { $0.id == open.id && $0.run >= open.run }
        }
    }

    private func provedForExport(_ inventory: SinkInventory, _ ask: SinkSteps) throws -> Finding {
        try ask { .remember({ $0.exported = inventory }, $0) }
        return .proved("\(location) has every result")
    }

    private func displaced(_ check: SinkCheck) -> Finding {
        .refuted(
            "\(location) has text that jobs lost when they ran again; "
                + (check.repairs ? "restoring it" : "`node wait` restores it"))
    }

    static func unfinished(_ state: SinkBatchState) -> Finding {
        .refuted("batch \(state.batch.id.name) has not finished")
    }

    // MARK: Reconciling

    /// Makes a finished batch and its sink agree, as far as the check allows. Returns nil if they do.
    private func reconcile(
        _ state: SinkBatchState, _ label: SinkLabel, _ survey: SinkSurvey, _ totals: SinkTotals, _ check: SinkCheck,
        token: String, _ ask: SinkSteps
    ) throws -> Finding? {
        let agrees: Bool = totals.counts.agrees(withJobCount: survey.counts.total)
        // Counts cannot tell an older line of a job, or that of another cluster, from its newest.
        let mayHaveChanged: Bool =
            totals.epochs > 0 || survey.epochs != 0 || !totals.writers.isSubset(of: [state.batch.identity])
        // A result that arrives after its job was cancelled or has failed keeps the epoch.
        let comparesAll: Bool = !agrees || mayHaveChanged || totals.doneCount != survey.counts.done
        // Another cluster may have recognised what has failed here.
        guard comparesAll || survey.counts.done < survey.counts.total else { return nil }
        let restoring: Finding = .refuted(
            "\(location) has jobs or results that the cluster lacks; "
                + (check.repairs ? "restoring them" : "`node wait` restores them"))
        if comparesAll, check.repairs, try ask(SinkRequest.restoreAbsent) > 0 { return restoring }
        let differences: SinkDifferences = try ask {
            .compare(comparesAll ? [] : [.failed, .cancelled], adopts: check.repairs, $0)
        }
        let latest: SinkSurvey = try ask(SinkRequest.survey)
        guard latest.allows(check), latest.counts == survey.counts, latest.epochs == survey.epochs else {
            return check.repairs ? restoring : Self.unfinished(state)
        }
        if let source = differences.diverged {
            return .refuted(
                "\(location) has results of other versions of some files, such as \(source.text); "
                    + "submit them again, or to a new batch if this persists",
                isFinal: true)
        }
        if !differences.lost.isEmpty {
            // A job that has ended since the listing is not lost.
            try ask { .index(label, $0) }
            let lost: [Record] = try ask { .stillLost(differences.lost, $0) }
            guard !lost.isEmpty else { return Self.unfinished(state) }
            if check.repairs, try ask({ .redeliver(lost, $0) }) > 0 { return displaced(check) }
            let isAll: Bool = differences.lost.count < SinkDifferences.lostLimit
            return try repeatLost(lost, isAll: isAll, state, check, token: token, ask)
        }
        return !check.repairs && (!agrees || !differences.behind.isEmpty) ? restoring : nil
    }

    private func repeatLost(
        _ lost: [Record], isAll: Bool, _ state: SinkBatchState, _ check: SinkCheck, token: String, _ ask: SinkSteps
    ) throws -> Finding {
        let loss: String = "\(location) has lost results (\(lost.count)\(isAll ? "" : " or more"))"
        if check == .export {
            // A second pass may have just improved them.
            return .refuted("\(location) lacks the latest results of some jobs; `node wait` delivers or repairs them")
        }
        guard check.repairs else { return .refuted("\(loss); `node wait` has them recognised again") }
        // A sink that keeps losing results, or lists them late, must not keep the cluster busy for ever.
        guard state.memory.repeatedToken != token else {
            return .refuted(
                "\(loss) for the second time; find out what removes its segments, and submit again", isFinal: true)
        }
        let kept: [JobKey: StoredResult] = state.hasSecondPasses ? try ask { .improvements(lost, $0) } : [:]
        // A rerun must not replace a loss that restoring the segment would repair with a failure or with worse text.
        let rerun: [Record] = lost.filter { $0.outcome == .done && kept[$0.key] == nil }
        if check != .accept, rerun.contains(where: { NextEpoch.isImproved($0.epoch) }) {
            return try unrecoverable(
                "\(loss), some of them from a second pass that was removed", count: lost.count, state, ask)
        }
        if check != .accept, try !ask({ .haveSources(rerun, $0) }) {
            return try unrecoverable(
                "\(loss), and this node cannot read all their sources", count: lost.count, state, ask)
        }
        try ask { .warn("\(loss); their jobs run again", $0) }
        try ask { .admit(SinkReconciler.repetitions(of: lost, kept: kept), $0) }
        if isAll { try ask { .remember({ $0.repeatedToken = token }, $0) } }
        return .refuted("\(loss); their jobs run again")
    }

    /// A loss that only the operator can repair or accept.
    func unrecoverable(
        _ loss: String, advice: String = "restore its segments", count: Int, _ state: SinkBatchState, _ ask: SinkSteps
    ) throws -> Finding {
        try ask { .remember({ $0.unrecoverableCount = count }, $0) }
        return .refuted(
            "\(loss); \(advice), or accept the loss with `node batch accept \(state.batch.id.name)`", isFinal: true)
    }

    /// Epochs do not order the relabels of clusters that have not seen each other's results. Returns nil if there are none.
    ///
    /// The cluster has adopted the greater epochs by now, so its next relabel outranks both histories.
    private func fork(since closed: SinkInventory?, _ totals: SinkTotals, _ state: SinkBatchState, _ ask: SinkSteps)
        throws -> Finding?
    {
        let own: [String] = state.batch.allCreations.map(\.identity)
        guard totals.epochs > 0, !totals.writers.isSubset(of: own.map(Optional.some)),
            let source = try ask({ .fork(since: closed?.listing, own: own, $0) })
        else { return nil }
        return try unrecoverable(
            "\(location) may have obsolete text of files such as \(source.text), which two clusters have relabelled",
            advice: "repeat the latest relabel", count: 1, state, ask)
    }

    // MARK: Catching up

    /// Gives the cluster what other clusters have put into the sink, so that it neither repeats their work nor overlooks
    /// their jobs. Throws if the sink cannot be read.
    ///
    /// - Parameter isForCommand: false adopts only if another cluster has opened the sink last. A command that selects
    ///   jobs also needs those that a resumed batch would restore only at its end.
    package func catchUp(isForCommand: Bool) -> SinkProcedure<Void> {
        SinkProcedure { ask in
            guard let state = try ask(SinkRequest.readBatch) else { return }
            let header: SinkHeader = try ask(SinkRequest.readHeader).excluding(state.removed)
            if header.label == nil, try isEmpty(header, ask) {
                throw OperationError("\(location) is empty or not mounted", kind: .incomplete)
            }
            if let conflict = header.label.flatMap({ conflict(of: $0, with: state) }) { throw conflict }
            let own: Set<SinkSubmission> = Set(state.reasons.submissions)
            let isForeign: Bool =
                header.proof.opening.map { opening in
                    opening.identity.map { $0 != state.batch.identity } ?? !own.isSuperset(of: opening.submissions)
                } ?? state.isRecorded
            let isShared: Bool = isForeign || isForCommand && (header.label == nil || header.label?.resumed == true)
            let token: String = isForeign ? header.proof.token : header.proof.opening?.term ?? ""
            guard isShared, state.memory.adoptedToken != token else { return }
            // Only the label keeps the jobs of removed batches out of the index.
            let label: SinkLabel =
                try header.label.flatMap { $0.excludes(state.removed) ? $0 : nil }
                ?? repairLabel(header.label, of: state, ask)
            try ask { .index(label, $0) }
            try ask(SinkRequest.restoreAbsent)
            try ask { .compare([], adopts: true, $0) }
            // A cluster that has yet to close the sink may still be writing to it.
            guard !isForeign || header.proof.inventory?.token == token else { return }
            try ask { .remember({ $0.adoptedToken = token }, $0) }
        }
    }
}

extension SinkSurvey {
    var reopening: UInt32? { submissions.first { $0.id == SinkLifecycle.reopeningID }?.run }
}

extension SinkInventory {
    /// The inventory of a finished batch.
    ///
    /// - Parameter measured: supplies what only the sink can tell.
    fileprivate init(of batch: Batch, _ survey: SinkSurvey, token: String, measuredAs measured: SinkInventory?) {
        self.init(
            token: token, generation: batch.id.generation, jobs: survey.counts.total,
            checksum: survey.keys.count == survey.counts.total ? survey.keys.checksum : nil,
            submissions: SinkSubmission.listed(survey.submissions))
        (reopening, revision) = (survey.reopening, survey.revision)
        (files, segments, epochs, listing) = (measured?.files, measured?.segments, measured?.epochs, measured?.listing)
        (identity, outputs) = (measured?.identity, measured?.outputs)
    }
}
