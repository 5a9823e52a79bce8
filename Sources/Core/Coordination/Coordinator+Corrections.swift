// Keeps the result of a job in step with the corrections in its record.
//
// Every replica decides alone, in the transaction that merges a record or a result. They all derive the same result in the
// next epoch, so sinks, indexes and exports treat it like any other new result.
//
// Invariant: a done record's result shows exactly the record's corrections, unless it is a stub. Such a record is undelivered,
// and whoever delivers it offers the whole result from the sink first.

import ClusterModel

extension Coordinator {
    /// Applies the corrections of a record that has just been merged.
    ///
    /// - Parameter offered: the result that came with the merge. It may be the whole of a stub that the ledger has.
    mutating func showCorrections(after effect: MergeEffect, offered: StoredResult?, ledger: some Ledger)
        throws(LedgerError) -> MergeEffect
    {
        var record: Record = effect.new
        guard record.outcome == .done, !record.corrections.isEmpty,
            let corrected = [try ledger.result(record.key), offered].lazy.compactMap({ [record, configuration] in
                $0.flatMap { $0.digest == record.resultDigest ? configuration.correct($0, record) : nil }
            }).first
        else { return effect }
        (record.epoch, record.resultDigest) = (NextEpoch.sameResult(after: record.epoch), corrected.digest)
        let shown: MergeEffect = try ledger.merge(record, result: corrected)
        try owe(record.key, ledger: ledger)
        return MergeEffect(old: effect.old, new: shown.new, position: shown.position)
    }

    /// Adds the corrections of a submission to its job, whatever state that is in.
    mutating func addCorrections(of entry: Submission, in step: inout Step<some Ledger>) throws(LedgerError) {
        guard !entry.corrections.isEmpty else { return }
        guard var record = try step.ledger.record(entry.key) else {
            // A new primary has yet to get the job. It must stay in its cohort, as if a replica had sent it.
            if entry.isCorrection, let copy = entry.sinkEntry { try store(copy.record, result: copy.result, in: &step) }
            return
        }
        record.corrections = record.corrections.union(entry.corrections)
        let offered: StoredResult? = entry.sinkEntry?.result.flatMap { $0.digest == record.resultDigest ? $0 : nil }
        let own: StoredResult? = try step.ledger.result(entry.key)
        try store(record, result: offered ?? own, in: &step)
    }

    /// Whether the record that came with a submission is still the job's, and lacks none of its corrections.
    func isCurrent(_ copy: RecordCopy, ledger: some Ledger) throws(LedgerError) -> Bool {
        guard let record = try ledger.record(copy.record.key), !record.corrections.isEmpty else { return true }
        let shown: Corrections = copy.result.flatMap(configuration.decodeSummary)?.corrections ?? record.corrections
        return record.epoch == copy.record.epoch && shown == record.corrections
    }
}
