// Keeps the result of a job while the job runs again, and returns to it if the rerun fails, is cancelled or reads less
// (docs/internals/completeness.md#earlier-results). Of a delivered result it keeps the stub, and the sink the text.
//
// Every replica decides alone, in the transaction that ends the rerun. They all derive the same record.

import ClusterModel

extension EarlierResult {
    /// The done record and the result that replace a rerun. Only one that was cancelled is undone entirely: otherwise the job
    /// keeps the language that it was given, and its result says if the text is in another.
    ///
    /// - Parameters:
    ///   - keep: as `CoordinatorConfiguration.keepResult`.
    ///   - damage: that of a result.
    package func copy(
        replacing ended: Record, keep: (EarlierResult, Record) -> StoredResult?, damage: (StoredResult) -> String?
    ) -> RecordCopy {
        let kept: StoredResult? = ended.outcome == .cancelled ? nil : keep(self, ended)
        let returned = EarlierResult(
            epoch: NextEpoch.returning(to: epoch, after: ended.epoch),
            language: kept == nil ? language : ended.specification.language, version: version, result: kept ?? result)
        return RecordCopy(
            sequence: 0, record: returned.record(of: ended, damage: damage(returned.result)), result: returned.result)
    }
}

extension Coordinator {
    /// As `Ledger.merge`, but without losing text to a later epoch.
    mutating func mergeKeepingResult(_ record: Record, result: StoredResult?, ledger: some Ledger) throws(LedgerError)
        -> MergeEffect
    {
        var loser: EarlierResult? = result.map { EarlierResult(record, $0) }
        if record.epoch > 0, record.lacksText, let own = try ledger.record(record.key), own.epoch < record.epoch {
            loser = try ledger.result(record.key).map { EarlierResult(own, $0) }
        }
        let effect: MergeEffect = try ledger.merge(record, result: result)
        let new: Record = effect.new
        guard new.epoch > 0 else { return effect }

        let kept: EarlierResult? = try ledger.earlierResult(new.key)
        var earlier: EarlierResult? = kept
        if let loser, loser.isDisplaced(by: new), kept.map({ prefers(loser, to: $0) }) ?? true {
            // The stub of a result that its sink has lost is worth nothing.
            let hasSink: Bool = try ledger.batch(new.specification.batch)?.sink != nil
            let mayBeLost: Bool =
                hasSink && !NextEpoch.isCommanded(new.epoch, after: loser.epoch)
                && configuration.makeStub(loser.result) == loser.result
            earlier = mayBeLost ? nil : loser
        }
        let waiting: EarlierResult? = earlier.flatMap { new.outcome == .pending && $0.isDisplaced(by: new) ? $0 : nil }
        if waiting != kept { try ledger.setEarlierResult(waiting, of: new.key) }
        guard let earlier,
            earlier.replaces(new, rerun: try ledger.result(new.key), decode: configuration.decodeSummary)
        else { return effect }
        let copy: RecordCopy = earlier.copy(replacing: new, keep: configuration.keepResult) {
            configuration.damage($0, new.specification.pages)
        }
        let returned: MergeEffect = try ledger.merge(copy.record, result: copy.result)
        try owe(new.key, ledger: ledger)
        return MergeEffect(old: effect.old, new: returned.new, position: returned.position)
    }

    /// Whether a job may be a rerun of a version of its file that has a result. Only its replicas can rule that out.
    ///
    /// - Parameter own: its record in this node's ledger.
    func mayReturnToEarlierResult(_ job: Record, own: Record?, ledger: some Ledger) throws(LedgerError) -> Bool {
        guard !job.epoch.isMultiple(of: Limits.epochBlockSize) else { return false }
        guard own?.epoch == job.epoch else { return true }
        return try ledger.earlierResult(job.key) != nil
    }

    /// The later result counts, and of two copies of one result the one that has its text.
    private func prefers(_ offered: EarlierResult, to kept: EarlierResult) -> Bool {
        kept.epoch < offered.epoch
            || kept.result.digest == offered.result.digest && configuration.makeStub(offered.result) != offered.result
    }

    /// The earlier result of a pending job as a copy, which a replica keeps in turn when it loses the merge.
    func earlierCopy(of record: Record, ledger: some Ledger) throws(LedgerError) -> RecordCopy? {
        guard record.outcome == .pending, record.epoch > 0, let earlier = try ledger.earlierResult(record.key),
            earlier.isDisplaced(by: record)
        else { return nil }
        let damage: String? = configuration.damage(earlier.result, record.specification.pages)
        return RecordCopy(sequence: 0, record: earlier.record(of: record, damage: damage), result: earlier.result)
    }
}
