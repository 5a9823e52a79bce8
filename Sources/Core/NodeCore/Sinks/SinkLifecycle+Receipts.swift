// Proves that the objects of a sink still have their contents, which their names do not show
// (docs/internals/completeness.md#the-life-of-a-sink).

internal import ClusterModel

extension SinkLifecycle {
    /// Jobs are not repeated for an archived object: a lifecycle rule would have a whole batch recognised again and again.
    func archived(_ name: String) -> Finding {
        .refuted(
            "\(location) has objects in cold storage, such as \(name); copy them to a storage class that needs no restore",
            isFinal: true)
    }

    /// Reads the segments that have changed, or all if the check needs that. Returns one that is newly found damaged.
    ///
    /// - Parameter isProved: whether the listing has been proved before, so that no segment in it has changed.
    func damagedSegment(
        among listing: SinkListing, isProved: Bool, _ label: SinkLabel, _ state: SinkBatchState, _ check: SinkCheck,
        _ ask: SinkSteps
    ) throws -> String? {
        let readsAll: Bool = check.readsBack && state.memory.readBack[check] != listing
        // An export reads every segment itself.
        guard check != .export, readsAll || !isProved else { return nil }
        let damaged: String? = try ask { .auditSegments(label, readsAll: readsAll, records: check.writes, $0) }
        if damaged == nil, readsAll, check.isPolled { try ask { .remember({ $0.readBack[check] = listing }, $0) } }
        return damaged
    }

    /// The error for a segment that was copied from another sink. A cluster that uses a sink either journals its jobs there,
    /// or records in the label that it has resumed them. In both cases it opens the sink first.
    ///
    /// - Parameter own: the identities of this cluster's batch.
    func stranger(in totals: SinkTotals, _ label: SinkLabel, _ proof: SinkProof, own: [String]) -> OperationError? {
        let known: [String?] = own + [proof.opening?.identity, proof.inventory?.identity]
        let unknown: [[String]] = totals.unjournalled.filter { !known.contains($0.key) }.map(\.value)
        let proved: Set<UInt32> = unknown.isEmpty ? [] : proof.inventory?.listing?.hashes ?? []
        let isOpenedByOthers: Bool = proof.inventory?.token.prefix { $0 != "/" } != proof.opening.map { $0.term[...] }
        guard label.resumed != true || !proved.isEmpty && !isOpenedByOthers,
            let name = unknown.filter({ proved.isDisjoint(with: $0.map(SinkListing.hash)) }).joined().min()
        else { return nil }
        return OperationError.refused(
            "sink-taken", "\(location)/\(name) was not written for this sink",
            hint: "move it away, or delete \(SinkLabel.name) and \(SinkInventory.name) to adopt its jobs")
    }

    /// The present value of `SinkInventory.outputs`. Reads no object.
    func outputs(of state: SinkBatchState, _ ask: SinkSteps) throws -> String {
        Self.outputs(pdfs: state.hasPDFs ? try ask(SinkRequest.listPDFs) : 0, models: try listModels(of: state, ask))
    }

    static func outputs(pdfs: UInt64, models: UInt64) -> String { String(InventoryHash.of(pdfs, models), radix: 16) }

    /// Has lost and damaged PDFs written again, as far as the check allows. Returns nil if the sink has them all.
    func repair(
        _ audit: PDFAudit, _ state: SinkBatchState, _ survey: SinkSurvey, _ check: SinkCheck, token: String,
        _ ask: SinkSteps
    ) throws -> Finding? {
        if let name = audit.archived { return archived(name) }
        guard let first = audit.lost.first else { return nil }
        // A job that has run again since the index was made has rightly replaced its PDF.
        let latest: SinkSurvey = try ask(SinkRequest.survey)
        guard latest.hasFinished, latest.revision == survey.revision else { return Self.unfinished(state) }
        let isAll: Bool = audit.lost.count < SinkDifferences.lostLimit
        let loss: String =
            "\(location) has lost PDFs (\(audit.lost.count)\(isAll ? "" : " or more")), "
            + "such as that of \(first.specification.source.text)"
        guard check.repairs else { return .refuted("\(loss); `node wait` writes them again") }
        guard state.memory.remadeToken != token else {
            return .refuted("\(loss), for the second time; find out what changes them, and submit again", isFinal: true)
        }
        if check != .accept,
            try audit.hasLostUploads || !ask({ .haveSources(audit.lost, $0) })
        {
            return try unrecoverable(
                "\(loss), and this node cannot read all their sources",
                advice: "restore the PDFs, submit their sources again", count: audit.lost.count,
                state, ask)
        }
        try ask { .warn("\(loss); writing them again", $0) }
        try ask { .remakePDFs(audit.lost, $0) }
        if isAll { try ask { .remember({ $0.remadeToken = token }, $0) } }
        return .refuted("\(loss); writing them again")
    }
}
