// How one record of a cluster compares with what its sink has (docs/internals/completeness.md#the-life-of-a-sink).

package import ClusterModel
internal import Coordination

/// The rules for single records. `states` are the newest states that the sink has of the record's source.
package enum SinkReconciler {
    /// Whether a job has ended, and the sink does not deliver it.
    package static func isLost(_ record: Record, among states: [SinkEntry]) -> Bool {
        record.outcome != .pending && !states.contains { $0.accountsFor(record) }
    }

    /// Sorts some records by how they differ from the sink.
    ///
    /// - Parameter states: gives those of a source.
    package static func differences(of records: [Record], states: (SourceReference) throws -> [SinkEntry]) rethrows
        -> SinkDifferences
    {
        var found = SinkDifferences()
        for record in records {
            let (source, states) = (record.specification.source, try states(record.specification.source))
            if isLost(record, among: states) { found.lost.append(record) }
            if hasDiverged(record, among: states) {
                found.diverged = found.diverged ?? source
            } else if states.contains(where: { $0.supersedes(record) || $0.corrects(record) }) {
                found.behind.append(source)
            }
        }
        return found
    }

    /// Whether an export would give the result of another version of the file, which is not known to be the later one. The
    /// epochs of two clusters are unrelated if either has missed the other's writes.
    private static func hasDiverged(_ record: Record, among states: [SinkEntry]) -> Bool {
        states.contains { state in
            let other: Record = state.record
            guard state.kind != .journalled, other.specification.pages == record.specification.pages,
                other.epoch >= record.epoch, other.resultDigest != record.resultDigest,
                let own = record.specification.fingerprint, let theirs = other.specification.fingerprint,
                theirs.isOther(than: own)
            else { return false }
            return other.epoch < NextEpoch.changedFile(after: record.epoch)
                || theirs.modifiedNanoseconds < own.modifiedNanoseconds
        }
    }

    /// Whether `cancel`, `retry` or `relabel` has left a record in a state that the journal must have.
    package static func isCommanded(_ record: Record) -> Bool {
        record.outcome == .cancelled || record.outcome == .pending && record.epoch > 0
    }

    /// What returns a job to the text that its failed or cancelled rerun has displaced, and delivers that text again.
    ///
    /// - Parameters:
    ///   - job: the job in this cluster.
    ///   - result: the whole result of the line.
    package static func restoration(
        of line: DisplacedLine, as job: (key: JobKey, specification: JobSpecification), result: StoredResult,
        keep: (EarlierResult, Record) -> StoredResult?, damage: (StoredResult, PageRange) -> String?
    ) -> Submission {
        let ended = Record(
            key: job.key, specification: job.specification, epoch: line.latest.epoch, outcome: line.latest.outcome,
            lastFailure: line.latest.lastFailure)
        var earlier: EarlierResult = line.earlier
        earlier.result = result
        let copy: RecordCopy = earlier.copy(replacing: ended, keep: keep) { damage($0, job.specification.pages) }
        return Submission(key: job.key, specification: copy.record.specification, sinkEntry: copy, isRestored: true)
    }

    /// What has lost jobs delivered again, each in a new epoch. A done one must run, unless the cluster still has its text.
    ///
    /// - Parameter kept: the whole results of those that need not run, because a second pass or an earlier line has them.
    package static func repetitions(of lost: [Record], kept: [JobKey: StoredResult]) -> [Submission] {
        lost.map { record in
            var next: Record = record
            next.epoch = NextEpoch.repetition(after: record.epoch)
            let result: StoredResult? = kept[record.key]
            return Submission(
                key: record.key, specification: record.specification, fileEpoch: next.epoch,
                sinkEntry: record.outcome == .done && result == nil
                    ? nil : RecordCopy(sequence: 0, record: next, result: result),
                isRestored: true)
        }
    }
}
